package storagecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/lanrat/extsort"
)

// sortedRecords is the number of records sorted in memory at a time. The sorter holds a few times
// as many, of about 200 bytes each.
const sortedRecords = 100_000

// comparePaths sorts the records that produce adds, and calls visit with one merged entry per path, in
// ascending order.
func comparePaths(ctx context.Context, produce func(ctx context.Context, add func(record) error) error, visit func(*entry) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	input := make(chan string, 1000)
	sorter, sorted, failed := extsort.Strings(input, &extsort.Config{ChunkSize: sortedRecords, NumWorkers: 2, TempFilesDir: os.TempDir()})

	producing, stop := context.WithCancel(ctx)
	defer stop()
	produced := make(chan error, 1)
	go func() {
		defer close(input)
		err := produce(producing, func(r record) error {
			select {
			case input <- string(r):
				return nil
			case <-producing.Done():
				return producing.Err()
			}
		})
		if err != nil {
			cancel()
		}
		produced <- err
	}()
	sorter.Sort(ctx) // returns when the input is closed, or sorting fails
	stop()
	readErr := <-produced
	if readErr != nil && !errors.Is(readErr, context.Canceled) {
		return readErr
	}
	err := groupByPath(sorted, visit)
	if err != nil {
		cancel()
		for range sorted { // drain the channel, so that the sorter can exit
		}
	}
	return cmp.Or(err, <-failed, readErr)
}

// groupByPath merges consecutive records with the same path into an entry, and calls visit for each.
func groupByPath(sorted <-chan string, visit func(*entry) error) error {
	current := &entry{}
	for r := range sorted {
		name, said, found := strings.Cut(r, "\x00")
		if !found {
			return fmt.Errorf("damaged record %q", r)
		}
		if name != current.path {
			if err := visit(current); err != nil {
				return err
			}
			*current = entry{path: name}
		}
		if err := current.add(said); err != nil {
			return err
		}
	}
	// Visit the last path. If there were no records, the entry is empty, and visit reports it neither as missing
	// from the storage nor as unknown to the catalogue.
	return visit(current)
}
