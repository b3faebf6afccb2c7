package cataloguecmd

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type rseQuarantinedCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Limit      int    `env:"-" help:"Maximum number of files." placeholder:"N"`
	RSE        string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// Run lists the RSE's quarantined files by path.
func (q *rseQuarantinedCmd) Run(ctx context.Context, s *cli.Streams) error {
	return q.View(ctx, s, func(api *client.Client) error {
		return cli.PrintList(s, &q.Format, cli.AtMost(api.ListQuarantined(ctx, q.RSE, time.Time{}), q.Limit),
			cli.Col("PATH", func(f *client.QuarantinedFile) string { return f.Path }),
			cli.Col("SIZE", func(f *client.QuarantinedFile) string {
				if f.Bytes == 0 {
					return ""
				}
				return humanize.Bytes(f.Bytes)
			}),
			cli.Col("SINCE", func(f *client.QuarantinedFile) string { return f.CreatedAt }),
		)
	})
}

type rseReleaseCmd struct {
	cli.Caller `embed:""`
	All        bool     `env:"-" help:"Release all files of the RSE."`
	RSE        string   `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Paths      []string `arg:"" optional:"" name:"path" help:"Paths of the files, as dapple rse quarantined shows them."`
}

// releasedAtOnce is the maximum number of files that one request removes from an RSE's quarantine list.
const releasedAtOnce = 1000

// Run removes the files from the RSE's quarantine list.
func (r *rseReleaseCmd) Run(ctx context.Context, s *cli.Streams) error {
	if r.All == (len(r.Paths) > 0) {
		return cli.UsageError("name the paths to release, or give --all")
	}
	return r.Do(ctx, s, func(api *client.Client) error {
		unknown := map[string]bool{}
		for _, name := range r.Paths {
			unknown[name] = true
		}
		for file, err := range api.ListQuarantined(ctx, r.RSE, time.Time{}) {
			if err != nil {
				return err
			}
			delete(unknown, file.Path)
			if r.All {
				r.Paths = append(r.Paths, file.Path)
			}
		}
		for some := range slices.Chunk(r.Paths, releasedAtOnce) {
			if err := api.ReleaseQuarantined(ctx, r.RSE, some); err != nil {
				return err
			}
		}
		err := reportMissing("not in the quarantine of "+r.RSE, slices.Sorted(maps.Keys(unknown)))
		return s.ConfirmSuccess(err, "released %d files of %s", len(r.Paths), r.RSE)
	})
}
