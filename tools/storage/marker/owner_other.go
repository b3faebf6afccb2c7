//go:build !unix

package marker

import (
	"io/fs"
	"os"
)

// copyOwner does nothing on this operating system, where a new folder inherits the access rights of its parent.
func copyOwner(*os.Root, string, fs.FileInfo) {}
