//go:build !windows

package program

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// The test follows the steps after a restore, and saves the content of a rollback only if their page says so.
func TestResumingDeletionsKeepsARollback(t *testing.T) {
	manual, err := os.ReadFile(testrun.InRepository("docs/operate/resume-deletions.md"))
	require.NoError(t, err)
	beforeResuming, _, _ := strings.Cut(string(manual), "--reset pause-deletions")

	l := newWithVersions(t)
	l.prints("rse attribute OUT keep_last_copies=true")
	l.prints("rse attribute OUT trash_days=0.00001")
	l.putVersion("lab:all", "right", "1")
	l.putVersion("lab:all", "wrong", "2")
	wrongPath := l.pathWith("out", "wrong")
	l.prints("cluster backup backup")
	l.prints("trash restore --replace lab:f")

	l.prints("cluster restore backup --data-dir restored --node-id node1")
	l.urls = testcluster.Start(t, 1, func(cfg *node.Config) { cfg.DataDir = l.top + "/restored" }).URLs()
	l.logIn(l.urls, "")
	require.NoError(t, locations.Name(l.rootClient(), l.top+"/out"))

	for path, content := range l.disk("out") {
		if content == "wrong" {
			require.NoError(t, os.Remove("out/"+path))
			l.write("out", map[string]string{wrongPath: content})
		}
	}
	if strings.Contains(beforeResuming, "rolled a file back") {
		path := strings.Trim(l.prints("trash list lab:f -o {{.path}}"), "/\n")
		l.write("saved", map[string]string{"f": l.disk("out")[path]})
	}
	l.prints("cluster setting --reset pause-deletions --yes")
	require.Eventually(t, func() bool {
		l.moveOnce()
		return !slices.Contains(slices.Collect(maps.Values(l.disk("out"))), "right")
	}, time.Minute, 200*time.Millisecond)

	l.prints("put saved/f lab:all --replace --rse OUT")
	l.prints("get lab:f got")
	require.Equal(t, []string{"right"}, slices.Collect(maps.Values(l.disk("got"))))
	l.pathWith("out", "right")
}
