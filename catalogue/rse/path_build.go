package rse

import (
	"crypto/md5" //nolint:gosec // spreads files over directories, protects nothing
	"encoding/hex"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// The built-in path algorithms. Cluster settings add others, see path_setting.go.
const (
	algorithmHash     = "hash"
	algorithmIdentity = "identity"
	// AlgorithmName is the path algorithm that uses a file's name as its path. It exists since feature level 10.
	// Its value is its own path template, so that it cannot clash with the name of an algorithm that an operator
	// defines.
	AlgorithmName = "{name}"
	// algorithmDefault is the name with which an RSE selects the cluster's default algorithm for file paths.
	algorithmDefault = "default"
)

// PathAlgorithm returns the name of the algorithm that makes the paths at a deterministic RSE: the
// attribute lfn2pfn_algorithm, or else the cluster's default.
func (r *RSE) PathAlgorithm() string {
	name, found := r.Attribute(AttributePathAlgorithm)
	switch {
	case found && name != "" && name != algorithmDefault:
		return name
	case r.defaultAlgorithm != "":
		return r.defaultAlgorithm
	default:
		return algorithmHash
	}
}

// ScopeDirectory returns the folder of a scope under the built-in path algorithms, without a leading slash.
func ScopeDirectory(scope string) string {
	if strings.HasPrefix(scope, "user") || strings.HasPrefix(scope, "group") {
		return strings.ReplaceAll(scope, ".", "/")
	}
	return scope
}

// Path returns the path at which a deterministic RSE keeps a file, without a leading slash.
//
// The algorithm "hash" joins the scope, two directories named after the first four digits of the
// MD5 of scope:name, and the name; "identity" joins scope and name. If the scope begins with user
// or group, its dots become slashes. An unknown algorithm, which could be set below
// feature level 8, makes the same paths as "identity".
func (r *RSE) Path(scope, name string) string {
	var b PathBuilder
	b.SetFile(scope, name)
	return string(b.appendPath(nil, r, r.PathAlgorithm()))
}

// PathBuilder makes the paths of many files in turn, each at many deterministic RSEs. It is not safe for
// concurrent use.
type PathBuilder struct {
	scope, name string
	directory   string // caches the directories that the current scope contributes to a path
	built       []builtPath
	texts       kv.TextArena
	hash, buf   []byte
}

type builtPath struct{ algorithm, path string }

// SetFile selects the file whose paths the following calls of Path return.
func (b *PathBuilder) SetFile(scope, name string) {
	if scope != b.scope || b.directory == "" {
		b.directory = ScopeDirectory(scope)
	}
	b.scope, b.name, b.built = scope, name, b.built[:0]
}

// Reset lets the builder reuse its memory. Paths that it returned earlier must not be used afterwards.
func (b *PathBuilder) Reset() {
	clear(b.built)
	b.scope, b.name, b.directory, b.built = "", "", "", b.built[:0]
	b.texts.Reset()
}

// Path returns the path at an RSE of the file that was last passed to SetFile. algorithm must be r.PathAlgorithm().
func (b *PathBuilder) Path(r *RSE, algorithm string) string {
	for i := range b.built {
		if b.built[i].algorithm == algorithm {
			return b.built[i].path
		}
	}
	b.buf = b.appendPath(b.buf[:0], r, algorithm)
	path := b.texts.Copy(b.buf)
	b.built = append(b.built, builtPath{algorithm, path})
	return path
}

func (b *PathBuilder) appendPath(to []byte, r *RSE, algorithm string) []byte {
	if r.template != nil {
		return r.template.appendPath(to, b.scope, b.name)
	}
	to = append(append(to, b.directory...), '/')
	if algorithm == algorithmHash {
		b.hash = append(append(append(b.hash[:0], b.scope...), ':'), b.name...)
		digits := hashDigits(b.hash)
		to = append(append(append(append(to, digits[:2]...), '/'), digits[2:]...), '/')
	}
	return append(to, b.name...)
}

// hashDigits returns the first four hexadecimal digits of the MD5 of file, which is scope:name. They name the two
// directories in which the path algorithm "hash" puts the file.
func hashDigits(file []byte) (digits [4]byte) {
	sum := md5.Sum(file) //nolint:gosec // see the import
	hex.Encode(digits[:], sum[:2])
	return digits
}

// pathDigits returns the first four hexadecimal digits of the MD5 of scope:name, which name the directories in the
// file's hashed path.
func pathDigits(scope, name string) string {
	digits := hashDigits([]byte(scope + ":" + name))
	return string(digits[:])
}
