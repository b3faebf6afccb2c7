//go:build !linux

package health

import (
	"errors"
	"os"
)

// allocate cannot preallocate disk blocks on this system, so the node sets no space aside for when its disk is
// full.
func allocate(*os.File, int64) error { return errors.ErrUnsupported }
