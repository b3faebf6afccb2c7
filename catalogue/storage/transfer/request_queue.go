package transfer

import (
	"bytes"
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Queue stores a request for a copy, unless one exists for the same file and RSE. It replaces a canceled request. The
// new request then becomes ready only when the old request's mover can no longer write the file.
func Queue(tx changes.Tx, at kv.Stamp, r *Request) error {
	old, found, err := LoadAny(tx, r.File, r.RSE)
	if err != nil || found && !old.IsUnwanted() {
		return err
	}
	r.Created, r.Ready = at.Time, at.Time
	// The new request replaces a canceled one, whose mover may still be writing the file. So that no second mover
	// writes it too, count the new request as running until the old lease expires, under a lease number that no mover
	// holds.
	if found && old.isBeingWritten(at.Time) {
		r.Ready, r.Lease, r.Running, r.Source, r.Bytes = old.Ready, at.Revision, true, old.Source, old.Bytes
	}
	return replaceRequest(tx, old, r)
}

// Edit changes the request for a copy of a file at an RSE, if there is one.
func Edit(tx changes.Tx, file kv.Ref, rse uint32, change func(r *Request)) error {
	was, found, err := Load(tx, file, rse)
	if err != nil || !found {
		return err
	}
	is := *was
	change(&is)
	return replaceRequest(tx, was, &is)
}

// Reprioritize gives the request for a copy of a file at an RSE, if there is one, another activity and
// priority.
func Reprioritize(tx changes.Tx, file kv.Ref, rse uint32, activity string, priority uint32) error {
	return Edit(tx, file, rse, func(r *Request) { r.Activity, r.Priority = activity, priority })
}

// Restart clears the failures of the request for a copy of a file at an RSE, because the file now has a source.
// Movers may lease the request at once, unless one already holds it. If the request restricts its sources to an RSE
// expression, sourceExpression replaces that expression. Restart returns false if there is no request.
func Restart(tx changes.Tx, file kv.Ref, rse uint32, sourceExpression string) (found bool, err error) {
	err = Edit(tx, file, rse, func(r *Request) {
		found = true
		r.Attempts, r.Error = 0, ""
		if r.SourceExpression != "" {
			r.SourceExpression = sourceExpression
		}
		if r.Lease == 0 {
			r.Ready = r.Created
		}
	})
	return found, err
}

// End deletes the request for a copy of a file at an RSE, if there is one. Call it only if the copy has arrived or no
// mover is writing it. Otherwise, call Cancel.
func End(tx changes.Tx, file kv.Ref, rse uint32) error {
	r, found, err := LoadAny(tx, file, rse)
	if err != nil || !found {
		return err
	}
	return replaceRequest(tx, r, nil)
}

// Cancel deletes the request for a copy of a file at an RSE, if there is one, because the copy is no longer needed.
// Since feature level 9, a request that a mover has leased is only marked as unwanted, and stays until the mover
// reports a result or the lease expires. Otherwise the replica could be deleted first, and the mover would then
// write a file that the catalogue does not know.
func Cancel(tx changes.Tx, at kv.Stamp, file kv.Ref, rse uint32) error {
	r, found, err := Load(tx, file, rse)
	if err != nil || !found {
		return err
	}
	stays, err := kv.Reached(tx, kv.Level9)
	if err != nil {
		return err
	}
	if !stays || !r.isBeingWritten(at.Time) {
		return replaceRequest(tx, r, nil)
	}
	unwanted := *r
	unwanted.Rule = 0
	return replaceRequest(tx, r, &unwanted)
}

// IsBeingWritten reports whether a mover may still write a copy of a file at an RSE, wanted or not.
func IsBeingWritten(v kv.View, now int64, file kv.Ref, rse uint32) (bool, error) {
	r, found, err := LoadAny(v, file, rse)
	return found && r.isBeingWritten(now), err
}

// replaceRequest stores a new, changed or deleted request, and updates the queue and the counters. before is nil for a new
// request, and after is nil for a deleted one.
func replaceRequest(tx changes.Tx, before, after *Request) error {
	if before != nil {
		tx.Delete(before.QueueKey())
	}
	if after == nil {
		tx.Delete(Key(before.File, before.RSE))
		return updateCounts(tx, before, nil)
	}
	if after.Lease == 0 {
		after.Running, after.Source = false, 0
	}
	if !after.Running {
		after.Bytes = 0
	}
	sorted, err := kv.Reached(tx, kv.Level9)
	if err != nil {
		return err
	}
	after.sorted = sorted
	tx.Put(Key(after.File, after.RSE), AppendRecord(nil, after))
	tx.Put(after.QueueKey(), nil)
	return updateCounts(tx, before, after)
}

// QueueKey returns a request's key in the queue of its activity at its RSE. The queue is ordered by priority,
// and then by the time since which a request is ready. A running copy has a key in kv.TableCopyLease instead,
// ordered by the lease's expiry. Requests from before feature level 9 share one queue for all activities.
func (r *Request) QueueKey() []byte {
	switch {
	case !r.sorted:
		return kv.AppendRef(kv.AppendNumber(urgencyKey(r.RSE, priorityByte(r.Priority)), uint64(r.Ready)), r.File)
	case r.Running:
		return kv.AppendRef(kv.AppendID(kv.TimeKey(kv.TableCopyLease, r.Ready), r.RSE), r.File)
	default:
		key := append(activityKey(kv.TableActivityQueue, r.RSE, activityIDOf(r.Activity)), priorityByte(r.Priority))
		return kv.AppendRef(kv.AppendNumber(key, uint64(r.Ready)), r.File)
	}
}

func urgencyKey(rse uint32, urgency byte) []byte {
	return append(kv.IDKey(kv.TableTransferQueue, rse), urgency)
}

func priorityByte(priority uint32) byte { return 255 - byte(min(priority, 255)) }

// Counts holds the numbers of unfinished copy requests with one destination RSE and one activity (the category of a
// transfer), by state.
type Counts struct {
	// Waiting counts the copies that have not been tried, Leased those that a mover holds, and Failed those that await
	// a retry. An expired lease counts as leased until any mover asks for more copies.
	Waiting, Leased, Failed uint64
}

const countsFormat = 1

// AppendCounts encodes the numbers of waiting, leased and failed copy requests, and appends them to b.
func AppendCounts(b []byte, c Counts) []byte {
	b = binary.AppendUvarint(append(b, countsFormat), c.Waiting)
	return binary.AppendUvarint(binary.AppendUvarint(b, c.Leased), c.Failed)
}

// ParseCounts decodes the stored numbers of waiting, leased and failed copy requests.
func ParseCounts(b []byte) (Counts, error) {
	d := kv.NewRecordReader(b, countsFormat)
	c := Counts{Waiting: d.Uvarint(), Leased: d.Uvarint(), Failed: d.Uvarint()}
	return c, d.Done()
}

// Of returns a pointer to the counter for the state of the request r: Leased, Failed or Waiting.
func (c *Counts) Of(r *Request) *uint64 {
	switch {
	case r.Running:
		return &c.Leased
	case r.Attempts > 0:
		return &c.Failed
	default:
		return &c.Waiting
	}
}

// CountsKey returns the key of the record in which this copy request is counted. There is one record per RSE and
// activity, or one per RSE for requests from below feature level 9.
func (r *Request) CountsKey() []byte {
	if !r.sorted {
		return kv.IDKey(kv.TableTransferCount, r.RSE)
	}
	return activityKey(kv.TableTransferCount, r.RSE, activityIDOf(r.Activity))
}

// updateCounts updates the counters of waiting and running copies for a changed request. before is nil for a new
// request, and after is nil for a deleted one.
func updateCounts(tx changes.Tx, before, after *Request) error {
	if err := countRunning(tx, before, after); err != nil {
		return err
	}
	if before != nil && after != nil && bytes.Equal(before.CountsKey(), after.CountsKey()) {
		return changeCounts(tx, before.CountsKey(), func(c *Counts) { *c.Of(before)--; *c.Of(after)++ })
	}
	if before != nil {
		if err := changeCounts(tx, before.CountsKey(), func(c *Counts) { *c.Of(before)-- }); err != nil {
			return err
		}
	}
	if after != nil {
		return changeCounts(tx, after.CountsKey(), func(c *Counts) { *c.Of(after)++ })
	}
	return nil
}

// changeCounts updates a record of counts, and deletes it when all counts are 0.
func changeCounts(tx changes.Tx, key []byte, change func(c *Counts)) error {
	var counts Counts
	b, found, err := tx.Get(key)
	if err == nil && found {
		counts, err = ParseCounts(b)
	}
	if err != nil {
		return err
	}
	before := counts
	change(&counts)
	switch counts {
	case before:
	case Counts{}:
		tx.Delete(key)
	default:
		tx.Put(key, AppendCounts(nil, counts))
	}
	return nil
}
