package copycmd

import (
	"context"
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// reserveShare sets the free space below which an account's trash can stop its uploads: one part in this many.
const reserveShare = 10

// checkTrashSpace keeps one account's trash, which no quota counts, from filling a shared storage. It refuses a batch
// that would leave under a tenth of the storage free, if that trash exceeds both the quota and the space that is left.
// The catalogue cannot do this: it learns of new content after the upload, so its refusal would leave a dark file.
func (u *upload) checkTrashSpace(ctx context.Context, batch []*localFile) error {
	var bytes uint64
	for _, f := range filterFiles(batch, func(f *localFile) bool { return !f.stored }) {
		bytes += f.Bytes
	}
	if bytes == 0 {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, u.Options.Stall)
	defer cancel()
	space, err := u.replicas.Space(asking, []string{pfnAt(&u.to.protocol, "")}, false)
	if err != nil {
		return ctx.Err() // many servers report no space
	}
	left := space.Free - min(space.Free, bytes)
	if left >= (space.Used+space.Free)/reserveShare {
		return nil
	}
	return u.checkTrashSize(ctx, left)
}

// trashSum is the size of the account's trash at the destination. A run lists that trash at most once, and then adds the
// sizes of the files that it replaces.
type trashSum struct {
	isListed bool
	bytes    uint64
}

// checkTrashSize returns an error if the account's trash at the destination exceeds both its quota there and left.
func (u *upload) checkTrashSize(ctx context.Context, left uint64) error {
	usage, err := client.Collect(u.api.AccountUsage(ctx, u.account, u.to.RSE.RSE))
	if err != nil {
		return err
	}
	if len(usage) == 0 || usage[0].Limit <= 0 { // no quota, or an unlimited one
		return nil
	}

	bound := max(uint64(usage[0].Limit), left)
	if !u.trash.isListed {
		if u.isWholeTrashWithin(ctx, bound) {
			return nil
		}
		if u.trash, err = u.sumTrash(ctx, bound); err != nil {
			return err
		}
	}

	if u.trash.bytes > bound {
		return u.refuseForTrash(ctx, left)
	}
	return nil
}

// isWholeTrashWithin reports whether the trash of all accounts at the destination has at most bound bytes. It returns false
// if the node does not say, as to a confined account.
func (u *upload) isWholeTrashWithin(ctx context.Context, bound uint64) bool {
	total, err := u.api.TrashUsageAt(ctx, u.to.RSE.RSE)
	if err != nil {
		return false
	}
	return total == nil || total.Bytes <= bound
}

// sumTrash adds up the account's trash at the destination. It stops once the sum exceeds bound, which ends the run.
func (u *upload) sumTrash(ctx context.Context, bound uint64) (trashSum, error) {
	sum := trashSum{isListed: true}
	for e, err := range u.api.ListTrash(ctx, client.TrashQuery{RSEExpression: u.to.RSE.RSE, DeletedBy: u.account}) {
		if err != nil {
			return sum, unlessNotFound(err)
		}

		sum.bytes += e.Bytes
		if sum.bytes > bound {
			break
		}
	}
	return sum, nil
}

func (u *upload) refuseForTrash(ctx context.Context, left uint64) error {
	rse := u.to.RSE.RSE
	usage, _ := u.api.TrashUsageAt(ctx, rse) // a confined account gets none

	return cli.WithCode(cli.ExitDenied, fmt.Errorf("the upload would leave %s free at %s, and the trash of %s there exceeds its quota; "+
		"see %s; %s",
		humanize.Bytes(left), rse, u.account, shell.Command("dapple trash list --rse %s --by %s", rse, u.account), adviseOnTrash(usage)))
}

// adviseOnTrash says how the trash of an RSE shrinks. usage may be nil.
func adviseOnTrash(usage *client.TrashUsage) string {
	const ask = "ask an administrator to add space or to empty the trash"
	switch {
	case usage == nil:
		return "wait until the trash expires or, if it keeps last copies, " + ask
	case !usage.KeepsLastCopies:
		return "wait until the trash expires, or " + ask
	}

	advice := "last copies never expire there, so " + ask
	if usage.KeepsByDefault {
		advice = "last copies expire there only after dapple did delete, so wait for those, or " + ask
	}
	switch {
	case usage.Alarm != "":
		return advice + "; " + usage.Alarm
	case usage.KeptBytes > 0:
		return advice + "; that trash keeps " + humanize.Bytes(usage.KeptBytes) + " of last copies"
	}
	return advice
}
