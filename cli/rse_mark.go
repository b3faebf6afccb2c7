package cli

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

type rseMarkCmd struct {
	Session     `embed:""`
	DeclareLost bool   `env:"-" help:"If files of the RSE are missing in the folder, declare their replicas bad, so that rules copy them again."`
	RSE         string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Folder      string `arg:"" optional:"" help:"The new folder of the RSE. By default, the RSE keeps its path."`
}

// Run writes a new marker into the folder, and records it.
func (m *rseMarkCmd) Run(ctx context.Context, s *Streams) error {
	var wanted client.Protocol
	if m.Folder != "" {
		var err error
		if wanted, err = locations.Parse(m.Folder); err != nil {
			return usageError("%w", err)
		}
		if wanted.Scheme != "file" {
			return usageError("only a local folder can get a marker")
		}
	}
	return m.Do(s, func(api *client.Client) error {
		return locations.Mark(ctx, api, m.RSE, wanted.Prefix, m.DeclareLost, func(text string) { fmt.Fprintln(s.Err, text) })
	})
}
