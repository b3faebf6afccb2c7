package foldercmd

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// Mark is the command dapple rse mark.
type Mark struct {
	cli.Caller  `embed:""`
	DeclareLost bool   `env:"-" help:"If files of the RSE are missing on the storage, declare their replicas bad, so that rules copy them again."`
	RSE         string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Folder      string `arg:"" optional:"" help:"The new folder of the RSE. By default, the RSE keeps its folder or server."`

	Storage storageflags.Flags `embed:"" prefix:"storage-"`
}

// Run writes a new marker file, which identifies the RSE's storage, and records the marker in the catalogue.
func (m *Mark) Run(ctx context.Context, s *cli.Streams) error {
	var wanted client.Protocol
	if m.Folder != "" {
		var err error
		if wanted, err = locations.Parse(m.Folder); err != nil {
			return cli.UsageError("%w", err)
		}
		if wanted.Scheme != "file" {
			return cli.UsageError("to mark a server, leave out its address; to change the address, use dapple rse protocol")
		}
	}
	web, err := m.Storage.OpenForUser(cli.ReadSecret)
	if err != nil {
		return cli.UsageError("%w", err)
	}
	marking := locations.Marking{RSE: m.RSE, Folder: wanted.Prefix, DeclareLost: m.DeclareLost, Servers: locations.Servers{Web: web, Hosts: m.Storage.Hosts}}
	return m.Do(ctx, s, func(api *client.Client) error {
		return marking.Mark(ctx, api, func(text string) { fmt.Fprintln(s.Err, text) })
	})
}
