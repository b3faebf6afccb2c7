package program

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// secretFile writes a file into the user's home folder, and returns its path.
func (u *user) secretFile(name, content string) string {
	file := filepath.Join(u.home, name)
	require.NoError(u.t, os.WriteFile(file, []byte(content), 0o600))
	return file
}

// addKey makes a key with the login of a user whose password is root's.
func (u *user) addKey(name, words string) string {
	return u.prints("account api-key add " + words + " --user " + name + " --password-file " + filepath.Join(u.home, "password"))
}

// The table of all sources and spellings is in python/tests/test_credentials.py.
func TestKeyReplacesTheSavedLogin(t *testing.T) {
	testrun.Slow(t)
	urls := testcluster.Start(t, 1).URLs()
	root := newUser(t)
	root.logIn(urls, "--account root")
	root.prints("account add-reader portal --new-password-file " + filepath.Join(root.home, "password"))
	key := root.addKey("portal", "report --read-only")
	withKey := " --password-file " + root.secretFile("key", key)

	t.Run("the key's limits hold", func(t *testing.T) {
		u := &user{t, root.home}
		u.fails(cli.ExitDenied, "An API key can not administer", "rse add OTHER"+withKey)
		u.fails(cli.ExitLogin, "the account that the key names", "whoami --account root"+withKey)
		u.fails(cli.ExitLogin, "the API key is unknown", "whoami --password-file "+u.secretFile("revoked", "dapple_portal_"+strings.Repeat("A", 26)))
	})
	t.Run("a misplaced key is refused", func(t *testing.T) {
		u := &user{t, root.home}
		for _, content := range []string{"# the portal\n" + key, key + key, `"` + strings.TrimSpace(key) + `"`, "KEY=" + key, key[:len(key)-2]} {
			u.fails(cli.ExitUsage, "keep only", "whoami --password-file "+u.secretFile("more", content))
		}
		for _, words := range []string{"whoami --password-file ", "token revoke ", "token revoke --token-file ", "token delete-key "} {
			code, _, problem := u.run(words + key)
			assert.Equal(t, cli.ExitUsage, code, words)
			assert.NotContains(t, problem, strings.TrimSpace(key), words)
		}
	})
	t.Run("an unused source causes a warning", func(t *testing.T) {
		u := &user{t, root.home}
		u.fails(exitUsage, "missing: no such file or directory", "whoami --password-file "+filepath.Join(u.home, "missing"))
		t.Setenv("DAPPLE_PASSWORD", key)
		u.fails(0, "the API key in --password or DAPPLE_PASSWORD is not used", "whoami --password-file "+filepath.Join(u.home, "password"))
	})
	t.Run("a password may have the form of a key", func(t *testing.T) {
		u := newUser(t)
		u.logIn(urls, "--account root")
		file := u.secretFile("alike", "dapple_prod_0123456789abcdef0123456789abcdef")
		u.prints("account identity root jane --new-password-file " + file)
		u.prints("login --user jane --password-file " + file)
		u.prints("login --password-file " + file)
		require.Contains(t, u.prints("whoami --password-file "+file), "identity: jane")
		short := u.secretFile("short", "dapple_is_a_donkey")
		u.prints("account set-password --password-file " + file + " --new-password-file " + short)
		u.prints("login --password-file " + short)
		require.Contains(t, u.prints("whoami --password-file "+short), "identity: jane")
	})
	t.Run("only login saves the key's token", func(t *testing.T) {
		u := &user{t, root.home}
		require.Contains(t, u.prints("whoami"), "account: root")
		require.Contains(t, u.prints("login"+withKey), " as portal until ")
		require.Regexp(t, `API key: report\nkey rights: read-only\nkey ends: \d{4}-`, u.prints("whoami"))
	})
}

func TestKeyOfAnAdminCausesAWarning(t *testing.T) {
	testrun.Slow(t)
	urls := testcluster.Start(t, 1).URLs()
	u := newUser(t)
	u.logIn(urls, "--account root")
	password := filepath.Join(u.home, "password")
	u.prints("account add joe")
	u.prints("account identity joe joe --new-password-file " + password)
	add := func(words string) string {
		code, key, warning := u.run("account api-key add " + words + " --password-file " + password)
		require.Zero(t, code, warning)
		require.Regexp(t, `^dapple_\w+\n$`, key)
		return warning
	}
	assert.Empty(t, add("a --user joe"))
	assert.Contains(t, add("a"), "warning: the key keeps all rights of root over data")
	root, err := client.New(client.Config{URLs: urls, User: testcluster.User, Password: testcluster.Password})
	require.NoError(t, err)
	defer root.Close()
	require.NoError(t, root.Call(t.Context(), "POST", []string{"accounts", "joe", "attr", "admin"}, map[string]string{"value": "yes"}, nil))
	assert.Contains(t, add("b --user joe"), "warning: the key keeps all rights of joe over data")
	assert.Contains(t, add("c --user joe --read-only"), "keeps all rights of joe to read data")
	assert.NotContains(t, u.prints("whoami --json"), "api_key")
}

// No user has the name of the key's account.
func TestImportWithAKey(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "--account root")
	password := filepath.Join(u.home, "password")
	u.prints("rse add DISK --protocol https://disk.example.org:443/data")
	u.prints("account add-application app DISK --quota 1GB --identity jane --new-password-file " + password)
	key := u.secretFile("key", u.addKey("jane", "job"))
	u.prints("import " + u.secretFile("files.csv", "scope,name,bytes,rse\napp,a,1,DISK\n") + " --password-file " + key)
	require.Equal(t, "app\n", u.prints("did show app:a -o {{.account}}"))
}

func TestScrubWithAKeyFails(t *testing.T) {
	urls := testcluster.Start(t, 1).URLs()
	u := newUser(t)
	u.logIn(urls, "--account root")
	password, north, copies := filepath.Join(u.home, "password"), t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(north, "a"), []byte("content"), 0o600))
	u.prints("add " + north + " lab:raw --rse NORTH --min-age 0s")
	u.prints("rse add COPIES " + copies)
	u.prints("account add-mover north NORTH|COPIES --new-password-file " + password)
	u.prints("rse add SOUTH " + t.TempDir())
	u.prints("account add-mover south SOUTH --new-password-file " + password)
	u.prints("rule add lab:raw 1 COPIES")
	mover := func(account string) string {
		return "mover --once --scrub-every 1s --folder " + north + " --folder " + copies + " --user " + account + " --account " + account
	}

	code, out, problem := u.run(mover("north") + " --password-file " + u.secretFile("key", u.addKey("north", "job")))
	assert.Equal(t, exitFailure, code)
	assert.Contains(t, out, "1 copied")
	assert.Contains(t, problem, "may not store its progress")
	assert.Contains(t, problem, "An API key can not administer")

	u.prints(mover("north") + " --password-file " + password)
	u.prints(mover("south") + " --password-file " + u.secretFile("key", u.addKey("south", "job"))) // only other sites have files
}
