package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

type didAddCmd struct {
	Session   `embed:""`
	Type      string    `env:"-" default:"dataset" enum:"dataset,container" help:"dataset or container. A dataset holds files; a container holds datasets and containers."`
	Lifetime  Duration  `env:"-" help:"Delete the dataset or container after this time." placeholder:"30d"`
	Monotonic bool      `env:"-" help:"Refuse to detach DIDs from the dataset or container."`
	DID       didName   `arg:"" name:"scope:name" help:"Name of the dataset or container."`
	Children  []didName `arg:"" optional:"" name:"child" help:"DIDs to attach, as SCOPE:NAME."`
}

// Run adds it with its content, or not at all.
func (a *didAddCmd) Run(ctx context.Context, s *Streams) error {
	kind := map[string]string{"dataset": "DATASET", "container": "CONTAINER"}[a.Type]
	return a.Do(s, func(api *client.Client) error {
		err := api.AddDIDs(ctx, []client.NewDID{{
			Scope: a.DID.Scope, Name: a.DID.Name, Type: kind, Lifetime: time.Duration(a.Lifetime), Monotonic: a.Monotonic, Children: clientNames(a.Children),
		}})
		return s.done(err, "added the %s %s", a.Type, a.DID)
	})
}

type didAttachCmd struct {
	Session  `embed:""`
	DID      didName   `arg:"" name:"scope:name" help:"The dataset or container."`
	Children []didName `arg:"" name:"child" help:"DIDs to attach, as SCOPE:NAME."`
}

// Run attaches all or none.
func (a *didAttachCmd) Run(ctx context.Context, s *Streams) error {
	return a.Do(s, func(api *client.Client) error {
		return s.done(api.Attach(ctx, client.DIDName(a.DID), clientNames(a.Children)), "attached %s to %s", named(a.Children), a.DID)
	})
}

type didDetachCmd struct {
	Session  `embed:""`
	DID      didName   `arg:"" name:"scope:name" help:"The dataset or container."`
	Children []didName `arg:"" name:"child" help:"DIDs to detach, as SCOPE:NAME."`
}

// Run detaches all or none.
func (d *didDetachCmd) Run(ctx context.Context, s *Streams) error {
	return d.Do(s, func(api *client.Client) error {
		return s.done(api.Detach(ctx, client.DIDName(d.DID), clientNames(d.Children)), "detached %s from %s", named(d.Children), d.DID)
	})
}

type didCloseCmd struct {
	Session `embed:""`
	DID     didName `arg:"" name:"scope:name" help:"The dataset or container."`
}

// Run closes it.
func (c *didCloseCmd) Run(ctx context.Context, s *Streams) error {
	return c.Do(s, func(api *client.Client) error {
		return s.done(api.SetOpen(ctx, client.DIDName(c.DID), false), "closed %s", c.DID)
	})
}

type didReopenCmd struct {
	Session `embed:""`
	DID     didName `arg:"" name:"scope:name" help:"The dataset or container."`
}

// Run opens it.
func (r *didReopenCmd) Run(ctx context.Context, s *Streams) error {
	return r.Do(s, func(api *client.Client) error {
		return s.done(api.SetOpen(ctx, client.DIDName(r.DID), true), "%s is open", r.DID)
	})
}

type didDeleteCmd struct {
	Session `embed:""`
	After   Duration  `env:"-" help:"Delete them after this time instead of now." placeholder:"7d"`
	DIDs    []didName `arg:"" name:"scope:name" help:"The datasets and containers, or lost files without a replica."`
}

// Run lets the lifetimes end. That removes the name of a lost file without a replica. It refuses other files: the end
// of one would only detach it from its datasets.
func (d *didDeleteCmd) Run(ctx context.Context, s *Streams) error {
	return d.Do(s, func(api *client.Client) error {
		for _, name := range d.DIDs {
			found, err := api.GetDID(ctx, client.DIDName(name))
			if err != nil {
				return err
			}
			if err := checkUnlocked(ctx, api, name); err != nil {
				return err
			}
			if found.Type != "FILE" {
				continue
			}
			if gone, err := isGone(ctx, api, client.DIDName(name)); err != nil {
				return err
			} else if !gone {
				return usageError("%s is a file: delete its replicas with dapple replica delete, or detach it with dapple did detach", name)
			}
		}
		for _, name := range d.DIDs {
			if err := api.SetLifetime(ctx, client.DIDName(name), (*time.Duration)(&d.After)); err != nil {
				return fmt.Errorf("%s: %w", name, explain(err))
			}
		}
		if d.After > 0 {
			return s.done(nil, "%s will be deleted after %s", named(d.DIDs), time.Duration(d.After))
		}
		return s.done(nil, "deleted %s; dapple did restore brings datasets and containers back", named(d.DIDs))
	})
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
func checkUnlocked(ctx context.Context, api *client.Client, name didName) error {
	for r, err := range api.RulesOf(ctx, client.DIDName(name)) {
		if err != nil {
			return err
		}
		if r.Locked {
			return &exitError{ExitConflict, fmt.Errorf("nothing was deleted, because %s has a locked rule. To unlock it: dapple rule update %s --no-locked", name, r.ID)}
		}
	}
	return nil
}
