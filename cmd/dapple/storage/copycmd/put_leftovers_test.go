package copycmd

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestPutWarnsOfTheFilesOfAnEarlierRun(t *testing.T) {
	o := newOutputs(t)
	put := func(all tree, args ...string) string {
		t.Helper()
		return o.dapple(0, append([]string{"put", all.write(t, t.TempDir()), "lab:all", "--rse", "FREE"}, args...)...)
	}
	put(tree{"run70/x": "x", "model": "a file"}, "--replace")
	o.put(0, "of another dataset", "lab:other", "--prefix", "run7")
	require.NotContains(t, put(tree{"0": "0", "1": "1", "logs/a": "a"}, "--prefix", "run7", "--replace"), "this upload lacks")

	again := tree{"0": "new"}
	require.Contains(t, put(again, "--prefix", "run7/", "--replace"), "warning: lab:all keeps 2 files that this upload lacks, such as lab:run7/1, lab:run7/logs/a:")
	require.Contains(t, put(again, "--prefix", "run7", "--replace", "--exclude", "logs/"), "keeps 1 file that")
	require.Contains(t, put(tree{"weights": "w"}, "--prefix", "model", "--replace"), "such as lab:model:")
	require.Contains(t, put(tree{"top": "t"}, "--replace"), "keeps 6 files that")
	require.NotContains(t, put(again, "--prefix", "run7"), "this upload lacks")
	target := t.TempDir()
	o.dapple(0, "get", "lab:run7/1", "lab:run7/logs/a", target)
	tree{"1": "1", "logs/a": "a"}.requireOnDisk(t, target+"/run7")

	require.NoError(t, o.Detach(t.Context(), named("all"), []client.DIDName{named("run7/1"), named("run7/logs/a")}))
	require.NotContains(t, put(again, "--prefix", "run7", "--replace"), "this upload lacks")
}
