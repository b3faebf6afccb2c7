package kv

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
)

// SchemaVersion is the version of the store's table layout. It is the same in all releases of Dapple.
const SchemaVersion = 4

// Names of the records in the system table, which describe the cluster and its store. The names are part of the
// keys on disk, so they must not change.
const (
	systemSchema  = "schema"  // version of the store's table layout
	SystemCluster = "cluster" // cluster id, 16 bytes
	systemClock   = "clock"   // revision of the last command, and time of the last Raft log entry
	// systemReplaced names the record of the cluster's former ids, 16 bytes each. A cluster gets a new id whenever it
	// is recovered from one member.
	systemReplaced = "replaced"
)

// SystemFormat is the format number of records in the system table.
const SystemFormat = 1

// ClusterID returns the cluster's id. found is false until Genesis, the command that initializes a new cluster, has
// been applied.
func ClusterID(v View) (id [16]byte, found bool, err error) {
	value, found, err := v.Get(SystemKey(SystemCluster))
	if err != nil || !found {
		return id, false, err
	}
	if len(value) != len(id) {
		return id, false, fmt.Errorf("%w: cluster id of %d bytes", ErrRecord, len(value))
	}
	return [16]byte(value), true, nil
}

// PutClusterID stores the id that ClusterID returns.
func PutClusterID(tx Writer, id [16]byte) { tx.Put(SystemKey(SystemCluster), id[:]) }

// maxReplaced is the maximum number of former cluster ids that are kept. The oldest are dropped first.
const maxReplaced = 64

// ReplacedClusters returns the ids of the clusters that this one has replaced, the latest last. The cluster
// gets a new id whenever it is recovered from one member.
func ReplacedClusters(v View) (ids [][16]byte, err error) {
	value, _, err := v.Get(SystemKey(systemReplaced))
	if err == nil && len(value)%16 != 0 {
		err = fmt.Errorf("%w: replaced clusters of %d bytes", ErrRecord, len(value))
	}
	if err != nil {
		return nil, err
	}
	for id := range slices.Chunk(value, 16) {
		ids = append(ids, [16]byte(id))
	}
	return ids, nil
}

// AddReplacedCluster adds an id to those that ReplacedClusters returns.
func AddReplacedCluster(tx Writer, id [16]byte) error {
	ids, err := ReplacedClusters(tx)
	if err != nil {
		return err
	}
	ids = append(ids, id)
	var value []byte
	for _, id := range ids[max(0, len(ids)-maxReplaced):] {
		value = append(value, id[:]...)
	}
	tx.Put(SystemKey(systemReplaced), value)
	return nil
}

// Schema returns the schema version of the store, or 0 until Genesis, the command that initializes a new cluster,
// has been applied.
func Schema(v View) (uint64, error) {
	n, err := systemNumber(v, systemSchema)
	return n & schemaMask, err
}

// Clock returns the revision of the last command and the log time of the last entry in microseconds.
func Clock(v View) (revision uint64, time int64, err error) {
	value, found, err := v.Get(SystemKey(systemClock))
	if err != nil || !found {
		return 0, 0, err
	}
	r := NewRecordReader(value, SystemFormat)
	revision, time = r.Uvarint(), r.Varint()
	if err := r.Done(); err != nil {
		return 0, 0, fmt.Errorf("clock: %w", err)
	}
	return revision, time, nil
}

// PutClock stores the revision of the last command, and the time of the last Raft log entry in microseconds. Only
// the state machine calls it.
func PutClock(tx Writer, revision uint64, time int64) {
	b := binary.AppendUvarint([]byte{SystemFormat}, revision)
	tx.Put(SystemKey(systemClock), binary.AppendVarint(b, time))
}

// IDKind names a sequence of numeric ids, such as those of accounts. Keys contain these ids instead of long
// names. The values of IDKind are stored.
type IDKind string

// The sequences from which accounts, scopes and RSEs get their numeric ids.
const (
	IDAccount IDKind = "account"
	IDScope   IDKind = "scope"
	IDRSE     IDKind = "rse"
)

// NextID returns the number for the next new item of a kind. The first is 1, so that 0 can mean none.
func NextID(v View, kind IDKind) (uint32, error) {
	next, err := systemNumber(v, "next/"+string(kind))
	switch {
	case err != nil:
		return 0, err
	case next == 0:
		return 1, nil
	case next > math.MaxUint32:
		return 0, fmt.Errorf("%w: no number left for another %s", ErrRecord, kind)
	}
	return uint32(next), nil
}

// PutNextID stores the numeric id that the next new account, scope or RSE gets, depending on kind.
func PutNextID(tx Writer, kind IDKind, next uint32) {
	putSystemNumber(tx, "next/"+string(kind), uint64(next))
}

// SystemCount returns the value of a named counter in the replicated state, or 0 if it is not set.
func SystemCount(v View, name string) (uint64, error) { return systemNumber(v, "count/"+name) }

// PutSystemCount stores the value of a named counter in the replicated state.
func PutSystemCount(tx Writer, name string, n uint64) { putSystemNumber(tx, "count/"+name, n) }

func systemNumber(v View, name string) (uint64, error) {
	value, found, err := v.Get(SystemKey(name))
	if err != nil || !found {
		return 0, err
	}
	return parseSystemNumber(name, value)
}

func parseSystemNumber(name string, value []byte) (uint64, error) {
	r := NewRecordReader(value, SystemFormat)
	n := r.Uvarint()
	if err := r.Done(); err != nil {
		return 0, fmt.Errorf("system number %s: %w", name, err)
	}
	return n, nil
}

func putSystemNumber(tx Writer, name string, n uint64) {
	tx.Put(SystemKey(name), binary.AppendUvarint([]byte{SystemFormat}, n))
}
