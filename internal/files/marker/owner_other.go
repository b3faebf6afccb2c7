//go:build !unix

package marker

import (
	"io/fs"
	"os"
)

// copyOwner does nothing, because a new folder inherits the access rights of its parent here.
func copyOwner(*os.Root, string, fs.FileInfo) {}
