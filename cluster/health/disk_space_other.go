//go:build !linux

package health

import (
	"errors"
	"os"
)

// allocate is not supported on this system, so the node has no reserve.
func allocate(*os.File, int64) error { return errors.ErrUnsupported }
