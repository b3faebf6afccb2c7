package growth

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// scenario is a write that needs data of its own.
type scenario struct {
	name string
	// first and second are the small sizes of the dimensions. If flat is set, the cost must not depend on the first.
	first, second int
	flat          bool
	// prepare makes the data, and returns the request to measure.
	prepare func(w *world, first, second int) request
}

func attach(account string, parent object, children []object) request {
	return newRequest(account, "POST", fmt.Sprint("/dids/", parent["scope"], "/", parent["name"], "/dids"), object{"dids": children})
}

// crowded returns a dataset of eve with some files, below containers that have n of her rules. They wait for approval.
func (w *world) crowded(n int, files ...object) object {
	set := w.collections("eve", "eve", w.fresh(), "DATASET", 1, files...)[0]
	w.do(rules("eve", w.collections("eve", "eve", w.fresh(), "CONTAINER", n, set), 0, true))
	return set
}

var scenarios = []scenario{
	{"rules of another account above a file, for the owner's rule", 200, 1, true, func(w *world, n, _ int) request {
		file := w.files(w.fresh(), 1)
		for range 2 {
			w.crowded(n/2, file...)
		}
		return rules("root", file, 0, false)
	}},
	{"waiting rules above a dataset, and attached files", 90, 50, false, func(w *world, n, files int) request {
		return attach("eve", w.crowded(n), w.files(w.fresh(), files))
	}},
	{"containers above a dataset, and its files, for a new rule", 50, 20, false, func(w *world, containers, files int) request {
		set := w.collections("eve", "eve", w.fresh(), "DATASET", 1, w.files(w.fresh(), files)...)
		w.collections("eve", "eve", w.fresh(), "CONTAINER", containers, set...)
		return rules("eve", set, 0, false)
	}},
	{"datasets that hold one file, for a rule on each", 40, 1, false, func(w *world, n, _ int) request {
		return rules("eve", w.collections("eve", "eve", w.fresh(), "DATASET", n, w.files(w.fresh(), 1)...), 0, false)
	}},
	{"size of the patterns of subscriptions, for a new dataset", 1, 1, true, func(w *world, size, _ int) request {
		for i := range 4 {
			r := subscribe(fmt.Sprint("sized", i), object{"pattern": fmt.Sprint(i, strings.Repeat(".{900}", size))})
			if status, _ := w.send(r); status == 409 {
				r.method = "PUT"
				w.do(r)
			}
		}
		w.collections("eve", "eve", w.fresh(), "DATASET", 1) // this one may compile them
		return newRequest("eve", "POST", "/dids/eve/"+w.fresh(), object{"type": "DATASET"})
	}},
}

func TestScenarios(t *testing.T) {
	w := newWorld(t)
	w.must("root", "PUT", "/cluster/settings/share/waiting-rules", object{"value": "1000000"}) // the scenarios add up
	w.must("root", "PUT", "/cluster/settings/share/rules-above", object{"value": "2000"})
	for _, s := range scenarios {
		size := map[bool]int{false: 1, true: factor}
		fault := judge(func(first, second bool) cost {
			r := s.prepare(w, s.first*size[first], s.second*size[second])
			return measure(func() { w.do(r) })
		}, s.flat)
		if fault != "" {
			t.Errorf("GROWTH %s: %s", s.name, fault)
		}
	}
}

// These costs are products by their nature: each rule locks each file, and each instruction reads each byte. So the default
// limits must stop a dimension that keeps growing.
func TestStatedLimits(t *testing.T) {
	w := newWorld(t)
	set := w.collections("eve", "eve", "set", "DATASET", 1)
	boxes := w.collections("eve", "eve", "box", "CONTAINER", 600, set...)
	loose := w.collections("eve", "eve", "loose", "DATASET", 1000)
	for _, limit := range []struct {
		setting string
		steps   int
		step    func(i int) request
	}{
		{"share/rules-above", 2, func(i int) request { return rules("eve", boxes, i, true) }},
		{"share/waiting-rules", 10, func(i int) request { return rules("eve", loose, i, true) }},
		{"share/pattern-size", 2, func(i int) request {
			return subscribe(w.fresh(), object{"pattern": strings.Repeat(".{1000}", 5+45*i)})
		}},
	} {
		for i := range limit.steps - 1 {
			w.do(limit.step(i))
		}
		if status, text := w.send(limit.step(limit.steps - 1)); status != 413 || !strings.Contains(text, limit.setting) {
			t.Errorf("GROWTH %s bounds nothing: %d %.100s", limit.setting, status, text)
		}
	}
	w.do(rules("ann", set, 0, true))
	require.NotEmpty(t, w.do(rules("ann", set, 1, false)), "the shares of eve are not ann's")
}
