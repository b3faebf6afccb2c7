package program

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/importer"
)

// confirmLifetimes returns a function that prints when the imported lifetimes make files expire, and asks the user
// to confirm.
func (i *importCmd) confirmLifetimes(s *cli.Streams, warn func(string)) func(context.Context, []importer.Expiry) error {
	var (
		asking  sync.Mutex
		refused error
	)
	return func(ctx context.Context, files []importer.Expiry) error {
		asking.Lock()
		defer asking.Unlock()
		if refused != nil {
			return refused
		}
		slices.SortStableFunc(files, func(a, b importer.Expiry) int { return cmp.Compare(a.Seconds, b.Seconds) })
		warn("warning: " + cli.FileExpiryEffect)
		for _, f := range files[:min(len(files), shownFiles)] {
			warn(fmt.Sprintf("%s:%s expires %s", f.File.Scope, f.File.Name, units.FormatExpiry(f.Seconds)))
		}
		if more := len(files) - shownFiles; more > 0 {
			warn(fmt.Sprintf("%d more expire, the last one %s", more, units.FormatExpiry(files[len(files)-1].Seconds)))
		}
		if !i.Yes && !i.DryRun {
			refused = cli.ConfirmLifetime(ctx, s)
		}
		return refused
	}
}
