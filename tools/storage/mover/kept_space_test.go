package mover

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestKeptCopiesExplainAFullStorage(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	ctx := t.Context()
	var full atomic.Bool
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(full.Load() && r.Method == http.MethodPut, w, http.StatusInsufficientStorage)
	})
	require.NoError(t, s.SetRSEAttribute(ctx, "WEB", client.AttributeKeepLastCopies, true))
	s.turnTrashOff("WEB")
	s.giveUp("WEB", s.put("WEB", web, "last", "content"))
	s.run()

	due, err := s.StoragesToAsk(ctx, "")
	require.NoError(t, err)
	require.Len(t, due, 1, "movers measure the storage, although it has no MinFreeSpace")
	for _, c := range []struct {
		free  uint64
		alarm bool
	}{{100, false}, {99, true}} {
		require.NoError(t, s.ReportFreeSpace(ctx, due[0], 1000-c.free, c.free))
		usage, err := s.TrashUsageAt(ctx, "WEB")
		require.NoError(t, err)
		require.Equal(t, c.alarm, usage.Alarm != "", usage.Alarm)
	}

	full.Store(true)
	file := s.put("ONE", s.folder("ONE"), "new", "other")
	s.want(file, "WEB")
	s.run()
	require.Contains(t, s.failure(file, "WEB"), "its trash keeps 7 B of last copies; dapple trash list --rse WEB says what would release them")
	require.Equal(t, 1, strings.Count(s.failure(file, "WEB"), "WEB is full"))
}
