package catalogue

import (
	"encoding/binary"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// expiryEntry is an entry of kv.TableExpiry or kv.TableUpload: a replica and the time at which its temporary
// unavailability or its upload expires.
type expiryEntry struct {
	At  int64
	Rse uint32
	Ref kv.Ref
}

// ParseExpiryKey decodes a key of the index of temporarily unavailable replicas (kv.TableExpiry) or of uploads
// (kv.TableUpload). The key holds an expiry time, an RSE and a file.
func ParseExpiryKey(key []byte) (e expiryEntry, err error) {
	at, rest, err := kv.ParseNumber(key[1:])
	if err == nil {
		e.Rse, rest, err = kv.ParseID(rest)
	}
	if err == nil {
		e.Ref, err = kv.ParseRef(rest)
	}
	e.At = int64(at)
	return e, err
}

// scanExpiries visits the entries that expire by the time until, in microseconds, the earliest first. table is the
// index of temporarily unavailable replicas, or that of uploads.
func scanExpiries(v kv.View, table byte, until int64, visit func(e expiryEntry, value []byte) (more bool, err error)) error {
	high := binary.BigEndian.AppendUint64([]byte{table}, uint64(until)+1)
	return v.Scan([]byte{table}, high, func(key, value []byte) (bool, error) {
		e, err := ParseExpiryKey(key)
		if err != nil {
			return false, fmt.Errorf("expiry %x: %w", key, err)
		}
		return visit(e, value)
	})
}

// NextExpiry returns when the next temporary unavailability ends or the next upload times out, in
// microseconds, or false if there is none.
func NextExpiry(v kv.View) (at int64, found bool, err error) {
	for _, table := range [...]byte{kv.TableExpiry, kv.TableUpload} {
		err := scanExpiries(v, table, 1<<62, func(e expiryEntry, _ []byte) (bool, error) {
			if !found || e.At < at {
				at, found = e.At, true
			}
			return false, nil
		})
		if err != nil {
			return 0, false, err
		}
	}
	return at, found, nil
}

// ExpireUnavailable executes command.ExpireUnavailable: it makes replicas available again whose temporary
// unavailability has ended, the earliest first. A replica that is in another state by now keeps it. The
// result is a command.Expired. Only the cluster itself proposes the command, so it needs no permission.
func ExpireUnavailable(tx changes.Tx, at kv.Stamp, c *command.ExpireUnavailable) ([]byte, error) {
	var ended []expiryEntry
	err := scanExpiries(tx, kv.TableExpiry, at.Time, func(e expiryEntry, _ []byte) (bool, error) {
		if len(ended) < int(c.Limit) {
			ended = append(ended, e)
		}
		return len(ended) < int(c.Limit), nil
	})
	if err != nil {
		return nil, err
	}
	edits, rses := NewReplicaEdits(tx, at), make([]*rse.RSE, len(ended))
	for i, e := range ended {
		rse, err := rse.ByID(tx, e.Rse)
		if err != nil {
			return nil, err
		}
		rses[i] = rse
		r, found, err := edits.FindRef(rse, e.Ref)
		if err != nil {
			return nil, err
		}
		if found && r.Replica.State == command.StateTemporarilyUnavailable {
			edits.SetState(r, command.StateAvailable)
		}
	}
	payload, err := proto.MarshalOptions{Deterministic: true}.Marshal(&command.Expired{Count: uint32(len(ended))})
	if err != nil {
		return nil, err
	}
	if err := edits.Write(tx); err != nil {
		return nil, err
	}
	for i, e := range ended {
		if err := removeUnavailable(tx, at, e, rses[i]); err != nil {
			return nil, err
		}
	}
	return payload, nil
}

func removeUnavailable(tx changes.Tx, at kv.Stamp, e expiryEntry, rse *rse.RSE) error {
	tx.Delete(did.ExpiryKey(e.At, e.Rse, e.Ref))
	keys, err := did.DeclarationKeys(tx, command.BadStateTemporarilyUnavailable, e.Rse, e.Ref)
	if err != nil {
		return err
	}
	for _, k := range keys {
		r, err := did.MustLoadBadReplica(tx, k)
		if err != nil {
			return err
		}
		if r.Expires != e.At {
			continue
		}
		tx.Delete(did.BadReplicaKey(k.RSE, k.Ref, k.Revision))
		tx.Delete(did.BadStateKey(byte(r.State), k.RSE, k.Ref, k.Revision))
		tx.Note(at, changes.BadChange(changes.BadDeleted, k.Ref, rse.Name, r.State, 0))
	}
	return nil
}
