package changes

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Followed is a change to the catalogue, made by the running command, that may require replication rules to lock,
// release or copy files. Package rule reacts to it.
type Followed struct {
	Kind Kind
	// Ref is the DID that the event is about. Child is the DID that was attached to Ref or detached from it.
	Ref, Child kv.Ref
	// DID is the type (file, dataset or container) of the attached or detached child, if the event has one.
	// Otherwise it is the type of the DID that the event is about.
	DID command.DIDType
	// For an event about a replica, RSE is the name of the replica's RSE. Old and New are the one-letter codes of
	// its state before and after the change.
	RSE, Old, New string
	// Purge is set if the event is the expiry of a DID, and the replicas that only this DID's rules lock may then
	// be deleted at once, without a grace period.
	Purge bool
}

// DIDEnding is an event that only rules see: a DID with rules has expired. Change.Value is the value of the DID's
// metadata key purge_replicas.
const DIDEnding Kind = 255

// FileFound is an event that only rules see: a file that had no good copy, or was lost, has a good copy again.
const FileFound Kind = 254

// MetadataEdited is an event that only subscriptions see: a collection's metadata under Key has changed. Old is
// the previous value, or "".
const MetadataEdited Kind = 253

// Edit records that the metadata key Key of the collection Ref has changed. Old is the previous value, or "".
type Edit struct {
	Ref      kv.Ref
	Key, Old string
}

// RSEBack is an event that only rules see: an RSE can be read or written again.
const RSEBack Kind = 252

// ReplicaVouched is an event that only rules see: a trusted account has confirmed a replica that an untrusted one
// registered. The rules that lock the file can now use that replica as the source of copies.
const ReplicaVouched Kind = 251

// collectFollowed queues a change to the catalogue if replication rules or subscriptions must react to it. It drops
// the other changes, such as a new file, or a new or changed replica of a file that no rule locks.
func (l *Log) collectFollowed(c *Change) {
	switch c.Kind {
	case ReplicaAdded, ReplicaChanged:
		if !c.Locked {
			return
		}
	case DIDAdded:
		if c.DID != command.TypeFile {
			l.made = append(l.made, c.Ref)
		}
		return
	case MetadataEdited:
		// Queue the metadata edit for the subscriptions, unless this command has just created the collection:
		// subscriptions are matched against a new collection's final metadata anyway.
		if n := len(l.made); n == 0 || l.made[n-1] != c.Ref {
			l.edits = append(l.edits, Edit{c.Ref, c.Key, c.Old})
		}
		return
	case RSEChanged, AccountChanged: // a changed limit or attribute may unblock stuck rules
		if c.Type != ChangedLimit && c.Type != ChangedAttribute {
			return
		}
	case AttachmentAdded, AttachmentRemoved, DIDDeleted, DIDEnding, FileFound, ReplicaDeleted, RSEAdded, RSEBack, ReplicaVouched:
	default:
		return
	}
	l.followed = append(l.followed, Followed{
		Kind: c.Kind, Ref: c.Ref, Child: c.child, DID: c.DID, RSE: c.RSE, Old: c.Old, New: c.New, Purge: c.Value != "false",
	})
}

// Followed returns the running command's events for package rule since the previous call.
func (l *Log) Followed() []Followed {
	followed := l.followed
	l.followed = nil
	return followed
}

// Made returns the collections that the running command has created since the previous call.
func (l *Log) Made() []kv.Ref {
	made := l.made
	l.made = nil
	return made
}

// Edits returns the running command's changes to the metadata of collections since the previous call.
func (l *Log) Edits() []Edit {
	edits := l.edits
	l.edits = nil
	return edits
}
