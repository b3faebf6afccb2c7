//go:build !linux

package addcmd

import "os"

// askKernel knows nothing, because only Linux has leases.
func askKernel(*os.File) (open, known bool) { return false, false }
