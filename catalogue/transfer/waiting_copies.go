package transfer

import (
	"bytes"
	"math"
	"math/bits"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

const (
	// maxQueues is the maximum number of activities of an RSE that a command examines. If more wait, each
	// command begins with another one.
	maxQueues = 100
	// readAtOnce is the number of queue entries that are read together.
	readAtOnce = 20
)

// Waiting has the copies that wait at an RSE and may run, in the order in which movers get them. Without shares, the most
// urgent one is next, and among these the one that has been ready for longest. If some activity has a share, each gets its
// part while several wait.
type Waiting struct {
	leases  *Leases
	element uint32
	limits  *rseLimits
	queues  []*queue
	// shared is set if some of the activities has a share.
	shared bool
	// shut is set if copies may wait, but a limit, or the work of the command, has left out all queues.
	shut bool
}

// queue has the copies of one activity.
type queue struct {
	activity activityID
	share    uint64
	prefix   []byte // of its keys
	from     []byte // where to read on
	ready    []readyCopy
	ended    bool // nothing is ready behind these
	closed   bool // the activity is at its limit
}

// readyCopy is an entry of a queue. The place is the part of its key that orders the queue.
type readyCopy struct {
	place []byte
	file  kv.Ref
}

// WaitingFrom returns the copies that wait at an RSE from a place on, which Place has returned, or from the first one on if it
// is empty.
func (l *Leases) WaitingFrom(element *rse.RSE, after []byte) (*Waiting, error) {
	w := &Waiting{leases: l, element: element.ID, limits: &rseLimits{}}
	if !l.sorted {
		return w, w.add(0, kv.IDKey(kv.TableTransferQueue, element.ID), after)
	}
	if l.queues <= 0 {
		w.shut = true
		return w, nil
	}
	if err := l.sortOld(element.ID); err != nil {
		return nil, err
	}
	activities, err := l.activities(element.ID)
	if err != nil || len(activities) == 0 {
		return w, err
	}
	l.queues -= len(activities) + l.limits.length/limitCost
	if w.limits, err = l.limits.at(l.tx, element); err != nil {
		return nil, err
	}
	for _, activity := range activities {
		free, err := l.free(activity, endpoint{counterKey{direction: ToRSE, rse: element.ID}, w.limits.bounds})
		if err == nil && free {
			err = w.add(activity, activityKey(kv.TableActivityQueue, element.ID, activity), after)
		}
		if err != nil {
			return nil, err
		}
	}
	w.shut = len(w.queues) == 0
	return w, nil
}

// add adds the queue of an activity.
func (w *Waiting) add(activity activityID, prefix, place []byte) error {
	q := &queue{activity: activity, share: w.leases.shares[activity], prefix: prefix, from: append(bytes.Clone(prefix), place...)}
	w.queues, w.shared = append(w.queues, q), w.shared || q.share > 0
	return q.read(w.leases.tx, w.leases.at.Time)
}

// sortOld moves what was queued before kv.Level9 into the queues of the activities, the most urgent first.
func (l *Leases) sortOld(element uint32) error {
	if _, found, err := l.tx.Get(kv.IDKey(kv.TableTransferCount, element)); err != nil || !found {
		return err
	}
	prefix := kv.IDKey(kv.TableTransferQueue, element)
	old, _, err := readReady(l.tx, prefix, prefix, l.at.Time, l.old)
	l.old -= len(old)
	for _, c := range old {
		if err == nil {
			err = Edit(l.tx, c.file, element, func(r *Request) { r.Running = false })
		}
	}
	return err
}

// activities returns up to maxQueues activities for which copies wait at an RSE.
func (l *Leases) activities(element uint32) (all []activityID, err error) {
	low := kv.IDKey(kv.TableTransferCount, element)
	first, middle := kv.AppendNumber(low, 0), kv.AppendNumber(low, draw(l.at.Revision, math.MaxUint64))
	for _, part := range [...][2][]byte{{middle, kv.PrefixEnd(low)}, {first, middle}} {
		err := l.tx.Scan(part[0], part[1], func(key, value []byte) (bool, error) {
			counts, err := ParseCounts(value)
			if err != nil {
				return false, err
			}
			activity, _, err := kv.ParseNumber(key[len(low):])
			if counts.Waiting+counts.Failed > 0 {
				all = append(all, activityID(activity))
			}
			return len(all) < maxQueues, err
		})
		if err != nil || len(all) == maxQueues {
			return all, err
		}
	}
	return all, nil
}

// read reads the next entries that are ready.
func (q *queue) read(v kv.View, now int64) (err error) {
	q.ready, q.from, err = readReady(v, q.prefix, q.from, now, readAtOnce)
	q.ended = q.from == nil
	return err
}

// readReady returns up to limit entries of a queue that are ready, from a key on, and the key where it goes on, or nil.
func readReady(v kv.View, prefix, from []byte, now int64, limit int) (ready []readyCopy, next []byte, err error) {
	end := kv.PrefixEnd(prefix)
	for from != nil && len(ready) < limit {
		next = nil
		err = v.Scan(from, end, func(key, _ []byte) (bool, error) {
			if len(key) <= len(prefix) {
				return false, kv.ErrKey
			}
			time, rest, err := kv.ParseNumber(key[len(prefix)+1:])
			if err != nil {
				return false, err
			}
			if int64(time) > now { // and so are all others of its priority
				next = kv.PrefixEnd(key[:len(prefix)+1])
				return false, nil
			}
			file, err := kv.ParseRef(rest)
			ready = append(ready, readyCopy{bytes.Clone(key[len(prefix):]), file})
			if len(ready) == limit {
				next = append(bytes.Clone(key), 0)
			}
			return len(ready) < limit, err
		})
		if err != nil {
			return nil, nil, err
		}
		from = next
	}
	return ready, next, nil
}

// Next takes the next copy. It returns false if none is left that may run.
func (w *Waiting) Next() (file kv.Ref, found bool, err error) {
	var first *queue
	total := uint64(0)
	for _, q := range w.queues {
		if len(q.ready) == 0 && !q.ended && !q.closed {
			if err := q.read(w.leases.tx, w.leases.at.Time); err != nil {
				return kv.Ref{}, false, err
			}
		}
		if !q.waits() {
			continue
		}
		total += max(q.share, 1)
		if first == nil || bytes.Compare(q.ready[0].place, first.ready[0].place) < 0 {
			first = q
		}
	}
	if first == nil {
		return kv.Ref{}, false, nil
	}
	if w.shared {
		first = w.drawn(total)
	}
	file = first.ready[0].file
	first.ready = first.ready[1:]
	return file, true, nil
}

// Ended reports whether Next has returned all copies that are ready in the queues that the limits left open, if there is one.
func (w *Waiting) Ended() bool {
	return !w.shut && !slices.ContainsFunc(w.queues, func(q *queue) bool { return len(q.ready) > 0 || !q.ended })
}

// waits reports whether the queue has a copy that may run.
func (q *queue) waits() bool { return !q.closed && len(q.ready) > 0 }

// drawn returns the queue whose turn it is by the shares, which have a total.
func (w *Waiting) drawn(total uint64) *queue {
	w.leases.draws++
	ticket := draw(w.leases.at.Revision+w.leases.draws, total)
	for _, q := range w.queues {
		if !q.waits() {
			continue
		}
		if ticket < max(q.share, 1) {
			return q
		}
		ticket -= max(q.share, 1)
	}
	return nil // never: the ticket is below the total
}

// draw returns a number below total. Those for successive numbers are spread evenly.
func draw(number, total uint64) uint64 {
	const goldenRatio = 0x9e3779b97f4a7c15 // of 2^64
	drawn, _ := bits.Mul64(number*goldenRatio, total)
	return drawn
}

// Place returns a place before which no copy is left that Next has not returned, for WaitingFrom, or nil after the last copy.
func (w *Waiting) Place() (place []byte) {
	for _, q := range w.queues {
		next := q.from
		switch {
		case q.closed:
			continue
		case len(q.ready) > 0:
			next = q.ready[0].place
		case q.ended:
			continue
		default:
			next = next[len(q.prefix):]
		}
		if place == nil || bytes.Compare(next, place) < 0 {
			place = next
		}
	}
	return place
}
