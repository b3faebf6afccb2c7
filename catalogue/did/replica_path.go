package did

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// At a non-deterministic RSE, clients choose the paths, and kv.TableRSEPath stores them as the clients wrote them. A
// storage may resolve several paths to one file, such as /a//b and /%61/b to /a/b. So since feature level 9,
// kv.TablePlainPath also stores the normalized form (names.PlainPath) of each path that is not normalized.

// PutPath adds a replica at a non-deterministic RSE to the indexes that find a file by its path.
func PutPath(tx kv.Writer, element uint32, path string, file kv.Ref) error {
	tx.Put(RSEPathKey(element, path), kv.AppendRef(nil, file))
	key, err := plainPathKey(tx, element, path, file)
	if key != nil {
		tx.Put(key, nil)
	}
	return err
}

// DeletePath removes a replica at a non-deterministic RSE from the indexes that find a file by its path.
func DeletePath(tx kv.Writer, element uint32, path string, file kv.Ref) error {
	tx.Delete(RSEPathKey(element, path))
	key, err := plainPathKey(tx, element, path, file)
	if key != nil {
		tx.Delete(key)
	}
	return err
}

// plainPathKey returns a replica's key in the index of normalized paths. It returns nil if the path is already
// normalized, or below feature level 9, which adds that index.
func plainPathKey(v kv.View, element uint32, path string, file kv.Ref) ([]byte, error) {
	if names.PlainPath(path) == path {
		return nil, nil
	}
	if reached, err := kv.Reached(v, kv.Level9); err != nil || !reached {
		return nil, err
	}
	return PlainPathKey(element, path, file), nil
}

// FileAtPath returns the file at a path of a non-deterministic RSE, or false if there is none. An exact
// match is preferred to a match of the normalized path.
func FileAtPath(v kv.View, element uint32, path string) (file kv.Ref, found bool, err error) {
	err = filesAtPath(v, element, path, func(at kv.Ref) bool {
		file, found = at, true
		return false
	})
	return file, found, err
}

// filesAtPath visits the files at a path of a non-deterministic RSE, until visit returns false.
func filesAtPath(v kv.View, element uint32, path string, visit func(kv.Ref) (more bool)) error {
	more, err := visitAtPath(v, element, path, visit)
	if err != nil || !more {
		return err
	}
	schema, err := names.SchemaOf(v)
	if err != nil || !schema.ComparesPlainPaths() {
		return err
	}
	plain := names.PlainPath(path)
	if plain != path {
		if more, err = visitAtPath(v, element, plain, visit); err != nil || !more {
			return err
		}
	}
	prefix := plainPathPrefix(element, plain)
	return v.Scan(prefix, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
		file, err := kv.ParseRef(key[len(prefix):])
		return err == nil && visit(file), err
	})
}

// ScanPathsWithin visits once each file whose normalized path at a non-deterministic RSE is top, or lies in that
// folder. It stops if visit returns false.
func ScanPathsWithin(v kv.View, element uint32, top string, visit func(kv.Ref) (more bool, err error)) error {
	top = names.PlainPath(top)
	folder, more := strings.TrimSuffix(top, "/")+"/", true
	scan := func(low, high []byte) error {
		if !more {
			return nil
		}
		return v.Scan(low, high, func(key, value []byte) (bool, error) {
			_, rest, err := kv.ParseID(key[1:])
			if err != nil {
				return false, err
			}
			if key[0] == kv.TablePlainPath {
				_, value, _ = bytes.Cut(rest, []byte{0})
			} else if names.PlainPath(string(rest)) != string(rest) {
				return true, nil // kv.TablePlainPath has this file
			}
			file, err := kv.ParseRef(value)
			if err != nil {
				return false, err
			}
			more, err = visit(file)
			return more, err
		})
	}
	for _, table := range [...]byte{kv.TableRSEPath, kv.TablePlainPath} {
		exact, below := append(kv.IDKey(table, element), top...), append(kv.IDKey(table, element), folder...)
		if top != folder {
			if err := scan(exact, append(slices.Clip(exact), 1)); err != nil {
				return err
			}
		}
		if err := scan(below, kv.PrefixEnd(below)); err != nil {
			return err
		}
	}
	return nil
}

func visitAtPath(v kv.View, element uint32, path string, visit func(kv.Ref) bool) (more bool, err error) {
	b, found, err := v.Get(RSEPathKey(element, path))
	if err != nil || !found {
		return err == nil, err
	}
	file, err := kv.ParseRef(b)
	return err == nil && visit(file), err
}

// CommonPath returns the normalized form of a file's path. All paths that may refer to the same stored
// file have the same normalized form.
func CommonPath(v kv.View, s *names.Schema, file kv.Ref, path string) (string, error) {
	if !s.ComparesPlainPaths() {
		return path, nil
	}
	if s.KnowsPathScopes() && file.Scope != 0 && strings.Contains(path, "%") {
		if literal, err := hasPathName(v, file); err != nil || literal {
			return names.LiteralPath(path), err
		}
	}
	return names.PlainPath(path), nil
}

func hasPathName(v kv.View, file kv.Ref) (bool, error) {
	scope, err := kv.ScopeName(v, file.Scope)
	if err != nil {
		return false, err
	}
	return account.HasPathNames(v, scope)
}

// isAtOtherPath reports whether two replicas at an RSE are different stored files, although their paths are equal
// after normalization. One is that of file, at path, and the other is that of other. They can differ only if both
// DIDs are in scopes whose DID names are literal paths, so that /a%20b and /a b are two files. If file.Scope is 0,
// only the scope of other is checked.
func isAtOtherPath(v kv.View, element *rse.RSE, file kv.Ref, path string, other kv.Ref) (bool, error) {
	if schema, err := names.SchemaOf(v); err != nil || !schema.KnowsPathScopes() {
		return false, err
	}
	if file.Scope != 0 {
		if literal, err := hasPathName(v, file); err != nil || !literal {
			return false, err
		}
	}
	scope, err := kv.ScopeName(v, other.Scope)
	if err != nil {
		return false, err
	}
	if literal, err := account.HasPathNames(v, scope); err != nil || !literal {
		return false, err
	}
	others, found, err := FilePath(v, element, scope, other.Name)
	return found && names.LiteralPath(others) != names.LiteralPath(path), err
}

// OtherAtPath returns a file other than the given one that an RSE keeps at a path, or false if there is none. The path
// begins with a slash. At a deterministic RSE, pass the path that the RSE's path algorithm computes.
func OtherAtPath(v kv.View, element *rse.RSE, file kv.Ref, path string) (other kv.Ref, found bool, err error) {
	var failed error
	visit := func(at kv.Ref) (more bool) {
		if at == file {
			return true
		}
		var elsewhere bool
		elsewhere, failed = isAtOtherPath(v, element, file, path, at)
		other, found = at, !elsewhere && failed == nil
		return elsewhere && failed == nil
	}
	if !element.Deterministic {
		err = filesAtPath(v, element.ID, path, visit)
		return other, found, cmp.Or(err, failed)
	}
	if err = filesAtComputedPath(v, element, file, names.PlainPath(path), visit); found || cmp.Or(err, failed) != nil || !strings.Contains(path, "%") {
		return other, found, cmp.Or(err, failed)
	}
	if schema, err := names.SchemaOf(v); err != nil || !schema.KnowsPathScopes() {
		return other, false, err
	}
	err = filesAtComputedPath(v, element, file, names.LiteralPath(path), visit)
	return other, found, cmp.Or(err, failed)
}

// filesAtComputedPath visits the files other than the given one that a deterministic RSE keeps at a path, until visit returns false.
func filesAtComputedPath(v kv.View, element *rse.RSE, file kv.Ref, path string, visit func(kv.Ref) (more bool)) (err error) {
	var (
		scopes ScopeIDs
		d      DID
	)
	element.FilesSharing(path, func(scope, name string) bool {
		// Candidates come in order of increasing scope length, so stop at the first scope that is too long to exist.
		if len(scope) > names.MaxScopeName {
			return false
		}
		var (
			id    uint32
			found bool
		)
		if id, found, err = scopes.Find(v, scope); err != nil || !found {
			return err == nil
		}
		other := kv.Ref{Scope: id, Name: name}
		if other == file {
			return true
		}
		if found, err = LoadInto(v, other, &d); found {
			_, found = d.Replica(element.ID)
		}
		return err == nil && (!found || visit(other))
	})
	return err
}

// RSEPathKey returns the key that leads from a path at a non-deterministic RSE to the file.
func RSEPathKey(rse uint32, path string) []byte {
	return append(kv.IDKey(kv.TableRSEPath, rse), path...)
}

// PlainPathKey returns the index key that maps the normalized form (names.PlainPath) of a path at a
// non-deterministic RSE to the file stored there.
func PlainPathKey(rse uint32, path string, file kv.Ref) []byte {
	return kv.AppendRef(plainPathPrefix(rse, names.PlainPath(path)), file)
}

func plainPathPrefix(rse uint32, plain string) []byte {
	return append(append(kv.IDKey(kv.TablePlainPath, rse), plain...), 0)
}
