package program

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestCommandsShowASHA256OnlyIfAFileHasOne(t *testing.T) {
	testrun.Slow(t)
	s, sum := newTwoSites(t), strings.Repeat("5a", 32)
	s.prints("replica add NORTH s:with 1 --sha256 " + sum)
	s.prints("replica add NORTH s:without 1")
	for _, command := range []string{"did show", "did show --json", "did files --json", "replica list --json"} {
		require.Contains(t, s.prints(command+" s:with"), sum, command)
		require.NotContains(t, s.prints(command+" s:without"), "sha256", command)
	}
}
