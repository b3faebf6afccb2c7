package invariants

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

func (c *invariants) did(key, value []byte) {
	ref := get(kv.ParseRef(key))
	d := parsed(value, did.ParseRecord, did.AppendRecord)
	checkName("name", ref.Name)
	get(kv.ScopeName(c.v, ref.Scope))
	get(kv.AccountName(c.v, d.Account))
	_, found := get2(c.v.Get(did.MetadataKey(ref)))
	require(found == d.HasMetadata, "a metadata record exists: %t, the DID is marked as having one: %t", found, d.HasMetadata)
	for _, at := range [...]int64{d.Created, d.Updated, d.ClosedAt, d.Accessed} {
		require(c.now == 0 || at <= c.now, "time %d is later than the log time %d", at, c.now)
	}
	for _, r := range d.Replicas {
		if r.Uploader != 0 {
			get(kv.AccountName(c.v, r.Uploader))
		}
	}
	c.home(ref, d)
	c.hidden(ref, d)
	c.ruled(ref, d)
	c.awaited(ref, d)
	switch d.Type {
	case command.TypeFile:
		c.file(ref, d)
		c.fileLocks(ref, d)
		return
	case command.TypeDataset:
		c.datasetLocks(ref, d)
	}
	c.collection(ref, d)
	if last, done := get2(did.CollectionsIndexed(c.v)); get(kv.Reached(c.v, kv.Level9)) && (done || bytes.Compare(did.Key(ref), last) <= 0) {
		c.holds(did.CollectionKey(ref), []byte{byte(d.Type)}, "the index of collections")
	}
}

// indexedCollection checks that the index of collections refers to one.
func (c *invariants) indexedCollection(key, value []byte) {
	d := get(did.MustLoad(c.v, get(kv.ParseRef(key))))
	require(d.Type != command.TypeFile, "it is a file")
	same(value, []byte{byte(d.Type)})
}

func (c *invariants) home(ref kv.Ref, d *did.DID) {
	if len(d.Home) == 0 {
		return
	}
	_, found := get2(c.v.Get(did.AttachmentKey(get(kv.ParseRef(d.Home)), ref)))
	require(found, "it is not attached to its home")
}

func (c *invariants) collection(ref kv.Ref, d *did.DID) {
	length, size, events, err := c.recount(ref)
	must(err)
	require(d.Length == length && d.Size == size, "length %d and size %d, recounted %d and %d", d.Length, d.Size, length, size)
	require(d.Open || d.ClosedAt != 0, "closed at no time")
	n := get(did.StoredEvents(c.v, ref, d))
	require(d.Type != command.TypeDataset || n == events, "%d events, recounted %d", n, events)
}

// recount adds up what is in a collection.
func (c *invariants) recount(ref kv.Ref) (length, size uint64, events int64, err error) {
	for child, err := range did.ChildRefs(c.v, ref) {
		if err != nil {
			return 0, 0, 0, err
		}
		length++
		if child.Type != command.TypeFile {
			continue
		}
		file, err := did.MustLoad(c.v, child.Ref)
		if err != nil {
			return 0, 0, 0, err
		}
		n, err := did.StoredEvents(c.v, child.Ref, file)
		if err != nil {
			return 0, 0, 0, err
		}
		size += file.Bytes
		events += n
	}
	return length, size, events, nil
}

func (c *invariants) file(ref kv.Ref, d *did.DID) {
	constituents, archives := 0, 0
	must(did.ScanConstituentRefs(c.v, ref, func(kv.Ref) (bool, error) { constituents++; return true, nil }))
	must(did.ScanArchiveRefs(c.v, ref, func(kv.Ref) (bool, error) { archives++; return true, nil }))
	require(d.Archive == (constituents > 0), "archive: %t, with %d constituents", d.Archive, constituents)
	require(d.Constituent == (archives > 0), "constituent: %t, in %d archives", d.Constituent, archives)
	if len(d.Replicas) == 0 && !d.Constituent && !d.Lost {
		step, found := get2(catalogue.LoadFileStep(c.v, ref))
		require(found && step.Gone, "the file has no replica, is in no archive, and is not lost")
	}
	for i := range d.Replicas {
		c.replica(ref, d, &d.Replicas[i])
	}
}

func (c *invariants) metadata(key, value []byte) {
	ref := get(kv.ParseRef(key))
	entries := parsed(value, did.ParseMetadata, did.AppendMetadata)
	for _, e := range entries {
		checkText("metadata key", e.Key, names.MaxMetadataKey)
	}
	d := get(did.MustLoad(c.v, ref))
	require(d.HasMetadata && len(entries) > 0, "the record has %d entries, the DID is marked as having metadata: %t", len(entries), d.HasMetadata)
	_, hasEvents := did.FindMetadata(entries, did.MetaEvents)
	require(!hasEvents || !d.HoldsEvents(), "both the metadata record and the DID hold the events")
	c.lifetime(key, ref, d, entries)
	must(c.index.Metadata(ref, value))
}

func (c *invariants) indexEntry(key, value []byte) {
	must(c.index.Entry(append([]byte{kv.TableMetadataIndex}, key...)))
	same(value, nil)
}

func (c *invariants) indexChunk(key, _ []byte) {
	must(c.index.Chunk(append([]byte{kv.TableIndexQueue}, key...)))
}

func (c *invariants) attachment(key, value []byte) {
	parent, child := edge(key)
	a := parsed(value, did.ParseAttachment, did.AppendAttachment)
	p, d := get(did.MustLoad(c.v, parent)), get(did.MustLoad(c.v, child))
	require(a.Child == d.Type && p.Type == did.ParentType(d.Type), "a %s is attached to a %s and recorded as %s", d.Type, p.Type, a.Child)
	_, tabled := get2(c.v.Get(did.ParentKey(child, parent)))
	home := d.LivesIn(parent)
	require(tabled != home, "the parent is in the table of parents: %t, in the child's record: %t", tabled, home)
}

func (c *invariants) parent(key, _ []byte) {
	child, parent := edge(key)
	_, found := get2(c.v.Get(did.AttachmentKey(parent, child)))
	require(found, "there is no such attachment")
}

func (c *invariants) constituent(key, value []byte) {
	archive, file := edge(key)
	parsed(value, did.ParseConstituent, did.AppendConstituent)
	for _, ref := range [...]kv.Ref{archive, file} {
		d, err := did.MustLoad(c.v, ref)
		require(err == nil && d.Type == command.TypeFile, "%d:%s is not a file (%v)", ref.Scope, ref.Name, err)
	}
	c.holds(did.ArchiveKey(file, archive), nil, "the reverse index")
}

func (c *invariants) archive(key, _ []byte) {
	file, archive := edge(key)
	_, found := get2(c.v.Get(did.ConstituentKey(archive, file)))
	require(found, "there is no such constituent")
}

// edge parses a key with two references, of which the first ends with a zero byte.
func edge(key []byte) (from, to kv.Ref) {
	from, rest := get2(kv.ParseRef0(bytes.Clone(key)))
	return from, get(kv.ParseRef(rest))
}
