package cataloguecmd

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type didAddCmd struct {
	cli.Caller `embed:""`
	Type       string        `env:"-" default:"dataset" enum:"dataset,container" help:"dataset or container. A dataset holds files; a container holds datasets and containers."`
	Lifetime   cli.Duration  `env:"-" help:"Delete the dataset or container after this time." placeholder:"30d"`
	Monotonic  bool          `env:"-" help:"Refuse to detach DIDs from the dataset or container."`
	DID        cli.DIDName   `arg:"" name:"scope:name" help:"Name of the dataset or container."`
	Children   []cli.DIDName `arg:"" optional:"" name:"child" help:"DIDs to attach, as SCOPE:NAME."`
}

// Run creates the dataset or container together with its contents, atomically.
func (a *didAddCmd) Run(ctx context.Context, s *cli.Streams) error {
	kind := map[string]string{"dataset": "DATASET", "container": "CONTAINER"}[a.Type]
	return a.Do(ctx, s, func(api *client.Client) error {
		err := api.AddDIDs(ctx, []client.NewDID{{
			Scope: a.DID.Scope, Name: a.DID.Name, Type: kind, Lifetime: time.Duration(a.Lifetime), Monotonic: a.Monotonic, Children: cli.ClientNames(a.Children),
		}})
		return s.ConfirmSuccess(err, "added the %s %s", a.Type, a.DID)
	})
}

type didAttachCmd struct {
	cli.Caller `embed:""`
	DID        cli.DIDName   `arg:"" name:"scope:name" help:"The dataset or container."`
	Children   []cli.DIDName `arg:"" name:"child" help:"DIDs to attach, as SCOPE:NAME."`
}

// Run attaches the DIDs to the collection, atomically.
func (a *didAttachCmd) Run(ctx context.Context, s *cli.Streams) error {
	return a.Do(ctx, s, func(api *client.Client) error {
		return s.ConfirmSuccess(api.Attach(ctx, client.DIDName(a.DID), cli.ClientNames(a.Children)), "attached %s to %s", cli.DescribeDIDs(a.Children), a.DID)
	})
}

type didCloseCmd struct {
	cli.Caller `embed:""`
	DID        cli.DIDName `arg:"" name:"scope:name" help:"The dataset or container."`
}

// Run closes the collection.
func (c *didCloseCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		return s.ConfirmSuccess(api.SetOpen(ctx, client.DIDName(c.DID), false), "closed %s", c.DID)
	})
}

type didReopenCmd struct {
	cli.Caller `embed:""`
	DID        cli.DIDName `arg:"" name:"scope:name" help:"The dataset or container."`
}

// Run reopens the collection.
func (r *didReopenCmd) Run(ctx context.Context, s *cli.Streams) error {
	return r.Do(ctx, s, func(api *client.Client) error {
		return s.ConfirmSuccess(api.SetOpen(ctx, client.DIDName(r.DID), true), "%s is open", r.DID)
	})
}
