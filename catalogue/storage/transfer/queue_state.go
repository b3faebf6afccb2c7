package transfer

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// QueueState describes the progress of the copies to an RSE.
type QueueState struct {
	Counts
	// ReadySince is the time since which the longest-waiting transfer to the RSE has been ready for a mover to
	// take, as a Raft log timestamp in microseconds. It is 0 if no transfer waits for a mover.
	ReadySince int64
	// Copied and Failures are the totals of the successful and of the failed attempts to copy a file to the RSE.
	// Counting starts when the cluster reaches feature level 9.
	Copied, Failures Totals
}

// LoadQueueState reads the state of the copies to an RSE. It costs a few reads for each activity, however many copies wait.
func LoadQueueState(v kv.View, rse uint32, now int64) (s QueueState, err error) {
	if s.Copied, err = totalsOf(v, rse, true); err != nil {
		return s, err
	}
	if s.Failures, err = totalsOf(v, rse, false); err != nil {
		return s, err
	}
	queues := [][]byte{kv.IDKey(kv.TableTransferQueue, rse)}
	low := kv.IDKey(kv.TableTransferCount, rse)
	err = v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
		counts, err := ParseCounts(value)
		s.Waiting, s.Leased, s.Failed = s.Waiting+counts.Waiting, s.Leased+counts.Leased, s.Failed+counts.Failed
		if activity := key[len(low):]; len(activity) > 0 && counts.Waiting+counts.Failed > 0 && len(queues) <= maxQueues {
			queues = append(queues, append(kv.IDKey(kv.TableActivityQueue, rse), activity...))
		}
		return true, err
	})
	if err == nil && s.Leased > 0 {
		s.ReadySince, err = firstExpiredLease(v, rse, now)
	}
	for _, queue := range queues {
		first := int64(0)
		if err == nil {
			first, err = readySince(v, queue, now)
		}
		if first != 0 && (s.ReadySince == 0 || first < s.ReadySince) {
			s.ReadySince = first
		}
	}
	return s, err
}

// firstExpiredLease returns the time at which the oldest lease on a copy to an RSE expired without a report from its
// mover, or 0. It examines only the first expired leases, because there may be many if no mover has asked for work
// since.
func firstExpiredLease(v kv.View, rse uint32, now int64) (first int64, err error) {
	looks := 1000
	err = v.Scan([]byte{kv.TableCopyLease}, kv.TimeKey(kv.TableCopyLease, now+1), func(key, _ []byte) (bool, error) {
		looks--
		element, file, err := ParseLease(key[1:])
		if err != nil || element != rse {
			return looks > 0, err
		}
		if _, wanted, err := Load(v, file, element); err != nil || !wanted {
			return looks > 0, err
		}
		time, _, err := kv.ParseNumber(key[1:])
		first = int64(time)
		return false, err
	})
	return first, err
}

// readySince returns the time since which the longest-waiting request in a queue has been ready, or 0. It reads
// only the first request of each priority.
func readySince(v kv.View, queue []byte, now int64) (first int64, err error) {
	from, end := queue, kv.PrefixEnd(queue)
	for more := true; more; {
		more = false
		err = v.Scan(from, end, func(key, _ []byte) (bool, error) {
			if len(key) <= len(queue) {
				return false, kv.ErrKey
			}
			ready, _, err := kv.ParseNumber(key[len(queue)+1:])
			if at := int64(ready); at <= now && (first == 0 || at < first) {
				first = at
			}
			from, more = kv.PrefixEnd(key[:len(queue)+1]), true
			return false, err
		})
		if err != nil {
			return 0, err
		}
	}
	return first, nil
}
