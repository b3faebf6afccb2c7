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
	// leaseAheadSeconds is the number of seconds of transfer time that movers may lease in advance under a speed
	// limit.
	leaseAheadSeconds = 60
	// maxBacklogSeconds caps how long the bytes of leased copies count against a limit on transfer speed, and so how
	// long they can delay further copies.
	maxBacklogSeconds = 30 * 24 * 60 * 60
	// maxMovedPerCommand is the maximum number of requests that a command moves into the queues of their activities,
	// either from the queue used below feature level 9 or because their lease has expired.
	maxMovedPerCommand = 2000
	// maxQueuesPerCommand is the maximum number of queues of waiting copies that one lease command reads. Each
	// command starts at a different RSE, so that every queue is read eventually.
	maxQueuesPerCommand = 5000
	// limitCost charges the evaluation of transfer limits to a command's budget of queue reads. Each limit selects
	// RSEs by an expression. Matching one RSE against limitCost bytes of such expressions counts as reading one
	// queue.
	limitCost = 5 * rse.EvaluationSpeed
)

// Leases leases copies to a mover during one command, within the transfer limits.
type Leases struct {
	tx     changes.Tx
	at     kv.Stamp
	until  int64
	mover  *Mover
	sorted bool // whether waiting copies have one queue per activity, as they do since feature level 9
	limits *limits
	shares map[activityID]uint64
	draws  uint64
	queues int // how many more queues of waiting copies this lease command may read
	old    int // how many more requests the command may migrate from the queue used below feature level 9
	// full caches which counters of running copies are at their limits. links caches the limits of each pair of source
	// and destination. Many copies need the same ones.
	full  map[counterKey]bool
	links map[Link]bounds
	// sources is the set of source RSEs whose transfer limits this lease command has already looked up.
	sources map[uint32]bool
	// Compared is the cost of finding the transfer limits of source RSEs: one for each RSE, plus more if the limits
	// have long RSE expressions. The caller subtracts it from the amount of work that the command may still do.
	Compared int
}

// NewLeases returns the Leases for a mover's command. New leases expire at the log time until. It first returns
// the copies of expired leases to their queues.
func NewLeases(tx changes.Tx, at kv.Stamp, until int64, mover *Mover) (*Leases, error) {
	l := &Leases{
		tx: tx, at: at, until: until, mover: mover, limits: &limits{}, queues: maxQueuesPerCommand, old: maxMovedPerCommand,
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
			l.shares[activityIDOf(activity)], _ = strconv.ParseUint(s.Value, 10, 32) // CheckActivityShare has validated the value
		}
	}
	return l, err
}

// Give leases a copy job to the mover, for a file that w.Next has returned. It returns false if every source RSE of
// the copy has reached its transfer limit. job holds the file's name.
func (w *Waiting) Give(file kv.Ref, job *command.Job) (given bool, err error) {
	l := w.leases
	was, err := MustLoad(l.tx, file, w.element)
	if err != nil {
		return false, err
	}
	is := *was
	is.Lease, is.Ready, is.Running, is.Source = l.at.Revision, l.until, true, 0
	if len(l.limits.all) == 0 {
		return true, replaceRequest(l.tx, was, &is)
	}
	d, err := did.MustLoad(l.tx, file)
	if err != nil {
		return false, err
	}
	source, free, err := w.chooseSource(&is, d, job)
	if err != nil || !free {
		return false, err
	}
	is.Bytes, is.Source = d.Bytes, source.rse
	if err := replaceRequest(l.tx, was, &is); err != nil {
		return false, err
	}
	activity := activityIDOf(was.Activity)
	for _, e := range append(source.ends, endpoint{counterKey{direction: ToRSE, rse: w.element}, w.limits.bounds}) {
		if err := l.addBacklog(e, activity, d.Bytes); err != nil {
			return false, err
		}
	}
	return true, w.closeFullQueues(activity)
}

// endpoint is an RSE, or a link between two RSEs, together with the transfer limits that its running copies count
// against.
type endpoint struct {
	counterKey
	bounds
}

// closeFullQueues runs after a copy of an activity was leased. It closes the queues of the RSE whose transfer limit is
// now reached, so that the command leases no more from them.
func (w *Waiting) closeFullQueues(activity activityID) error {
	for _, p := range countersOf(counterKey{direction: ToRSE, rse: w.element}, activity) {
		free, err := w.leases.hasCapacityAt(w.limits.bounds, p)
		if err != nil {
			return err
		}
		for _, q := range w.queues {
			q.closed = q.closed || !free && (q.activity == p.activity || p.activity == activityIDOf(AllActivities))
		}
	}
	return nil
}

// chosenSource is the source RSE whose transfer limits a leased copy counts against. It is the zero value if no
// limit applies to sources or links, or if the file has no source. A copy without a source is still leased, and the
// mover reports it as failed.
type chosenSource struct {
	rse  uint32
	ends []endpoint // the source RSE and its link to the destination; the copy counts against the limits of both
}

// chooseSource returns the nearest source RSE for a copy that the mover can read and that is below its transfer
// limits. free is false if all sources are at their limits.
func (w *Waiting) chooseSource(r *Request, file *did.DID, job *command.Job) (s chosenSource, free bool, err error) {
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
		if o.penalty > origins[0].penalty { // skip costlier sources, such as tape: wait for a disk RSE at its transfer limit instead
			break
		}
		if !l.sources[o.element.ID] {
			l.sources[o.element.ID] = true
			l.Compared += l.limits.length / limitCost
		}
		there, err := l.limits.forRSE(l.tx, o.element)
		if err != nil {
			return s, false, err
		}
		s = chosenSource{o.element.ID, []endpoint{
			{counterKey{direction: FromRSE, rse: o.element.ID}, there.bounds},
			{counterKey{direction: onLink, rse: w.element, source: o.element.ID}, l.linkBounds(o.element.ID, there, w)},
		}}
		if free, err = l.hasCapacity(activityIDOf(r.Activity), s.ends...); err != nil || free {
			return s, free, err
		}
	}
	return chosenSource{}, len(origins) == 0, nil
}

// linkBounds returns the transfer limits for copies from the RSE source to the destination RSE of the waiting
// copies w. there holds the limits of the source.
func (l *Leases) linkBounds(source uint32, there *rseLimits, w *Waiting) bounds {
	link := Link{source, w.element}
	known, found := l.links[link]
	if !found {
		known = l.limits.forLink(there, w.limits)
		l.links[link] = known
	}
	return known
}

// hasCapacity reports whether the limits at all the endpoints allow another copy of an activity.
func (l *Leases) hasCapacity(activity activityID, ends ...endpoint) (free bool, err error) {
	for _, e := range ends {
		for _, p := range countersOf(e.counterKey, activity) {
			if free, err = l.hasCapacityAt(e.bounds, p); err != nil || !free {
				return false, err
			}
		}
	}
	return true, nil
}

func (l *Leases) hasCapacityAt(b bounds, p counterKey) (bool, error) {
	limit, limited := b[counterKey{direction: p.direction, activity: p.activity}]
	if !limited || l.full[p] {
		return !limited, nil
	}
	now, err := p.loadRunning(l.tx)
	l.full[p] = limit.copies != Endless && now.Copies >= uint64(limit.copies) ||
		limit.speed != 0 && now.backlogAt(limit.speed, l.at.Time) > limit.speed*leaseAheadSeconds
	return !l.full[p], err
}

// addBacklog charges the bytes of a leased copy to each transfer speed limit of the RSE or link e. The charged
// bytes form a backlog that drains at the allowed speed.
func (l *Leases) addBacklog(e endpoint, activity activityID, bytes uint64) error {
	for _, p := range countersOf(e.counterKey, activity) {
		speed := e.bounds[counterKey{direction: p.direction, activity: p.activity}].speed
		if speed == 0 {
			continue
		}
		add := func(now *Running) { now.Bytes, now.Since = now.backlogAt(speed, l.at.Time)+bytes, l.at.Time }
		if err := p.updateRunning(l.tx, add); err != nil {
			return err
		}
	}
	return nil
}
