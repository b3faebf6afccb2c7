package mover

import (
	"context"
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// explainFull names the last copies in the trash of an RSE, if a job has failed there for lack of space. The advice
// comes first, because the catalogue cuts off long reasons.
func (cfg *Config) explainFull(ctx context.Context, rse string, failure error) error {
	if !storage.IsFull(failure) {
		return failure
	}
	usage, _ := cfg.Client.TrashUsageAt(ctx, rse) // without it, the failure stands by itself
	if usage == nil || usage.KeptFiles == 0 {
		return failure
	}
	return fmt.Errorf("%s is full, and its trash keeps %s of last copies, which dapple trash empty --rse %[1]s destroys: %[3]w",
		rse, humanize.Bytes(usage.KeptBytes), failure)
}
