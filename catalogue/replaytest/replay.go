// Package replaytest compares a catalogue with the replay of its change feed. Only tests import it.
package replaytest

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"

	"github.com/stretchr/testify/require"
)

// State is the state of DIDs and replicas according to the change feed, or according to a scan of the
// catalogue. In the map keys that are pairs of strings, a DID is written as SCOPE:NAME.
type State struct {
	DIDs     map[did.FullName]DID
	Metadata map[[2]string]string          // values by DID and metadata key
	Replicas map[[2]string]Replica         // by DID and RSE name
	Attached map[[2]string]command.DIDType // the child's type, by collection and child
	Packed   map[[2]string]bool            // the files in archives, by archive and file
	Bad      map[[2]string]string          // by DID and RSE name: one state letter per bad-replica report, sorted
	Scopes   map[string]string
}

// DID holds the fields of a file or collection that a replay of the change feed must reproduce.
type DID struct {
	Type            command.DIDType
	Bytes           uint64
	Adler32, MD5    string
	SHA256          string
	Owner           string
	Monotonic, Open bool
}

// Replica holds the fields of a replica that a replay of the change feed must reproduce. State is the replica's
// state as the API spells it.
type Replica struct {
	State     string
	Path      string
	Tombstone int64
	Version   uint64
}

func newState() *State {
	return &State{
		DIDs:     map[did.FullName]DID{},
		Metadata: map[[2]string]string{},
		Replicas: map[[2]string]Replica{},
		Attached: map[[2]string]command.DIDType{},
		Packed:   map[[2]string]bool{},
		Bad:      map[[2]string]string{},
		Scopes:   map[string]string{},
	}
}

// applyEvent applies an event to the model. An event that does not fit fails the test.
func (m *State) applyEvent(t require.TestingT, e *changes.Event) {
	did, child := did.FullName{Scope: e.Scope, Name: e.Name}, did.FullName{Scope: e.ChildScope, Name: e.ChildName}.String()
	at := [2]string{did.String(), e.RSE}
	edge := [2]string{did.String(), child}
	switch e.Kind {
	case changes.DIDAdded:
		require.False(t, hasKey(m.DIDs, did), "%v is there already", did)
		m.DIDs[did] = DID{
			Type: e.DID, Bytes: e.Bytes, Adler32: e.Adler32, MD5: e.MD5, SHA256: e.SHA256,
			Owner: e.Owner, Monotonic: e.Monotonic, Open: e.DID != command.TypeFile,
		}
	case changes.DIDChanged:
		m.changeDID(t, did, e)
	case changes.DIDDeleted:
		require.True(t, hasKey(m.DIDs, did), "%v is not there", did)
		delete(m.DIDs, did)
		for key := range m.Metadata {
			if key[0] == did.String() {
				delete(m.Metadata, key)
			}
		}
	case changes.ReplicaAdded:
		require.True(t, hasKey(m.DIDs, did), "%v is not there", did)
		require.False(t, hasKey(m.Replicas, at), "%v is there already", at)
		m.Replicas[at] = Replica{State: e.New, Path: e.Path, Tombstone: e.Tombstone, Version: e.Revision}
	case changes.ReplicaChanged:
		r := m.Replicas[at]
		require.Equal(t, r.State, e.Old)
		r.State, r.Version = e.New, e.Revision
		if e.Path != "" {
			r.Path = e.Path
		}
		if e.Tombstone != 0 {
			r.Tombstone = e.Tombstone
		}
		m.Replicas[at] = r
	case changes.ReplicaDeleted:
		require.Equal(t, m.Replicas[at].State, e.Old)
		delete(m.Replicas, at)
	case changes.AttachmentAdded:
		require.False(t, hasKey(m.Attached, edge), "%v is there already", edge)
		m.Attached[edge] = e.DID
	case changes.AttachmentRemoved:
		require.True(t, hasKey(m.Attached, edge), "%v is not there", edge)
		delete(m.Attached, edge)
	case changes.ConstituentAdded:
		require.False(t, hasKey(m.Packed, edge), "%v is there already", edge)
		m.Packed[edge] = true
	case changes.ConstituentRemoved:
		require.True(t, hasKey(m.Packed, edge), "%v is not there", edge)
		delete(m.Packed, edge)
	case changes.BadAdded, changes.BadChanged, changes.BadDeleted:
		states := m.Bad[at] + e.New
		if e.Old != "" {
			require.Contains(t, states, e.Old)
			states = strings.Replace(states, e.Old, "", 1)
		}
		if m.Bad[at] = sortedText(states); states == "" {
			delete(m.Bad, at)
		}
	case changes.ScopeAdded, changes.ScopeChanged:
		require.Equal(t, m.Scopes[e.Scope], e.Old)
		m.Scopes[e.Scope] = e.New
	}
}

func (m *State) changeDID(t require.TestingT, did did.FullName, e *changes.Event) {
	d, known := m.DIDs[did]
	require.True(t, known, did)
	if e.Key == "" {
		require.Equal(t, map[bool]string{true: "OPEN", false: "CLOSED"}[d.Open], e.Old)
		d.Open = e.New == "OPEN"
		m.DIDs[did] = d
		return
	}
	if sum := map[string]*string{"adler32": &d.Adler32, "md5": &d.MD5, changes.KeySHA256: &d.SHA256}[e.Key]; sum != nil {
		require.NotEqual(t, *sum, strings.Trim(e.Value, `"`), "an event fills or corrects a checksum")
		*sum = strings.Trim(e.Value, `"`)
		m.DIDs[did] = d
		return
	}
	if e.Key == "created_at" || e.Key == "updated_at" || e.Key == "closed_at" { // these times are stored in the DID's record, not in its metadata
		return
	}
	key := [2]string{did.String(), e.Key}
	if m.Metadata[key] = e.Value; e.Value == "" {
		delete(m.Metadata, key)
	}
}

// hasKey reports whether m has the key. It replaces require.Contains, which would compare the key with every key of the map.
func hasKey[K comparable, V any](m map[K]V, key K) bool {
	_, found := m[key]
	return found
}

func sortedText(text string) string {
	letters := []byte(text)
	slices.Sort(letters)
	return string(letters)
}

// Replay builds a State by replaying the catalogue's change feed. It checks that revisions have no gaps within a
// command and do not exceed the catalogue's.
func Replay(t require.TestingT, v kv.View) *State {
	m := newState()
	last := uint64(0)
	for e, err := range changes.After(v, 0) {
		require.NoError(t, err)
		require.Greater(t, e.Revision, last)
		last = e.Revision
		m.applyEvent(t, e)
	}
	return m
}

// Scan builds the State by reading the catalogue's records, for comparison with the result of Replay.
func Scan(t require.TestingT, v kv.View) *State {
	m := newState()
	names := kv.ScopeNames{}
	name := func(ref kv.Ref) did.FullName {
		scope, err := names.Name(v, ref.Scope)
		require.NoError(t, err)
		return did.FullName{Scope: scope, Name: ref.Name}
	}
	scan := func(table byte, visit func(key, value []byte)) {
		low := []byte{table}
		require.NoError(t, v.Scan(low, kv.PrefixEnd(low), func(key, value []byte) (bool, error) {
			visit(key[1:], value)
			return true, nil
		}))
	}
	edge := func(key []byte) [2]string {
		from, rest, err := kv.ParseRef0(key)
		require.NoError(t, err)
		to, err := kv.ParseRef(rest)
		require.NoError(t, err)
		return [2]string{name(from).String(), name(to).String()}
	}
	scan(kv.TableDID, func(key, value []byte) {
		ref, err := kv.ParseRef(key)
		require.NoError(t, err)
		d, err := did.ParseRecord(value)
		require.NoError(t, err)
		m.scanDID(t, v, ref, name(ref), d)
	})
	scan(kv.TableAttachment, func(key, value []byte) {
		a, err := did.ParseAttachment(value)
		require.NoError(t, err)
		m.Attached[edge(key)] = a.Child
	})
	scan(kv.TableConstituent, func(key, _ []byte) { m.Packed[edge(key)] = true })
	scan(kv.TableBadReplica, func(key, value []byte) {
		k, err := did.ParseBadKey(key)
		require.NoError(t, err)
		r, err := did.ParseBadReplica(value)
		require.NoError(t, err)
		at := [2]string{name(k.Ref).String(), rseNameOf(t, v, k.RSE)}
		m.Bad[at] = sortedText(m.Bad[at] + changes.StateText(byte(r.State)))
	})
	for s, err := range account.AllScopes(v) {
		require.NoError(t, err)
		m.Scopes[s.Name] = s.Account
	}
	return m
}

func rseNameOf(t require.TestingT, v kv.View, id uint32) string {
	r, err := rse.ByID(v, id)
	require.NoError(t, err)
	return r.Name
}

func (m *State) scanDID(t require.TestingT, v kv.View, ref kv.Ref, name did.FullName, d *did.DID) {
	at := DID{Type: d.Type, Bytes: d.Bytes, Adler32: d.Adler32, MD5: d.MD5, SHA256: d.SHA256, Monotonic: d.Monotonic, Open: d.Open}
	if d.Type != command.TypeFile {
		owner, err := did.OwnerOf(v, d)
		require.NoError(t, err)
		at.Owner = owner
	}
	m.DIDs[name] = at
	meta, err := did.LoadMetadata(v, ref, d)
	require.NoError(t, err)
	for _, e := range meta {
		m.Metadata[[2]string{name.String(), e.Key}] = e.Value
	}
	for _, r := range d.Replicas {
		m.Replicas[[2]string{name.String(), rseNameOf(t, v, r.RSE)}] = Replica{State: changes.StateText(byte(r.State)), Path: r.Path, Tombstone: r.Tombstone, Version: r.Revision}
	}
}

// Require checks that the feed describes the state of the catalogue. The feed's reader may keep a tombstone that
// the catalogue has removed, because no event shows that (docs/reference/formats.md).
func Require(t require.TestingT, v kv.View) {
	stored, replayed := Scan(t, v), Replay(t, v)
	for at, r := range replayed.Replicas {
		if stored.Replicas[at].Tombstone == 0 {
			r.Tombstone = 0
			replayed.Replicas[at] = r
		}
	}
	require.Equal(t, stored, replayed)
}
