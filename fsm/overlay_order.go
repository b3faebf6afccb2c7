package fsm

import (
	"bytes"
	"slices"
)

// keyOrder tracks the key order of the overlay's changes to one table. Bulk commands mostly write keys in
// ascending order, or in a few interleaved ascending sequences, so a change can usually be appended to a sorted
// run. Other changes are sorted when a scan or the commit needs them. Runs of similar size are merged, so that
// scanning after each write stays cheap.
type keyOrder struct {
	runs   [][]int // lists of indexes into the uncommitted writes, each sorted by key
	recent []int   // indexes of the uncommitted writes that are not sorted by key yet, oldest first
}

const (
	// openRuns limits how many sorted runs (lists of changes in ascending key order) addChange starts. At the
	// limit, a change that extends no run goes to the unsorted list keyOrder.recent.
	openRuns = 4
	// sortRecent is the maximum number of unsorted uncommitted writes that a range scan searches one by one. If
	// there are more, the scan first sorts them by key.
	sortRecent = 64
)

// addChange adds the uncommitted write changes[place] to the key order. Call it only for the first write to each
// key.
func (k *keyOrder) addChange(changes []change, place int) {
	follows, last := -1, []byte(nil)
	for i, run := range k.runs {
		if len(run) == 0 {
			follows = i // start a new sorted run in this empty slice, which was kept to reuse its memory
			break
		}
		end := changes[run[len(run)-1]].key
		if bytes.Compare(end, changes[place].key) < 0 && (follows < 0 || bytes.Compare(end, last) > 0) {
			follows, last = i, end
		}
	}
	switch {
	case follows >= 0:
		k.runs[follows] = append(k.runs[follows], place)
	case len(k.runs) < openRuns:
		k.runs = append(k.runs, []int{place})
	default:
		k.recent = append(k.recent, place)
	}
}

// appendBetween appends the indexes of the changes with keys in [low, high), in key order.
func (k *keyOrder) appendBetween(to []int, changes []change, low, high []byte) []int {
	if len(k.recent) > sortRecent {
		k.sortIntoRuns(changes)
	}
	start, sources := len(to), 0
	byKey := func(place int, key []byte) int { return bytes.Compare(changes[place].key, key) }
	for _, run := range k.runs {
		first, _ := slices.BinarySearchFunc(run, low, byKey)
		last := len(run)
		if high != nil {
			last, _ = slices.BinarySearchFunc(run, high, byKey)
		}
		if first < last {
			to = append(to, run[first:last]...)
			sources++
		}
	}
	sorted := len(to)
	for _, place := range k.recent {
		if key := changes[place].key; bytes.Compare(key, low) >= 0 && (high == nil || bytes.Compare(key, high) < 0) {
			to = append(to, place)
		}
	}
	if sources > 1 || len(to) > sorted {
		slices.SortFunc(to[start:], func(a, b int) int { return bytes.Compare(changes[a].key, changes[b].key) })
	}
	return to
}

// sortIntoRuns sorts the unsorted changes in k.recent by key, and adds them as a new sorted run. It then merges
// runs of similar length.
func (k *keyOrder) sortIntoRuns(changes []change) {
	if len(k.recent) > 0 {
		run := slices.Clone(k.recent)
		slices.SortFunc(run, func(a, b int) int { return bytes.Compare(changes[a].key, changes[b].key) })
		k.runs, k.recent = append(k.runs, run), k.recent[:0]
	}
	for n := len(k.runs); n > 1 && len(k.runs[n-2]) <= 2*len(k.runs[n-1]); n-- {
		k.mergeLast(changes)
	}
}

// sortedIndexes returns the indexes of all changes, in key order.
func (k *keyOrder) sortedIndexes(changes []change) []int {
	k.sortIntoRuns(changes)
	for len(k.runs) > 1 {
		k.mergeLast(changes)
	}
	if len(k.runs) == 0 {
		return nil
	}
	return k.runs[0]
}

// mergeLast merges the last two sorted runs of changes into one, in key order.
func (k *keyOrder) mergeLast(changes []change) {
	n := len(k.runs)
	a, b := k.runs[n-2], k.runs[n-1]
	i, j := len(a)-1, len(b)-1
	merged := slices.Grow(a, len(b))[:len(a)+len(b)]
	for to := len(merged) - 1; j >= 0; to-- {
		if i >= 0 && bytes.Compare(changes[merged[i]].key, changes[b[j]].key) > 0 {
			merged[to] = merged[i]
			i--
		} else {
			merged[to] = b[j]
			j--
		}
	}
	k.runs[n-2], k.runs = merged, k.runs[:n-1]
}

// reset empties the key order of the uncommitted writes, and keeps some memory for reuse.
func (k *keyOrder) reset() {
	if len(k.runs) > 0 {
		k.runs[0] = k.runs[0][:0]
		clear(k.runs[1:])
		k.runs = k.runs[:1]
	}
	k.recent = k.recent[:0]
}

// keyOrders tracks the key order of uncommitted writes, separately for each table of the store. The first byte of a
// key identifies its table.
type keyOrders struct {
	tables [256]*keyOrder
	used   []byte // first key bytes of the store's tables that have uncommitted writes, in ascending order
}

func (o *keyOrders) addChange(changes []change, place int) {
	table := changes[place].key[0]
	k := o.tables[table]
	if k == nil {
		k = &keyOrder{}
		o.tables[table] = k
	}
	if len(k.runs) == 0 || len(k.runs[0]) == 0 && len(k.recent) == 0 {
		at, _ := slices.BinarySearch(o.used, table)
		o.used = slices.Insert(o.used, at, table)
	}
	k.addChange(changes, place)
}

// indexesBetween returns the indexes of the changes with keys in [low, high), in key order.
func (o *keyOrders) indexesBetween(changes []change, low, high []byte) (places []int) {
	for _, table := range o.used {
		if len(low) > 0 && table < low[0] || high != nil && (len(high) == 0 || table > high[0]) {
			continue
		}
		places = o.tables[table].appendBetween(places, changes, low, high)
	}
	return places
}

// windowEnd splits a scan of the key range [low, high) into bounded steps. It returns the key at which this step
// must end, so that it copies at most n uncommitted changes from each sorted run of changes. It returns nil if no
// run has more than n changes in that range.
func (o *keyOrders) windowEnd(changes []change, low, high []byte, n int) (end []byte) {
	for _, table := range o.used {
		if len(low) > 0 && table < low[0] || high != nil && (len(high) == 0 || table > high[0]) {
			continue
		}
		k := o.tables[table]
		if len(k.recent) > sortRecent {
			k.sortIntoRuns(changes)
		}
		for _, run := range k.runs {
			if len(run) <= n {
				continue
			}
			first, _ := slices.BinarySearchFunc(run, low, func(place int, key []byte) int { return bytes.Compare(changes[place].key, key) })
			if first+n < len(run) && (high == nil || bytes.Compare(changes[run[first+n]].key, high) < 0) {
				end = changes[run[first+n]].key
				high = end
			}
		}
	}
	return end
}

func (o *keyOrders) visitInOrder(changes []change, visit func(place int) error) error {
	for _, table := range o.used {
		for _, place := range o.tables[table].sortedIndexes(changes) {
			if err := visit(place); err != nil {
				return err
			}
		}
	}
	return nil
}

func (o *keyOrders) reset() {
	for _, table := range o.used {
		o.tables[table].reset()
	}
	o.used = o.used[:0]
}
