package growth

import (
	"flag"
	"fmt"
	"runtime"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var long = flag.Bool("long", false, "use larger sizes and all parameters of the console, and judge processor time too")

// factor is how much a dimension grows.
const factor = 10

// cost is what the process has spent on a request, as a multiple of the floor of each meter. Below the floors, the
// background work of a node would decide.
type cost struct{ memory, processor float64 }

const memoryFloor, processorFloor = 2 << 20, 100 * time.Millisecond

func (c cost) String() string {
	return fmt.Sprintf("%.1f MiB and %.0f ms", c.memory*memoryFloor/(1<<20), c.processor*float64(processorFloor.Milliseconds()))
}

func spent() cost {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	c := cost{memory: float64(memory.TotalAlloc) / memoryFloor}
	var usage syscall.Rusage
	if *long && syscall.Getrusage(syscall.RUSAGE_SELF, &usage) == nil {
		c.processor = float64(usage.Utime.Nano()) / float64(processorFloor)
	}
	return c
}

func measure(work func()) cost {
	before := spent()
	work()
	after := spent()
	return cost{after.memory - before.memory, after.processor - before.processor}
}

// exceeds reports whether a meter is above its floor plus a multiple of the sum of other costs.
func (c cost) exceeds(times float64, others ...cost) bool {
	bound := cost{1, 1}
	for _, other := range others {
		bound.memory += times * other.memory
		bound.processor += times * other.processor
	}
	return c.memory > bound.memory || c.processor > bound.processor
}

// corners measures a request with each of two dimensions at its small size, or grown.
type corners func(first, second bool) cost

// judge returns what is wrong with the growth of a cost, or "". If flat is set, the first dimension must not matter.
// Background work only adds to a cost, so a fault must show in each of several measurements.
func judge(at corners, flat bool) (fault string) {
	for range 4 {
		both := at(true, true)
		if !both.exceeds(0) {
			return ""
		}
		first, second, neither := at(true, false), at(false, true), at(false, false)
		switch {
		case flat && both.exceeds(2, second):
			fault = "depends on the first dimension"
		case both.exceeds(2.5*factor, first), both.exceeds(2.5*factor, second), first.exceeds(2.5*factor, neither), second.exceeds(2.5*factor, neither):
			fault = "grows faster than linearly"
		case both.exceeds(factor/4.0, first, second): // a pure product is factor/2 times the sum
			fault = "grows as the product"
		default:
			return ""
		}
		fault = fmt.Sprintf("%s: %v with both grown, %v with the first, %v with the second", fault, both, first, second)
	}
	return fault
}

func TestJudge(t *testing.T) {
	for want, f := range map[string]func(a, b float64) float64{
		"^$":                   func(a, b float64) float64 { return 5 + 3*a + b },
		"product":              func(a, b float64) float64 { return 5 + a*b },
		"faster than linearly": func(a, b float64) float64 { return a*a + b },
	} {
		size := map[bool]float64{false: 1, true: factor}
		at := func(first, second bool) cost { return cost{memory: f(size[first], size[second])} }
		require.Regexp(t, want, judge(at, false))
		require.Contains(t, judge(at, true), "depends on the first")
	}
}
