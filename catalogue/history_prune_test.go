package catalogue_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

const daySeconds = 24 * 3600

// Declarations that say nothing about the present are deleted once they are old.
func TestOldDeclarationsAreForgotten(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("a"), newFile("b"), newFile("c"), newFile("d"))
	suspect := func(names ...string) {
		c := &command.DeclareSuspicious{Reason: "odd"}
		for _, name := range names {
			c.Replicas = append(c.Replicas, &command.ReplicaAt{Scope: "s", Name: name, Rse: "ONE"})
		}
		didDo(s, "root", catalogue.DeclareSuspicious, c)
	}
	suspect("a", "b")
	suspect("a")
	didDo(s, "root", catalogue.DeclareBad, badAt("ONE", "b", "c"))
	didDo(s, "root", catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "ONE", Files: []*command.ReplicaChange{
		{Scope: "s", Name: "c", State: uint32(command.StateAvailable)},
	}})
	s.revision += 80 * daySeconds
	suspect("d")
	require.Equal(t, "SS", s.badStatesOf("ONE", "a"))

	s.revision += 20 * daySeconds
	for range 5 {
		suspect("d")
	}
	require.Empty(t, s.badStatesOf("ONE", "a"))
	require.Equal(t, "B", s.badStatesOf("ONE", "b"), "it is bad")
	require.Empty(t, s.badStatesOf("ONE", "c"), "it has recovered")
	require.Equal(t, "SSSSSS", s.badStatesOf("ONE", "d"))
}

func TestOldDeclarationsOfPFNsAreForgotten(t *testing.T) {
	s := newReplicaStore(t)
	declare := func(names ...string) {
		c := &command.DeclareBadPFNs{State: uint32(command.BadStateBad), Reason: "odd"}
		for _, name := range names {
			c.Pfns = append(c.Pfns, s.pfn("ONE", name))
		}
		didDo(s, "root", catalogue.DeclareBadPFNs, c)
	}
	declare("a", "b", "c")
	s.revision += 100 * daySeconds
	declare("d", "e")
	require.Len(t, keysOf(t, s.tx, kv.TableBadPFN), 2)
}

func TestHistoryIsASetting(t *testing.T) {
	s := newDIDStore(t)
	didDo(s, "root", catalogue.SetSetting, set(catalogue.SettingHistory, "48h"))
	for _, wrong := range []string{"2", "-1h", "1000000h"} {
		require.Equal(t, command.CodeInvalidValue, command.CodeOf(didTry(s, "root", catalogue.SetSetting, set(catalogue.SettingHistory, wrong))), wrong)
	}
}
