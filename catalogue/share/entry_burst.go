package share

// Burst limits the work of one account within one log entry, since feature level 12. Nodes learn the cost of a
// command only when they apply it, so Pace cannot hold back costly commands that arrive together. Apply refuses the
// rest of such a burst, and the nodes send it again at the account's rate.
//
// Burst decides results, so it must be charged with counts of objects and payload, and never with the number of reads.
// It stores nothing, because every node applies an entry as a whole.
type Burst struct {
	index uint64
	used  map[string]int
}

// Charge counts the objects of an account's command in the log entry at index.
func (b *Burst) Charge(index uint64, account string, objects int) {
	if objects <= freeWork {
		return
	}
	if b.index != index {
		b.index, b.used = index, map[string]int{}
	}
	b.used[account] += objects
}

// Admit returns CodeOverloaded if an account has used its burst allowance in the log entry at index. rate is the
// value of Work.
func (b *Burst) Admit(index uint64, account string, rate int) error {
	if b.index != index || b.used[account] <= rate/(second/credit) {
		return nil
	}
	return TooMuchWork(account, rate)
}
