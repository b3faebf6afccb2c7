package program

import (
	"encoding/json"
	"fmt"
	"hash/adler32"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// twoSites is a node with the RSEs NORTH and SOUTH in folders, and root's login.
type twoSites struct {
	*user
	url, folder string
	root        *client.Client
}

func newTwoSites(t *testing.T) *twoSites {
	t.Helper()
	s := &twoSites{user: newUser(t), url: testcluster.Start(t, 1).URLs()[0], folder: t.TempDir()}
	s.logIn([]string{s.url}, "")
	s.root = s.as("root", testcluster.User, testcluster.Password)
	s.prints("scope add s")
	for _, rse := range []string{"NORTH", "SOUTH"} {
		require.NoError(t, os.MkdirAll(filepath.Join(s.folder, rse, "s"), 0o755))
		s.prints("rse add " + rse)
		s.prints("rse set-protocol " + rse + " file://localhost" + s.folder + "/" + rse + " --impl rucio.rse.protocols.posix.Default")
		s.prints("rse attribute " + rse + " lfn2pfn_algorithm=identity site=" + rse + "_SITE")
		s.prints("account limit root " + rse + " unlimited")
	}
	return s
}

func (s *twoSites) as(account, user, password string) *client.Client {
	s.t.Helper()
	c, err := client.New(client.Config{URLs: []string{s.url}, Account: account, User: user, Password: password})
	require.NoError(s.t, err)
	s.t.Cleanup(c.Close)
	return c
}

func (s *twoSites) path(rse, name string) string { return filepath.Join(s.folder, rse, "s", name) }

// store writes and registers files whose content is their name.
func (s *twoSites) store(rse string, names ...string) {
	s.t.Helper()
	for _, name := range names {
		require.NoError(s.t, os.WriteFile(s.path(rse, name), []byte(name), 0o644))
		s.prints(fmt.Sprintf("replica add %s s:%s %d --adler32 %08x", rse, name, len(name), adler32.Checksum([]byte(name))))
	}
}

// giveUp lets movers delete replicas.
func (s *twoSites) giveUp(rse string, names ...string) {
	s.t.Helper()
	for _, name := range names {
		body := map[string]any{"replicas": []map[string]string{{"scope": "s", "name": name, "rse": rse}}}
		require.NoError(s.t, s.root.Call(s.t.Context(), http.MethodPost, []string{"replicas", "tombstone"}, body, nil))
	}
}

// move runs a mover until nothing is left to do.
func (s *twoSites) move(flags string) string {
	s.t.Helper()
	return s.prints("mover --once --folder " + s.folder + " " + flags)
}

func TestTheAccountOfASitesMover(t *testing.T) {
	testrun.Slow(t)
	s := newTwoSites(t)
	s.fails(cli.ExitFailure, "no RSE matches", "account add-mover north site=NOWHERE")
	s.fails(cli.ExitUsage, "needs --identity", "account add-mover north site=NORTH_SITE --type X509")
	s.prints("account add-mover other NORTH --type X509 --identity /CN=other")
	password := strings.TrimSpace(s.prints("account add-mover north site=NORTH_SITE"))
	s.fails(cli.ExitConflict, "add --existing", "account add-mover north SOUTH")
	require.Empty(t, s.prints("account add-mover north NORTH --existing"), "the password stays")
	require.Contains(t, s.prints("rse show NORTH"), "mover_accounts=other,north\n")
	s.fails(cli.ExitConflict, "its login was refused", "account add-mover third SOUTH --identity "+testcluster.User)
	require.NotContains(t, s.prints("rse show SOUTH"), "mover_accounts")

	s.store("SOUTH", "wanted", "locked", "old")
	s.store("NORTH", "old", "lost", "locked")
	require.NoError(t, os.Remove(s.path("NORTH", "lost")))
	s.giveUp("NORTH", "old")
	s.prints("rule add s:wanted 1 NORTH")
	s.prints("rule add s:locked 1 SOUTH")
	s.prints("rse limit NORTH MinFreeSpace=1")
	s.store("SOUTH", "given-up")
	s.giveUp("SOUTH", "given-up")
	every := "--no-fail-on-findings --greedy --scrub-every 1s --check-every 7d --max-lost 10 --delete-quarantined 1s --account north --user north --password-file " + writeFile(t, password)
	require.Contains(t, s.move("--rses NORTH "+every), "1 copied, 1 deleted, 0 failed")
	require.FileExists(t, s.path("NORTH", "wanted"))
	require.NoFileExists(t, s.path("NORTH", "old"))
	require.Contains(t, s.prints("replica list-bad --rse NORTH"), "s:lost")
	require.Contains(t, s.prints("rse usage NORTH"), "storage")
	require.Contains(t, s.move(every), "0 copied, 0 deleted, 0 failed", "without --rses, it keeps to its RSEs")
	require.FileExists(t, s.path("SOUTH", "given-up"))

	north, ctx := s.as("north", "north", password), t.Context()
	_, err := north.DeclareDamaged(ctx, client.DamagedReplica{RSE: "SOUTH", Scope: "s", Name: "locked", Reason: "so it says"})
	require.ErrorIs(t, err, client.ErrDenied)
	_, err = north.LeaseCopies(ctx, client.Lease{RSEExpression: "SOUTH", Limit: 1, Seconds: 60})
	require.ErrorIs(t, err, client.ErrDenied)
	_, err = north.LeaseDeletions(ctx, client.Lease{RSEExpression: "SOUTH", Limit: 1, Seconds: 60, Greedy: true})
	require.ErrorIs(t, err, client.ErrDenied)
	_, err = north.ReportVerified(ctx, "SOUTH", []client.VerifiedReplica{{Scope: "s", Name: "locked", Bytes: 6, Adler32: "00000001"}})
	require.ErrorIs(t, err, client.ErrDenied)
	for _, expression := range []string{"SOUTH", "NORTH|SOUTH", ""} {
		_, err = north.DumpReplicas(ctx, expression)
		require.ErrorIs(t, err, client.ErrDenied, expression)
	}
	_, err = north.DeclareBadAt(ctx, "SOUTH", []client.DIDName{{Scope: "s", Name: "locked"}}, "so it says")
	require.ErrorIs(t, err, client.ErrDenied)
	require.ErrorIs(t, north.AddIdentity(ctx, "root", client.Identity{Identity: "north", Type: "USERPASS"}, password), client.ErrDenied)
	require.ErrorIs(t, north.SetRSEAttribute(ctx, "SOUTH", "mover_accounts", "north"), client.ErrDenied)
	require.ErrorIs(t, north.Call(ctx, http.MethodGet, []string{"cluster", "backup"}, nil, nil), client.ErrDenied)
	require.ErrorIs(t, north.Call(ctx, http.MethodGet, []string{"config"}, nil, nil), client.ErrDenied)
	require.ErrorIs(t, north.Call(ctx, http.MethodPut, []string{"cluster", "leader"}, map[string]any{}, nil), client.ErrDenied)
}

func TestAccountShowHasUnlockedBytes(t *testing.T) {
	testrun.Slow(t)
	const password = "long enough for joe"
	s := newTwoSites(t)
	s.prints("account add joe")
	s.prints("account add-identity joe joe --new-password-file " + writeFile(t, password))
	s.prints("account limit joe NORTH 1000")
	require.NoError(t, s.root.AddScope(t.Context(), "joe", "j"))
	require.NotContains(t, s.prints("account show joe --json"), "unlocked")
	piped := s.prints("account show joe")

	require.NoError(t, s.as("joe", "joe", password).AddReplicas(t.Context(), "NORTH", []client.NewFile{{Scope: "j", Name: "f", Bytes: 10}}))
	require.Contains(t, s.prints("account show joe --json"), `"unlocked":[{"rse":"NORTH","bytes_unlocked":10}]`)
	require.Equal(t, piped+"unlocked: NORTH: 10 B without a rule\ntotal: NORTH: 10 B of 1.0 kB\n", s.prints("account show joe"))
}

func TestTrashCommands(t *testing.T) {
	testrun.Slow(t)
	s := newTwoSites(t)
	s.store("NORTH", "a", "b", "c", "taken")
	s.prints("did add s:set s:a")
	s.giveUp("NORTH", "a", "b", "c", "taken")
	s.move("")
	names := func(words string) []string { return strings.Fields(s.prints(words + " -o {{.name}}")) }
	require.ElementsMatch(t, []string{"a", "b", "c", "taken"}, names("trash list"))
	require.Regexp(t, `\d+ s:a NORTH 1 B .* root .* KEPT root set a tombstone\n$`, s.prints("trash list s:a"))
	require.Equal(t, []string{"taken"}, names("trash list s:t* --by root --since 1h --rse NORTH"))
	require.Equal(t, []string{"a", "b", "c", "taken"}, names("trash list s:* --since 1h"), "sorted by name")
	s.fails(cli.ExitNotFound, "", "trash list unknown:* --since 1h")
	for _, none := range []string{"--rse SOUTH", "--by joe", "--rule 0", "s:none"} {
		require.Empty(t, names("trash list "+none), none)
	}
	require.Empty(t, names("trash list s:a s:set s:x* --rse SOUTH"), "all names are known")
	s.fails(cli.ExitNotFound, "no entry for s:none, other:a, 99999 ", "trash list s:a s:none other:a 99999")
	require.Contains(t, s.prints("rse show NORTH --verification"), "trash: keeps files for 7 days; has 4 files, 8 B\n")
	s.fails(cli.ExitUsage, "neither the id", "trash list s")
	s.fails(cli.ExitUsage, "or give --all", "trash restore")
	s.fails(cli.ExitUsage, "or give --all", "trash empty --yes")
	s.fails(cli.ExitUsage, "--rule is empty", "trash empty --yes --rse NORTH --rule=")
	s.fails(cli.ExitNotFound, "no entry for s:none", "trash empty --yes s:c s:none")

	s.fails(cli.ExitUsage, "to destroy 1 file (1 B) at NORTH for good, add --yes", "trash empty s:c")
	var c client.TrashEntry
	require.NoError(t, json.Unmarshal([]byte(s.prints("trash list s:c --json")), &c))
	require.Equal(t, client.TrashKept, c.State)
	inTrash := filepath.Join(s.folder, "NORTH", c.TrashPath)
	require.FileExists(t, inTrash)
	require.Equal(t, []string{"c"}, names(fmt.Sprintf("trash empty --yes %d", c.ID)))
	s.move("")
	require.NoFileExists(t, inTrash)

	s.store("NORTH", "taken")
	s.fails(cli.ExitConflict, "1 file cannot be restored", "trash restore s:a s:taken")
	require.Equal(t, "RESTORING\n", s.prints("trash list s:a -o {{.state}}"), "a refusal does not stop the others")
	waited := make(chan string, 1)
	go func() {
		code, out, problem := s.run("trash restore s:b --wait -o {{.state}}")
		assert.Zero(t, code, problem)
		assert.Regexp(t, `^(waiting for a mover of NORTH.*\n)?$`, problem, "the hint is missing if the mover comes first")
		waited <- out
	}()
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		require.Equal(c, "RESTORING\n", s.prints("trash list s:b -o {{.state}}"))
	}, time.Minute, 20*time.Millisecond)
	s.move("")
	require.Equal(t, "RESTORED\n", <-waited)
	content, err := os.ReadFile(s.path("NORTH", "a"))
	require.NoError(t, err)
	require.Equal(t, "a", string(content))
	require.Equal(t, []string{"a"}, names("did files s:set"))
	require.Equal(t, []string{"taken"}, names("trash list"))
}

func TestShowWhenReplicasWereVerified(t *testing.T) {
	testrun.Slow(t)
	s := newTwoSites(t)
	s.store("NORTH", "read", "edited")
	s.prints("replica add NORTH s:bare 1")
	s.prints("did add s:set s:read s:edited s:bare")
	before := s.prints("rse show NORTH") + s.prints("did show s:set") + s.prints("did show s:read")
	require.NotContains(t, before, "verified", "scripts parse this output")
	require.NotContains(t, before, "trash")
	require.Contains(t, s.prints("did show s:bare --verification"), "last verified: never at NORTH (without a checksum)\n")

	_, err := s.root.ReportVerified(t.Context(), "NORTH", []client.VerifiedReplica{
		{Scope: "s", Name: "read", Bytes: 4, Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte("read")))},
	})
	require.NoError(t, err)
	changed, err := s.root.ReportChanged(t.Context(), client.ModifiedReplica{
		DamagedReplica: client.DamagedReplica{RSE: "NORTH", Scope: "s", Name: "edited", Reason: "it has grown"},
		Modified:       time.Now().Add(time.Hour), Clock: time.Now(),
	})
	require.NoError(t, err)
	require.True(t, changed)
	s.prints("rse add OPEN_SCRATCHDISK")
	s.prints("account add joe")
	s.prints("account add-identity joe joe --new-password-file " + writeFile(t, "joe's password"))
	require.NoError(t, s.as("joe", "joe", "joe's password").AddReplicas(t.Context(), "OPEN_SCRATCHDISK", []client.NewFile{{Scope: "s", Name: "read", Bytes: 4}}))

	require.Regexp(t, `last verified: 20\S+ \S+ UTC at NORTH\nlast verified: never at OPEN_SCRATCHDISK \(not vouched for\)\n`, s.prints("did show s:read --verification"))
	require.Contains(t, s.prints("did show s:edited --verification"), "never at NORTH (changed)\n")
	const sum = "UTC at NORTH (1 of 3 files verified, 1 changed, 1 without a checksum)\n"
	require.Contains(t, s.prints("did show s:set --verification"), sum)
	require.Contains(t, s.prints("rse show NORTH --verification"), sum)
	require.Contains(t, s.prints("did show s:set --json --verification"), `"verification":[{"rse":"NORTH","files":3,`)
	require.Equal(t, "7,DISK\n", s.prints("rse show NORTH -o {{.trash.days}},{{.rse_type}}"))
}
