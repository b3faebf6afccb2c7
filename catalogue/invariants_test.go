package catalogue_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// TestInvariantsAreNoticed damages a sound catalogue in one place at a time, and expects
// invariants.Check to notice it.
func TestInvariantsAreNoticed(t *testing.T) {
	ref := func(name string) kv.Ref { return kv.Ref{Scope: 2, Name: name} }
	edit := func(name string, change func(*did.DID)) func(*txtest.Tx) {
		return func(tx *txtest.Tx) {
			d, _, err := did.Load(tx, ref(name))
			if err != nil || d == nil {
				panic(name)
			}
			change(d)
			did.Put(tx, ref(name), d)
		}
	}
	for name, damage := range map[string]func(tx *txtest.Tx){
		"length":            edit("ds", func(d *did.DID) { d.Length++ }),
		"size":              edit("ds", func(d *did.DID) { d.Size-- }),
		"closed at no time": edit("ds", func(d *did.DID) { d.Open = false }),
		"account":           edit("ds", func(d *did.DID) { d.Account = 99 }),
		"metadata mark":     edit("f", func(d *did.DID) { d.HasMetadata = false }),
		"metadata gone":     func(tx *txtest.Tx) { tx.Delete(did.MetadataKey(ref("f"))) },
		"metadata of nothing": func(tx *txtest.Tx) {
			tx.Put(did.MetadataKey(ref("no")), did.AppendMetadata(nil, []did.MetadataEntry{{Key: "a", Value: "1"}}))
		},
		"no replica":             edit("g", func(d *did.DID) { d.Replicas = nil }),
		"replica at no RSE":      edit("g", func(d *did.DID) { d.Replicas[0].RSE = 99 }),
		"replica not counted":    edit("g", func(d *did.DID) { d.Replicas = append(d.Replicas, did.Replica{RSE: 2, State: command.StateAvailable}) }),
		"replica's state":        edit("g", func(d *did.DID) { d.Replicas[0].State = 'X' }),
		"state not counted":      edit("g", func(d *did.DID) { d.Replicas[0].State = command.StateBad }),
		"path at deterministic":  edit("g", func(d *did.DID) { d.Replicas[0].Path = "/p" }),
		"archive mark":           edit("a.zip", func(d *did.DID) { d.Archive = false }),
		"constituent mark":       edit("packed", func(d *did.DID) { d.Constituent = false }),
		"bytes not counted":      edit("g", func(d *did.DID) { d.Bytes++ }),
		"path of no replica":     func(tx *txtest.Tx) { tx.Put(did.RSEPathKey(1, "/x"), kv.AppendRef(nil, ref("g"))) },
		"counters gone":          func(tx *txtest.Tx) { tx.Delete(kv.IDKey(kv.TableRSECounter, 1)) },
		"counters wrong":         func(tx *txtest.Tx) { tx.Put(kv.IDKey(kv.TableRSECounter, 1), rse.AppendCounters(nil, &rse.Counters{})) },
		"attachment's home":      edit("g", func(d *did.DID) { d.Home = nil }),
		"attachment's reverse":   func(tx *txtest.Tx) { tx.Delete(did.ParentKey(ref("g"), ref("ds2"))) },
		"reverse beside home":    func(tx *txtest.Tx) { tx.Put(did.ParentKey(ref("g"), ref("ds")), nil) },
		"home alone":             edit("f", func(d *did.DID) { d.Home = kv.AppendRef(nil, ref("ds2")) }),
		"malformed home":         edit("cont", func(d *did.DID) { d.Home = []byte{1} }),
		"reverse alone":          func(tx *txtest.Tx) { tx.Put(did.ParentKey(ref("g"), ref("cont")), nil) },
		"attachment of nothing":  func(tx *txtest.Tx) { did.PutAttachment(tx, kv.Stamp{}, ref("ds"), ref("no"), command.TypeFile) },
		"file in a container":    func(tx *txtest.Tx) { did.PutAttachment(tx, kv.Stamp{}, ref("cont"), ref("g"), command.TypeFile) },
		"type of the attachment": func(tx *txtest.Tx) { did.PutAttachment(tx, kv.Stamp{}, ref("ds"), ref("g"), command.TypeDataset) },
		"constituent's reverse":  func(tx *txtest.Tx) { tx.Delete(did.ArchiveKey(ref("packed"), ref("a.zip"))) },
		"archive alone":          func(tx *txtest.Tx) { tx.Put(did.ArchiveKey(ref("g"), ref("a.zip")), nil) },
		"scope's number":         func(tx *txtest.Tx) { tx.Delete(kv.IDKey(kv.TableScopeID, 2)) },
		"scope of no account": func(tx *txtest.Tx) {
			tx.Put(kv.TextKey(kv.TableScope, "z"), account.AppendScope(nil, &account.Scope{ID: 9, Account: "no"}))
		},
		"number of no scope":   func(tx *txtest.Tx) { tx.Put(kv.IDKey(kv.TableScopeID, 9), []byte("no")) },
		"number of no account": func(tx *txtest.Tx) { tx.Put(kv.IDKey(kv.TableAccountID, 99), []byte("no")) },
		"RSE's name":           func(tx *txtest.Tx) { tx.Delete(kv.TextKey(kv.TableRSEName, "TWO")) },
		"name of another RSE":  func(tx *txtest.Tx) { tx.Put(kv.TextKey(kv.TableRSEName, "THREE"), kv.AppendID(nil, 1)) },
		"declaration's index":  func(tx *txtest.Tx) { tx.Delete(did.BadStateKey('S', 1, ref("g"), 0)) },
		"declaration's state":  func(tx *txtest.Tx) { tx.Put(did.BadStateKey('B', 1, ref("g"), 0), nil) },
		"index of nothing":     func(tx *txtest.Tx) { tx.Put(did.BadStateKey('S', 1, ref("f"), 0), nil) },
		"malformed record":     func(tx *txtest.Tx) { tx.Put(did.Key(ref("g")), []byte{1}) },
		"malformed key":        func(tx *txtest.Tx) { tx.Put([]byte{kv.TableAttachment, 0, 0}, nil) },
		"padded encoding": func(tx *txtest.Tx) {
			b, _, _ := tx.Get(did.Key(ref("cont")))
			// The flags take two bytes instead of one.
			tx.Put(did.Key(ref("cont")), append([]byte{b[0], b[1], b[2] | 0x80, 0}, b[3:]...))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDIDStore(t)
			s.files("f", "g", "a.zip")
			s.collections(command.TypeDataset, "ds", "ds2")
			s.collections(command.TypeContainer, "cont")
			s.attach("ds", "f", "g")
			s.attach("ds2", "g")
			s.attach("cont", "ds")
			didDo(s, "root", catalogue.AttachDIDs, pack("a.zip", sized("packed", 3)))
			didDo(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "f", Set: map[string]string{"k": "1"}}}})
			did.PutBadReplica(s.tx, did.BadKey{RSE: 1, Ref: ref("g")}, &did.BadReplica{State: command.BadStateSuspicious, Account: 1})
			require.NoError(t, invariants.Check(s.tx))
			damage(s.tx)
			require.Error(t, invariants.Check(s.tx))
		})
	}
}

func TestInvariantsReportMany(t *testing.T) {
	s := newDIDStore(t)
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h", "i", "j", "k", "l", "m", "n", "o", "p", "q", "r", "t", "u", "v"} {
		s.tx.Put(did.ConstituentKey(kv.Ref{Scope: 2, Name: name}, kv.Ref{Scope: 2, Name: name}), nil)
	}
	err := invariants.Check(s.tx)
	require.Error(t, err)
	joined, ok := err.(interface{ Unwrap() []error })
	require.True(t, ok)
	require.Len(t, joined.Unwrap(), 20)
}
