package transfer

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Request asks for a copy of a file at an RSE.
type Request struct {
	// File is the file to copy, and RSE is the number of the destination RSE. Both are stored in the key of the
	// request's record, not in its value.
	File kv.Ref
	RSE  uint32
	// Rule is the number of the rule that first wanted the copy. Other rules may want it too. Rule is 0 if the request
	// was canceled while a mover held its lease.
	Rule     uint64
	Activity string
	// SourceExpression selects the RSEs where the copy may come from, "" for any.
	SourceExpression string
	// Priority is higher for more urgent copies.
	Priority uint32
	// Created is the log time at which the request was queued, in microseconds.
	Created int64
	// Ready is the log time from which a mover may lease the request: the end of its current lease, or of the pause
	// after a failure.
	Ready int64
	// Lease identifies the latest lease under which a mover took the request. It is 0 once the mover has reported the
	// result or given the job back.
	Lease uint64
	// Running is set while the request counts as a running copy: from the time that a mover leases it until the
	// mover reports the result, or the catalogue finds that the lease has expired (endLeases).
	Running bool
	// Source is the number of the source RSE whose transfer limits the running copy counts against, or 0 if no limit
	// on source RSEs applies. It is kept after the mover's lease expires, because the mover may still renew the
	// lease.
	Source uint32
	// Bytes is the file's size if the copy is running and may count against a limit on transfer speed. Otherwise it
	// is 0.
	Bytes uint64
	// Attempts counts the failed attempts, and Error is the error of the last one.
	Attempts uint32
	Error    string
	// sorted is set if the request is in the separate queue of its activity, and not in the older queue that all
	// activities at an RSE share. That holds for requests that were queued or changed since feature level 9.
	sorted bool
}

// The format numbers of stored request records. sortedFormat is used since feature level 9, for requests that are
// queued by activity.
const (
	requestFormat = 1
	sortedFormat  = 2
)

// Key returns the key of the request for a copy of a file at an RSE.
func Key(file kv.Ref, rse uint32) []byte {
	return kv.AppendID(kv.AppendRef0([]byte{kv.TableTransfer}, file), rse)
}

// AppendRecord appends the record of a request, which ParseRecord reads.
func AppendRecord(b []byte, r *Request) []byte {
	format := byte(requestFormat)
	if r.sorted {
		format = sortedFormat
	}
	b = binary.AppendUvarint(append(b, format), r.Rule)
	b = kv.AppendString(kv.AppendString(b, r.Activity), r.SourceExpression)
	b = binary.AppendUvarint(b, uint64(r.Priority))
	b = binary.AppendVarint(binary.AppendVarint(b, r.Created), r.Ready-r.Created)
	b = binary.AppendUvarint(binary.AppendUvarint(b, r.Lease), uint64(r.Attempts))
	b = kv.AppendString(b, r.Error)
	if r.sorted {
		b = binary.AppendUvarint(binary.AppendUvarint(kv.AppendBool(b, r.Running), uint64(r.Source)), r.Bytes)
	}
	return b
}

// ParseRecord decodes a request from its key and its value.
func ParseRecord(key, value []byte) (*Request, error) {
	file, rest, err := kv.ParseRef0(key[1:])
	if err != nil {
		return nil, err
	}
	rse, _, err := kv.ParseID(rest)
	if err != nil {
		return nil, err
	}
	d := kv.NewRecordReader(value, sortedFormat)
	r := &Request{
		File: file, RSE: rse, Rule: d.Uvarint(), Activity: d.Text(), SourceExpression: d.Text(), Priority: d.Uint32(),
		Created: d.Varint(), Ready: d.Varint(), Lease: d.Uvarint(), Attempts: d.Uint32(), Error: d.Text(),
	}
	r.Ready += r.Created
	if r.sorted = value[0] == sortedFormat; r.sorted {
		r.Running, r.Source, r.Bytes = d.Bool(), d.Uint32(), d.Uvarint()
	} else {
		r.Running = r.Lease != 0
	}
	return r, kv.RecordError(d.Done(), "request for", fmt.Sprintf("%d:%s", file.Scope, file.Name))
}

// ID returns the id in the API, 32 hexadecimal digits. It follows from the file, the RSE and the time
// of the request. As in Rucio, each attempt has its own.
func (r *Request) ID() string { return r.attemptID(r.Attempts) }

// PreviousID returns the id of the attempt before, or "" for the first one.
func (r *Request) PreviousID() string {
	if r.Attempts == 0 {
		return ""
	}
	return r.attemptID(r.Attempts - 1)
}

func (r *Request) attemptID(attempt uint32) string {
	b := binary.BigEndian.AppendUint64(Key(r.File, r.RSE), uint64(r.Created))
	if attempt > 0 {
		b = binary.AppendUvarint(b, uint64(attempt))
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:16])
}

// HasMover reports whether a mover holds an unexpired lease on the request.
func (r *Request) HasMover(v kv.View) (bool, error) {
	_, now, err := kv.Clock(v)
	return r.isBeingWritten(now), err
}

func (r *Request) isBeingWritten(now int64) bool { return r.Running && r.Ready > now }

// IsUnwanted reports whether the request was canceled while a mover held its lease. No rule wants the copy any
// more, but the request is kept because the mover may still write the file.
func (r *Request) IsUnwanted() bool { return r.Rule == 0 }

// Load returns the request for a copy of a file at an RSE, or false if there is none or it was canceled.
func Load(v kv.View, file kv.Ref, rse uint32) (*Request, bool, error) {
	r, found, err := LoadAny(v, file, rse)
	if err != nil || !found || r.IsUnwanted() {
		return nil, false, err
	}
	return r, true, nil
}

// LoadAny is like Load, but also returns a request that was canceled while a mover held its lease.
func LoadAny(v kv.View, file kv.Ref, rse uint32) (*Request, bool, error) {
	key := Key(file, rse)
	b, found, err := v.Get(key)
	if err != nil || !found {
		return nil, false, err
	}
	r, err := ParseRecord(key, b)
	return r, err == nil, err
}

// MustLoad returns the transfer request for a file at an RSE, even if it was canceled. Use it if another record,
// such as a queue entry, refers to the request: a missing one is then an error, because the store is damaged.
func MustLoad(v kv.View, file kv.Ref, rse uint32) (*Request, error) {
	r, found, err := LoadAny(v, file, rse)
	if err == nil && !found {
		err = fmt.Errorf("%w: the queue names a request for %d:%s that does not exist", kv.ErrRecord, file.Scope, file.Name)
	}
	return r, err
}
