package removal

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

const (
	// interruptGrace and interruptGracePerFile limit how long a step of a rollback continues after Ctrl-C. They need a
	// limit, because a second Ctrl-C does not end the program.
	interruptGrace        = 15 * time.Second
	interruptGracePerFile = 100 * time.Millisecond
)

// Outlast returns a context for steps that must not stop halfway. It ends some time after ctx. If ctx has already
// ended, that time counts from now.
func (p *Plan) Outlast(ctx context.Context) (context.Context, context.CancelFunc) {
	grace := interruptGrace + time.Duration(len(p.Files))*interruptGracePerFile
	if len(p.Files) == 0 {
		grace = 0
	}
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })
	return lasting, func() {
		stop()
		cancel()
	}
}

// RollBack returns files to an earlier version. It moves their present copies to the trash (Withdraw), and calls
// restore to bring the earlier version back from the trash. It then writes that version over the user's original
// files, in the folders from which they were registered. It returns an error, and changes nothing, if such a folder
// is out of reach or not writable, if a file has no available copy, or if no trash would keep the present copies.
//
// If ctx ends, RollBack finishes its current step, because a request that is cut off leaves its outcome unknown, and
// its leases in force. Once it has called restore, it finishes all steps.
func (p *Plan) RollBack(ctx context.Context, restore func(context.Context) error) error {
	if err := p.checkRollBack(); err != nil {
		return err
	}
	p.warnOfRollBack()

	interrupted := ctx.Err
	if err := interrupted(); err != nil {
		return err
	}
	ctx, cancel := p.Outlast(ctx)
	defer cancel()

	if err := p.withdraw(ctx, interrupted); err != nil {
		return err
	}
	if err := interrupted(); err != nil {
		return err
	}
	if err := restore(ctx); err != nil {
		return err
	}

	// Write the restored version over the user's original files before making the files available again. Otherwise a
	// rule could request a copy at a path that still holds the replaced version.
	failures := p.restoreOriginals(ctx)
	refused, err := p.MakeAvailable(ctx, p.Files)
	failures = errors.Join(failures, err, errors.Join(slices.Collect(maps.Values(refused))...))

	// Attach the files to the datasets that they were in before this call. Moving all replicas of a file to the
	// trash has removed it from the catalogue, unless it has an original in a user's folder. For an earlier
	// file with the same name, the restore attaches it only to the datasets of the earlier version.
	return errors.Join(failures, inBatches(p.members, func(dataset client.DIDName, files []client.DIDName) error {
		return p.attachFiles(ctx, dataset, files)
	}))
}

// checkRollBack refuses a rollback that could not finish, or that would destroy the present content of a file.
func (p *Plan) checkRollBack() error {
	for _, err := range p.Unreached {
		return Refusal("%v", err)
	}
	for rse := range p.originals {
		if place := p.places[rse]; place.Folder != "" && (!place.Writable || !isWritable(place.Folder)) {
			return Refusal("%s is closed for writing, or you cannot write to %s", rse, place.Folder)
		}
	}

	hasTrash := func(rse string) bool { return p.TrashDays[rse] > 0 || p.keepsLastCopies[rse] }
	for _, f := range p.Files {
		available := slices.DeleteFunc(slices.Collect(maps.Keys(f.States)), func(rse string) bool { return f.States[rse] != "AVAILABLE" })
		if len(available) == 0 {
			return Refusal("%s has no available copy. Copy the earlier content from its `trash_pfns` in `dapple trash list --json`, "+
				"and upload it with dapple put --replace", shell.Quote(f.Scope+":"+f.Name))
		}
		copies := slices.DeleteFunc(available, p.IsInPlace)
		if len(copies) > 0 && !slices.ContainsFunc(copies, hasTrash) {
			return Refusal("no trash would have the present content of %s:%s. To keep it: %s",
				f.Scope, f.Name, shell.Command("dapple rse attribute %s trash_days=7", slices.Min(copies)))
		}
	}
	return nil
}
