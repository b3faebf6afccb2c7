package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// The import has importedFiles, whose key app_run has importedRuns different values.
const importedFiles, importedRuns = 200_000, 100

// importSteps returns ordinary work, which even the smallest node must serve. It runs only if --only names it.
func (t *trial) importSteps() []trialStep {
	return []trialStep{{name: "import with metadata", route: "GET " + filesOfRun + "&with=meta&page_size=100", want: 200, prepare: t.importFiles}}
}

var filesOfRun = "/files/lab?prefix=imported&where=" + url.QueryEscape(`{"app_run":7}`)

// importFiles runs dapple import with its defaults while a client follows the feed. Each node must then find the files.
func (t *trial) importFiles(ctx context.Context) error {
	table := filepath.Join(t.Dir, "files.csv")
	if err := writeTable(table); err != nil {
		return err
	}
	group, running := errgroup.WithContext(ctx)
	group.Go(func() error { return t.followImport(running) })
	group.Go(func() error {
		unlimited := fleet{common: common{Binary: t.Binary}} // the command is not on trial
		return unlimited.command(running, "import", "--url", t.healthy[0].URL(), "--user", user, "--scope", "lab", "--rse", "A", "--meta", "*", table)
	})
	if err := errors.Join(group.Wait(), os.Remove(table)); err != nil {
		return err
	}
	for _, p := range t.fleet.nodes {
		_, text := t.sendPatiently(ctx, p, newRequest("GET "+filesOfRun+"&count=true&consistency=linearizable", ""))
		if !strings.HasPrefix(text, fmt.Sprintf(`{"files": %d,`, importedFiles/importedRuns)) {
			return fmt.Errorf("%s counts %.200s", p.Name, text)
		}
	}
	return nil
}

// writeTable writes the files of the import, each with 2 KB of metadata that compress by half.
func writeTable(name string) error {
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	rows, random, noise := bufio.NewWriter(file), rand.NewChaCha8([32]byte{}), make([]byte, 1000)
	fmt.Fprintln(rows, "name,size,app_run,app_note")
	for i := range importedFiles {
		_, _ = random.Read(noise) // it never fails
		fmt.Fprintf(rows, "imported%d,1,%d,x%x\n", i, i%importedRuns, noise)
	}
	return errors.Join(rows.Flush(), file.Close())
}

// followImport reads the feed until it has had the metadata of all imported files.
func (t *trial) followImport(ctx context.Context) error {
	clients, err := t.fleet.connectAll(1)
	if err != nil {
		return err
	}
	seen := 0
	for change, err := range clients[0].Changes(ctx, client.ChangeQuery{Scope: "lab"}) {
		if err != nil {
			return fmt.Errorf("follow the feed after %d files: %w", seen, err)
		}
		if change.Key == "app_note" {
			seen++
		}
		if seen == importedFiles {
			break
		}
	}
	return nil
}
