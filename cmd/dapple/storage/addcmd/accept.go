package addcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/findings"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/progress"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// acceptance holds the state of --accept, which updates the catalogue to match the changed and missing files of
// the folder. It runs before the ordinary pass, which adds the new files and reports the remaining differences.
type acceptance struct {
	*run
	host removal.Host
	// named is set if the user has listed the files to accept, and so has agreed to lose their last copies.
	named bool
	// replaced are the changed files to register again. freed are the missing files that have a good copy
	// elsewhere: the catalogue forgets only their replica in this folder. dropped are the missing files without
	// such a copy: they are removed from the catalogue.
	replaced       []readFile
	freed, dropped []client.DIDName
	// undoable has the names of the changed files whose previous content can be restored from an RSE's
	// trash. They are printed as arguments of the command that restores it.
	undoable []client.DIDName
	rules    *RuleAdviser
}

func (a *acceptance) printMessage(format string, args ...any) {
	fmt.Fprintln(a.host.Err, filetree.PrintableLine(fmt.Sprintf(format, args...)))
}

// acceptDifferences runs --accept. It finds the changed and missing files, prints a plan for them, asks the user, and carries
// out the plan.
func (c *Command) acceptDifferences(ctx context.Context, s *cli.Streams, r *run) error {
	web, err := c.Storage.OpenForUser(cli.ReadSecret)
	if err != nil {
		return cli.UsageError("%w", err)
	}
	a := &acceptance{run: r, host: removal.Host{API: r.api, Servers: locations.Servers{Web: web, Hosts: c.Storage.Hosts}, Err: s.Err}, named: len(c.Paths) > 0}
	a.rules = NewRuleAdviser(r.api, r.place.Name, a.printMessage)
	r.accepted = map[client.DIDName]bool{}
	found := &differences{all: map[client.DIDName]*difference{}}
	line := progress.Show(s.Err, r.formatProgress)
	r.differences, r.dryRun, r.report = found, true, findings.NewReport(s.Err, false, line)
	err = filetree.Guard(ctx, c.Stall, r.scanFolder)
	line.Stop()
	newFiles, asides := r.added.Load(), r.asides.Load()
	r.differences, r.dryRun, r.counts = nil, c.DryRun, counts{}
	if err == nil && asides > 0 {
		err = removal.Refusal("dapple free has not finished")
	}
	if err == nil && r.report.Count(notAdded) > 0 {
		err = removal.Refusal("a part of the folder cannot be read")
	}
	if err == nil {
		err = a.resumeReplacements(ctx, found)
	}
	if err == nil {
		err = found.keepOnly(r.below, c.Paths)
	}
	if err == nil {
		err = a.judgeAll(ctx, found.all, c.Stall)
	}
	if err != nil || len(a.replaced)+len(a.freed)+len(a.dropped) == 0 {
		return err
	}
	a.printMessage("plan: %d to replace, %d to forget at %s, %d to remove from the catalogue, %d to add", len(a.replaced), len(a.freed), a.place.Name, len(a.dropped), newFiles)
	return a.carryOut(ctx, func() error { return c.confirmPlan(ctx, s) })
}

func (c *Command) confirmPlan(ctx context.Context, s *cli.Streams) error {
	if c.Yes || c.DryRun {
		return nil
	}
	return cli.Confirm(ctx, s, "Is the folder right, and wholly mounted?", "nothing was changed", "carry out this plan without a terminal")
}

// carryOut updates the catalogue to match the folder: it registers changed files again, and removes the records of
// missing files, or only of their replica in this folder if they have a good copy elsewhere. It changes nothing
// unless the catalogue would allow all steps and the function confirm returns nil.
func (a *acceptance) carryOut(ctx context.Context, confirm func() error) error {
	names := make([]client.DIDName, len(a.replaced))
	for i, f := range a.replaced {
		names[i] = f.DID
	}
	replacement, err := a.host.PrepareReplacement(ctx, names)
	if err != nil {
		return err
	}
	dropping, err := a.host.Prepare(ctx, a.dropped)
	if err == nil {
		err = confirm()
	}
	if err != nil || a.dryRun {
		return err
	}
	if err := removal.DropRecords(ctx, a.api, map[string][]client.DIDName{a.place.Name: a.freed}); err != nil {
		return err
	}
	if _, err := dropping.Remove(ctx); err != nil || len(names) == 0 {
		return err
	}
	if err = replacement.Withdraw(ctx); err == nil {
		err = a.registerAgain(ctx)
	}
	if len(a.undoable) > 0 {
		a.printMessage("to get the old content back: %s", a.undoCommand(ctx))
	}
	return err
}

// namesInAdvice is the maximum number of files to name in the suggested "dapple trash restore" command, which brings
// back the previous content of changed files.
const namesInAdvice = 20

// registerAgain registers the files that have changed on disk in the catalogue again, with their new content.
func (a *acceptance) registerAgain(ctx context.Context) error {
	for batch := range slices.Chunk(a.replaced, removal.Batch) {
		for i := range batch {
			f := &batch[i]
			a.accepted[f.DID] = true
			// Read a file again if it was edited meanwhile. With the old checksums, the edit would look like
			// damage.
			if !f.content.Unchanged(ctx, a.localPath(f.Path)) {
				if again, err := filetree.Read(ctx, a.localPath(f.Path), nil); err == nil {
					f.content = again
				}
			}
		}
		if err := a.registerFiles(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// undoCommand returns the command that brings back the earlier content of the changed files.
func (a *acceptance) undoCommand(ctx context.Context) string {
	if len(a.undoable) > namesInAdvice {
		return shell.Command("dapple trash restore --replace %s --since DURATION", shell.Pattern(a.dataset.Scope+":*"))
	}

	var entries []shell.Entry
	for _, file := range a.undoable {
		entries = append(entries, locations.FindEntry(ctx, a.api, file))
	}

	return shell.Command("dapple trash restore --replace %s", entries)
}
