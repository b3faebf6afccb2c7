//go:build !windows

package program

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestAdviceForOneOutputRemovesNoOther(t *testing.T) {
	l, as := newLocalTeams(t)
	l.prints("put data red:all --rse NEAR --folder " + l.top + as("red"))
	l.prints("rule add red:all 1 FAR --owner red --wait")
	l.fails(cli.ExitConflict, "Ending that rule releases all its files. To remove only this file, run dapple did detach red:all red:a,",
		"replica delete NEAR red:a"+as("red"))
	own := strings.TrimSpace(l.prints("rule add red:a 1 NEAR" + as("red")))
	code, _, said := l.run("did delete red:a --yes" + as("red"))
	require.Equal(t, cli.ExitDenied, code, said)
	_, advice, _ := strings.Cut(said, "An application can")
	var steps []string
	for _, step := range regexp.MustCompile(`dapple ([^;.\n]+)`).FindAllStringSubmatch(advice, -1) {
		steps = append(steps, strings.NewReplacer("DATASET", "red:all", "FILE", "red:a", "RSE", "NEAR").Replace(step[1]))
	}
	require.Equal(t, []string{"did detach red:all red:a", "rule update " + own + " --lifetime 1s", "replica delete NEAR red:a"}, steps)
	for _, step := range steps {
		require.Eventually(t, func() bool { code, _, _ := l.run(step + as("red")); return code == 0 }, time.Minute, 100*time.Millisecond, step)
	}
	l.moveOnce("--greedy", "--folder", l.top)
	require.Equal(t, map[string]string{"red/sub/b c": "2"}, l.stored("far"))
	require.Equal(t, "2", l.stored("near")["red/sub/b c"])
	l.fails(cli.ExitNotFound, "red:a", "did show red:a")
}

func TestRefusalThroughAHiddenRuleSaysSo(t *testing.T) {
	l, as := newLocalTeams(t)
	require.NoError(t, os.Mkdir("out", 0o755))
	l.prints("rse add OUT --non-deterministic --protocol file://" + l.top + "/out")
	l.prints("account add-application red OUT --folder red")
	put := "put data/a red:out --replace --rse OUT --folder " + l.top + as("red")
	l.prints(put)
	_, visible, said := l.run("rule list --keeps red:a" + as("red"))
	require.Empty(t, said)

	l.prints("did add blue:backup --type container red:out")
	id := strings.TrimSpace(l.prints("rule add blue:backup 1 FAR --wait --folder " + l.top))
	l.write("data", map[string]string{"a": "new"})
	code, _, said := l.run(put)
	require.Equal(t, cli.ExitDenied, code, said)
	require.Contains(t, said, "a rule that this account may not see keeps the file")
	require.NotRegexp(t, id+"|blue|root|that account", said)
	require.Len(t, l.stored("out"), 1)

	_, out, said := l.run("rule list --keeps red:a" + as("red"))
	require.Equal(t, visible, out)
	require.Contains(t, said, "that this account may not see: 1;")
	_, out, said = l.run("rule list --keeps red:a")
	require.Contains(t, out, id)
	require.Empty(t, said)
}
