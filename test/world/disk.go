package world

import (
	"sync/atomic"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/health"
)

// logDisk is the disk that Raft's log is on.
type logDisk struct {
	slow    atomic.Int64                  // time that each append takes longer, in nanoseconds
	full    atomic.Bool                   // there is no room
	failure atomic.Uintptr                // the error number of each append, or 0
	waits   atomic.Bool                   // an append waits, because it hangs
	hanging atomic.Pointer[chan struct{}] // where set, appends wait for its end
}

// syncTime is how long a write to the log takes.
const syncTime = 2 * time.Millisecond

// append is called before each append to the log.
func (d *logDisk) append() error {
	if until := d.hanging.Load(); until != nil {
		d.waits.Store(true)
		<-*until
		d.waits.Store(false)
	}
	time.Sleep(syncTime + time.Duration(d.slow.Load()))
	if d.full.Load() {
		return syscall.ENOSPC
	}
	if number := d.failure.Load(); number != 0 {
		return syscall.Errno(number)
	}
	return nil
}

func (d *logDisk) hang() {
	d.hanging.CompareAndSwap(nil, new(make(chan struct{})))
}

// recover ends all faults of the disk.
func (d *logDisk) recover() {
	d.slow.Store(0)
	d.full.Store(false)
	d.failure.Store(0)
	if until := d.hanging.Swap(nil); until != nil {
		close(*until)
	}
}

// space is what the file system of the log has.
func (d *logDisk) space() (health.Space, error) {
	const size = 100 << 30
	if d.full.Load() {
		return health.Space{Size: size}, nil
	}
	return health.Space{Size: size, Free: size / 2}, nil
}
