package transfer

import (
	"encoding/binary"
	"hash/fnv"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Direction says whether an RSE is the source or the destination of a copy. The letters are Rucio's, and are stored.
type Direction byte

// FromRSE counts an RSE as the source of copies, and ToRSE as their destination.
const (
	FromRSE Direction = 'S'
	ToRSE   Direction = 'D'
	// onLink is the Direction of the counters for a link, which is a pair of a source and a destination RSE. Only
	// counters use it: a transfer limit on a link has the direction ToRSE.
	onLink Direction = 'L'
)

// AllActivities stands for the copies of all activities together. The name is Rucio's.
const AllActivities = "all_activities"

// activityID is the hash of a transfer activity's name. Store keys use it instead of the name, which may be long
// and is shared by many copies.
type activityID uint64

func activityIDOf(activity string) activityID {
	h := fnv.New64a()
	_, _ = h.Write([]byte(activity))
	return activityID(h.Sum64())
}

// activityKey returns the store key, in the given table, for one activity (a category of transfers) at an RSE.
func activityKey(table byte, rse uint32, activity activityID) []byte {
	return kv.AppendNumber(kv.IDKey(table, rse), uint64(activity))
}

// Running counts the file transfers in progress for one activity (a category of transfers): those from an RSE,
// those to an RSE, or those between one pair of RSEs.
type Running struct {
	Copies uint64
	// Bytes is the backlog that enforces a transfer speed limit, as of the log time Since. It grows by the size of
	// each copy handed to a mover, and drains at the permitted speed. It is counted only if there is a speed limit.
	Bytes uint64
	Since int64
}

// backlogAt returns how many of the bytes handed to movers still count against a speed limit at the log time now.
// This backlog drains at speed bytes per second.
func (r *Running) backlogAt(speed uint64, now int64) uint64 {
	passed := uint64(max(now-r.Since, 0))
	if passed >= maxBacklogSeconds*second {
		return 0
	}
	return r.Bytes - min(r.Bytes, speed*(passed/second)+speed*(passed%second)/second)
}

const runningFormat = 1

// AppendRunning appends the record of a counter of running copies, which ParseRunning reads.
func AppendRunning(b []byte, r Running) []byte {
	b = binary.AppendUvarint(binary.AppendUvarint(append(b, runningFormat), r.Copies), r.Bytes)
	return binary.AppendVarint(b, r.Since)
}

// ParseRunning decodes the record of a counter of running copies.
func ParseRunning(b []byte) (Running, error) {
	d := kv.NewRecordReader(b, runningFormat)
	r := Running{Copies: d.Uvarint(), Bytes: d.Uvarint(), Since: d.Varint()}
	return r, d.Done()
}

// counterKey identifies a counter of running copies.
type counterKey struct {
	direction Direction
	rse       uint32
	// source is the source RSE if the counter is for copies between one pair of RSEs (a link), and otherwise 0.
	source   uint32
	activity activityID
}

// countersOf returns the two counters that a running transfer adds to at an RSE or pair of RSEs: the total over all
// activities (categories of transfers), and the counter for the transfer's own activity.
func countersOf(at counterKey, activity activityID) [2]counterKey {
	all, own := at, at
	all.activity, own.activity = activityIDOf(AllActivities), activity
	return [...]counterKey{all, own}
}

func (p counterKey) key() []byte {
	key := kv.AppendNumber(kv.AppendID([]byte{kv.TableRunning, byte(p.direction)}, p.rse), uint64(p.activity))
	if p.direction == onLink {
		key = kv.AppendID(key, p.source)
	}
	return key
}

func parseCounterKey(key []byte) (p counterKey, err error) {
	if len(key) != 14 && len(key) != 18 {
		return p, kv.ErrKey
	}
	p = counterKey{direction: Direction(key[1]), rse: binary.BigEndian.Uint32(key[2:]), activity: activityID(binary.BigEndian.Uint64(key[6:]))}
	if len(key) == 18 {
		p.source = binary.BigEndian.Uint32(key[14:])
	}
	return p, nil
}

func (p counterKey) loadRunning(v kv.View) (Running, error) {
	b, found, err := v.Get(p.key())
	if err != nil || !found {
		return Running{}, err
	}
	return ParseRunning(b)
}

func (p counterKey) updateRunning(tx changes.Tx, change func(r *Running)) error {
	r, err := p.loadRunning(tx)
	if err != nil {
		return err
	}
	if change(&r); r.Bytes == 0 {
		r.Since = 0
	}
	if r == (Running{}) {
		tx.Delete(p.key())
	} else {
		tx.Put(p.key(), AppendRunning(nil, r))
	}
	return nil
}

// counterKeys returns the counters of running copies that include the request, or nil if it is not running.
func (r *Request) counterKeys() []counterKey {
	if !r.sorted || !r.Running {
		return nil
	}
	ends := []counterKey{{direction: ToRSE, rse: r.RSE}}
	if r.Source != 0 {
		ends = append(ends, counterKey{direction: FromRSE, rse: r.Source}, counterKey{direction: onLink, rse: r.RSE, source: r.Source})
	}
	all := make([]counterKey, 0, 2*len(ends))
	for _, at := range ends {
		two := countersOf(at, activityIDOf(r.Activity))
		all = append(all, two[:]...)
	}
	return all
}

// RunningKeys returns the store keys of the counters of running transfers that include this transfer request.
func (r *Request) RunningKeys() (keys [][]byte) {
	for _, p := range r.counterKeys() {
		keys = append(keys, p.key())
	}
	return keys
}

// countRunning updates the counters of running copies for a changed request. before is nil for a new request, and after
// is nil for a deleted one. If the request returns to the queue, its bytes stop counting against the speed limit.
func countRunning(tx changes.Tx, before, after *Request) error {
	if before != nil && after != nil && before.sorted == after.sorted && before.Running == after.Running &&
		before.Source == after.Source && before.Activity == after.Activity {
		return nil
	}
	if before != nil {
		back := uint64(0)
		if after != nil && !after.Running {
			back = before.Bytes
		}
		for _, p := range before.counterKeys() {
			if err := p.updateRunning(tx, func(r *Running) { r.Copies, r.Bytes = r.Copies-1, r.Bytes-min(r.Bytes, back) }); err != nil {
				return err
			}
		}
	}
	if after != nil {
		for _, p := range after.counterKeys() {
			if err := p.updateRunning(tx, func(r *Running) { r.Copies++ }); err != nil {
				return err
			}
		}
	}
	return nil
}
