package heapgate

import (
	"math"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"slices"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// Heap is the memory that a Gate watches.
type Heap interface {
	// Live returns the bytes that the last collection has found in use.
	Live() int64
	// Allocated returns the bytes of all objects, including garbage.
	Allocated() int64
	// Collect runs a collection.
	Collect()
}

type processHeap struct{}

func (processHeap) Live() int64      { return readMetric("/gc/heap/live:bytes") }
func (processHeap) Allocated() int64 { return readMetric("/memory/classes/heap/objects:bytes") }
func (processHeap) Collect()         { runtime.GC() }

func readMetric(name string) int64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// levels are the sizes of the live heap, in bytes, at which a gate acts.
type levels struct {
	usual    int64 // nobody is charged for the heap up to this size
	tight    int64 // from here on, heavy accounts take turns
	half     int64 // from here on, connections give up their large buffers
	crowded  int64 // from here on, the number of reads without a slot is limited
	full     int64 // from here on, reads wait and end
	busyFull int64 // replaces full while other work runs
	ceiling  int64 // replaces full for a read that is alone

	room      int64 // the memory for all but the store
	overflow  int64 // the size, including garbage, at which the gate forces a collection
	heavy     int64 // the charge from which an account is heavy
	firstStep int64 // the most that a read is charged for its time before the gate; one such charge is not heavy
	guilty    int64 // the sum of all charges above which it helps to end reads
	tooLarge  int64 // the charge without which no read is called too large
}

func newLevels(limit, store int64) levels {
	if machine, err := memlimit.FromSystem(); err == nil && machine > 0 && (limit <= 0 || int64(machine) < limit) {
		limit = int64(machine)
	}
	if limit <= 0 {
		limit = math.MaxInt64 / 16
	}
	room, base := roomOf(limit, store), store
	if isStoreOutsideHeap() {
		base = 0
	}
	eighths := func(n int64) int64 { return base + room/8*n }
	return levels{
		usual: eighths(1), tight: eighths(2), half: eighths(4), crowded: eighths(5), full: eighths(6),
		busyFull: eighths(8), ceiling: eighths(9), overflow: eighths(10),
		room: room, heavy: room / 32, firstStep: room / 33, guilty: room / 8, tooLarge: room / 2,
	}
}

// HeapLimit returns the size of Go's heap with which a process stays within a memory limit, if its store takes up to
// so many bytes.
func HeapLimit(limit, store int64) int64 {
	if isStoreOutsideHeap() {
		return roomOf(limit, store)
	}
	return roomOf(limit, 0)
}

// roomOf returns the memory for all but the store. It leaves a quarter for the code, the kernel and the page cache.
func roomOf(limit, store int64) int64 { return max(limit*3/4-store, limit/4) }

// isStoreOutsideHeap reports whether the program was built with a C compiler, so that the store allocates with malloc.
func isStoreOutsideHeap() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "CGO_ENABLED", Value: "1"})
}
