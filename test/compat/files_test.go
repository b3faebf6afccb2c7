package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The commands go on with what a release's commands have left: the saved login, the list of named folders, the files
// that were catalogued and copied, and the trash.
func TestUsesLoginsAndFilesOfReleases(t *testing.T) {
	needProcesses(t)
	eachRelease(t, release.hasCommands, func(t *testing.T, r release) {
		dir, written := r.unpack(t, storedArchive)
		o := open(t, filepath.Join(dir, killedFolder), 1, written)
		p := o.newPlayer(t, filepath.Join(dir, homeFolder))

		// The node has another address now, and the files have another path.
		known := readFacts(t, dir)
		moved := strings.NewReplacer(known.URL, o.URLs[0], known.Home, p.home)
		rewrite(t, filepath.Join(p.home, "config", "dapple", "config.yaml"), moved)
		require.NoError(t, p.succeed(t.Context(), `$ unset DAPPLE_URL && dapple whoami | grep root && dapple account list | grep late`))
		if !r.hasFiles() {
			return
		}

		rewrite(t, filepath.Join(p.home, "config", "dapple", "folders"), moved)
		require.NoError(t, p.succeed(t.Context(),
			movePrefix("LAB", "lab"), movePrefix("STORE", "store"),
			`$ dapple trash restore lab:old1 lab:old2 && dapple mover --once --rses STORE --named-folders`,
			`$ seq 300 | cmp - store/lab/old1 && seq 400 | cmp - store/lab/old2`,
			`$ dapple did meta lab:old1 | grep 'quality.*good'`,
			`$ dapple verify lab:all | grep 'read 4 copies of 2 files'`,
			`$ dapple add lab lab:all | grep 'added 0 files.* 2 unchanged'`,
		))
	})
}

// newPlayer returns a player with today's command, in the home folder of a recording.
func (o *opened) newPlayer(t *testing.T, home string) *player {
	t.Helper()
	program, err := today()
	require.NoError(t, err)
	p, err := newPlayer(t.Context(), o.URLs[0], program, home)
	require.NoError(t, err)
	return p
}

// movePrefix returns the step that tells the catalogue in which of the player's folders the files of an RSE lie now.
func movePrefix(rse, folder string) string {
	return fmt.Sprintf(`PUT /rses/%s/protocols/file/localhost/0 {"prefix": "${dir}/%s"}`, rse, folder)
}

func rewrite(t *testing.T, name string, replacer *strings.Replacer) {
	t.Helper()
	content, err := os.ReadFile(name)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(name, []byte(replacer.Replace(string(content))), 0o600))
}
