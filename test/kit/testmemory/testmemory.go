// Package testmemory lets tests bound the memory that a parser allocates for a small input.
package testmemory

import (
	"runtime/metrics"
	"testing"
)

// AtMost runs work, and fails the test if the process allocates more than limit bytes meanwhile.
// Other goroutines count too, so allow megabytes, and do not call it from a parallel test.
func AtMost(t testing.TB, limit uint64, work func()) {
	t.Helper()
	before := allocated()
	work()
	if bytes := allocated() - before; bytes > limit {
		t.Fatalf("%d bytes were allocated, the limit is %d", bytes, limit)
	}
}

func allocated() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
