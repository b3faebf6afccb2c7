package invariants

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// checkHidden checks that a DID with the flag Hidden is a collection that is being removed or restored and is in no
// other collection.
func (c *invariants) checkHidden(ref kv.Ref, d *did.DID) {
	if !d.Hidden {
		return
	}
	require(d.Type != command.TypeFile, "a file is hidden")
	parents := mustGet(did.ListParents(c.v, ref, d))
	require(len(parents) == 0, "the collection is hidden but in %d others", len(parents))
	c.requireValue(did.EndingKey(ref), nil, "the mark of a collection that is being removed or restored")
}

// checkLifetime checks that a DID with an expiry time is listed in the index of expiry times. It skips DIDs that
// the backfill of that index (the command IndexLifetimes) has not reached yet.
func (c *invariants) checkLifetime(key []byte, ref kv.Ref, d *did.DID, meta []did.MetadataEntry) {
	at, found := mustGet2(did.ExpiryOf(meta))
	if !found || !mustGet(did.IndexesEnds(c.v)) || d.Hidden || d.Kept {
		return
	}
	last, done := mustGet2(catalogue.LifetimesIndexed(c.v))
	if done || bytes.Compare(append([]byte{kv.TableMetadata}, key...), last) <= 0 {
		c.requireValue(did.EndKey(at, ref), nil, "the index of expiry times")
	}
}

// checkExpiryIndex checks an entry in the index of DIDs by expiry time: the DID must expire at the time in the
// entry's key.
func (c *invariants) checkExpiryIndex(key, value []byte) {
	at, ref := parseTimeKey(key)
	d := mustGet(did.MustLoad(c.v, ref))
	ends, found := mustGet2(did.ExpiryOf(mustGet(did.LoadMetadata(c.v, ref, d))))
	expires := found && !d.Hidden && !d.Kept && uint64(max(ends, 0)) == at
	require(expires, "the DID expires at %d (has a lifetime: %t, hidden: %t)", ends, found, d.Hidden)
	requireCanonical(value, nil)
}

func (c *invariants) checkEndedRecord(key, value []byte) {
	ref := mustGet(kv.ParseRef(key))
	e := mustParse(value, did.ParseEnded, did.AppendEnded)
	if e.Phase != did.PhaseEnded {
		mustGet(did.MustLoad(c.v, ref))
		c.requireValue(did.EndingKey(ref), nil, "the mark of a collection that is being removed or restored")
		return
	}
	d := e.DID
	bare := d.Type != command.TypeFile && !d.Hidden && !d.HasMetadata && d.Length == 0 && d.Size == 0 && len(d.Home) == 0
	require(bare, "the kept record is not a collection without attachments and metadata: %+v", d)
	_, found := did.FindMetadata(e.Meta, did.MetaExpiredAt)
	require(!found, "the kept metadata contains a lifetime")
	c.requireValue(did.EndedAtKey(e.At, ref), nil, "the index of expired collections")
}

// checkEndedAt checks an entry in the index of expired collections by removal time: the collection must have been
// removed at the time in the entry's key.
func (c *invariants) checkEndedAt(key, value []byte) {
	at, ref := parseTimeKey(key)
	e, found := mustGet2(did.LoadEnded(c.v, ref))
	require(found && e.Phase == did.PhaseEnded && uint64(max(e.At, 0)) == at, "no collection was removed at that time")
	requireCanonical(value, nil)
}

// checkEndingMark checks an entry in the list of collections that are being removed or restored: the collection's
// did.Ended record must exist and show that this work is unfinished.
func (c *invariants) checkEndingMark(key, value []byte) {
	e, found := mustGet2(did.LoadEnded(c.v, mustGet(kv.ParseRef(key))))
	require(found && e.Phase != did.PhaseEnded, "the collection is not being removed or restored")
	requireCanonical(value, nil)
}

// checkFileStep checks a record that tracks the removal of a file over several commands. The record must be
// well-formed, and its DID must exist and be a file.
func (c *invariants) checkFileStep(key, value []byte) {
	mustParse(value, catalogue.ParseFileStep, catalogue.AppendFileStep)
	d := mustGet(did.MustLoad(c.v, mustGet(kv.ParseRef(key))))
	require(d.Type == command.TypeFile, "a %s cannot be removed in steps like a file", d.Type)
}

// checkEndedChild checks a record that remembers a DID that an expired collection contained. The record is kept so
// that restoring the collection can attach that DID again.
func (c *invariants) checkEndedChild(key, value []byte) {
	ended, a := c.checkKeptAttachment(key, value)
	require(a.Child != command.TypeFile || ended != command.TypeContainer, "a file in a container")
}

// checkEndedParent checks a record that remembers which container an expired collection was attached to. The record
// is kept so that restoring the collection can attach it again.
func (c *invariants) checkEndedParent(key, value []byte) {
	_, a := c.checkKeptAttachment(key, value)
	require(a.Child != command.TypeFile, "of a file")
}

// checkKeptAttachment checks an attachment that is saved for restoring an expired collection. It returns the type of
// that collection, and the attachment.
func (c *invariants) checkKeptAttachment(key, value []byte) (command.DIDType, did.Attachment) {
	ended, _ := parseRefPair(key)
	a := mustParse(value, did.ParseAttachment, did.AppendAttachment)
	e, found := mustGet2(did.LoadEnded(c.v, ended))
	require(found, "nothing of %d:%s is kept", ended.Scope, ended.Name)
	if e.Phase != did.PhaseEnded {
		return mustGet(did.MustLoad(c.v, ended)).Type, a
	}
	return e.DID.Type, a
}
