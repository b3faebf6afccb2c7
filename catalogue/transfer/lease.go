package transfer

import (
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	second = 1_000_000
	// aheadTime is for how many seconds movers may lease in advance at an RSE with a highest speed.
	aheadTime = 60
	// longestCopy is for how many seconds the bytes of copies keep an RSE busy at most.
	longestCopy = 30 * 24 * 60 * 60
	// movedAtOnce is the maximum number of requests that a command moves because they were queued before
	// kv.Level9 or their lease has expired.
	movedAtOnce = 2000
	// queuesAtOnce is the maximum number of queues that a command reads. Each command begins at another RSE.
	queuesAtOnce = 5000
	// limitCost is the number of bytes of the limits' RSE expressions that can be compared with an RSE in the
	// time that it takes to read a queue.
	limitCost = 5 * rse.EvaluationSpeed
)

// Leases gives copies to a mover in one command, within the limits.
type Leases struct {
	tx     changes.Tx
	at     kv.Stamp
	until  int64
	mover  *Mover
	sorted bool // since kv.Level9
	limits *limits
	shares map[activityID]uint64
	draws  uint64
	queues int // that may still be read
	old    int // requests that may still be moved
	// full are the places that the command has found at their limits, and links what the limits leave between RSEs: many
	// copies wait for the same ones.
	full  map[counterKey]bool
	links map[Link]bounds
	// sources are the RSEs whose limits the command has looked up for copies from there.
	sources map[uint32]bool
	// Compared counts the sources that were compared with the limits, and more for long expressions. The caller takes them off
	// what the command may do.
	Compared int
}

// NewLeases begins the leases of a mover's command, which end at a log time. Those that are over give their places back first.
func NewLeases(tx changes.Tx, at kv.Stamp, until int64, mover *Mover) (*Leases, error) {
	l := &Leases{
		tx: tx, at: at, until: until, mover: mover, limits: &limits{}, queues: queuesAtOnce, old: movedAtOnce,
		full: map[counterKey]bool{}, links: map[Link]bounds{}, sources: map[uint32]bool{},
	}
	var err error
	if l.sorted, err = kv.Reached(tx, kv.Level9); err != nil || !l.sorted {
		return l, err
	}
	if err := endLeases(tx, at.Time); err != nil {
		return nil, err
	}
	if l.limits, err = loadLimits(tx); err != nil {
		return nil, err
	}
	settings, err := kv.ListSettings(tx)
	for _, s := range settings {
		if activity, is := strings.CutPrefix(s.Name, SettingActivityShare); is {
			if l.shares == nil {
				l.shares = map[activityID]uint64{}
			}
			l.shares[idOf(activity)], _ = strconv.ParseUint(s.Value, 10, 32) // CheckActivityShare has read it
		}
	}
	return l, err
}

// Give leases a copy that Next has returned, unless no RSE that it can come from may send another one now. job has the name of
// the file.
func (w *Waiting) Give(file kv.Ref, job *command.Job) (given bool, err error) {
	l := w.leases
	was, err := MustLoad(l.tx, file, w.element)
	if err != nil {
		return false, err
	}
	is := *was
	is.Lease, is.Ready, is.Running, is.Source = l.at.Revision, l.until, true, 0
	if len(l.limits.all) == 0 {
		return true, replace(l.tx, was, &is)
	}
	d, err := did.MustLoad(l.tx, file)
	if err != nil {
		return false, err
	}
	source, free, err := w.source(&is, d, job)
	if err != nil || !free {
		return false, err
	}
	is.Bytes, is.Source = d.Bytes, source.rse
	if err := replace(l.tx, was, &is); err != nil {
		return false, err
	}
	activity := idOf(was.Activity)
	for _, e := range append(source.ends, endpoint{counterKey{direction: ToRSE, rse: w.element}, w.limits.bounds}) {
		if err := l.occupy(e, activity, d.Bytes); err != nil {
			return false, err
		}
	}
	return true, w.close(activity)
}

// endpoint is an RSE or link with its remaining capacity for copies.
type endpoint struct {
	counterKey
	bounds
}

// close closes the queues whose limit the last copy of an activity has reached.
func (w *Waiting) close(activity activityID) error {
	for _, p := range placesOf(counterKey{direction: ToRSE, rse: w.element}, activity) {
		free, err := w.leases.freeAt(w.limits.bounds, p)
		if err != nil {
			return err
		}
		for _, q := range w.queues {
			q.closed = q.closed || !free && (q.activity == p.activity || p.activity == idOf(AllActivities))
		}
	}
	return nil
}

// chosenSource is the RSE where a copy comes from, or the zero value if no limit is about sources or no RSE has the file: then
// the mover says so.
type chosenSource struct {
	rse  uint32
	ends []endpoint // where the copy counts besides its destination
}

// source returns the nearest RSE that may send the file of a request, of those where the mover can read it. free is false if
// all are at their limits.
func (w *Waiting) source(r *Request, file *did.DID, job *command.Job) (s chosenSource, free bool, err error) {
	l := w.leases
	if !l.limits.ofSources {
		return s, true, nil
	}
	route, err := r.Route(l.tx, file, job)
	if err != nil {
		return s, false, err
	}
	l.Compared += len(route.from) + route.Rules
	origins := slices.DeleteFunc(route.from, func(o origin) bool { return !l.mover.canRead(route, o) })
	for _, o := range origins {
		if o.penalty > origins[0].penalty { // the copy waits for a disk instead
			break
		}
		if !l.sources[o.element.ID] {
			l.sources[o.element.ID] = true
			l.Compared += l.limits.length / limitCost
		}
		there, err := l.limits.at(l.tx, o.element)
		if err != nil {
			return s, false, err
		}
		s = chosenSource{o.element.ID, []endpoint{
			{counterKey{direction: FromRSE, rse: o.element.ID}, there.bounds},
			{counterKey{direction: onLink, rse: w.element, source: o.element.ID}, l.link(o.element.ID, there, w)},
		}}
		if free, err = l.free(idOf(r.Activity), s.ends...); err != nil || free {
			return s, free, err
		}
	}
	return chosenSource{}, len(origins) == 0, nil
}

// link returns what the limits leave on the link from an RSE.
func (l *Leases) link(source uint32, there *rseLimits, w *Waiting) bounds {
	link := Link{source, w.element}
	known, found := l.links[link]
	if !found {
		known = l.limits.between(there, w.limits)
		l.links[link] = known
	}
	return known
}

// free reports whether the limits leave room for another copy of an activity at all ends.
func (l *Leases) free(activity activityID, ends ...endpoint) (free bool, err error) {
	for _, e := range ends {
		for _, p := range placesOf(e.counterKey, activity) {
			if free, err = l.freeAt(e.bounds, p); err != nil || !free {
				return false, err
			}
		}
	}
	return true, nil
}

func (l *Leases) freeAt(b bounds, p counterKey) (bool, error) {
	limit, limited := b[counterKey{direction: p.direction, activity: p.activity}]
	if !limited || l.full[p] {
		return !limited, nil
	}
	now, err := p.running(l.tx)
	l.full[p] = limit.copies != Endless && now.Copies >= uint64(limit.copies) ||
		limit.speed != 0 && now.left(limit.speed, l.at.Time) > limit.speed*aheadTime
	return !l.full[p], err
}

// occupy adds the bytes of a copy to those that are still to be copied at an end with a highest speed.
func (l *Leases) occupy(e endpoint, activity activityID, bytes uint64) error {
	for _, p := range placesOf(e.counterKey, activity) {
		speed := e.bounds[counterKey{direction: p.direction, activity: p.activity}].speed
		if speed == 0 {
			continue
		}
		add := func(now *Running) { now.Bytes, now.Since = now.left(speed, l.at.Time)+bytes, l.at.Time }
		if err := p.change(l.tx, add); err != nil {
			return err
		}
	}
	return nil
}
