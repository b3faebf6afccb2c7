package changes

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Kind is the kind of an event in the change feed. The numbers are stored.
type Kind byte

// The kinds of events.
const (
	ReplicaAdded   Kind = 1
	ReplicaChanged Kind = 2
	ReplicaDeleted Kind = 3

	DIDAdded   Kind = 10
	DIDChanged Kind = 11 // the status changed from Old to New, or the metadata under Key changed
	DIDDeleted Kind = 12 // implies that the DID's metadata is deleted; its attachments and archive contents get their own events
	// The number 13 is shortChange.

	AttachmentAdded    Kind = 20
	AttachmentRemoved  Kind = 21
	ConstituentAdded   Kind = 22
	ConstituentRemoved Kind = 23

	BadAdded        Kind = 30 // a replica was declared bad, suspicious or unavailable; Value is the reason
	BadChanged      Kind = 31
	BadDeleted      Kind = 32
	BadPFNAdded     Kind = 33 // the PFN in Path, which has no known replica, was declared bad, suspicious or unavailable
	QuarantineAdded Kind = 34
	// QuarantineRemoved means that a quarantined file was deleted, or released from quarantine.
	QuarantineRemoved Kind = 35

	RSEAdded   Kind = 40
	RSEChanged Kind = 41 // Type says what changed, such as ChangedAttribute, and Key names the item; a rename sets Old and New
	RSEDeleted Kind = 42

	ScopeAdded   Kind = 50 // New is the owner's name; Type is PathScope if the scope's DID names are paths
	ScopeChanged Kind = 51 // the scope's owner changed from Old to New

	AccountAdded   Kind = 60
	AccountChanged Kind = 61 // Type says what changed, such as ChangedAttribute, and Key names the item
	AccountDeleted Kind = 62

	SettingChanged Kind = 70 // the cluster setting named Key changed from Old to New

	RuleAdded   Kind = 80 // Ref is the rule's DID, Key its id, and Value its RSE expression
	RuleChanged Kind = 81 // the rule's state or options changed; not emitted if only its locks changed
	RuleDeleted Kind = 82

	SubscriptionAdded   Kind = 90 // the event's Key is the subscription's name, OwnerID its account, and Value its filter
	SubscriptionChanged Kind = 91
	SubscriptionFailed  Kind = 92 // a subscription could not create its rule for the DID; Value says why
)

var changeKinds = map[Kind]string{
	ReplicaAdded: "replica.added", ReplicaChanged: "replica.changed", ReplicaDeleted: "replica.deleted",
	DIDAdded: "did.added", DIDChanged: "did.changed", DIDDeleted: "did.deleted",
	AttachmentAdded: "attachment.added", AttachmentRemoved: "attachment.removed",
	ConstituentAdded: "constituent.added", ConstituentRemoved: "constituent.removed",
	BadAdded: "bad.added", BadChanged: "bad.changed", BadDeleted: "bad.deleted",
	BadPFNAdded: "badpfn.added", QuarantineAdded: "quarantine.added", QuarantineRemoved: "quarantine.removed",
	RSEAdded: "rse.added", RSEChanged: "rse.changed", RSEDeleted: "rse.deleted",
	ScopeAdded: "scope.added", ScopeChanged: "scope.changed",
	SettingChanged: "setting.changed",
	RuleAdded:      "rule.added", RuleChanged: "rule.changed", RuleDeleted: "rule.deleted",
	SubscriptionAdded: "subscription.added", SubscriptionChanged: "subscription.changed", SubscriptionFailed: "subscription.failed",
	AccountAdded: "account.added", AccountChanged: "account.changed", AccountDeleted: "account.deleted",
}

// String returns the API's name of the kind, or "" for an unknown number.
func (k Kind) String() string { return changeKinds[k] }

// KindNames returns the names by which events can be selected, in ascending order: the kinds and
// their groups, which are the parts before the dot.
func KindNames() []string {
	var names []string
	for _, name := range changeKinds {
		group, _, _ := strings.Cut(name, ".")
		names = append(names, name, group)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Change is an event of the change feed, in the form in which a command emits it. Fields that do not apply to its
// kind are empty.
type Change struct {
	Kind Kind
	RSE  string
	// Old and New are the changed value before and after the event. Each is a one-letter code of a state, OPEN or
	// CLOSED for a collection, or a value specific to the Kind, such as a scope's owner or a cluster setting.
	Old, New string
	// DID is the type of the DID that the event is about. For an attachment, it is the type of the child.
	DID command.DIDType
	// Bytes, Adler32, MD5 and SHA256 are the size and checksums of the file, in the event for a new file.
	Bytes                uint64
	Adler32, MD5, SHA256 string
	// Monotonic is set for a new collection that never shrinks.
	Monotonic bool
	// Type is the aspect of an RSE or account that has changed, such as ChangedSettings.
	Type string
	// Key and Value are the name and new value of the metadata entry or attribute that has changed. Value is JSON,
	// or "" if the key has been removed.
	Key, Value string
	// Path is the storage path of a replica or a quarantined file, or a PFN. Tombstone is the time from which the
	// replica may be deleted.
	Path      string
	Tombstone int64

	// Ref is the DID that the event concerns. child is the DID that is attached to it or, if it is an archive
	// file, contained in it. In an event about an account, Ref holds only the account's name; about a scope, only
	// the scope.
	Ref, child kv.Ref
	// OwnerID is the number of the account that owns a new collection.
	OwnerID uint32
	// Locked is set if replication rules protect the file. Rules are notified of added and changed replicas only
	// for such files. Locked is not stored in the change feed.
	Locked bool
	// Deletion describes a deleted replica or DID, or an attachment that goes with its file. It is nil in other events,
	// and in stored events from below feature level 20.
	Deletion *Deletion
}

// Event is a Change as it is read from the change feed, with names, such as the account's, in place of internal
// numeric ids.
type Event struct {
	// Revision is the event's position in the feed, Index the index of its log entry, and Time the log time in microseconds.
	Revision, Index uint64
	Time            int64
	// Account is the account that made the change, or "" for the cluster itself.
	Account                            string
	Scope, Name, ChildScope, ChildName string
	Owner                              string
	Change
}

// EdgeChange returns an event about the link between two DIDs: a collection and a child attached to it, or an
// archive file and a file inside it. t is the child's type.
func EdgeChange(kind Kind, parent, child kv.Ref, t command.DIDType) Change {
	return Change{Kind: kind, Ref: parent, child: child, DID: t}
}

// BadChange returns the event for a change in the state of a declaration that a replica is bad. from is 0 for a
// new declaration, and to is 0 for a deleted one.
func BadChange(kind Kind, ref kv.Ref, rse string, from, to command.BadState) Change {
	return Change{Kind: kind, Ref: ref, RSE: rse, Old: StateText(byte(from)), New: StateText(byte(to))}
}

const stateLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"

// StateText converts the one-letter code of a state, such as a replica's, to a string. It returns "" for 0.
func StateText(letter byte) string {
	if letter < 'A' || letter > 'Z' {
		return ""
	}
	return stateLetters[letter-'A' : letter-'A'+1]
}

// StateName converts the one-letter code of a state, as found in the event's fields Old and New, to the state's
// name in the API. It returns any other text unchanged.
func (e *Event) StateName(text string) string {
	if len(text) != 1 {
		return text
	}
	switch e.Kind {
	case ReplicaAdded, ReplicaChanged, ReplicaDeleted:
		return command.ReplicaState(text[0]).String()
	case BadAdded, BadChanged, BadDeleted, BadPFNAdded:
		return command.BadState(text[0]).String()
	case RuleAdded, RuleChanged, RuleDeleted:
		return command.RuleState(text[0]).String()
	default:
		return text
	}
}

// Cleared reports whether the event records a removal: the item named in e.Key, such as a metadata key or an
// attribute, no longer has a value.
func (e *Event) Cleared() bool {
	if e.Key == "" || e.Value != "" || e.Kind == RuleChanged || e.Kind == RuleDeleted {
		return false
	}
	switch e.Type {
	case ChangedUsage, ChangedProtocol:
		return false
	default:
		return true
	}
}

// The values of Change.Type, which say what aspect of an RSE or account has changed.
const (
	ChangedSettings  = "settings"
	ChangedName      = "name"
	ChangedAttribute = "attribute"
	ChangedProtocol  = "protocol"
	ChangedDistance  = "distance"
	ChangedUsage     = "usage"
	ChangedLimit     = "limit"
)

// KeySHA256 is the value of Change.Key if a file gains or loses its SHA-256. The metadata key sha256 belongs to
// users, and no metadata key has a dot.
const KeySHA256 = "checksum.sha256"

// PathScope is the value of Change.Type in the event for a new scope whose DID names are file paths.
const PathScope = "path_names"
