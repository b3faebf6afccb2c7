package traffic

import (
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

const (
	// slotTime is the step in which old requests leave the window. So a report covers up to this much more than a minute.
	slotTime = 5 * time.Second
	slots    = int64(diagnosis.Window/slotTime) + 1
	// keptSources is the number of pairs of account and route that a slot or a report keeps when it has too many.
	// A slot has too many at twice this number.
	keptSources = 1000
)

// Request is a request that a Window counts.
type Request struct {
	Timer
	source diagnosis.Source
	// previous and next link the running requests.
	previous, next *Request
	isRunning      bool
}

// Window sums up the requests of the last minute in bounded memory. It is safe for concurrent use.
type Window struct {
	origin time.Time

	mu      sync.Mutex
	slots   [slots]slot
	running *Request
}

// slot holds the requests of one period of slotTime.
type slot struct {
	number int64 // the periods since the window's origin
	table  table
}

// NewWindow returns an empty window.
func NewWindow() *Window { return &Window{origin: time.Now()} }

// Begin adds a request to the running requests, so that a long one shows before it ends.
func (w *Window) Begin(r *Request, source diagnosis.Source) {
	w.mu.Lock()
	defer w.mu.Unlock()
	r.source, r.isRunning, r.next = source, true, w.running
	if r.next != nil {
		r.next.previous = r
	}
	w.running = r
}

// End counts a request that has finished after the elapsed time. The request need not have passed Begin.
func (w *Window) End(r *Request, source diagnosis.Source, elapsed time.Duration, counts diagnosis.Counts) {
	from := max(r.begin.Sub(w.origin), 0)
	to := from + elapsed
	last := slotAt(to)

	w.mu.Lock()
	defer w.mu.Unlock()
	w.unlink(r)

	// Spread the time of a long request over the slots in which it ran.
	total := counts.Time
	for number := max(slotAt(from), last-slots+1); number < last; number++ {
		overlap := slotStart(number+1) - max(from, slotStart(number))
		w.add(number, source, diagnosis.Counts{Time: shareOf(total, overlap, elapsed)})
	}
	counts.Time = shareOf(total, to-max(from, slotStart(last)), elapsed)
	w.add(last, source, counts)
}

func slotAt(sinceOrigin time.Duration) int64 { return int64(sinceOrigin / slotTime) }

func slotStart(number int64) time.Duration { return time.Duration(number) * slotTime }

// shareOf returns the share of total that part has of whole.
func shareOf(total, part, whole time.Duration) time.Duration {
	if part >= whole {
		return total
	}
	return time.Duration(float64(total) * float64(part) / float64(whole))
}

func (w *Window) unlink(r *Request) {
	if !r.isRunning {
		return
	}
	if r.previous != nil {
		r.previous.next = r.next
	} else {
		w.running = r.next
	}
	if r.next != nil {
		r.next.previous = r.previous
	}
	r.previous, r.next, r.isRunning = nil, nil, false
}

func (w *Window) add(number int64, source diagnosis.Source, counts diagnosis.Counts) {
	s := &w.slots[number%slots]
	if s.number > number {
		return // that period has left the window
	}
	if s.number < number || s.table == nil {
		*s = slot{number: number, table: table{}}
	}

	s.table.add(source, counts)
	if len(s.table) >= 2*keptSources {
		s.table = s.table.shrunk()
	}
}

// Loads returns the load of the last minute, with that of the running requests.
func (w *Window) Loads() []diagnosis.Load { return w.sum().shrunk().loads() }

func (w *Window) sum() table {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, all := time.Now(), table{}

	oldest := slotAt(now.Sub(w.origin)) - slots + 1
	for _, s := range w.slots {
		if s.number < oldest {
			continue
		}
		for source, counts := range s.table {
			all.add(source, *counts)
		}
	}

	for r := w.running; r != nil; r = r.next {
		elapsed := now.Sub(r.begin)
		all.add(r.source, diagnosis.Counts{Running: 1, Time: shareOf(r.Active(elapsed), diagnosis.Window, elapsed)})
	}
	return all
}

// table sums up requests by account and route.
type table map[diagnosis.Source]*diagnosis.Counts

func (t table) add(source diagnosis.Source, counts diagnosis.Counts) {
	sum := t[source]
	if sum == nil {
		sum = new(diagnosis.Counts)
		t[source] = sum
	}
	sum.Add(counts)
}

func (t table) loads() []diagnosis.Load {
	loads := make([]diagnosis.Load, 0, len(t))
	for source, counts := range t {
		loads = append(loads, diagnosis.Load{Source: source, Counts: *counts})
	}
	diagnosis.SortLoads(loads)
	return loads
}

// shrunk returns a table in which only the busiest sources keep their account. The sums of each route stay exact.
func (t table) shrunk() table {
	kept := table{}
	for i, load := range t.loads() {
		if i >= keptSources {
			load.Account = diagnosis.OtherAccounts
		}
		kept.add(load.Source, load.Counts)
	}
	return kept
}
