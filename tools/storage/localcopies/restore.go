package localcopies

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// RestoreFlags are the flags of the commands that restore files.
type RestoreFlags struct {
	Wait   bool     `env:"-" help:"Wait until the files are back. The command itself restores the files in your local folders."`
	Folder []string `env:"-" sep:"none" help:"Local folder to allow for --wait, besides those that you named with dapple add or rse add." placeholder:"PATH"`
}

// Validate returns an error if the flags do not go together. The parser calls it.
func (f *RestoreFlags) Validate() error {
	if !f.Wait && len(f.Folder) > 0 {
		return errors.New("--folder goes with --wait")
	}
	return nil
}

// Restore brings files back from the trash. It ignores Config.OnlyOwn and Config.Patience, which control when a
// wait for new copies ends.
type Restore struct {
	Config
	// AtServers lets this process also move files out of the trash on storage servers, during Wait. Otherwise it
	// does so only in local folders, and leaves the servers to a separate mover.
	AtServers bool
	// Accepted are the entries whose restore the catalogue has accepted.
	Accepted []client.TrashEntry
	// Failed is the number of entries that were refused or have failed, and First is the cause for the first one.
	Failed int
	First  error
}

// FileOf names the file of an entry. A quarantined file has only a path.
func FileOf(e *client.TrashEntry) string {
	if e.Name == "" {
		return e.Path
	}
	return e.Scope + ":" + e.Name
}

// ReportFailure prints why an entry is not restored, and counts it.
func (r *Restore) ReportFailure(e *client.TrashEntry, err error) {
	r.ReportFileFailure(fmt.Sprintf("entry %d, %q at %s", e.ID, FileOf(e), e.RSE), err)
}

// ReportFileFailure prints why the file that a text names is not restored, and counts it.
func (r *Restore) ReportFileFailure(file string, err error) {
	message := err.Error()
	if answered, ok := errors.AsType[*client.Error](err); ok && answered.Message != "" {
		message = answered.Message
	}
	fmt.Fprintf(r.Err, "dapple: %s: %q\n", file, message)
	r.Failed, r.First = r.Failed+1, cmp.Or(r.First, err)
}

// Failure returns an error that counts the failed entries, whose causes are printed already. It wraps the first cause.
func (r *Restore) Failure() error { return &restoreError{r.Failed, r.First} }

type restoreError struct {
	entries int
	first   error
}

func (e *restoreError) Error() string {
	if e.entries == 1 {
		return "1 file cannot be restored, for the reason above"
	}
	return fmt.Sprintf("%d files cannot be restored, for the reasons above", e.entries)
}

func (e *restoreError) Unwrap() error { return e.first }

// Request asks for the restore of entries. An entry that is refused does not stop the others.
func (r *Restore) Request(ctx context.Context, entries []client.TrashEntry) error {
	for some := range slices.Chunk(entries, client.MaxTrashIDs) {
		if err := r.requestBatch(ctx, some); err != nil {
			return err
		}
	}
	return nil
}

// requestBatch asks for the restore of entries in one request. A node accepts all entries or none, so after a
// refusal, requestBatch asks for each half separately.
func (r *Restore) requestBatch(ctx context.Context, entries []client.TrashEntry) error {
	ids := make([]uint64, len(entries))
	for i := range entries {
		ids[i] = entries[i].ID
	}
	err := r.Client.RestoreTrash(ctx, ids)
	switch {
	case err == nil:
		for _, e := range entries {
			e.State, e.Error = client.TrashRestoring, ""
			r.Accepted = append(r.Accepted, e)
		}
	case !errors.Is(err, client.ErrConflict) && !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrDenied):
		return err
	case len(entries) == 1 && isReplicaInTheWay(err) && r.settleIfOvertaken(ctx, &entries[0]):
		r.Accepted = append(r.Accepted, entries[0])
	case len(entries) == 1:
		r.ReportFailure(&entries[0], err)
	default:
		if err := r.requestBatch(ctx, entries[:len(entries)/2]); err != nil {
			return err
		}
		return r.requestBatch(ctx, entries[len(entries)/2:])
	}
	return nil
}

// Wait waits until each accepted restore has finished or failed, and updates the states in Accepted. It restores
// the files in the user's named folders itself, and prints which other RSEs need a mover.
func (r *Restore) Wait(ctx context.Context) error {
	if len(r.Accepted) == 0 {
		return nil
	}
	w := &waiter{Config: r.Config}
	if err := w.surveyFolders(ctx); err != nil {
		return err
	}
	rses, told := r.waitingRSEs(), false
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 5*time.Second) {
		if err := w.restoreOwn(ctx, rses, r.AtServers); err != nil {
			return err
		}
		if err := r.updateStates(ctx); err != nil {
			return err
		}
		if rses = r.waitingRSEs(); len(rses) == 0 {
			return nil
		}
		for i := 0; !told && i < len(rses); i++ {
			fmt.Fprintln(r.Err, "waiting for a mover of", rses[i]+w.whyNotOwn(rses[i]))
		}
		told = true
		if err := timing.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// IsPending reports whether an accepted restore is not known to have ended.
func (r *Restore) IsPending() bool { return len(r.waitingRSEs()) > 0 }

func (r *Restore) waitingRSEs() []string {
	rses := map[string]bool{}
	for i := range r.Accepted {
		if e := &r.Accepted[i]; e.State == client.TrashRestoring {
			rses[e.RSE] = true
		}
	}
	return slices.Sorted(maps.Keys(rses))
}

// restoreOwn runs a mover inside this process to restore files from the trash. Of rses, it serves those whose local
// folders this command may use, and those on storage servers too if atServers is set. The mover needs no log,
// because the trash entries record the causes of failures.
func (w *waiter) restoreOwn(ctx context.Context, rses []string, atServers bool) error {
	own := slices.DeleteFunc(slices.Clone(rses), func(rse string) bool {
		return w.places[rse] == nil || !slices.Contains(w.usable, w.places[rse].Folder) && (!atServers || w.places[rse].Folder != "")
	})
	if len(own) == 0 {
		return nil
	}
	m, err := mover.New(mover.Config{
		Client: w.Client, Restore: true, Once: true, Lease: leaseDuration, RSEExpression: strings.Join(own, "|"),
		Folders: w.usable, OnlyToFolders: true, Web: w.Web, Hosts: w.Hosts, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return err
	}
	return errors.Join(m.Run(ctx), ctx.Err())
}

// whyNotOwn returns the end of a sentence that says why this command does not restore the files at an RSE.
func (w *waiter) whyNotOwn(rse string) string {
	switch p := w.places[rse]; {
	case w.away[rse] != nil:
		return ", because " + w.away[rse].Error()
	case p == nil || p.Folder == "":
		return ", because only a mover restores files on servers"
	case !w.isNamed(p):
		return ". If its folder is on this host, run the command again with --folder " + shell.Quote(p.Folder)
	}
	return ", because a mover has begun the work, or your account may not move files there"
}
