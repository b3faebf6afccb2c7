package did

import (
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// BadReplica is one declaration that a replica is bad, suspicious or temporarily unavailable. Its key contains the RSE,
// the file and the revision of the declaring command.
type BadReplica struct {
	State command.BadState
	// Account is the number of the account that declared the replica bad, suspicious or unavailable.
	Account uint32
	Reason  string
	Bytes   uint64
	// These are log times in microseconds. Expires is the end of an unavailability, or 0 for never.
	Created, Updated, Expires int64
	// ByStranger is set, since feature level 11, if the reporting account is not trusted at the RSE and owns neither the file
	// nor its scope. The replica still counts as a good copy after such a report.
	ByStranger bool
}

const (
	badFormat = 1
	// badFormatStranger is the record format for a report by an untrusted account that does not own the file
	// (BadReplica.ByStranger). It has the same fields as badFormat.
	badFormatStranger = 2
)

// AppendBadReplica appends the stored encoding of r to b. ParseBadReplica decodes it.
func AppendBadReplica(b []byte, r *BadReplica) []byte {
	format := byte(badFormat)
	if r.ByStranger {
		format = badFormatStranger
	}
	b = append(b, format, byte(r.State))
	b = binary.AppendUvarint(b, uint64(r.Account))
	b = binary.AppendUvarint(b, r.Bytes)
	b = binary.AppendVarint(b, r.Created)
	b = binary.AppendVarint(b, r.Updated-r.Created)
	b = binary.AppendVarint(b, r.Expires)
	return kv.AppendString(b, r.Reason)
}

// ParseBadReplica decodes a stored declaration that a replica is bad, suspicious or temporarily unavailable.
func ParseBadReplica(b []byte) (BadReplica, error) {
	d := kv.NewRecordReader(b, badFormatStranger)
	r := BadReplica{State: command.BadState(d.Byte()), Account: d.Uint32(), Bytes: d.Uvarint(), Created: d.Varint()}
	r.Updated = r.Created + d.Varint()
	r.Expires, r.Reason = d.Varint(), d.Text()
	r.ByStranger = len(b) > 0 && b[0] == badFormatStranger
	return r, d.Done()
}

// BadKey is the parsed key of a declaration that a replica is bad, suspicious or temporarily unavailable.
type BadKey struct {
	RSE      uint32
	Ref      kv.Ref
	Revision uint64
}

// ParseBadKey parses the end of a declaration's key: the part after the table byte in kv.TableBadReplica, or the part
// after the state in kv.TableBadState.
func ParseBadKey(b []byte) (k BadKey, err error) {
	if k.RSE, b, err = kv.ParseID(b); err != nil {
		return k, err
	}
	if k.Ref, b, err = kv.ParseRef0(b); err != nil {
		return k, err
	}
	if k.Revision, b, err = kv.ParseNumber(b); err == nil && len(b) != 0 {
		err = kv.ErrKey
	}
	return k, err
}

// Declaration is a stored report that a replica is bad, suspicious or temporarily unavailable, with its parsed key.
type Declaration struct {
	BadKey
	BadReplica
}

// Declarations returns the bad-replica declarations whose keys in kv.TableBadReplica start with prefix, in
// ascending order of RSE, file and revision.
func Declarations(v kv.View, prefix []byte) iter.Seq2[Declaration, error] {
	return kv.Records(v, prefix, kv.PrefixEnd(prefix), ParseDeclaration)
}

// ParseDeclaration decodes a bad-replica declaration from its key in kv.TableBadReplica and its value.
func ParseDeclaration(key, value []byte) (Declaration, error) {
	k, err := ParseBadKey(key[1:])
	if err != nil {
		return Declaration{}, err
	}
	r, err := parseBadReplicaOf(k, value)
	return Declaration{k, r}, err
}

func parseBadReplicaOf(k BadKey, b []byte) (BadReplica, error) {
	r, err := ParseBadReplica(b)
	if err != nil {
		err = fmt.Errorf("bad replica %s at RSE %d: %w", k.Ref.Name, k.RSE, err)
	}
	return r, err
}

// DeclarationKeys returns the keys of a replica's bad-replica declarations that have the given state, such as
// suspicious.
func DeclarationKeys(v kv.View, state command.BadState, rse uint32, ref kv.Ref) (keys []BadKey, err error) {
	prefix := kv.AppendRef0(BadStatePrefix(byte(state), rse), ref)
	err = v.Scan(prefix, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
		k, err := ParseBadKey(key[2:])
		keys = append(keys, k)
		return true, err
	})
	return keys, err
}

// IsDeclaredBad reports whether a replica is currently declared bad, rather than only suspicious or unavailable.
func IsDeclaredBad(v kv.View, rse uint32, ref kv.Ref) (bool, error) {
	return kv.HasPrefix(v, kv.AppendRef0(BadStatePrefix(byte(command.BadStateBad), rse), ref))
}

// PutBadReplica stores a declaration that a replica is bad, suspicious or temporarily unavailable, and indexes it
// by state and, if it expires, by expiry time.
func PutBadReplica(tx changes.Tx, k BadKey, r *BadReplica) {
	const mostNumberBytes = 64
	record := AppendBadReplica(make([]byte, 0, mostNumberBytes+len(r.Reason)), r)
	tx.Put(BadReplicaKey(k.RSE, k.Ref, k.Revision), record)
	tx.Put(BadStateKey(byte(r.State), k.RSE, k.Ref, k.Revision), nil)
	if r.State == command.BadStateTemporarilyUnavailable && r.Expires != 0 {
		tx.Put(ExpiryKey(r.Expires, k.RSE, k.Ref), nil)
	}
}

// MustLoadBadReplica returns the bad-replica declaration for a key that was found in an index. The declaration
// must exist: if it is missing, the store is inconsistent, and the error is kv.ErrRecord.
func MustLoadBadReplica(v kv.View, k BadKey) (BadReplica, error) {
	b, _, err := v.Get(BadReplicaKey(k.RSE, k.Ref, k.Revision))
	if err != nil {
		return BadReplica{}, fmt.Errorf("bad replica %s at RSE %d: %w", k.Ref.Name, k.RSE, err)
	}
	return parseBadReplicaOf(k, b)
}

// BadReplicaPrefix returns the key prefix of all declarations that one replica is bad, suspicious or temporarily
// unavailable.
func BadReplicaPrefix(rse uint32, ref kv.Ref) []byte {
	return kv.AppendRef0(kv.AppendID(beginBadKey(kv.TableBadReplica, ref), rse), ref)
}

// beginBadKey returns a table's byte, with capacity for the rest of any key of a declaration.
func beginBadKey(table byte, ref kv.Ref) []byte {
	const state, rse, scope, terminator, revision = 1, 4, 4, 1, 8
	return kv.TableKey(table, state+rse+scope+len(ref.Name)+terminator+revision)
}

// BadReplicaKey returns the key of a declaration that a replica is bad, suspicious or temporarily unavailable.
// revision is that of the declaring command.
func BadReplicaKey(rse uint32, ref kv.Ref, revision uint64) []byte {
	return kv.AppendNumber(BadReplicaPrefix(rse, ref), revision)
}

// BadStatePrefix returns the index key prefix of the bad-replica declarations at an RSE that have one state, such
// as suspicious.
func BadStatePrefix(state byte, rse uint32) []byte {
	return badStatePrefixFor(state, rse, kv.Ref{})
}

// badStatePrefixFor is BadStatePrefix with capacity for the key of a file's declaration.
func badStatePrefixFor(state byte, rse uint32, ref kv.Ref) []byte {
	return kv.AppendID(append(beginBadKey(kv.TableBadState, ref), state), rse)
}

// BadStateKey returns the key of a bad-replica declaration in the index by state (such as bad or suspicious).
func BadStateKey(state byte, rse uint32, ref kv.Ref, revision uint64) []byte {
	return kv.AppendNumber(kv.AppendRef0(badStatePrefixFor(state, rse, ref), ref), revision)
}

// ExpiryKey returns the key that orders a temporary unavailability by its end, in microseconds.
func ExpiryKey(at int64, rse uint32, ref kv.Ref) []byte {
	return kv.AppendRef(kv.AppendID(kv.AppendNumber([]byte{kv.TableExpiry}, uint64(max(at, 0))), rse), ref)
}
