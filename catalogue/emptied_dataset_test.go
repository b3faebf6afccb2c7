package catalogue_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

func TestClosedDatasetsEndWithTheirLastFile(t *testing.T) {
	reap := func(tx changes.Tx, at kv.Stamp, c *command.DeleteReplicas) ([]byte, error) {
		return nil, catalogue.DeleteReaped(tx, at, c)
	}
	for name, c := range map[string]struct {
		remove    func(changes.Tx, kv.Stamp, *command.DeleteReplicas) ([]byte, error)
		trashDays string
		ends      bool
	}{
		"unregistered": {catalogue.DeleteReplicas, "7", true},
		"destroyed":    {reap, "0", true},
		"in the trash": {reap, "7", false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDIDStore(t)
			s.files("f", "g")
			didDo(s, "root", rse.SetAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: rse.AttributeTrashDays, Value: c.trashDays})
			s.collections(command.TypeDataset, "closed", "open", "partly")
			s.collections(command.TypeContainer, "cont")
			s.attach("closed", "f")
			s.attach("open", "f")
			s.attach("partly", "f", "g")
			s.attach("cont", "closed", "open")
			didDo(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "closed"})
			didDo(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "partly"})
			didDo(s, "root", c.remove, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}})
			ended := s.expire(100).Ended
			if !c.ends {
				require.Zero(t, ended)
				return
			}
			require.EqualValues(t, 1, ended)
			s.gone("closed")
		})
	}
}
