package main

import (
	"context"
	"fmt"
	"math/rand/v2"
)

// seeded is the series of the rows that reads find; those that a client writes are of the series of its number from 1 on.
const seeded = 0

// naming appends the name of the i-th file of a series.
type naming func(b []byte, series, i int) []byte

// appendName appends a name of about 60 characters, the same as dapple bench's.
func appendName(b []byte, series, i int) []byte {
	return fmt.Appendf(b, "mc26_14TeV.0badcafe.AOD.merge.%05d._%010d.pool.root.1", series, i)
}

// appendUnorderedName appends a new name that begins with 128 random bits, the same as dapple bench's.
func appendUnorderedName(b []byte, _, _ int) []byte {
	return fmt.Appendf(b, "%016x%016x.0badcafe.merge.pool.root.1", rand.Uint64(), rand.Uint64())
}

// names returns the naming of a workload's new files.
func (w workload) names() naming {
	if w.name == bulkUnordered {
		return appendUnorderedName
	}

	return appendName
}

// random numbers are the same in each run.
func random(client int) *rand.Rand { return rand.New(rand.NewPCG(uint64(client), 1)) }

// settle waits until a node has all rows that were written, and has so shown that an answer of all rows is whole.
func (n *nodes) settle(ctx context.Context, count func() (int, error)) error {
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	return n.await(ctx, func() error {
		found, err := count()
		if err == nil && found != known {
			err = fmt.Errorf("%d rows are there, not %d", found, known)
		}
		return err
	})
}
