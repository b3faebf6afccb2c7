package mutation

import (
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
)

const (
	parts = 10
	// longRun is the number of requests from which the parts are compared. In a shorter run, caches still fill.
	longRun = 100_000
)

// part is what some requests have left in the process of the nodes, and how many of them were carried out.
type part struct {
	heap, goroutines, accepted int
}

// sendInParts sends all requests. In a long run, the last part must leave no more behind than the one in the middle.
// It must also get as far as the first: a cluster that refuses everything would pass all other checks.
func (x *run) sendInParts(count int) {
	var all []part
	for i := range parts {
		before := x.accepted()
		x.sendAll(i*count/parts, (i+1)*count/parts)
		all = append(all, part{liveHeap(), runtime.NumGoroutine(), x.accepted() - before})
		x.t.Logf("part %d: %+v", i+1, all[i])
	}
	assert.Greater(x.t, x.accepted(), count/20, "requests that were carried out")
	if count >= longRun {
		assertLevel(x.t, all[0], all[parts/2-1], all[parts-1])
	}
}

func assertLevel(t *testing.T, first, middle, last part) {
	t.Helper()
	assert.LessOrEqual(t, last.heap, middle.heap*11/10, "bytes on the heap")
	assert.LessOrEqual(t, last.goroutines, middle.goroutines*12/10, "goroutines")
	assert.Greater(t, last.accepted, first.accepted*8/10, "requests that were carried out")
}

// accepted returns how many requests were carried out so far.
func (x *run) accepted() int { return x.statuses[200] + x.statuses[201] }

func liveHeap() int {
	runtime.GC()
	runtime.GC() // pools keep their contents through one collection
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}
