package cataloguecmd

import (
	"context"
	"fmt"
	"strconv"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type didShowCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	factsFlag  `embed:""`
	Complete   bool        `env:"-" help:"Say whether every file has a good copy, also in JSON and piped output."`
	Count      bool        `env:"-" help:"Count the current files and bytes of a collection. By default, the command shows the counts from when it was last closed."`
	DID        cli.DIDName `arg:"" name:"scope:name" help:"The DID."`
}

// Run shows the DID.
func (c *didShowCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.View(ctx, s, func(api *client.Client) error {
		get := api.GetDID
		if c.Count {
			get = api.CountDID
		}
		d, err := get(ctx, client.DIDName(c.DID))
		// The catalogue stores no size for a dataset that was never closed, so count its files.
		if err == nil && d.Type == "DATASET" && d.Length == nil && !c.ForPrograms() {
			d, err = api.CountDID(ctx, client.DIDName(c.DID))
		}
		if err != nil {
			return err
		}
		fields := []cli.Field{cli.NewField("name", c.DID.String()), cli.NewField("type", d.Type), cli.NewField("owner", d.Account)}
		if d.Type == "FILE" {
			fields = append(fields, cli.NewField("size", formatExactSize(d.Bytes)), cli.NewField("adler32", cli.TextOrEmpty(d.Adler32)), cli.NewField("md5", cli.TextOrEmpty(d.MD5)))
			if d.SHA256 != "" {
				fields = append(fields, cli.NewField("sha256", d.SHA256))
			}
		} else {
			fields = append(fields,
				cli.NewField("files", cli.FormatCount(d.Length)), cli.NewField("size", formatExactSize(d.Bytes)), cli.NewField("open", cli.YesNo(d.Open)),
				cli.NewField("monotonic", cli.YesNo(d.Monotonic)), cli.NewField("expires", cli.Moment(d.ExpiredAt)))
		}
		shown := struct {
			client.DID
			safetyFacts
			*completeness
		}{DID: d}
		if shown.completeness, err = c.fetchCompleteness(ctx, s, api, &d); err != nil {
			return err
		} else if shown.completeness != nil {
			fields = append(fields, cli.NewField("complete", shown.Completeness.String()))
		}
		var more []cli.Field
		// The server cannot report how many replicas of a container were verified, so skip that request. If the
		// user has passed --verification, send it anyway, so that the user sees the server's explanation.
		if d.Type != "CONTAINER" || c.Verification {
			more, err = c.readFacts(ctx, s, api, &c.Format, &shown.safetyFacts, client.VerificationQuery{Scope: c.DID.Scope, Name: c.DID.Name}, d.Type == "FILE")
		}
		if err != nil {
			return err
		}
		return cli.PrintItem(s, &c.Format, shown, append(fields, more...)...)
	})
}

// completeness holds the fields that `did show --complete` adds to the JSON output.
type completeness struct {
	Complete     bool                `json:"complete"`
	Completeness client.Completeness `json:"completeness"`
}

// fetchCompleteness fetches the completeness of a DID. Without --complete, it returns nil for
// files, and for output that is not for a terminal.
func (c *didShowCmd) fetchCompleteness(ctx context.Context, s *cli.Streams, api *client.Client, d *client.DID) (*completeness, error) {
	if !c.Complete && (d.Type == "FILE" || c.ForPrograms() || !cli.IsTerminal(s.Out)) {
		return nil, nil
	}
	found, err := api.Completeness(ctx, client.DIDName(c.DID))
	return &completeness{found.Complete(), found}, err
}

// formatExactSize formats a size with a unit and as an exact byte count, or "-" for nil.
func formatExactSize(bytes *uint64) string {
	if bytes == nil {
		return "-"
	}
	return fmt.Sprintf("%s (%d bytes)", cli.FormatSize(bytes), *bytes)
}

type didContentCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Limit      int         `env:"-" help:"Maximum number of lines." placeholder:"N"`
	DID        cli.DIDName `arg:"" name:"scope:name" help:"The dataset or container."`
}

// Run lists the children.
func (c *didContentCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.View(ctx, s, func(api *client.Client) error {
		return cli.PrintList(s, &c.Format, cli.AtMost(api.ListContent(ctx, client.DIDName(c.DID)), c.Limit),
			cli.Col("NAME", func(d *client.Child) string { return d.Scope + ":" + d.Name }),
			cli.Col("TYPE", func(d *client.Child) string { return d.Type }),
			cli.Col("SIZE", sizeOfChild(ctx, api)),
		)
	})
}

// countedDatasets is the maximum number of datasets for which dapple did content requests the size.
const countedDatasets = 100

// sizeOfChild returns the formatter of the SIZE column. The API lists sizes only for files, so it queries
// the size of up to countedDatasets datasets.
func sizeOfChild(ctx context.Context, api *client.Client) func(*client.Child) string {
	left := countedDatasets
	return func(d *client.Child) string {
		if d.Type != "DATASET" || d.Bytes != nil || left == 0 {
			return cli.FormatSize(d.Bytes)
		}
		left--
		counted, err := api.CountDID(ctx, client.DIDName{Scope: d.Scope, Name: d.Name})
		if err != nil {
			return "-"
		}
		return cli.FormatSize(counted.Bytes)
	}
}

type didFilesCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Limit      int         `env:"-" help:"Maximum number of lines." placeholder:"N"`
	MD5Sum     bool        `name:"md5sum" env:"-" help:"Print a list for md5sum -c, with the paths that dapple get gives the files."`
	IgnoreLost bool        `env:"-" help:"With --md5sum, do not fail if lost files have left the dataset, or if files were deleted from a closed dataset."`
	DID        cli.DIDName `arg:"" name:"scope:name" help:"The dataset, container or file."`
}

// Run lists the files.
func (c *didFilesCmd) Run(ctx context.Context, s *cli.Streams) error {
	if c.IgnoreLost && !c.MD5Sum {
		return cli.UsageError("--ignore-lost is for --md5sum")
	}
	if c.MD5Sum && (c.JSON || c.Output != "" || c.Limit != 0) {
		return cli.UsageError("--md5sum prints all files in the format of md5sum: leave out --json, --output and --limit")
	}
	return c.View(ctx, s, func(api *client.Client) error {
		if c.MD5Sum {
			if err := printMD5Sums(ctx, s, api, client.DIDName(c.DID)); err != nil {
				return err
			}
			if c.IgnoreLost {
				return nil
			}
			return checkListComplete(ctx, s, api, client.DIDName(c.DID))
		}
		return cli.PrintList(s, &c.Format, cli.AtMost(api.ListFiles(ctx, client.DIDName(c.DID)), c.Limit),
			cli.Col("NAME", func(f *client.File) string { return f.Scope + ":" + f.Name }),
			cli.Col("BYTES", func(f *client.File) string { return strconv.FormatUint(f.Bytes, 10) }),
			cli.Col("ADLER32", func(f *client.File) string { return cli.TextOrEmpty(f.Adler32) }),
		)
	})
}
