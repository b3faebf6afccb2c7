package addcmd

import (
	"crypto/sha256"
	"fmt"
	"path"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/shell"
)

// asidePrefix begins the name that an original has while dapple free checks it. It differs from the names of
// Dapple's temporary files, which movers delete.
const asidePrefix = ".dapple_free."

// longestFileName is the maximum length of a file's name in bytes, on common file systems.
const longestFileName = 255

// Aside returns the path that an original, a user's own file in a catalogued folder, has while dapple free checks it.
// The path is in the same folder, so that the rename needs no new folder on a full disk.
func Aside(original string) string {
	folder, name := path.Split(original)
	if len(asidePrefix+name) > longestFileName {
		name = fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	}
	return folder + asidePrefix + name
}

// IsAside reports whether a path has the form that Aside returns.
func IsAside(name string) bool { return strings.HasPrefix(path.Base(name), asidePrefix) }

// explainAside says what to do about a file whose absolute path has the form that Aside returns.
func explainAside(local string) string {
	return "dapple free has left this original aside; give it its name back, or run: " + shell.Command("dapple free %s", path.Dir(local))
}
