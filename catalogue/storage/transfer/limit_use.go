package transfer

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Use counts the running and waiting copies, by RSE or link, and by activity.
type Use struct{ running, waiting map[counterKey]uint64 }

// ReadUse counts the running and waiting copies at all RSEs.
func ReadUse(v kv.View) (*Use, error) {
	u := &Use{map[counterKey]uint64{}, map[counterKey]uint64{}}
	low := []byte{kv.TableRunning}
	err := v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		at, err := parseCounterKey(key)
		if err != nil {
			return false, err
		}
		now, err := ParseRunning(value)
		u.running[at] = now.Copies
		return true, err
	})
	if err != nil {
		return nil, err
	}
	low = []byte{kv.TableTransferCount}
	return u, v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		element, activity, err := kv.ParseID(key[1:])
		if err != nil {
			return false, err
		}
		counts, err := ParseCounts(value)
		u.waiting[counterKey{direction: ToRSE, rse: element, activity: activityIDOf(AllActivities)}] += counts.Waiting + counts.Failed
		if len(activity) > 0 { // requests from before feature level 9 are not counted by activity
			number, _, _ := kv.ParseNumber(activity)
			u.waiting[counterKey{direction: ToRSE, rse: element, activity: activityID(number)}] += counts.Waiting + counts.Failed
		}
		return true, err
	})
}

// Of returns the numbers of running and waiting copies that a limit applies to. elements are the RSEs that the
// limit's RSE expression selects, and sources those of its source expression, if it has one. A copy has no source
// until a mover leases it, so waiting is 0 for a limit on sources or on links between RSEs.
func (u *Use) Of(l *Limit, elements, sources []*rse.RSE) (running, waiting uint64) {
	if l.Sources != "" {
		return u.onLinks(l, elements, sources), 0
	}
	at := counterKey{direction: l.Direction, activity: activityIDOf(l.Activity)}
	for _, element := range elements {
		at.rse = element.ID
		running, waiting = running+u.running[at], waiting+u.waiting[at]
	}
	return running, waiting
}

func (u *Use) onLinks(l *Limit, destinations, sources []*rse.RSE) (running uint64) {
	among := func(all []*rse.RSE, id uint32) bool {
		return slices.ContainsFunc(all, func(r *rse.RSE) bool { return r.ID == id })
	}
	for at, copies := range u.running {
		if at.direction == onLink && at.activity == activityIDOf(l.Activity) && among(destinations, at.rse) && among(sources, at.source) {
			running += copies
		}
	}
	return running
}
