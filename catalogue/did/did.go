package did

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Get returns a DID, or CodeDIDNotFound.
func Get(v kv.View, scope, name string) (*DID, error) {
	_, d, err := Find(v, scope, name)
	return d, err
}

// Find returns a DID with its reference, or CodeDIDNotFound. It does not find a collection that is being removed or restored.
func Find(v kv.View, scope, name string) (kv.Ref, *DID, error) {
	id, found, err := account.FindScopeID(v, scope)
	if err != nil {
		return kv.Ref{}, nil, err
	}
	if !found {
		return kv.Ref{}, nil, NotFound(scope, name)
	}
	ref := kv.Ref{Scope: id, Name: name}
	d, found, err := Load(v, ref)
	if err != nil {
		return kv.Ref{}, nil, err
	}
	if !found || d.Hidden {
		return kv.Ref{}, nil, NotFound(scope, name)
	}
	return ref, d, nil
}

// NotFound returns the error for a DID that does not exist, CodeDIDNotFound.
func NotFound(scope, name string) error {
	return command.Errorf(command.CodeDIDNotFound, "Data identifier '%s:%s' not found", scope, name)
}

// AlreadyExists returns the error for creating a DID whose name is taken. d is the existing DID, or nil. If d is
// being removed or restored, the message says to try again later.
func AlreadyExists(scope, name string, d *DID) error {
	if d != nil && d.Hidden {
		return command.Errorf(command.CodeDIDExists, "Data Identifier already exists! %s:%s is being removed or brought back: try again when that is done",
			scope, name)
	}
	return command.Errorf(command.CodeDIDExists, "Data Identifier already exists! %s:%s", scope, name)
}

// Load returns the record of a DID, or false if there is none. It also finds collections that are being removed or restored.
func Load(v kv.View, ref kv.Ref) (*DID, bool, error) {
	d := &DID{}
	found, err := LoadInto(v, ref, d)
	if err != nil || !found {
		return nil, false, err
	}
	return d, true, nil
}

// LoadInto reads the record of a DID into d, reusing the memory of d. It returns false if there is no record.
func LoadInto(v kv.View, ref kv.Ref, d *DID) (bool, error) {
	return loadAt(v, Key(ref), ref, d)
}

// loadAt reads the DID record with the given store key into d, or returns false if there is none. ref names the
// DID in errors.
func loadAt(v kv.View, key []byte, ref kv.Ref, d *DID) (bool, error) {
	b, found, err := v.Get(key)
	if err != nil || !found {
		return false, err
	}
	if err := ParseRecordInto(d, b); err != nil {
		return false, fmt.Errorf("DID %d:%s: %w", ref.Scope, ref.Name, err)
	}
	return true, nil
}

// MustLoad returns the record of a DID that another record refers to. The DID must exist: if it is missing, the
// store is inconsistent, and the error wraps kv.ErrRecord.
func MustLoad(v kv.View, ref kv.Ref) (*DID, error) {
	d, found, err := Load(v, ref)
	if err == nil && !found {
		err = fmt.Errorf("%w: another record refers to DID %d:%s, which does not exist", kv.ErrRecord, ref.Scope, ref.Name)
	}
	return d, err
}

// Put writes the record of a DID.
func Put(tx changes.Tx, ref kv.Ref, d *DID) {
	tx.Put(Key(ref), AppendRecord(make([]byte, 0, initialRecordCapacity), d))
}

// initialRecordCapacity is the initial buffer capacity for encoding a DID record, in bytes. Most file records fit
// into it.
const initialRecordCapacity = 160

// DeleteFile deletes a file with all its records. The file must have no replicas left, and must not be packed in an
// archive file (such as a zip). If it is itself an archive, the files packed in it are deleted too, unless they
// have replicas or are also in another archive.
func DeleteFile(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *DID) error {
	type file struct {
		ref kv.Ref
		d   *DID
	}
	for work := []file{{ref, d}}; len(work) > 0; {
		f := work[len(work)-1]
		work = work[:len(work)-1]
		if err := detachFile(tx, at, f.ref, f.d); err != nil {
			return err
		}
		if f.d.HasMetadata {
			if err := ForgetEnd(tx, f.ref, f.d); err != nil {
				return err
			}
			if err := DeleteMetadata(tx, f.ref, f.d); err != nil {
				return err
			}
		}
		SetBadSince(tx, f.ref, f.d, 0)
		tx.Delete(Key(f.ref))
		var orphans []kv.Ref
		if f.d.Archive {
			var err error
			if orphans, err = releaseConstituents(tx, at, f.ref); err != nil {
				return err
			}
		}
		tx.Note(at, changes.Change{Kind: changes.DIDDeleted, Ref: f.ref, DID: f.d.Type})
		for _, orphan := range orphans {
			constituent, err := MustLoad(tx, orphan)
			if err != nil {
				return err
			}
			work = append(work, file{orphan, constituent})
		}
	}
	return nil
}

// OwnerOf returns the name of the account that owns a DID.
func OwnerOf(v kv.View, d *DID) (string, error) { return kv.AccountName(v, d.Account) }
