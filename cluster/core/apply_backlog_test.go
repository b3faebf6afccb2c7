package core

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type slowMachine struct {
	StateMachine
	applied atomic.Uint64
}

func (m *slowMachine) AppliedIndex() uint64 { return m.applied.Load() }

func TestFollowerStoresNoFasterThanItApplies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine, c, store := &slowMachine{}, &Core{}, raft.NewInmemStore()
		c.Config.Machine, c.Ctx = machine, t.Context()
		c.applying.Store(new(time.Now()))
		go func() {
			limit, data := &backlogLimit{LogStore: store, core: c}, make([]byte, 2<<20)
			for index := range uint64(30) {
				assert.NoError(t, limit.StoreLogs([]*raft.Log{{Index: index + 1, Data: data}}))
			}
		}()
		wantStored := func(want uint64) {
			time.Sleep(time.Second)
			last, err := store.LastIndex()
			require.NoError(t, err)
			require.Equal(t, want, last)
		}
		wantStored(9)
		machine.applied.Store(5)
		wantStored(14)
		c.applying.Store(nil) // the rest is not committed yet
		wantStored(30)
	})
}
