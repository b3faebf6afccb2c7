package cataloguecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type didLocationsCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	DID        cli.DIDName `arg:"" name:"scope:name" help:"The dataset, container or file."`
}

// location counts the files and bytes of a DID at one RSE.
type location struct {
	RSE string `json:"rse"`
	// Files and Bytes count the DID's files that are available at the RSE. AllFiles counts all its files.
	// In a container, a file counts once for each of its datasets.
	Files    uint64 `json:"files"`
	Bytes    uint64 `json:"bytes"`
	AllFiles uint64 `json:"all_files"`
}

// Run lists the RSEs that hold files of the DID, the most complete first.
func (l *didLocationsCmd) Run(ctx context.Context, s *cli.Streams) error {
	return l.View(ctx, s, func(api *client.Client) error {
		found, err := locationsOf(ctx, api, client.DIDName(l.DID))
		if err != nil {
			return err
		}
		return cli.PrintList(s, &l.Format, cli.Each(found),
			cli.Col("RSE", func(l *location) string { return l.RSE }),
			cli.Col("FILES", func(l *location) string { return fmt.Sprintf("%d/%d", l.Files, l.AllFiles) }),
			cli.Col("SIZE", func(l *location) string { return humanize.Bytes(l.Bytes) }),
		)
	})
}

func locationsOf(ctx context.Context, api *client.Client, name client.DIDName) ([]location, error) {
	did, err := api.CountDID(ctx, name)
	if err != nil {
		return nil, err
	}
	all := uint64(1) // the number of files; a DID without a length is a single file
	if did.Length != nil {
		all = uint64(*did.Length)
	}
	count := locationCount{ctx: ctx, api: api, seen: map[client.DIDName]bool{name: true}, at: map[string]*location{}}
	switch did.Type {
	case "FILE":
		err = count.countFile(name)
	case "DATASET":
		err = count.countDatasets([]client.DIDName{name})
	default:
		err = count.countContainer(name)
	}
	found := make([]location, 0, len(count.at))
	for _, at := range count.at {
		at.AllFiles = all
		found = append(found, *at)
	}
	slices.SortFunc(found, func(a, b location) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.RSE, b.RSE)) })
	return found, err
}

// locationCount sums the files and bytes per RSE over the datasets below a container.
type locationCount struct {
	ctx  context.Context
	api  *client.Client
	seen map[client.DIDName]bool
	at   map[string]*location
}

func (c *locationCount) add(rse string, files, bytes uint64) {
	at := c.at[rse]
	if at == nil {
		at = &location{RSE: rse}
		c.at[rse] = at
	}
	at.Files, at.Bytes = at.Files+files, at.Bytes+bytes
}

func (c *locationCount) countFile(name client.DIDName) error {
	for found, err := range c.api.ListReplicas(c.ctx, client.ReplicaQuery{DIDs: []client.DIDName{name}, IgnoreAvailability: true}) {
		if err != nil {
			return err
		}
		for rse := range found.States {
			c.add(rse, 1, found.Bytes)
		}
	}
	return nil
}

// datasetsAtOnce is the maximum number of datasets whose locations are looked up in one API request.
const datasetsAtOnce = 500

// countContainer counts the datasets below a container, visiting each collection once.
func (c *locationCount) countContainer(top client.DIDName) error {
	var datasets []client.DIDName
	for open := []client.DIDName{top}; len(open) > 0; {
		next := open[len(open)-1]
		open = open[:len(open)-1]
		for child, err := range c.api.ListContent(c.ctx, next) {
			name := client.DIDName{Scope: child.Scope, Name: child.Name}
			switch {
			case err != nil:
				return err
			case c.seen[name]:
				continue
			case child.Type == "CONTAINER":
				open = append(open, name)
			default:
				datasets = append(datasets, name)
			}
			c.seen[name] = true
		}
	}
	for some := range slices.Chunk(datasets, datasetsAtOnce) {
		if err := c.countDatasets(some); err != nil {
			return err
		}
	}
	return nil
}

func (c *locationCount) countDatasets(names []client.DIDName) error {
	for found, err := range c.api.DatasetReplicas(c.ctx, names) {
		if err != nil {
			return err
		}
		c.add(found.RSE, found.AvailableFiles, found.AvailableBytes)
	}
	return nil
}
