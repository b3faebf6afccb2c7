package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

func TestBadReplicaDoesNotStopTheOtherFiles(t *testing.T) {
	for _, level := range []uint64{kv.Level8, kv.Level9, kv.Level10} {
		s := newStoreAt(t, level)
		s.files("ONE", "a")
		s.bad("a", "ONE")
		both := registration("ONE")
		both.Files = append(both.Files, &command.NewFile{Scope: "s", Name: "new", Bytes: 1})
		for range 2 { // a retry gets the same answer
			err := try(s, catalogue.AddReplicas, both)
			require.Equal(t, level == kv.Level9, err != nil, "level %d: %v", level, err)
			require.Equal(t, level != kv.Level9, s.exists("new"))
			require.Equal(t, command.StateBad, s.replica("a", "ONE").State)
		}
	}
}
