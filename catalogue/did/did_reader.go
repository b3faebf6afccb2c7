package did

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// Reader looks up many DIDs in one view. It finds each scope once and reuses memory. It is not safe for
// concurrent use.
type Reader struct {
	v      kv.View
	scopes ScopeIDs
	loader Loader
	did    DID
}

// NewReader returns a reader that is valid as long as the view is open.
func NewReader(v kv.View) *Reader { return &Reader{v: v} }

// Load returns a DID, or false if it does not exist. The DID is valid until the next call.
func (r *Reader) Load(scope, name string) (*DID, bool, error) {
	id, found, err := r.scopes.Find(r.v, scope)
	if err != nil || !found {
		return nil, false, err
	}
	if found, err = r.loader.Load(r.v, kv.Ref{Scope: id, Name: name}, &r.did); err != nil || !found {
		return nil, false, err
	}
	return &r.did, true, nil
}

// Loader reads the records of many DIDs, and reuses the memory of the key.
type Loader struct{ key []byte }

// Load reads the record of a DID into d. It returns false if the DID does not exist, or is a collection that is
// being removed or restored.
func (l *Loader) Load(v kv.View, ref kv.Ref, d *DID) (bool, error) {
	l.key = kv.AppendRef(append(l.key[:0], kv.TableDID), ref)
	found, err := loadAt(v, l.key, ref, d)
	return found && !d.Hidden, err
}
