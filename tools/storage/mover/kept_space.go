package mover

import (
	"context"
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// explainFull points to the last copies at an RSE, if a job has failed there for lack of space. Any account may read the
// result, so it names no owner and no command that destroys files. The advice comes first, because the catalogue cuts
// off long reasons.
func (cfg *Config) explainFull(ctx context.Context, rse string, failure error) error {
	if !storage.IsFull(failure) {
		return failure
	}
	usage, _ := cfg.Client.TrashUsageAt(ctx, rse) // without it, the failure stands by itself
	switch {
	case usage == nil:
	case usage.KeptFiles > 0:
		return fmt.Errorf("%s is full, and its trash keeps %s of last copies; %s says what would release them: %w",
			rse, humanize.Bytes(usage.KeptBytes), shell.Command("dapple trash list --rse %s", rse), failure)
	case usage.Alarm != "":
		return fmt.Errorf("%s is full; %s says what frees space: %w", rse, shell.Command("dapple rse show %s", rse), failure)
	}
	return failure
}
