package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

type didAddCmd struct {
	Caller    `embed:""`
	Type      string    `env:"-" default:"dataset" enum:"dataset,container" help:"dataset or container. A dataset holds files; a container holds datasets and containers."`
	Lifetime  Duration  `env:"-" help:"Delete the dataset or container after this time." placeholder:"30d"`
	Monotonic bool      `env:"-" help:"Refuse to detach DIDs from the dataset or container."`
	DID       didName   `arg:"" name:"scope:name" help:"Name of the dataset or container."`
	Children  []didName `arg:"" optional:"" name:"child" help:"DIDs to attach, as SCOPE:NAME."`
}

// Run creates the dataset or container together with its contents, atomically.
func (a *didAddCmd) Run(ctx context.Context, s *Streams) error {
	kind := map[string]string{"dataset": "DATASET", "container": "CONTAINER"}[a.Type]
	return a.Do(ctx, s, func(api *client.Client) error {
		err := api.AddDIDs(ctx, []client.NewDID{{
			Scope: a.DID.Scope, Name: a.DID.Name, Type: kind, Lifetime: time.Duration(a.Lifetime), Monotonic: a.Monotonic, Children: clientNames(a.Children),
		}})
		return s.confirmSuccess(err, "added the %s %s", a.Type, a.DID)
	})
}

type didAttachCmd struct {
	Caller   `embed:""`
	DID      didName   `arg:"" name:"scope:name" help:"The dataset or container."`
	Children []didName `arg:"" name:"child" help:"DIDs to attach, as SCOPE:NAME."`
}

// Run attaches the DIDs to the collection, atomically.
func (a *didAttachCmd) Run(ctx context.Context, s *Streams) error {
	return a.Do(ctx, s, func(api *client.Client) error {
		return s.confirmSuccess(api.Attach(ctx, client.DIDName(a.DID), clientNames(a.Children)), "attached %s to %s", describeDIDs(a.Children), a.DID)
	})
}

type didDetachCmd struct {
	Caller   `embed:""`
	DID      didName   `arg:"" name:"scope:name" help:"The dataset or container."`
	Children []didName `arg:"" name:"child" help:"DIDs to detach, as SCOPE:NAME."`
}

// Run detaches the DIDs from the collection, atomically.
func (d *didDetachCmd) Run(ctx context.Context, s *Streams) error {
	return d.Do(ctx, s, func(api *client.Client) error {
		removal.Host{API: api, Err: s.Err}.WarnOfLeaving(ctx, []client.DIDName{client.DIDName(d.DID)}, clientNames(d.Children))
		return s.confirmSuccess(api.Detach(ctx, client.DIDName(d.DID), clientNames(d.Children)), "detached %s from %s", describeDIDs(d.Children), d.DID)
	})
}

type didCloseCmd struct {
	Caller `embed:""`
	DID    didName `arg:"" name:"scope:name" help:"The dataset or container."`
}

// Run closes the collection.
func (c *didCloseCmd) Run(ctx context.Context, s *Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		return s.confirmSuccess(api.SetOpen(ctx, client.DIDName(c.DID), false), "closed %s", c.DID)
	})
}

type didReopenCmd struct {
	Caller `embed:""`
	DID    didName `arg:"" name:"scope:name" help:"The dataset or container."`
}

// Run reopens the collection.
func (r *didReopenCmd) Run(ctx context.Context, s *Streams) error {
	return r.Do(ctx, s, func(api *client.Client) error {
		return s.confirmSuccess(api.SetOpen(ctx, client.DIDName(r.DID), true), "%s is open", r.DID)
	})
}

type didDeleteCmd struct {
	Caller `embed:""`
	After  Duration  `env:"-" help:"Delete datasets and containers after this time instead of now." placeholder:"7d"`
	Yes    bool      `env:"-" help:"Do not ask on a terminal if a dataset or container keeps the last copies of files."`
	DIDs   []didName `arg:"" name:"scope:name" help:"The files, datasets and containers."`
}

// Run deletes the DIDs deliberately. It deletes a collection, or a lost file without replicas, by giving it a lifetime.
// It removes other files directly, because expiry would only detach them from their datasets.
func (d *didDeleteCmd) Run(ctx context.Context, s *Streams) error {
	return d.Do(ctx, s, func(api *client.Client) error {
		host := removal.Host{API: api, Err: s.Err}
		files, ending, err := d.sortDIDs(ctx, host)
		if err != nil {
			return err
		}

		if err := d.confirmLastCopies(ctx, s, host, clientNames(ending)); err != nil {
			return err
		}
		if err := deleteFiles(ctx, s, host, files); err != nil {
			return err
		}
		return d.deleteCollections(ctx, s, host, ending)
	})
}

// sortDIDs returns the files that the command removes directly, and the DIDs that it gives a lifetime, each once.
func (d *didDeleteCmd) sortDIDs(ctx context.Context, host removal.Host) (files, ending []didName, _ error) {
	for _, name := range d.DIDs {
		found, err := host.API.GetDID(ctx, client.DIDName(name))
		if err == nil {
			err = checkUnlocked(ctx, host, name)
		}
		gone := false
		if err == nil && found.Type == "FILE" {
			gone, err = isGone(ctx, host.API, client.DIDName(name))
		}

		switch {
		case err != nil:
			return nil, nil, err
		case slices.Contains(files, name), slices.Contains(ending, name):
		case found.Type != "FILE", gone:
			ending = append(ending, name)
		case d.After > 0:
			return nil, nil, usageError("%s is a file, and --after is for datasets and containers", name)
		default:
			files = append(files, name)
		}
	}
	return files, ending, nil
}

func (d *didDeleteCmd) deleteCollections(ctx context.Context, s *Streams, host removal.Host, ending []didName) error {
	if len(ending) == 0 {
		return nil
	}

	for some := range slices.Chunk(ending, removal.Batch) {
		if err := host.API.DeleteCollections(ctx, clientNames(some), time.Duration(d.After)); err != nil {
			return fmt.Errorf("%s: %w", describeDIDs(some), explainError(err))
		}
	}

	switch {
	case d.After > 0:
		return s.confirmSuccess(nil, "%s will be deleted after %s", describeDIDs(ending), time.Duration(d.After))
	case host.May(ctx, "resurrect"):
		return s.confirmSuccess(nil, "deleted %s; dapple did restore brings datasets and containers back", describeDIDs(ending))
	default:
		return s.confirmSuccess(nil, "deleted %s; an administrator can bring datasets and containers back", describeDIDs(ending))
	}
}

// confirmLastCopies says what becomes of the collections' files, and asks on a terminal if last copies are given up. A
// script has asked for the deletion, so it gets only the warning.
func (d *didDeleteCmd) confirmLastCopies(ctx context.Context, s *Streams, host removal.Host, collections []client.DIDName) error {
	givesUp := host.ExplainDeletion(ctx, collections)
	if !givesUp || d.Yes || !isTerminal(s.Err) {
		return nil
	}

	if answer, err := ask(ctx, s, "Give up these files? Type yes: "); err != nil || answer != "yes" {
		return errors.New("nothing was deleted: to keep the files, first attach them to another dataset that has a rule; to delete without the question, add --yes")
	}
	return nil
}

func deleteFiles(ctx context.Context, s *Streams, host removal.Host, files []didName) error {
	if len(files) == 0 {
		return nil
	}
	plan, err := host.Prepare(ctx, clientNames(files))
	if err != nil {
		return err
	}
	plan.WarnOfLastCopies(ctx)
	left, err := plan.Delete(ctx)
	if len(left) > 0 {
		fmt.Fprintln(s.Err, "a name stays in use until a mover has moved its copies to the trash, at", strings.Join(left, ", "))
	}
	return s.confirmSuccess(err, "deleted %s; originals in catalogued folders stay, and dapple trash restore and then dapple did attach undo the deletion", describeDIDs(files))
}

// isGone reports whether a file is lost and has no replica in any state.
func isGone(ctx context.Context, api *client.Client, file client.DIDName) (bool, error) {
	meta, err := api.Metadata(ctx, file)
	if err != nil || meta["availability"] != "LOST" {
		return false, err
	}
	for listed, err := range api.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{file}, AllStates: true, IgnoreAvailability: true}) {
		if err != nil || len(listed.States) > 0 {
			return false, err
		}
	}
	return true, nil
}

// checkUnlocked refuses to delete a DID that has a locked rule. The nodes would accept the request, and delete
// the DID as soon as the rule is unlocked.
func checkUnlocked(ctx context.Context, host removal.Host, name didName) error {
	for r, err := range host.API.RulesOf(ctx, client.DIDName(name)) {
		if err != nil {
			return err
		}
		if r.Locked {
			return WithCode(ExitConflict, fmt.Errorf("nothing was deleted, because %s has a locked rule. %s", name, host.AdviseUnlock(ctx, &r)))
		}
	}
	return nil
}
