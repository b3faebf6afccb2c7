package invariants

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseindex"
	"github.com/dapple-catalogue/dapple/command"
)

func (c *invariants) checkReplica(ref kv.Ref, d *did.DID, r *did.Replica) {
	at := mustGet(rse.ByID(c.v, r.RSE))
	require(command.IsReplicaState(uint32(r.State)), "state %q at %s", r.State, at.Name)
	require(c.now == 0 || max(r.Created, r.Updated, r.Accessed) <= c.now, "a time at %s is later than the log time %d", at.Name, c.now)
	require(at.Deleted == 0, "a replica at %s, which is deleted", at.Name)
	require(at.Deterministic == (r.Path == ""), "path %q at %s, deterministic: %t", r.Path, at.Name, at.Deterministic)
	if r.Path != "" {
		c.requireValue(did.RSEPathKey(r.RSE, r.Path), kv.AppendRef(nil, ref), "the index of paths")
		last, done := mustGet2(catalogue.PathsIndexed(c.v))
		if names.PlainPath(r.Path) != r.Path && mustGet(kv.Reached(c.v, kv.Level9)) && (done || bytes.Compare(did.RSEPathKey(r.RSE, r.Path), last) <= 0) {
			c.requireValue(did.PlainPathKey(r.RSE, r.Path, ref), nil, "the index of plain paths")
		}
	}
	if mustGet(kv.IndexCovers(c.v, did.Key(ref))) {
		require(mustGet(rseindex.Has(c.v, r.RSE, ref)), "the replica at %s is not in the index by RSE", at.Name)
	}
	c.checkCustody(ref, d, r)
	t := &c.tallyOf(r.RSE).States[rse.CounterIndex(r.State)]
	t.Files++
	t.Bytes += d.Bytes
}

func (c *invariants) checkBadReplica(key, value []byte) {
	k := mustGet(did.ParseBadKey(key))
	r := mustGet(did.ParseBadReplica(value))
	requireCanonical(value, did.AppendBadReplica(nil, &r))
	mustGet(rse.ByID(c.v, k.RSE))
	mustGet(kv.ScopeName(c.v, k.Ref.Scope))
	mustGet(kv.AccountName(c.v, r.Account))
	if r.State == command.BadStateTemporarilyUnavailable && r.Expires != 0 {
		c.requireValue(did.ExpiryKey(r.Expires, k.RSE, k.Ref), nil, "the index of expiries")
	}
	c.requireValue(did.BadStateKey(byte(r.State), k.RSE, k.Ref, k.Revision), nil, "the index by state")
}

func (c *invariants) checkBadState(key, value []byte) {
	state, rest := splitFirstByte(key)
	k := mustGet(did.ParseBadKey(rest))
	r := mustGet(did.MustLoadBadReplica(c.v, k))
	require(byte(r.State) == state, "the declaration has state %s", r.State)
	requireCanonical(value, nil)
	if r.State == command.BadStateBad {
		c.checkNotAvailable(k)
	}
}

// checkNotAvailable checks that a replica that is declared bad is not AVAILABLE. A new declaration relies on that,
// and looks for no earlier one at such a replica.
func (c *invariants) checkNotAvailable(k did.BadKey) {
	d, found := mustGet2(did.Load(c.v, k.Ref))
	if !found {
		return
	}

	if i, there := d.Replica(k.RSE); there {
		require(d.Replicas[i].State != command.StateAvailable, "the replica is declared bad, but available")
	}
}

// splitFirstByte returns the first byte of a key, which is a type or a state, and the rest of the key.
func splitFirstByte(key []byte) (byte, []byte) {
	if len(key) == 0 {
		must(kv.ErrKey)
	}
	return key[0], key[1:]
}

// checkExpiry checks that an entry in the expiry index, which holds a replica and a time, is valid: the replica
// must have been declared temporarily unavailable, by a declaration that expires at that time.
func (c *invariants) checkExpiry(key, _ []byte) {
	e := mustGet(catalogue.ParseExpiryKey(append([]byte{kv.TableExpiry}, key...)))
	ends := false
	for _, k := range mustGet(did.DeclarationKeys(c.v, command.BadStateTemporarilyUnavailable, e.Rse, e.Ref)) {
		ends = ends || mustGet(did.MustLoadBadReplica(c.v, k)).Expires == e.At
	}
	require(ends, "no declaration about %q at RSE %d ends at that time", e.Ref.Name, e.Rse)
}

// checkUpload checks that an entry in the index of unfinished uploads refers to an existing RSE and account. The
// replica that was being uploaded need not exist any more.
func (c *invariants) checkUpload(key, value []byte) {
	e := mustGet(catalogue.ParseExpiryKey(append([]byte{kv.TableUpload}, key...)))
	mustGet(rse.ByID(c.v, e.Rse))
	id, rest := mustGet2(kv.ParseID(value))
	mustGet(kv.AccountName(c.v, id))
	requireCanonical(rest, nil)
}

func (c *invariants) checkBadPFN(key, value []byte) {
	_, pfn := splitFirstByte(key)
	p := mustGet(did.ParseBadPFN(value))
	checkText("PFN", string(pfn), names.MaxPFN)
	requireCanonical(value, did.AppendBadPFN(nil, &p))
}

func (c *invariants) checkQuarantined(key, value []byte) {
	_, path := mustGet2(kv.ParseID(key))
	q := mustGet(did.ParseQuarantined(value))
	if q.Scope != "" {
		checkName("scope", q.Scope)
	}
	if q.Name != "" {
		checkName("name", q.Name)
	}
	checkText("path", string(path), names.MaxPFN)
	requireCanonical(value, did.AppendQuarantined(nil, &q))
}

// checkAwaitedCopy checks a file whose last good copy was declared bad: it has no good copy, is not lost yet, and is in
// the index of such files.
func (c *invariants) checkAwaitedCopy(ref kv.Ref, d *did.DID) {
	if d.BadSince == 0 {
		return
	}
	waits := d.Type == command.TypeFile && !d.Lost && !d.HasGoodCopy() && len(d.Replicas) > 0
	require(waits, "it waits for a good copy, is a %s, lost: %t, has a good copy: %t, replicas: %d", d.Type, d.Lost, d.HasGoodCopy(), len(d.Replicas))
	c.requireValue(did.BadSinceKey(d.BadSince, ref), nil, "the index of files without any good copy")
}

// checkBadSince checks that an entry in the index of files without a good copy refers to such a file.
func (c *invariants) checkBadSince(key, value []byte) {
	at, ref := parseTimeKey(key)
	d := mustGet(did.MustLoad(c.v, ref))
	require(d.BadSince == int64(at), "%q is without any good copy since %d", ref.Name, d.BadSince)
	requireCanonical(value, nil)
}

// checkLostChild checks a record which notes that a file was removed from a dataset because it was lost. It checks
// only the encoding, because the file and the dataset may both have been deleted since.
func (c *invariants) checkLostChild(key, value []byte) {
	_, file := mustGet2(kv.ParseRef0(key))
	require(len(value) == 8, "the lost file %q has no time", mustGet(kv.ParseRef(file)).Name)
}

// parseTimeKey parses a key that consists of a time and a DID.
func parseTimeKey(key []byte) (at uint64, ref kv.Ref) {
	at, rest := mustGet2(kv.ParseNumber(key))
	return at, mustGet(kv.ParseRef(rest))
}

// checkObsolete checks that an entry in the index of deletable replicas matches a replica's tombstone.
// The tombstone is the time from which it may be deleted. Tombstones set before the cluster reached feature level
// 8 are not in the index.
func (c *invariants) checkObsolete(key, value []byte) {
	at, file := parseQueueKey(key)
	d := mustGet(did.MustLoad(c.v, file))
	i, found := d.Replica(at)
	found = found && bytes.Equal(did.ObsoleteKey(file, &d.Replicas[i]), append([]byte{kv.TableObsolete}, key...))
	require(found, "the replica has another tombstone, or none")
	requireCanonical(value, nil)
}

// parseQueueKey parses the key of a queue entry: an RSE's number, a byte and a time that determine the order,
// and a file. It returns the RSE's number and the file.
func parseQueueKey(key []byte) (at uint32, file kv.Ref) {
	at, rest := mustGet2(kv.ParseID(key))
	if len(rest) < 9 {
		must(kv.ErrKey)
	}
	return at, mustGet(kv.ParseRef(rest[9:]))
}
