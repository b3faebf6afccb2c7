package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/schollz/progressbar/v3"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// dumpCmd exports the catalogue's files or replicas to a file.
type dumpCmd struct {
	To   string `arg:"" name:"file" help:"File to write, compressed if it ends in .gz or .zst; - is standard output. With --rse, it may end in .parquet. {rse} in the name makes one file per RSE."`
	RSE  string `name:"rse" help:"Write the replicas at the RSEs of this expression, in the format of Rucio's replica dumps; * is every RSE." placeholder:"EXPRESSION"`
	Meta bool   `env:"-" help:"Also write the metadata of files and datasets, and the creation time of each file."`
	JSON bool   `name:"json" env:"-" help:"Print the name of the file and the log index of the dump as JSON."`

	Viewer cli.Viewer `embed:""`
}

// Run writes a dump. A file appears when it is complete.
func (d *dumpCmd) Run(ctx context.Context, s *cli.Streams) error {
	perRSE, isParquet := strings.Contains(d.To, dump.Placeholder), strings.HasSuffix(d.To, dump.EndingParquet)
	switch {
	case d.JSON && d.To == "-":
		return cli.WithCode(exitUsage, errors.New("--json and the dump would both go to standard output: name a file"))
	case (perRSE || isParquet) && d.RSE == "":
		return cli.WithCode(exitUsage, fmt.Errorf("%s can only hold replicas: name their RSEs with --rse, or write --rse '*'", d.To))
	case d.Meta && d.RSE != "":
		return cli.WithCode(exitUsage, errors.New("a replica dump cannot hold metadata: leave out --rse or --meta"))
	case perRSE && isParquet: // one Parquet writer per RSE would buffer too many rows in memory
		return cli.WithCode(exitUsage, fmt.Errorf("%s: a Parquet file has all RSEs; leave out %s", d.To, dump.Placeholder))
	}
	return d.Viewer.View(ctx, s, func(c *client.Client) error {
		rses, err := d.listRSEs(ctx, c, perRSE)
		if err != nil {
			return err
		}
		from, err := d.openDump(ctx, c)
		if err != nil {
			return err
		}
		defer from.Close()
		var content io.ReadCloser = from
		if d.Meta {
			content = withMetadata(ctx, c, from)
			defer content.Close()
		}
		lines, done := showBytes(content, s.Err)
		switch {
		case d.To == "-":
			_, err = io.Copy(s.Out, lines)
		case perRSE:
			err = dump.Split(lines, d.To, rses)
		default:
			err = dump.Save(lines, d.To)
		}
		done()
		if err != nil {
			return fmt.Errorf("the dump is incomplete: %w", err)
		}
		if from.Partial {
			fmt.Fprintln(s.Err, "the account is an application, so the dump has only its own scopes")
		}
		if d.JSON {
			return json.NewEncoder(s.Out).Encode(map[string]any{"file": d.To, "index": from.Index})
		}
		fmt.Fprintf(s.Err, "%s: the catalogue at index %d\n", d.To, from.Index)
		return nil
	})
}

// listRSEs returns the names of the RSEs of --rse if each RSE gets its own file, and otherwise nil.
func (d *dumpCmd) listRSEs(ctx context.Context, c *client.Client, perRSE bool) (names []string, err error) {
	if !perRSE {
		return nil, nil
	}
	for rse, err := range c.ListRSEs(ctx, d.RSE) {
		if err != nil {
			return nil, err
		}
		names = append(names, rse.RSE)
	}
	if len(names) == 0 {
		return nil, errors.New("no RSE matches --rse " + d.RSE)
	}
	return names, nil
}

func (d *dumpCmd) openDump(ctx context.Context, c *client.Client) (*client.Dump, error) {
	if d.RSE == "" {
		return c.DumpVisibleFiles(ctx)
	}
	return c.DumpVisibleReplicas(ctx, d.RSE)
}

// showBytes wraps a reader of unknown size to show the bytes read so far, if w is a terminal.
func showBytes(from io.Reader, w io.Writer) (shown io.Reader, done func()) {
	if !cli.IsTerminal(w) {
		return from, func() {}
	}
	bar := progressbar.NewOptions64(-1, progressbar.OptionSetWriter(filetree.Unescaped(w)), progressbar.OptionShowBytes(true),
		progressbar.OptionThrottle(200*time.Millisecond), progressbar.OptionClearOnFinish())
	return io.TeeReader(from, bar), func() { _ = bar.Finish() }
}
