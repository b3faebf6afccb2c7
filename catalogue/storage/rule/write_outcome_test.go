package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
)

func TestStateChangeThatContradictsTheCatalogue(t *testing.T) {
	for _, level := range []uint64{kv.Level12, kv.Level13} {
		s, f := newCustody(t, level), fileF('U')
		f.Pfn, f.Md5 = chosenAt+"/f", md5
		s.says("root", chosen, f)
		change := func(c *command.ReplicaChange) error {
			c.Scope, c.Name, c.State = "s", "f", 'A'
			return try(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: chosen, Files: []*command.ReplicaChange{c}})
		}
		for text, c := range map[string]*command.ReplicaChange{
			"with adler32": {Adler32: "00000001"}, "with md5": {Md5: otherMD5}, "is a URL": {Path: chosenAt + "/g"},
		} {
			if err := change(c); level == kv.Level13 {
				require.ErrorContains(t, err, text)
			} else {
				require.NoError(t, err)
			}
		}
		require.NoError(t, change(&command.ReplicaChange{Adler32: adler, Md5: md5, Path: "mirror/https://example.org/f"}))
	}
}

func TestReportOfKeptValuesNeedsLevel13(t *testing.T) {
	for level, want := range map[uint64][]uint32{kv.Level12: nil, kv.Level13: {0}} {
		f := fileF('U')
		f.Meta = map[string]string{"colour": `"red"`}
		c := &command.AddReplicasReporting{Rse: "ONE", Files: []*command.NewFile{f}}
		report := answered(newCustody(t, level), catalogue.Registrar{}.AddReporting, c, &command.AddReport{})
		require.Equal(t, want, report.StateKept)
		require.Equal(t, want, report.MetaKept)
	}
}

func TestReportedDeletionKeepsWhatItMayNotDelete(t *testing.T) {
	s := newCustody(t, kv.Level13)
	s.permit("delete_replicas", "admin or owner")
	s.files("ONE", "free")
	s.says("root", "ONE", &command.NewFile{Scope: "j", Name: "foreign", Bytes: 1})
	s.ruleOf("ann", "ONE", false)

	var report command.AddReport
	require.NoError(t, tryAs(s, "ann", func(tx changes.Tx, at kv.Stamp, c *command.DeleteReplicas) ([]byte, error) {
		payload, err := catalogue.DeleteReplicas(tx, at, c)
		require.NoError(t, err)
		return nil, proto.Unmarshal(payload, &report)
	}, &command.DeleteReplicas{Rse: "ONE", Report: true, Files: []*command.ReplicaName{
		{Scope: "j", Name: "foreign"}, {Scope: "s", Name: "f"}, {Scope: "s", Name: "free"},
	}}))

	require.Len(t, report.Refused, 2)
	require.EqualValues(t, command.CodeAccessDenied, report.Refused[0].Code)
	require.EqualValues(t, 1, report.Refused[1].Item)
	require.NotNil(t, s.replica("f", "ONE"))
	_, err := did.Get(s.tx, "j", "foreign")
	require.NoError(t, err)
	_, err = did.Get(s.tx, "s", "free")
	require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err))
}

func TestClosedDatasetMissesADeletedFile(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "kept", "deleted", "detached")
	s.dataset("closed", "kept", "deleted", "detached")
	s.dataset("open", "kept", "deleted")
	s.container("all", "closed", "open")
	s.closeDID("closed")
	count := func(name string) [3]uint64 {
		c, err := query.CountMissing(s.tx, did.FullName{Scope: "s", Name: name}, 100)
		require.NoError(t, err)
		return [3]uint64{c.Files, c.Missing, c.CompleteAt}
	}

	done(s, catalogue.DetachDIDs, &command.DetachDIDs{Scope: "s", Name: "closed", Children: []*command.DIDName{{Scope: "s", Name: "detached"}}})
	require.Equal(t, [3]uint64{2, 0, 1}, count("closed"))

	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "deleted"}}})
	require.Equal(t, [3]uint64{2, 1, 0}, count("closed"))
	require.Equal(t, [3]uint64{1, 0, 1}, count("open"))
	require.Equal(t, [3]uint64{3, 1, 0}, count("all"))

	done(s, catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "closed", Open: true})
	s.closeDID("closed")
	require.Equal(t, [3]uint64{1, 0, 1}, count("closed"), "closing it again accepts the deletion")
}
