package storage

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/internal/watchdog"
)

// UntilSilent wraps a listing so that it fails if no file arrives for the duration longest. The wrapped listing keeps
// running until its storage responds, because a context cannot interrupt a system call on a hung disk.
func UntilSilent(list Listing, longest time.Duration) Listing {
	return func(ctx context.Context, visit func(File) error) error {
		ctx, w := watchdog.Start(ctx, longest, fmt.Errorf("the storage has listed no file for %s: see whether its disk or server hangs", longest))
		defer w.Stop()
		err := w.Await(0, func() error {
			return list(ctx, func(f File) error { return w.Pause(func() error { return visit(f) }) })
		})
		return cmp.Or(w.Err(), err)
	}
}
