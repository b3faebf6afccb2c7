package rewind

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// This file corrects the records of storage management: rules, transfers, movers and the trash.

func (r rewinder) rewindRule(key, value []byte) error {
	number, _, err := kv.ParseNumber(key[1:])
	if err != nil {
		return err
	}
	x, err := rule.ParseRecord(number, value)
	if err != nil {
		return err
	}
	// Leave a rule that has not started yet unchanged, so that it does not start before its delay has passed.
	if x.State == command.RuleInject {
		return nil
	}
	if x.Wake > r.now {
		r.tx.Delete(kv.AppendNumber(kv.TimeKey(kv.TableRuleWake, x.Wake), number))
		r.tx.Put(kv.AppendNumber(kv.TimeKey(kv.TableRuleWake, r.now), number), nil)
	}
	if capTimes(r.now, &x.Created, &x.Updated, &x.StuckAt, &x.Wake) {
		r.tx.Put(key, rule.AppendRecord(nil, x))
	}
	return nil
}

func (r rewinder) rewindRequest(key, value []byte) error {
	q, err := transfer.ParseRecord(key, value)
	if err != nil {
		return err
	}
	queued, ready := q.QueueKey(), r.now
	if q.Lease != 0 {
		ready += longestLease
	}
	if created := capTimes(r.now, &q.Created); capTimes(ready, &q.Ready) || created {
		r.tx.Delete(queued)
		r.tx.Put(q.QueueKey(), nil)
		r.tx.Put(key, transfer.AppendRecord(nil, q))
	}
	return nil
}

// moverKeyLen is the length of the key of a mover's own record. Other records in the same table have longer keys,
// and hold no timestamp to set back.
const moverKeyLen = 1 + 16

func (r rewinder) rewindMover(key, value []byte) error {
	if len(key) != moverKeyLen {
		return nil
	}
	m, err := transfer.ParseMover(value)
	if err == nil && capTimes(r.now, &m.Asked) {
		r.tx.Put(key, transfer.AppendMover(nil, m))
	}
	return err
}

func (r rewinder) rewindRunningCopies(key, value []byte) error {
	x, err := transfer.ParseRunning(value)
	if err == nil && capTimes(r.now, &x.Since) {
		r.tx.Put(key, transfer.AppendRunning(nil, x))
	}
	return err
}

// rewindTraffic drops the hourly and weekly traffic counters of a link between RSEs that lie in the future.
// Otherwise new copies would be added to those counters.
func (r rewinder) rewindTraffic(key, value []byte) error {
	t, err := transfer.ParseTraffic(key, value)
	if err != nil {
		return err
	}
	hours, weeks := len(t.Hours), len(t.Weeks)
	t.Hours = slices.DeleteFunc(t.Hours, func(h transfer.TrafficHour) bool { return h.Start > r.now })
	t.Weeks = slices.DeleteFunc(t.Weeks, func(w transfer.TrafficWeek) bool { return w.Start > r.now })
	switch {
	case len(t.Hours)+len(t.Weeks) == 0:
		r.tx.Delete(key)
	case len(t.Hours) < hours || len(t.Weeks) < weeks:
		r.tx.Put(key, transfer.AppendTraffic(nil, t))
	}
	return nil
}

// rewindTrashEntry caps the time at which a file went to the trash, after the log time was set back. The file is
// not purged earlier as a result, because a purge also requires that the mover's clock shows the entry as expired.
func (r rewinder) rewindTrashEntry(key, value []byte) error {
	id, _, err := kv.ParseNumber(key[1:])
	if err != nil {
		return err
	}
	e, err := trash.ParseEntry(id, value)
	if err != nil {
		return err
	}
	was, until := *e, r.now
	if e.Lease != 0 {
		until += longestLease
	}
	if deleted := capTimes(r.now, &e.Deleted, &e.SupersededCopyOf, &e.Tried, &e.LastAttached); capTimes(until, &e.Until) || deleted {
		trash.Replace(r.tx, &was, e)
	}
	return nil
}

// rewindTrashSnapshot caps the times in the saved records of a trashed file, after the log time was set back. They
// must change in the same way as those in the DID's own record, so that a restore still recognizes the file.
func (r rewinder) rewindTrashSnapshot(key, value []byte) error {
	s, err := trash.ParseSnapshot(value)
	if err != nil {
		return err
	}
	if replica := &s.DID.Replicas[0]; capTimes(r.now, &s.DID.Created, &s.DID.Updated, &replica.Created, &replica.Updated, &replica.Written) {
		r.tx.Put(key, trash.AppendSnapshot(nil, s))
	}
	return nil
}
