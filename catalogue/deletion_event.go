package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// deletionEvents describes deleted records for the change feed, which stores the descriptions since feature level 20.
// A result is valid until the next call.
type deletionEvents struct {
	// reads is set from that level on. Without it, the descriptions lack what would need a further read.
	reads  bool
	doubts did.Doubts

	last changes.Deletion
	meta []byte
}

// causeOfRequest returns the cause that a client's request gives for the deletion of its replicas.
func causeOfRequest(c *command.DeleteReplicas) changes.Cause {
	if c.Gone {
		return changes.AsGone
	}
	return changes.ByRequest
}

// ofReplica describes the replica r of the file d. cause is that of the command.
func (e *deletionEvents) ofReplica(v kv.View, now int64, ref kv.Ref, d *did.DID, r *did.Replica, cause changes.Cause) (*changes.Deletion, error) {
	switch {
	case cause == changes.ByReplacement:
	case d.Withdrawn:
		cause = changes.ByWithdrawal
	case r.State == command.StateBeingDeleted:
		cause = changes.ByMover
	}

	e.last = changes.Deletion{Cause: cause, Content: contentOf(d), Path: r.Path, Tombstone: r.Tombstone}
	if !e.reads || cause != changes.ByRequest {
		return &e.last, nil
	}

	var err error
	e.last.Doubted, err = e.doubts.IsDoubted(v, now, ref, r)
	return &e.last, err
}

// ofFile describes a file whose metadata is still stored.
func (e *deletionEvents) ofFile(v kv.View, ref kv.Ref, d *did.DID, cause changes.Cause) (*changes.Deletion, error) {
	e.last = changes.Deletion{Cause: cause, Content: contentOf(d), OwnerID: d.Account, Created: d.Created}
	if !e.reads || !d.HasMetadata {
		return &e.last, nil
	}

	return &e.last, kv.Uncharged(v, func() error {
		record, _, err := v.Get(did.MetadataKey(ref))
		e.meta = append(e.meta[:0], record...)
		e.last.Meta = e.meta
		return err
	})
}

// ofAttachment describes the attachment of a file that leaves the catalogue. emptied is set if the dataset ends with it.
func (e *deletionEvents) ofAttachment(emptied bool) *changes.Deletion {
	e.last = changes.Deletion{Cause: changes.WithLastReplica, Emptied: emptied}
	return &e.last
}

func contentOf(d *did.DID) changes.Content {
	return changes.Content{Bytes: d.Bytes, Adler32: d.Adler32, MD5: d.MD5, SHA256: d.SHA256}
}
