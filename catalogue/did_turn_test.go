package catalogue_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A dataset whose lifetime is over does not wait until much larger ones have been removed.
func TestEndingDIDsTakeTurns(t *testing.T) {
	testrun.OnlyLong(t)
	s := newDIDStore(t)
	sizes := map[string]int{"a": 50, "b": 50, "c": 50, "d": 50, "e": 50, "z": 12}
	for name, size := range sizes {
		var files []string
		for i := range size {
			files = append(files, fmt.Sprintf("%s.%03d", name, i))
		}
		s.files(files...)
		s.collections(command.TypeDataset, name)
		s.attach(name, files...)
	}
	s.endNow("a", "b", "c", "d", "e", "z")
	steps := 0
	for ended := uint32(0); ended == 0; steps++ {
		require.Less(t, steps, 25, "the others have 250 files, and take more than 31 steps")
		ended = s.expire(8).Ended
	}
	s.gone("z")
	for steps = 0; s.work().Expire; steps++ {
		require.Less(t, steps, 80)
		s.expire(8)
	}
}
