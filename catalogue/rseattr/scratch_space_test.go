package rseattr

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScratchSigns(t *testing.T) {
	greedy := map[string]string{GreedyDeletion: "true"}
	for _, c := range []struct {
		storage Storage
		want    string
	}{
		{Storage{Name: "SITE_DCACHE", Attributes: map[string]string{TrashDays: "0.5", GreedyDeletion: "false"}}, ""},
		{Storage{Name: "SITE_SCRATCHDISK"}, "its name"},
		{Storage{Name: "XCACHE"}, "its name"},
		{Storage{Name: "A", Attributes: map[string]string{TrashDays: "0.0"}, MinFreeSpace: 5}, "trash_days=0 MinFreeSpace=5"},
		{Storage{Name: "A", Attributes: greedy}, "greedyDeletion=true"},
		{Storage{Name: "A", Attributes: greedy, Tape: true}, ""},
		{Storage{Name: "A", Attributes: greedy, Volatile: true}, ""},
		{Storage{Name: "SCRATCH", Attributes: map[string]string{KeepLastCopies: "true"}}, ""},
	} {
		require.Equal(t, c.want, strings.Join(c.storage.ScratchSigns(), " "), "%+v", c.storage)
	}
}
