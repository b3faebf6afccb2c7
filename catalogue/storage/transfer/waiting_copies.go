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
	// maxQueues is the maximum number of activities (classes of transfers, each with its own queue) that one
	// command examines at an RSE. If more have waiting copies, successive commands start at different activities.
	maxQueues = 100
	// queueBatchSize is the number of queue entries that are read together.
	queueBatchSize = 20
)

// Waiting iterates over the copies that wait at an RSE and may run, in the order in which movers get them. By
// default, the order is by priority, and then by the time since which a copy is ready. If cluster settings give
// weights to activities (classes of transfers), each activity with waiting copies gets a share in proportion to its
// weight.
type Waiting struct {
	leases  *Leases
	element uint32
	limits  *rseLimits
	queues  []*queue
	// shared is set if a setting gives any of the activities a weight (SettingActivityShare).
	shared bool
	// shut is set if copies may be waiting but no queue is read, because transfer limits are reached or the
	// command has already examined as many queues as it may.
	shut bool
}

// queue reads the copies that wait at an RSE for one activity (a class of transfers).
type queue struct {
	activity activityID
	share    uint64
	prefix   []byte // the key prefix that all entries of this queue share
	from     []byte // the key at which to continue reading
	ready    []readyCopy
	ended    bool // set if the queue has no ready copies beyond those buffered in the field ready
	closed   bool // a transfer limit is reached, so the command leases no more copies from this queue
}

// readyCopy is a queued copy request that is ready to run. place is its position: the part of its key that orders
// the queue.
type readyCopy struct {
	place []byte
	file  kv.Ref
}

// WaitingFrom returns the copies that wait at an RSE, starting at a position that Waiting.Place has returned.
// An empty position starts at the first copy.
func (l *Leases) WaitingFrom(element *rse.RSE, after []byte) (*Waiting, error) {
	w := &Waiting{leases: l, element: element.ID, limits: &rseLimits{}}
	if !l.sorted {
		return w, w.addQueue(0, kv.IDKey(kv.TableTransferQueue, element.ID), after)
	}
	if l.queues <= 0 {
		w.shut = true
		return w, nil
	}
	if err := l.migrateOldQueue(element.ID); err != nil {
		return nil, err
	}
	activities, err := l.waitingActivities(element.ID)
	if err != nil || len(activities) == 0 {
		return w, err
	}
	l.queues -= len(activities) + l.limits.length/limitCost
	if w.limits, err = l.limits.forRSE(l.tx, element); err != nil {
		return nil, err
	}
	for _, activity := range activities {
		free, err := l.hasCapacity(activity, endpoint{counterKey{direction: ToRSE, rse: element.ID}, w.limits.bounds})
		if err == nil && free {
			err = w.addQueue(activity, activityKey(kv.TableActivityQueue, element.ID, activity), after)
		}
		if err != nil {
			return nil, err
		}
	}
	w.shut = len(w.queues) == 0
	return w, nil
}

// addQueue adds one activity's queue of waiting copies to the queues that w iterates over, and reads its first
// batch. prefix is the queue's key prefix, and place the position at which reading starts.
func (w *Waiting) addQueue(activity activityID, prefix, place []byte) error {
	q := &queue{activity: activity, share: w.leases.shares[activity], prefix: prefix, from: append(bytes.Clone(prefix), place...)}
	w.queues, w.shared = append(w.queues, q), w.shared || q.share > 0
	return q.readBatch(w.leases.tx, w.leases.at.Time)
}

// migrateOldQueue moves an RSE's transfer requests from the single queue that was used below feature level 9 into
// one queue per activity (class of transfers), the most urgent first.
func (l *Leases) migrateOldQueue(element uint32) error {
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

// waitingActivities returns up to maxQueues activities for which copies wait at an RSE.
func (l *Leases) waitingActivities(element uint32) (all []activityID, err error) {
	low := kv.IDKey(kv.TableTransferCount, element)
	first, middle := kv.AppendNumber(low, 0), kv.AppendNumber(low, spreadBelow(l.at.Revision, math.MaxUint64))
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

// readBatch buffers the queue's next copies that are ready to run at the time now.
func (q *queue) readBatch(v kv.View, now int64) (err error) {
	q.ready, q.from, err = readReady(v, q.prefix, q.from, now, queueBatchSize)
	q.ended = q.from == nil
	return err
}

// readReady returns up to limit ready entries of a queue, starting at the key from. next is the key at which to
// continue, or nil.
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
			if int64(time) > now { // not ready yet, like all later entries of this priority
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

// Next returns the next copy and advances. It returns false if no copy that may run is left.
func (w *Waiting) Next() (file kv.Ref, found bool, err error) {
	var first *queue
	total := uint64(0)
	for _, q := range w.queues {
		if len(q.ready) == 0 && !q.ended && !q.closed {
			if err := q.readBatch(w.leases.tx, w.leases.at.Time); err != nil {
				return kv.Ref{}, false, err
			}
		}
		if !q.hasReadyCopy() {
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
		first = w.drawQueue(total)
	}
	file = first.ready[0].file
	first.ready = first.ready[1:]
	return file, true, nil
}

// Ended reports whether Next has returned all ready copies. It returns false if no queue was read because a limit
// was reached, since copies may then still be waiting.
func (w *Waiting) Ended() bool {
	return !w.shut && !slices.ContainsFunc(w.queues, func(q *queue) bool { return len(q.ready) > 0 || !q.ended })
}

// hasReadyCopy reports whether the queue has a copy that may run.
func (q *queue) hasReadyCopy() bool { return !q.closed && len(q.ready) > 0 }

// drawQueue picks a queue with ready copies, with a probability in proportion to its activity's weight. total is the
// sum of the weights.
func (w *Waiting) drawQueue(total uint64) *queue {
	w.leases.draws++
	ticket := spreadBelow(w.leases.at.Revision+w.leases.draws, total)
	for _, q := range w.queues {
		if !q.hasReadyCopy() {
			continue
		}
		if ticket < max(q.share, 1) {
			return q
		}
		ticket -= max(q.share, 1)
	}
	return nil // unreachable: ticket is less than the sum of the weights, so the loop picks a queue
}

// spreadBelow maps a number to a number below total. The results for successive numbers are spread evenly.
func spreadBelow(number, total uint64) uint64 {
	const goldenRatio = 0x9e3779b97f4a7c15 // 2^64 divided by the golden ratio
	drawn, _ := bits.Mul64(number*goldenRatio, total)
	return drawn
}

// Place returns the position at which WaitingFrom can resume without skipping a copy. It returns nil after the last copy.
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
