package copycmd

import (
	"context"
	"fmt"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/client"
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

// checkTrashSize returns an error if the account's trash at the destination exceeds both its quota there and left.
func (u *upload) checkTrashSize(ctx context.Context, left uint64) error {
	here := u.to.RSE.RSE
	usage, err := client.Collect(u.api.AccountUsage(ctx, u.account, here))
	if err != nil {
		return err
	}
	if len(usage) == 0 || usage[0].Limit <= 0 { // no quota, or an unlimited one
		return nil
	}
	var trashed uint64
	for e, err := range u.api.ListTrash(ctx, client.TrashQuery{RSEExpression: here, DeletedBy: u.account}) {
		if err != nil {
			return unlessNotFound(err)
		}
		if trashed += e.Bytes; trashed > max(uint64(usage[0].Limit), left) {
			return cli.WithCode(cli.ExitDenied, fmt.Errorf("the upload would leave %s free at %s, and the trash of %s there exceeds its quota: "+
				"wait until the trash expires, or ask an administrator for space; see dapple trash list --rse %[2]s --by %[3]s", humanize.Bytes(left), here, u.account))
		}
	}
	return nil
}
