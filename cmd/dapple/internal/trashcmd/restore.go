package trashcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/client"
)

type restoreCmd struct {
	cli.Session `embed:""`
	cli.Format  `embed:""`
	All         bool      `env:"-" help:"Restore everything that you may see in the trash."`
	Wait        bool      `env:"-" help:"Wait until movers have restored the files."`
	Selection   selection `embed:""`
}

// Run asks for the restores, and prints their entries. An entry that is refused does not stop the others.
func (c *restoreCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(s, func(api *client.Client) error {
		found, err := c.Selection.collect(ctx, api, c.All)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			return cli.WithCode(cli.ExitNotFound, errors.New("the trash has no such files"))
		}
		r := restore{api: api, s: s}
		for some := range slices.Chunk(c.latest(found), client.MaxTrashIDs) {
			if err = r.ask(ctx, some); err != nil {
				break
			}
		}
		outcome := "a mover of the RSE will bring back %s; add --wait to wait for it"
		if err == nil && c.Wait {
			outcome, err = "restored %s", r.wait(ctx, c.Selection.RSE)
		}
		if len(r.accepted) > 0 {
			err = cmp.Or(err, printEntries(s, &c.Format, cli.Each(r.accepted)))
		}
		if err == nil && r.failed > 0 {
			err = fmt.Errorf("%s cannot be restored, the first because: %w", files(r.failed), r.first)
		}
		return cli.Done(s, err, outcome, files(len(r.accepted)))
	})
}

// latest keeps one entry for each path at an RSE: the one named by its id, or else the latest replica.
// Content that a repair has replaced comes last.
func (c *restoreCmd) latest(found []client.TrashEntry) []client.TrashEntry {
	type rsePath struct{ rse, path string }
	rank := func(e *client.TrashEntry) int {
		switch {
		case c.Selection.namesID(e):
			return 2
		case e.Replica:
			return 1
		}
		return 0
	}
	best := map[rsePath]*client.TrashEntry{}
	for i := range found {
		e := &found[i]
		if other := best[rsePath{e.RSE, e.Path}]; other == nil || cmp.Or(cmp.Compare(rank(e), rank(other)), cmp.Compare(e.ID, other.ID)) > 0 {
			best[rsePath{e.RSE, e.Path}] = e
		}
	}
	var kept []client.TrashEntry
	for i := range found {
		if e := &found[i]; best[rsePath{e.RSE, e.Path}] == e || c.Selection.namesID(e) {
			kept = append(kept, *e)
		}
	}
	return kept
}

// restore is the progress of one command.
type restore struct {
	api      *client.Client
	s        *cli.Streams
	accepted []client.TrashEntry
	failed   int
	first    error
}

func (r *restore) fail(e *client.TrashEntry, err error) {
	fmt.Fprintf(r.s.Err, "dapple: entry %d, %q at %s: %q\n", e.ID, fileOf(e), e.RSE, messageOf(err))
	r.failed, r.first = r.failed+1, cmp.Or(r.first, err)
}

func messageOf(err error) string {
	if answered := (*client.Error)(nil); errors.As(err, &answered) && answered.Message != "" {
		return answered.Message
	}
	return err.Error()
}

// ask requests the restore of entries. The node accepts all or none, so after a refusal it asks for each half.
func (r *restore) ask(ctx context.Context, entries []client.TrashEntry) error {
	err := r.api.RestoreTrash(ctx, idsOf(entries))
	switch {
	case err == nil:
		for _, e := range entries {
			e.State, e.Error = client.TrashRestoring, ""
			r.accepted = append(r.accepted, e)
		}
	case !errors.Is(err, client.ErrConflict) && !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrDenied):
		return err
	case len(entries) == 1:
		r.fail(&entries[0], err)
	default:
		if err := r.ask(ctx, entries[:len(entries)/2]); err != nil {
			return err
		}
		return r.ask(ctx, entries[len(entries)/2:])
	}
	return nil
}

// stateRestored is the state that the command prints for an entry that has left the trash.
const stateRestored = "RESTORED"

// wait lists the trash until no accepted entry waits for a mover. It updates their states.
func (r *restore) wait(ctx context.Context, expression string) error {
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 5*time.Second) {
		left := map[uint64]client.TrashEntry{}
		for e, err := range r.api.ListTrash(ctx, client.TrashQuery{RSEExpression: expression}) {
			if err != nil {
				return err
			}
			left[e.ID] = e
		}
		if !r.update(left) {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}

// update compares the accepted entries with those that are left in the trash, and reports whether any still waits.
func (r *restore) update(left map[uint64]client.TrashEntry) (waits bool) {
	for i := range r.accepted {
		e := &r.accepted[i]
		switch now, found := left[e.ID]; {
		case e.State != client.TrashRestoring:
		case !found:
			e.State = stateRestored
		case now.State == client.TrashRestoring:
			waits = true
		default:
			*e = now
			r.fail(e, errors.New(cmp.Or(e.Error, "its state is "+e.State)))
		}
	}
	return waits
}
