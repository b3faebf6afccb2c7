package invariants

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

func (c *invariants) replica(ref kv.Ref, d *did.DID, r *did.Replica) {
	at := get(rse.ByID(c.v, r.RSE))
	require(command.IsReplicaState(uint32(r.State)), "state %q at %s", r.State, at.Name)
	require(c.now == 0 || max(r.Created, r.Updated, r.Accessed) <= c.now, "a time at %s is later than the log time %d", at.Name, c.now)
	require(at.Deleted == 0, "a replica at %s, which is deleted", at.Name)
	require(at.Deterministic == (r.Path == ""), "path %q at %s, deterministic: %t", r.Path, at.Name, at.Deterministic)
	if r.Path != "" {
		c.holds(did.RSEPathKey(r.RSE, r.Path), kv.AppendRef(nil, ref), "the index of paths")
		last, done := get2(catalogue.PathsIndexed(c.v))
		if names.PlainPath(r.Path) != r.Path && get(kv.Reached(c.v, kv.Level9)) && (done || bytes.Compare(did.RSEPathKey(r.RSE, r.Path), last) <= 0) {
			c.holds(did.PlainPathKey(r.RSE, r.Path, ref), nil, "the index of plain paths")
		}
	}
	c.custody(ref, d, r)
	t := &c.tally(r.RSE).States[rse.CounterIndex(r.State)]
	t.Files++
	t.Bytes += d.Bytes
}

func (c *invariants) badReplica(key, value []byte) {
	k := get(did.ParseBadKey(key))
	r := get(did.ParseBadReplica(value))
	same(value, did.AppendBadReplica(nil, &r))
	get(rse.ByID(c.v, k.RSE))
	get(kv.ScopeName(c.v, k.Ref.Scope))
	get(kv.AccountName(c.v, r.Account))
	if r.State == command.BadStateTemporarilyUnavailable && r.Expires != 0 {
		c.holds(did.ExpiryKey(r.Expires, k.RSE, k.Ref), nil, "the index of expiries")
	}
	c.holds(did.BadStateKey(byte(r.State), k.RSE, k.Ref, k.Revision), nil, "the index by state")
}

func (c *invariants) badState(key, value []byte) {
	state, rest := first(key)
	r := get(did.MustLoadBadReplica(c.v, get(did.ParseBadKey(rest))))
	require(byte(r.State) == state, "the declaration has state %s", r.State)
	same(value, nil)
}

// first splits the type or state off a key that begins with one.
func first(key []byte) (byte, []byte) {
	if len(key) == 0 {
		must(kv.ErrKey)
	}
	return key[0], key[1:]
}

// expiry checks that the index of unavailability by end refers to a declaration that ends at that
// time.
func (c *invariants) expiry(key, _ []byte) {
	e := get(catalogue.ParseExpiryKey(append([]byte{kv.TableExpiry}, key...)))
	ends := false
	for _, k := range get(did.DeclarationKeys(c.v, command.BadStateTemporarilyUnavailable, e.Rse, e.Ref)) {
		ends = ends || get(did.MustLoadBadReplica(c.v, k)).Expires == e.At
	}
	require(ends, "no declaration about %q at RSE %d ends at that time", e.Ref.Name, e.Rse)
}

// upload checks an entry of an upload that is looked after. The replica need not exist any more.
func (c *invariants) upload(key, value []byte) {
	e := get(catalogue.ParseExpiryKey(append([]byte{kv.TableUpload}, key...)))
	get(rse.ByID(c.v, e.Rse))
	id, rest := get2(kv.ParseID(value))
	get(kv.AccountName(c.v, id))
	same(rest, nil)
}

func (c *invariants) badPFN(key, value []byte) {
	_, pfn := first(key)
	p := get(did.ParseBadPFN(value))
	checkText("PFN", string(pfn), names.MaxPFN)
	same(value, did.AppendBadPFN(nil, &p))
}

func (c *invariants) quarantined(key, value []byte) {
	_, path := get2(kv.ParseID(key))
	q := get(did.ParseQuarantined(value))
	if q.Scope != "" {
		checkName("scope", q.Scope)
	}
	if q.Name != "" {
		checkName("name", q.Name)
	}
	checkText("path", string(path), names.MaxPFN)
	same(value, did.AppendQuarantined(nil, &q))
}

// awaited checks a file that waits for a good copy: it has none, is not lost, and is in the index by time.
func (c *invariants) awaited(ref kv.Ref, d *did.DID) {
	if d.BadSince == 0 {
		return
	}
	waits := d.Type == command.TypeFile && !d.Lost && !d.HasGoodCopy() && len(d.Replicas) > 0
	require(waits, "it waits for a good copy, is a %s, lost: %t, has a good copy: %t, replicas: %d", d.Type, d.Lost, d.HasGoodCopy(), len(d.Replicas))
	c.holds(did.BadSinceKey(d.BadSince, ref), nil, "the index of files without any good copy")
}

// badSince checks that the index of files without any good copy refers to one.
func (c *invariants) badSince(key, value []byte) {
	at, ref := timed(key)
	d := get(did.MustLoad(c.v, ref))
	require(d.BadSince == int64(at), "%q is without any good copy since %d", ref.Name, d.BadSince)
	same(value, nil)
}

// timed parses a key that consists of a time and a DID.
func timed(key []byte) (at uint64, ref kv.Ref) {
	at, rest := get2(kv.ParseNumber(key))
	return at, get(kv.ParseRef(rest))
}

// obsolete checks that an entry in the index of what may be deleted belongs to a replica. One that has
// its tombstone from below kv.Level8 is not in the index.
func (c *invariants) obsolete(key, value []byte) {
	at, file := queued(key)
	d := get(did.MustLoad(c.v, file))
	i, found := d.Replica(at)
	found = found && bytes.Equal(did.ObsoleteKey(file, &d.Replicas[i]), append([]byte{kv.TableObsolete}, key...))
	require(found, "the replica has another tombstone, or none")
	same(value, nil)
}

// queued parses a key that consists of an RSE, a byte and a time that order the queue, and a file.
func queued(key []byte) (at uint32, file kv.Ref) {
	at, rest := get2(kv.ParseID(key))
	if len(rest) < 9 {
		must(kv.ErrKey)
	}
	return at, get(kv.ParseRef(rest[9:]))
}
