package custody

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func TestInherit(t *testing.T) {
	cache := did.Replica{RSE: 2, State: command.StateAvailable, Tombstone: 5}
	kept := did.Replica{RSE: 2, State: command.StateAvailable}
	locked := did.Replica{RSE: 3, State: command.StateAvailable, Locks: []uint64{1}}
	borrowed := did.Replica{RSE: 3, State: command.StateAvailable, Locks: []uint64{1}, Borrowed: true}
	claimed := did.Replica{RSE: 4, State: command.StateAvailable, Tombstone: 5, Claimant: 7}
	for name, c := range map[string]struct {
		bad           did.Replica
		before, after []did.Replica
	}{
		"a cache is kept":               {did.Replica{}, []did.Replica{cache}, []did.Replica{kept}},
		"a locked replica is borrowed":  {did.Replica{}, []did.Replica{locked}, []did.Replica{borrowed}},
		"another one is kept already":   {did.Replica{}, []did.Replica{cache, borrowed}, []did.Replica{cache, borrowed}},
		"a claim inherits nothing":      {did.Replica{}, []did.Replica{claimed}, []did.Replica{claimed}},
		"a bad cache passes nothing on": {did.Replica{Tombstone: 5}, []did.Replica{cache}, []did.Replica{cache}},
		"a bad claim passes nothing on": {did.Replica{Claimant: 7}, []did.Replica{cache}, []did.Replica{cache}},
	} {
		t.Run(name, func(t *testing.T) {
			d := &did.DID{Replicas: c.before}
			require.NoError(t, Inherit(txtest.New(), &rse.CounterChanges{}, kv.Ref{Scope: 1, Name: "f"}, d, &c.bad))
			require.Equal(t, c.after, d.Replicas)
		})
	}
}
