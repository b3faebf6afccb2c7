package invariants

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

func (c *invariants) checkDID(key, value []byte) {
	ref := mustGet(kv.ParseRef(key))
	d := mustParse(value, did.ParseRecord, did.AppendRecord)
	checkName("name", ref.Name)
	mustGet(kv.ScopeName(c.v, ref.Scope))
	mustGet(kv.AccountName(c.v, d.Account))
	_, found := mustGet2(c.v.Get(did.MetadataKey(ref)))
	require(found == d.HasMetadata, "a metadata record exists: %t, the DID is marked as having one: %t", found, d.HasMetadata)
	for _, at := range [...]int64{d.Created, d.Updated, d.ClosedAt, d.Accessed} {
		require(c.now == 0 || at <= c.now, "time %d is later than the log time %d", at, c.now)
	}
	for _, r := range d.Replicas {
		if r.Uploader != 0 {
			mustGet(kv.AccountName(c.v, r.Uploader))
		}
	}
	c.checkHome(ref, d)
	c.checkHidden(ref, d)
	c.checkRuledFlag(ref, d)
	c.checkAwaitedCopy(ref, d)
	c.checkLasting(d)
	c.checkDeleted(ref, d)
	c.checkDeletedBy(ref, d)
	switch d.Type {
	case command.TypeFile:
		c.checkFile(ref, d)
		c.checkFileLocks(ref, d)
		return
	case command.TypeDataset:
		c.checkDatasetLocks(ref, d)
	}
	c.checkCollection(ref, d)
	if last, done := mustGet2(did.CollectionsIndexed(c.v)); mustGet(kv.Reached(c.v, kv.Level9)) && (done || bytes.Compare(did.Key(ref), last) <= 0) {
		c.requireValue(did.CollectionKey(ref), []byte{byte(d.Type)}, "the index of collections")
	}
}

// checkIndexedCollection checks that an entry in the index of collections refers to a collection.
func (c *invariants) checkIndexedCollection(key, value []byte) {
	d := mustGet(did.MustLoad(c.v, mustGet(kv.ParseRef(key))))
	require(d.Type != command.TypeFile, "it is a file")
	requireCanonical(value, []byte{byte(d.Type)})
}

func (c *invariants) checkHome(ref kv.Ref, d *did.DID) {
	if len(d.Home) == 0 {
		return
	}
	_, found := mustGet2(c.v.Get(did.AttachmentKey(mustGet(kv.ParseRef(d.Home)), ref)))
	require(found, "it is not attached to its home")
}

func (c *invariants) checkCollection(ref kv.Ref, d *did.DID) {
	length, size, events, err := c.recountChildren(ref)
	must(err)
	require(d.Length == length && d.Size == size, "length %d and size %d, recounted %d and %d", d.Length, d.Size, length, size)
	require(d.Open || d.ClosedAt != 0, "closed at no time")
	n := mustGet(did.StoredEvents(c.v, ref, d))
	require(d.Type != command.TypeDataset || n == events, "%d events, recounted %d", n, events)
}

// recountChildren sums up the number, bytes and events of a collection's children.
func (c *invariants) recountChildren(ref kv.Ref) (length, size uint64, events int64, err error) {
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

func (c *invariants) checkFile(ref kv.Ref, d *did.DID) {
	constituents, archives := 0, 0
	must(did.ScanConstituentRefs(c.v, ref, func(kv.Ref) (bool, error) { constituents++; return true, nil }))
	must(did.ScanArchiveRefs(c.v, ref, func(kv.Ref) (bool, error) { archives++; return true, nil }))
	require(d.Archive == (constituents > 0), "archive: %t, with %d constituents", d.Archive, constituents)
	require(d.Constituent == (archives > 0), "constituent: %t, in %d archives", d.Constituent, archives)
	if len(d.Replicas) == 0 && !d.Constituent && !d.Lost {
		step, found := mustGet2(catalogue.LoadFileStep(c.v, ref))
		require(found && step.Gone, "the file has no replica, is in no archive, and is not lost")
	}
	for i := range d.Replicas {
		c.checkReplica(ref, d, &d.Replicas[i])
	}
}

func (c *invariants) checkMetadata(key, value []byte) {
	ref := mustGet(kv.ParseRef(key))
	entries := mustParse(value, did.ParseMetadata, did.AppendMetadata)
	for _, e := range entries {
		checkText("metadata key", e.Key, names.MaxMetadataKey)
	}
	d := mustGet(did.MustLoad(c.v, ref))
	require(d.HasMetadata && len(entries) > 0, "the record has %d entries, the DID is marked as having metadata: %t", len(entries), d.HasMetadata)
	_, hasEvents := did.FindMetadata(entries, did.MetaEvents)
	require(!hasEvents || !d.HoldsEvents(), "both the metadata record and the DID hold the events")
	c.checkLifetime(key, ref, d, entries)
	must(c.index.Metadata(ref, value))
}

func (c *invariants) checkIndexEntry(key, value []byte) {
	must(c.index.Entry(append([]byte{kv.TableMetadataIndex}, key...), value))
}

func (c *invariants) checkIndexChunk(key, _ []byte) {
	must(c.index.Chunk(append([]byte{kv.TableIndexQueue}, key...)))
}

func (c *invariants) checkAttachment(key, value []byte) {
	parent, child := parseRefPair(key)
	a := mustParse(value, did.ParseAttachment, did.AppendAttachment)
	p, d := mustGet(did.MustLoad(c.v, parent)), mustGet(did.MustLoad(c.v, child))
	require(a.Child == d.Type && p.Type == did.ParentType(d.Type), "a %s is attached to a %s and recorded as %s", d.Type, p.Type, a.Child)
	_, tabled := mustGet2(c.v.Get(did.ParentKey(child, parent)))
	home := d.LivesIn(parent)
	require(tabled != home, "the parent is in the table of parents: %t, in the child's record: %t", tabled, home)
}

func (c *invariants) checkParent(key, _ []byte) {
	child, parent := parseRefPair(key)
	_, found := mustGet2(c.v.Get(did.AttachmentKey(parent, child)))
	require(found, "there is no such attachment")
}

func (c *invariants) checkConstituent(key, value []byte) {
	archive, file := parseRefPair(key)
	mustParse(value, did.ParseConstituent, did.AppendConstituent)
	for _, ref := range [...]kv.Ref{archive, file} {
		d, err := did.MustLoad(c.v, ref)
		require(err == nil && d.Type == command.TypeFile, "%d:%s is not a file (%v)", ref.Scope, ref.Name, err)
	}
	c.requireValue(did.ArchiveKey(file, archive), nil, "the reverse index")
}

func (c *invariants) checkArchive(key, _ []byte) {
	file, archive := parseRefPair(key)
	_, found := mustGet2(c.v.Get(did.ConstituentKey(archive, file)))
	require(found, "there is no such constituent")
}

// parseRefPair parses a store key that names two DIDs, each by scope number and name. A zero byte ends the first
// name.
func parseRefPair(key []byte) (from, to kv.Ref) {
	from, rest := mustGet2(kv.ParseRef0(bytes.Clone(key)))
	return from, mustGet(kv.ParseRef(rest))
}
