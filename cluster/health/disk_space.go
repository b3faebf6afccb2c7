package health

import (
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/internal/diskspace"
)

// By default, a disk counts as nearly full if less than 1/minFreeShare of it is free, or less than minFreeMost
// bytes, whichever is smaller.
const (
	minFreeShare = 20
	minFreeMost  = 1 << 30
)

// Space holds the size and the free space of a file system, in bytes. Free is the space that this process may use.
// It includes Held, the size of a file with which the node sets space aside for when the disk is full.
type Space struct{ Free, Held, Size uint64 }

// FreeSpace returns the size and the free space of the file system that holds a folder.
func FreeSpace(dir string) (Space, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return Space{}, fmt.Errorf("free space of %s: %w", dir, err)
	}
	unit := diskspace.Unit(&s)
	return Space{Free: s.Bavail * unit, Size: s.Blocks * unit}, nil
}

// watermark returns the free bytes below which the disk counts as nearly full. minFree is 0 for the default.
func (s Space) watermark(minFree int64) uint64 {
	if minFree > 0 {
		return uint64(minFree)
	}
	return min(s.Size/minFreeShare, minFreeMost)
}

// Next returns the health report updated with s, a new measurement of the disk. A disk counts as low once its free
// space falls below a threshold, and stays low until the free space is 25 % above it, so that the state does not
// flap. minFree is that threshold in bytes, or 0 for the default.
func (r Report) Next(s Space, minFree int64) Report {
	r.Wanted = s.watermark(minFree)
	below := func(free uint64, already bool) bool {
		if already {
			return free < r.Wanted+r.Wanted/4
		}
		return free < r.Wanted
	}
	r.Free, r.Held = s.Free, s.Held
	r.Low, r.Tight = below(s.Free, r.Low), below(s.Free-s.Held, r.Tight)
	return r
}

// DiskFault describes the problem with a member's disk, or returns "" if the disk has enough free space.
func (r Report) DiskFault(name string) string {
	switch {
	case r.Low:
		return fmt.Sprintf("the disk of %s is nearly full (%d MiB free, %d MiB wanted)", name, r.Free>>20, r.Wanted>>20)
	case r.Reserve:
		return fmt.Sprintf("the disk of %s was full, and the node uses its reserve (%d MiB free; it counts as nearly full below %d MiB)",
			name, r.Free>>20, r.Wanted>>20)
	case r.Tight:
		return fmt.Sprintf("the disk of %s is nearly full (%d MiB free without the reserve, %d MiB wanted), but takes writes for now",
			name, (r.Free-r.Held)>>20, r.Wanted>>20)
	case r.HoldWanted > 0:
		return fmt.Sprintf("the disk of %s has less than %d MiB free, so its log has dropped entries that the archive or a member needs",
			name, r.HoldWanted>>20)
	}
	return ""
}
