// Command record writes what a release promises into test/compat/testdata. scripts/record-release
// calls it.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"

	"github.com/dapple-catalogue/dapple/test/compat"
)

func main() {
	behaviour := flag.Bool("behaviour", false, "record only the outcomes of the scripts, and keep the other files")
	stored := flag.Bool("stored", false, "record only the flushed folders, backups, dumps and files, and keep the other files")
	flag.Parse()

	record := compat.Record
	switch {
	case *behaviour:
		record = compat.RecordBehaviour
	case *stored:
		record = compat.RecordStored
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	for _, commit := range flag.Args() {
		if err := record(ctx, commit, filepath.Join("test/compat/testdata", commit)); err != nil {
			fmt.Fprintln(os.Stderr, "record:", err)
			os.Exit(1)
		}
	}
}
