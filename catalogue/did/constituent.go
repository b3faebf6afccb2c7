package did

import (
	"encoding/binary"
	"iter"
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Constituent is the record of a file's membership in an archive, such as a zip file. Its key names the archive and the file.
type Constituent struct {
	// Created is the log time in microseconds.
	Created int64
}

const constituentFormat = 1

// AppendConstituent appends the record of a constituent, which ParseConstituent reads.
func AppendConstituent(b []byte, c Constituent) []byte {
	return binary.AppendVarint(append(b, constituentFormat), c.Created)
}

// ParseConstituent decodes the record of a constituent.
func ParseConstituent(b []byte) (Constituent, error) {
	r := kv.NewRecordReader(b, constituentFormat)
	c := Constituent{Created: r.Varint()}
	return c, r.Done()
}

// ConstituentKey returns the key of the record of a file in an archive.
func ConstituentKey(archive, file kv.Ref) []byte {
	return kv.AppendRef(ConstituentsPrefix(archive), file)
}

// ArchiveKey returns the key of the reverse index, which leads from a file to its archives.
func ArchiveKey(file, archive kv.Ref) []byte { return kv.AppendRef(ArchivesPrefix(file), archive) }

// ScanConstituentRefs visits the files in an archive in the order of their keys.
func ScanConstituentRefs(v kv.View, archive kv.Ref, visit func(file kv.Ref) (more bool, err error)) error {
	return ScanRefs(v, ConstituentsPrefix(archive), visit)
}

// ScanArchiveRefs visits the archives that contain a file in the order of their keys.
func ScanArchiveRefs(v kv.View, file kv.Ref, visit func(archive kv.Ref) (more bool, err error)) error {
	return ScanRefs(v, ArchivesPrefix(file), visit)
}

// ScanRefs scans the keys that consist of prefix and a DID reference (scope number and name). It calls visit with
// each reference until visit returns false or an error.
func ScanRefs(v kv.View, prefix []byte, visit func(ref kv.Ref) (more bool, err error)) error {
	return v.Scan(prefix, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
		ref, err := kv.ParseRef(key[len(prefix):])
		if err != nil {
			return false, err
		}
		return visit(ref)
	})
}

// FirstRefs returns up to limit DID references (scope number and name) from the keys that consist of prefix and
// such a reference, in key order.
func FirstRefs(v kv.View, prefix []byte, limit int) (refs []kv.Ref, err error) {
	if limit <= 0 {
		return nil, nil
	}
	err = ScanRefs(v, prefix, func(ref kv.Ref) (bool, error) {
		refs = append(refs, ref)
		return len(refs) < limit, nil
	})
	return refs, err
}

// Constituents returns the files in an archive, in order. The list is empty if the DID is unknown or is not an
// archive.
func Constituents(v kv.View, scope, name string) iter.Seq2[Named, error] {
	return kv.Rows(func(yield func(Named) bool) error {
		id, found, err := account.FindScopeID(v, scope)
		if err != nil || !found || !names.ValidName(name, names.MaxNameBytes) {
			return err // do not scan with an invalid name: it could match the keys of another archive
		}
		names := kv.ScopeNames{id: scope}
		return ScanConstituentRefs(v, kv.Ref{Scope: id, Name: name}, func(file kv.Ref) (bool, error) {
			d, err := MustLoad(v, file)
			if err != nil {
				return false, err
			}
			name, err := NameOf(v, names, file)
			return err == nil && yield(Named{name, d}), err
		})
	})
}

// releaseConstituents empties an archive that is being deleted. It returns, in order, the contained files that are now in no
// archive and have no replica. A contained file that is in no other archive but has a replica becomes an ordinary file.
func releaseConstituents(tx changes.Tx, at kv.Stamp, archive kv.Ref) (orphans []kv.Ref, err error) {
	files, err := FirstRefs(tx, ConstituentsPrefix(archive), math.MaxInt)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		tx.Delete(ConstituentKey(archive, file))
		tx.Delete(ArchiveKey(file, archive))
		revision := tx.Note(at, changes.EdgeChange(changes.ConstituentRemoved, archive, file, command.TypeFile))
		kept, err := kv.HasPrefix(tx, ArchivesPrefix(file))
		if err != nil {
			return nil, err
		}
		if kept {
			continue
		}
		d, found, err := Load(tx, file)
		if err != nil {
			return nil, err
		}
		if !found {
			continue // the file is the deleted archive itself, which was its own constituent
		}
		if len(d.Replicas) == 0 {
			orphans = append(orphans, file)
			continue
		}
		d.Constituent = false
		d.Revision, d.Updated = revision, at.Time
		Put(tx, file, d)
	}
	return orphans, nil
}
