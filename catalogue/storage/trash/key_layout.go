package trash

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// Key returns the store key of the trash entry with an id.
func Key(id uint64) []byte { return kv.AppendNumber([]byte{kv.TableTrash}, id) }

func duePrefix(element uint32, purge bool) []byte {
	return kv.AppendBool(kv.IDKey(kv.TableTrashDue, element), purge)
}

// keptPrefix is the range of kept entries in the index by due time. It follows the two ranges of duePrefix.
func keptPrefix(element uint32) []byte { return append(kv.IDKey(kv.TableTrashDue, element), 2) }

// awaitingPrefix is the range of the kept entries that await a verification, which keptPrefix omits.
func awaitingPrefix(element uint32) []byte { return append(kv.IDKey(kv.TableTrashDue, element), 3) }

func namePrefix(file kv.Ref) []byte { return kv.AppendRef0([]byte{kv.TableTrashName}, file) }

func pathPrefix(element uint32, path string) []byte {
	return append(append(kv.IDKey(kv.TableTrashPath, element), names.PlainPath(path)...), 0)
}

// outdatedPrefix extends pathPrefix by a byte with which no ID begins. A path that is often overwritten has many
// entries, and this prefix leads straight to those whose file may still lie there.
func outdatedPrefix(element uint32, path string) []byte {
	return append(pathPrefix(element, path), 0xff)
}

// IndexKeys returns the keys of a trash entry in the indexes by age, file name, path, and the time at which a mover
// must next act on it. Each key ends with the entry's ID.
func (e *Entry) IndexKeys() [4][]byte {
	due := e.Until
	if e.Task == TaskNone {
		due = max(due, e.Expires())
	}
	byPath := pathPrefix
	if e.IsOutdatedAtPath() {
		byPath = outdatedPrefix
	}
	byDue := duePrefix(e.RSE, e.Task == TaskNone || e.IsPurging())
	if e.IsKept() {
		byDue = keptPrefix(e.RSE)
	}
	if e.AwaitsVerification() {
		byDue = awaitingPrefix(e.RSE)
	}
	return [...][]byte{
		kv.AppendNumber(kv.IDKey(kv.TableTrashAge, e.RSE), e.ID),
		kv.AppendNumber(namePrefix(e.File), e.ID),
		kv.AppendNumber(byPath(e.RSE, e.Path), e.ID),
		kv.AppendNumber(kv.AppendNumber(byDue, uint64(max(due, 0))), e.ID),
	}
}
