package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// smallFiles is the size of the small catalogue, which has 100,000 replicas.
const smallFiles = 50_000

// measurements has, by the name of a system, a function that loads its new nodes and prints rows of a table.
type measurements map[string]func(context.Context, *nodes) error

// compareSizes prints the heading of a table. It then measures each system with a small catalogue,
// and with one of --files.
func (c *options) compareSizes(ctx context.Context, name, heading string, at func(files int) measurements) error {
	if len(c.Systems) == 0 {
		c.Systems = []string{"dapple", "postgres"}
	}
	systems, left, err := c.systems(ctx)
	if err != nil || len(left) > 0 {
		return errors.Join(err, fmt.Errorf("%s cannot run: %s", name, strings.Join(left, "; ")))
	}
	fmt.Println(heading + "\n" + strings.Repeat("|---", strings.Count(heading, "|")-1) + "|")
	var failed []error
	for _, files := range slices.Compact([]int{min(smallFiles, c.Files), c.Files}) {
		for _, s := range systems {
			measure := at(files)[s.name]
			if measure == nil {
				return fmt.Errorf("%s does not run on %s: pass -s dapple,postgres", name, s.name)
			}
			failed = append(failed, (&comparison{folder: os.Getenv("BENCH_DIR")}).inFolder(func(folder string) error {
				n, err := s.start(ctx, folder)
				if n != nil {
					defer n.stop()
				}
				if err != nil {
					return fmt.Errorf("start %s: %w", s.name, err)
				}
				return measure(ctx, n)
			}))
		}
	}
	return errors.Join(failed...)
}
