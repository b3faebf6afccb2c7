package console_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestRestoredClusterResumesOnlyWithTheCheckbox(t *testing.T) {
	_, original := newCatalogue(t)
	saved, err := original.Backup(t.Context())
	require.NoError(t, err)
	defer saved.Close()

	dir := filepath.Join(t.TempDir(), "restored")
	_, err = node.Restorer{}.Restore(t.Context(), saved, dir, "node1")
	require.NoError(t, err)
	v := newVisitor(t, testcluster.Start(t, 1, func(cfg *node.Config) { cfg.DataDir = dir }).URLs()[0])
	v.logIn("")

	for action, values := range map[string]string{
		"resume-deletions":                      "",
		"reset-setting?setting=pause-deletions": "",
		"set-setting":                           "setting=pause-deletions&value=false",
	} {
		_, page := v.send(action, values)
		require.Contains(t, page, "if the original has ended for good", action)

		_, page, _ = v.get("/ui/settings")
		require.Contains(t, page, "actions/resume-deletions", action)
	}

	_, page := v.send("resume-deletions", "ended=yes")
	require.Contains(t, page, `class="notice good"`)
	_, page, _ = v.get("/ui/settings")
	require.NotContains(t, page, "pause-deletions")
}
