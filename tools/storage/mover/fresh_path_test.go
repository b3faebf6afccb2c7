package mover

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const earlier = ".dapple-abcdefghijklmnop"

func TestNewPathHasItsOwnPart(t *testing.T) {
	for plain, want := range map[string]string{
		"/lab/run.7/table.csv":                  "/lab/run.7/table.dapple-*.csv",
		"/lab/run.7/table":                      "/lab/run.7/table.dapple-*",
		".part":                                 ".part.dapple-*",
		"a.tar.gz":                              "a.dapple-*.tar.gz",
		".tar.gz":                               ".tar.dapple-*.gz",
		"a" + earlier:                           "a" + earlier + ".dapple-*",
		"a" + earlier + ".csv":                  "a" + earlier + ".dapple-*.csv",
		"a" + strings.Repeat("é", 120) + ".csv": "a" + strings.Repeat("é", 99) + ".dapple-*.csv",
	} {
		fresh := NewFreshPath(plain)
		require.Equal(t, strings.Replace(want, "*", FreshPart(fresh), 1), fresh)
		require.NotEqual(t, FreshPart(fresh), FreshPart(NewFreshPath(plain)))
	}
}

func TestOtherPathsHaveNoPart(t *testing.T) {
	for _, other := range []string{"", "a.csv", "a" + earlier + "/b.csv", "a" + earlier + "q.csv", "a" + earlier + ".csv.bak", "a.dapple-abc.csv"} {
		require.Empty(t, FreshPart(other), other)
	}
}
