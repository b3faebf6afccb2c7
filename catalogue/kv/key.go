package kv

import (
	"bytes"
	"encoding/binary"
	"errors"
)

// This file defines every table of the store. A key is a table byte and an ordered tuple: numbers
// are four or eight bytes, big-endian; a text is followed by a zero byte unless it ends the key (no
// name contains one). The table bytes are stored and must never change.
const (
	// tableLocal holds node-local state (applied index, membership). Only package fsm uses it, and digests
	// leave it out.
	tableLocal byte = 0x01
	// tableSystem holds cluster-wide state: schema version, cluster id, revision, log time and next ids.
	tableSystem byte = 0x02
	// tableSession holds, by node name, the recent results that keep a resent command from executing twice.
	tableSession byte = 0x03
	// TableAnswer holds the responses to requests with an idempotency key: account 0 key -> answer record.
	// TableAnswerExpiry orders them by expiry: time(8) account 0 key -> nothing.
	TableAnswer       byte = 0x04
	TableAnswerExpiry byte = 0x05

	TableAccount         byte = 0x10 // account -> account record
	TableAccountID       byte = 0x11 // id(4) -> account
	TableAccountAttr     byte = 0x12 // account 0 key -> value
	TableIdentity        byte = 0x13 // type(1) identity -> identity record
	TableIdentityAccount byte = 0x14 // type(1) identity 0 account -> grant record
	TableAccountIdentity byte = 0x15 // account 0 type(1) identity -> nothing
	TableScope           byte = 0x16 // scope -> scope record
	TableScopeID         byte = 0x17 // id(4) -> scope
	TableAccountScope    byte = 0x18 // account 0 scope -> nothing
	TableSigningKey      byte = 0x19 // key id -> signing key record
	TableRevokedToken    byte = 0x1a // token id -> expiry
	TableRevokedAccount  byte = 0x1b // account -> time before which its tokens are revoked

	TableRSE         byte = 0x20 // id(4) -> RSE record with attributes and protocols
	TableRSEName     byte = 0x21 // name -> id(4)
	TableRSEUUID     byte = 0x22 // uuid(16) -> id(4)
	TableRSECounter  byte = 0x23 // id(4) -> counters of files and bytes by state
	TableRSEDistance byte = 0x24 // source id(4) destination id(4) -> distance record
	TableRSEUsage    byte = 0x25 // id(4) source 0 revision(8) -> usage record; the last one of a source is current
	TableRSELimit    byte = 0x26 // id(4) name -> value
	TableRSESpace    byte = 0x27 // id(4) -> what the storage last said of its free space, since kv.Level9
	TableCopyLimit   byte = 0x28 // direction(1) activity 0 RSE expression -> limit of running copies, since kv.Level9

	TableDID         byte = 0x30 // scope id(4) name -> DID record, including a file's replicas
	TableMetadata    byte = 0x31 // scope id(4) name -> metadata record
	TableAttachment  byte = 0x32 // parent: scope id(4) name 0, child: scope id(4) name -> attachment record
	TableParent      byte = 0x33 // child: scope id(4) name 0, parent: scope id(4) name -> nothing; except the home (did.DID.Home)
	TableConstituent byte = 0x34 // archive: scope id(4) name 0, constituent: scope id(4) name -> constituent record
	TableArchive     byte = 0x35 // constituent: scope id(4) name 0, archive: scope id(4) name -> nothing

	TableEnd         byte = 0x36 // time(8) scope id(4) name -> nothing; when a DID expires, since kv.Level8
	TableEnded       byte = 0x37 // scope id(4) name -> did.Ended, of an expired collection
	TableEndedChild  byte = 0x38 // ended: scope id(4) name 0, child: scope id(4) name -> attachment record, as it was
	TableEndedParent byte = 0x39 // ended: scope id(4) name 0, parent: scope id(4) name -> attachment record, as it was
	TableEndedAt     byte = 0x3a // time(8) scope id(4) name -> nothing; when a collection was removed
	TableEnding      byte = 0x3b // scope id(4) name -> nothing; collections being removed or restored

	TableCollection byte = 0x3f // scope id(4) name -> type(1); datasets and containers, since kv.Level9

	// The index of metadata, since kv.Level10.
	TableMetadataIndex byte = 0xc0 // metadata key 0 digest(6) of the value, scope id(4) name -> nothing
	TableIndexQueue    byte = 0xc1 // part(1) number(8) -> the digests, or the files, of entries that are not in the index yet

	// The indexes by RSE, since kv.Level11.
	TableRSEFile byte = 0xc2 // rse id(4) scope id(4) name -> nothing; a file with a replica there
	TableRSERun  byte = 0xc4 // rse id(4) scope id(4) name -> several such files, up to this name
	TableRSELock byte = 0xc3 // rse id(4), dataset: scope id(4) name 0 number(8) -> nothing; a dataset lock

	TableJoinToken byte = 0x3c // digest(32) -> join token record
	TableFileStep  byte = 0x3e // scope id(4) name -> progress of a file that is removed or expires in steps

	TableRSEPath    byte = 0x41 // rse id(4) path -> scope id(4) name, at non-deterministic RSEs
	TablePlainPath  byte = 0x48 // rse id(4) plain path 0 scope id(4) name -> nothing; of paths that are written in another way, since kv.Level9
	TableBadReplica byte = 0x42 // rse id(4) scope id(4) name 0 revision(8) -> bad record
	TableBadState   byte = 0x43 // state(1) rse id(4) scope id(4) name 0 revision(8) -> nothing
	TableBadPFN     byte = 0x44 // state(1) PFN -> bad PFN record
	TableQuarantine byte = 0x45 // rse id(4) path -> quarantine record
	TableExpiry     byte = 0x46 // time(8) rse id(4) scope id(4) name -> nothing
	TableUpload     byte = 0x49 // time(8) rse id(4) scope id(4) name -> account id(4); when an upload times out, since kv.Level9
	TableLostChild  byte = 0x4a // dataset: scope id(4) name 0, file: scope id(4) name -> time(8) at which the lost file left, since kv.Level11
	TableBadSince   byte = 0x47 // time(8) scope id(4) name -> nothing; files without any good copy, since kv.Level9

	TableChange byte = 0x50 // revision(8) of a command's last event -> record of its events

	// Since kv.Level8. The number of a rule, which replicas name in their locks, is never reused.
	TableRule        byte = 0x60 // number(8) -> rule record
	TableRuleID      byte = 0x61 // id(16) -> number(8)
	TableDIDRule     byte = 0x62 // scope id(4) name 0 number(8) -> nothing; the rules of a DID
	TableRuleEnd     byte = 0x63 // time(8) number(8) -> nothing; when a rule ends
	TableRuleWake    byte = 0x64 // time(8) number(8) -> nothing; when a rule is to be injected or repaired
	TableDatasetLock byte = 0x65 // dataset: scope id(4) name 0 number(8) -> dataset lock record
	TableUnsettled   byte = 0x66 // scope id(4) name -> record; DIDs below which locks may not agree with the rules yet
	TableRuleHistory byte = 0x67 // scope id(4) name 0 time(8) number(8) -> what a rule was when it was applied, or ended

	// TableTurn schedules pending work on locks round-robin by account and rule, since kv.Level9: account id(4) rule number(8)
	// scope id(4) name -> nothing, for each DID in TableUnsettled that a rule waits for. Both numbers are 0 if no rule waits.
	TableTurn byte = 0x6c

	// TableRuleIndex indexes rules by account, state, subscription and RSE, since kv.Level11:
	// letter of the field(1) value of the field, rule number(8) -> nothing.
	TableRuleIndex byte = 0xc8

	TableWaitingRule byte = 0xb6 // account id(4) number(8) -> nothing; rules that wait for approval, since kv.Level10
	TableComparing   byte = 0xb7 // key of TableUnmatched or TableEdited -> the subscription to compare next, since kv.Level10

	TableTransfer      byte = 0x68 // file: scope id(4) name 0 rse id(4) -> transfer record; a copy that a rule waits for, or that a mover may still write
	TableTransferQueue byte = 0x69 // rse id(4) 255-priority(1) time(8) scope id(4) name -> nothing; when a mover may lease the copy
	TableTransferCount byte = 0x6a // rse id(4), and since kv.Level9 activity(8) -> how many copies wait, are leased, and have failed
	TableObsolete      byte = 0x6b // rse id(4) may stay(1) time(8) scope id(4) name -> nothing; from when on a replica may be deleted

	// Since kv.Level9.
	TableTry      byte = 0x6d // rse id(4) done(1) -> how many tries there were; with place(4) after it -> try record
	TableLinkLoad byte = 0x6e // source rse id(4) destination rse id(4) place(1) -> tries of ten minutes, by activity

	// Since kv.Level9, transfer requests are queued here instead of in TableTransferQueue. The key has a hash of the
	// activity's name.
	TableActivityQueue byte = 0x90 // rse id(4) activity(8) 255-priority(1) time(8) scope id(4) name -> nothing; when a mover may lease the copy
	TableCopyLease     byte = 0x91 // time(8) rse id(4) scope id(4) name -> nothing; when the lease of a running copy ends
	TableRunning       byte = 0x92 // direction(1) rse id(4) activity(8) -> running copies
	TableMover         byte = 0x6f // digest(16) of what a mover can do -> when such a mover last asked for copies; with rse id(4) after it -> where it stopped

	// The trash, since kv.Level10.
	TableTrash         byte = 0xa0 // id(8) -> entry
	TableTrashAge      byte = 0xa1 // rse id(4) id(8) -> nothing
	TableTrashDue      byte = 0xa2 // rse id(4) purge(1) time(8) id(8) -> nothing; when a mover may lease the entry
	TableTrashName     byte = 0xa3 // scope id(4) name 0 id(8) -> nothing
	TableTrashSize     byte = 0xa4 // rse id(4) -> files and bytes
	TableTrashSnapshot byte = 0xa5 // id(8) -> the DID with its metadata and datasets, as it was
	TableTrashPath     byte = 0xa6 // rse id(4) plain path 0 id(8) -> nothing
	TableTrashAccount  byte = 0xc9 // owner or deleter(1) account id(4) id(8) -> nothing, since kv.Level11

	TableAccountUsage byte = 0x70 // account id(4) rse id(4) -> files and bytes that rules of the account lock
	TableLocalLimit   byte = 0x71 // account id(4) rse id(4) -> bytes
	TableGlobalLimit  byte = 0x72 // account id(4) RSE expression -> bytes
	TableUsageHistory byte = 0x73 // account id(4) rse id(4) -> samples of the usage

	TableRSEHistory byte = 0x74 // id(4) -> samples of the RSE's counters, since kv.Level9
	TableTraffic    byte = 0x75 // source rse id(4) destination rse id(4) -> what movers copied in each week, since kv.Level9

	// Since kv.Level10.
	TableClaimed byte = 0xa8 // rse id(4) scope id(4) name -> nothing; replicas that are not vouched for
	TableClaims  byte = 0xa9 // account id(4) rse id(4) -> bytes that are counted on the word of the account; account 0 has the sum

	TableSubscription byte = 0x78 // account id(4) name -> subscription record
	TableUnmatched    byte = 0x79 // scope id(4) name -> nothing; new collections that are not compared with subscriptions yet
	TableEdited       byte = 0x7a // time(8) scope id(4) name -> metadata as it was; when an edited collection is compared again, since kv.Level9
)

// ErrKey is returned if a stored key does not parse: the store is damaged or was written by another
// program.
var ErrKey = errors.New("malformed key")

// Ref identifies a DID by the number of its scope and its name. Most keys contain it.
type Ref struct {
	Scope uint32
	Name  string
}

// AppendID appends a four-byte number, which ParseID reads.
func AppendID(b []byte, id uint32) []byte { return binary.BigEndian.AppendUint32(b, id) }

// AppendNumber appends an eight-byte number, which ParseNumber reads.
func AppendNumber(b []byte, n uint64) []byte { return binary.BigEndian.AppendUint64(b, n) }

// AppendRef appends a reference that ends a key, which ParseRef reads.
func AppendRef(b []byte, ref Ref) []byte { return append(AppendID(b, ref.Scope), ref.Name...) }

// AppendRef0 appends a reference and a zero byte, so that more may follow. ParseRef0 reads it.
func AppendRef0(b []byte, ref Ref) []byte { return append(AppendRef(b, ref), 0) }

// TextKey returns the key of a table with a text that ends it.
func TextKey(table byte, text string) []byte { return append(TableKey(table, len(text)), text...) }

// TextKey0 returns the prefix of the keys of a table that start with a text and a zero byte.
func TextKey0(table byte, text string) []byte { return append(TextKey(table, text), 0) }

// IDKey returns the key of a table with a four-byte number.
func IDKey(table byte, id uint32) []byte { return AppendID(TableKey(table, 4), id) }

// TableKey returns the table byte as the beginning of a key, with capacity for more bytes.
func TableKey(table byte, more int) []byte {
	return append(make([]byte, 0, 1+more), table)
}

// PrefixEnd returns the first key after all keys that start with prefix, or nil, which is no bound.
func PrefixEnd(prefix []byte) []byte {
	end := bytes.Clone(prefix)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i] != 0xff {
			end[i]++
			return end[:i+1]
		}
	}
	return nil
}

// ParseID reads a four-byte number and returns the rest of the key.
func ParseID(b []byte) (uint32, []byte, error) {
	if len(b) < 4 {
		return 0, nil, ErrKey
	}
	return binary.BigEndian.Uint32(b), b[4:], nil
}

// ParseNumber reads an eight-byte number and returns the rest of the key.
func ParseNumber(b []byte) (uint64, []byte, error) {
	if len(b) < 8 {
		return 0, nil, ErrKey
	}
	return binary.BigEndian.Uint64(b), b[8:], nil
}

// ParseText0 reads a text that ends with a zero byte and returns the rest of the key.
func ParseText0(b []byte) (string, []byte, error) {
	text, rest, found := bytes.Cut(b, []byte{0})
	if !found {
		return "", nil, ErrKey
	}
	return string(text), rest, nil
}

// ParseRef reads a reference that ends the key.
func ParseRef(b []byte) (Ref, error) {
	scope, rest, err := ParseID(b)
	return Ref{scope, string(rest)}, err
}

// ParseRef0 reads a reference that ends with a zero byte and returns the rest of the key.
func ParseRef0(b []byte) (Ref, []byte, error) {
	scope, rest, err := ParseID(b)
	if err != nil {
		return Ref{}, nil, err
	}
	name, rest, err := ParseText0(rest)
	return Ref{scope, name}, rest, err
}

// TimeKey returns the prefix of keys that are ordered by a time in microseconds. A negative one counts as 0.
func TimeKey(table byte, at int64) []byte { return AppendNumber([]byte{table}, uint64(max(at, 0))) }

// LocalKey returns the key of a value that belongs to one node and that digests leave out.
func LocalKey(name string) []byte { return TextKey(tableLocal, name) }

// SystemKey returns the key of a value that the whole cluster shares.
func SystemKey(name string) []byte { return TextKey(tableSystem, name) }

// SessionKey returns the key of a node's session. The name must not contain a zero byte.
func SessionKey(node string) []byte { return TextKey(tableSession, node) }

// SessionRange returns the bounds of the keys of all sessions, for Scan.
func SessionRange() (low, high []byte) { return []byte{tableSession}, PrefixEnd([]byte{tableSession}) }

// SharedRange returns the bounds of every key that is the same on all nodes, for Scan. Only local
// keys lie outside.
func SharedRange() (low, high []byte) { return PrefixEnd([]byte{tableLocal}), nil }

// IsReference reports whether a key belongs to reference data, which ReferenceCache caches. Counters and
// usage of RSEs do not count, because they change with every write.
func IsReference(key []byte) bool {
	if len(key) == 0 {
		return false
	}
	switch key[0] {
	case TableRSECounter, TableRSEUsage, TableRSESpace:
		return false
	case tableSystem:
		return string(key[1:]) == systemSchema || bytes.HasPrefix(key[1:], []byte(systemSetting)) || isListOption(key[1:])
	default:
		return key[0] >= TableAccount && key[0] <= TableCopyLimit
	}
}

// IsDID reports whether a key is that of a DID record.
func IsDID(key []byte) bool { return len(key) > 0 && key[0] == TableDID }

// IsCounter reports whether a key is that of the counters of an RSE.
func IsCounter(key []byte) bool { return len(key) > 0 && key[0] == TableRSECounter }
