package removal

import (
	"errors"
	"io/fs"
	"os"

	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// ErrLink says that a stored copy is only a link, which lasts no longer than the file that it leads to.
var ErrLink = errors.New("it is only a link to another file; replace the link with a real copy")

// CheckNoLink returns ErrLink if the copy with the given PFNs is a symbolic link on this host, or a hard link to the
// original. It cannot see the links that a server follows. Reading the copy reveals all other faults.
func CheckNoLink(pfns, original []string) error {
	for _, stored := range statLocal(pfns) {
		if stored.Mode()&fs.ModeSymlink != 0 {
			return ErrLink
		}
		for _, own := range statLocal(original) {
			if os.SameFile(stored, own) {
				return ErrLink
			}
		}
	}
	return nil
}

func statLocal(pfns []string) (found []fs.FileInfo) {
	for _, pfn := range pfns {
		if info, err := os.Lstat(marker.LocalPath(pfn)); err == nil {
			found = append(found, info)
		}
	}
	return found
}
