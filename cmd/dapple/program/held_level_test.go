//go:build !windows

package program

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// At level 10, a file does not return to a dataset that was restored first, whatever the version of the node.
func TestCommandsAtHeldLevel10(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"one": "1"}, func(cfg *node.Config) { cfg.FeatureLevel = new(uint64(kv.Level10)) })
	const move = "mover --once --greedy --folder a"
	for _, words := range []string{"rse add A a", "put data lab:all --rse A", "did delete lab:all", move} {
		l.prints(words)
	}
	l.fails(1, "needs feature level 11, and the cluster has 10", "did restore lab:all --wait")
	l.fails(cli.ExitNotFound, "not found", "did show lab:all")

	l.prints("trash restore lab:one --wait") // as the refusal advises
	l.prints("did restore lab:all")
	require.Contains(t, l.prints("did files lab:all"), "lab:one")

	for _, words := range []string{"rule add lab:all 1 A", "did delete lab:all", move} {
		l.prints(words)
	}
	code, _, said := l.run("did restore lab:all")
	require.Zero(t, code, said)
	require.Contains(t, said, "stay in the trash")
	l.prints(move)
	require.Empty(t, l.stored("a"))

	_, _, said = l.run("cluster setting --reset pause-deletions")
	require.Contains(t, said, "the cluster has feature level 10")
	require.Contains(t, l.prints("cluster status"), "the feature level is held at 10")
}
