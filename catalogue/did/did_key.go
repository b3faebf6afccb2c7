package did

import (
	"cmp"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Key returns the key of a DID record.
func Key(ref kv.Ref) []byte { return kv.AppendRef(kv.TableKey(kv.TableDID, 4+len(ref.Name)), ref) }

// MetadataKey returns the key of the metadata of a DID.
func MetadataKey(ref kv.Ref) []byte { return kv.AppendRef([]byte{kv.TableMetadata}, ref) }

// ChildrenPrefix returns the prefix of the attachments to a collection.
func ChildrenPrefix(parent kv.Ref) []byte { return kv.AppendRef0([]byte{kv.TableAttachment}, parent) }

// ParentsPrefix returns the key prefix of a DID's entries in the index from children to their parent collections.
func ParentsPrefix(child kv.Ref) []byte { return kv.AppendRef0([]byte{kv.TableParent}, child) }

// ConstituentsPrefix returns the key prefix of the entries that list the files inside an archive file, such as a
// ZIP file.
func ConstituentsPrefix(a kv.Ref) []byte { return kv.AppendRef0([]byte{kv.TableConstituent}, a) }

// ArchivesPrefix returns the key prefix of the entries that list the archive files, such as ZIP files, that
// contain the file c.
func ArchivesPrefix(c kv.Ref) []byte { return kv.AppendRef0([]byte{kv.TableArchive}, c) }

// AttachmentKey returns the key of the attachment of c to parent.
func AttachmentKey(parent, c kv.Ref) []byte { return kv.AppendRef(ChildrenPrefix(parent), c) }

// ParentKey returns the key that lists parent as a parent collection of child, in the index from children to
// parents.
func ParentKey(child, parent kv.Ref) []byte { return kv.AppendRef(ParentsPrefix(child), parent) }

// EndKey returns the key that orders a DID by the time at which it expires, in microseconds.
func EndKey(at int64, ref kv.Ref) []byte { return kv.AppendRef(kv.TimeKey(kv.TableEnd, at), ref) }

// EndedKey returns the key of the record that is kept for restoring an expired collection (type Ended).
func EndedKey(ref kv.Ref) []byte { return kv.AppendRef([]byte{kv.TableEnded}, ref) }

// EndedAtKey returns the key that orders an expired collection by when it was removed, in microseconds.
func EndedAtKey(at int64, ref kv.Ref) []byte {
	return kv.AppendRef(kv.TimeKey(kv.TableEndedAt, at), ref)
}

// EndingKey returns the key that marks a collection as being removed or restored.
func EndingKey(ref kv.Ref) []byte { return kv.AppendRef([]byte{kv.TableEnding}, ref) }

// EndedChildrenPrefix returns the key prefix of an expired collection's former children, which are saved for a restore.
func EndedChildrenPrefix(ended kv.Ref) []byte {
	return kv.AppendRef0([]byte{kv.TableEndedChild}, ended)
}

// EndedParentsPrefix returns the key prefix of an expired collection's former parents, which are saved for a restore.
func EndedParentsPrefix(ended kv.Ref) []byte {
	return kv.AppendRef0([]byte{kv.TableEndedParent}, ended)
}

// EndedChildKey returns the key that saves child as a former child of an expired collection.
func EndedChildKey(ended, child kv.Ref) []byte {
	return kv.AppendRef(EndedChildrenPrefix(ended), child)
}

// EndedParentKey returns the key that saves parent as a former parent of an expired collection.
func EndedParentKey(ended, parent kv.Ref) []byte {
	return kv.AppendRef(EndedParentsPrefix(ended), parent)
}

// CompareRefs orders references in the same way as their keys.
func CompareRefs(a, b kv.Ref) int {
	if c := cmp.Compare(a.Scope, b.Scope); c != 0 {
		return c
	}
	return strings.Compare(a.Name, b.Name)
}
