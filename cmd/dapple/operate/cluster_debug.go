package operate

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

// clusterDebugCmd saves the archive for a bug report.
type clusterDebugCmd struct {
	cli.Result `embed:""`
	File       string `arg:"" help:"New file for the archive, such as debug.tar.gz. It names accounts and files, so only you can read it."`
	cli.Caller `embed:""`
}

// Run writes the archive, and prints which members it has and which it lacks.
func (c *clusterDebugCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = c.Text(s)
	if c.File == "-" {
		return cli.WithCode(cli.ExitUsage, errors.New("the archive cannot go to standard output: name a new file"))
	}
	return c.DoAtAnyLevel(s, func(api *client.Client) error {
		file, err := createPrivateFile(c.File)
		if err != nil {
			return err
		}

		summary, err := saveDebugArchive(ctx, api, file)
		if closeErr := file.Close(); err == nil {
			err = closeErr
		}
		if err != nil {
			_ = os.Remove(c.File) // the first error says more
			return err
		}

		fmt.Fprintf(s.Out, "wrote %s with the files of %s\n", c.File, strings.Join(summary.Members, ", "))
		for _, member := range slices.Sorted(maps.Keys(summary.Missed)) {
			fmt.Fprintf(s.Out, "missed %s: %s\n", member, summary.Missed[member])
		}
		_, err = fmt.Fprintln(s.Out, "the archive has no password, key or token, but it names accounts, files and hosts: read it before you share it")
		return c.Print(err, map[string]any{"file": c.File, "members": summary.Members, "missed": summary.Missed})
	})
}

// createPrivateFile creates a file with mode 0600. It refuses an existing one, which others may be able to read.
func createPrivateFile(name string) (*os.File, error) {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	switch {
	case errors.Is(err, fs.ErrExist):
		return nil, cli.WithCode(cli.ExitConflict, fmt.Errorf("%s exists already: name a new file", name))
	case errors.Is(err, fs.ErrNotExist):
		return nil, cli.WithCode(cli.ExitNotFound, fmt.Errorf("the folder of %s does not exist", name))
	}
	return file, err
}

func saveDebugArchive(ctx context.Context, api *client.Client, file *os.File) (diagnosis.Summary, error) {
	archive, err := api.DebugArchive(ctx)
	if err != nil {
		return diagnosis.Summary{}, err
	}

	summary, err := readSummary(archive)
	if err != nil {
		return summary, fmt.Errorf("the response is not a debug archive: %w", err)
	}

	_, err = file.Write(archive)
	return summary, err
}

func readSummary(archive []byte) (summary diagnosis.Summary, err error) {
	unpacked, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return summary, err
	}

	files := tar.NewReader(unpacked)
	for {
		header, err := files.Next()
		if err != nil {
			return summary, err
		}
		if header.Name == diagnosis.SummaryFile {
			err = json.NewDecoder(files).Decode(&summary)
			return summary, err
		}
	}
}
