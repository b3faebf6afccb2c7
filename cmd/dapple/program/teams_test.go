package program

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// addLocalRSEs adds RSEs with the paths SCOPE/NAME, each in the folder of its name in lower case.
func (l *laboratory) addLocalRSEs(names ...string) {
	l.t.Helper()
	for _, name := range names {
		require.NoError(l.t, os.Mkdir(strings.ToLower(name), 0o755))
		l.prints("rse add " + name + " ./" + strings.ToLower(name))
	}
}

// newLocalTeams is newTeams with the further RSEs NEAR and FAR.
func newLocalTeams(t *testing.T) (l *laboratory, as func(account string) string) {
	t.Helper()
	l, as = newTeams(t)
	l.addLocalRSEs("NEAR", "FAR")
	l.prints("account add-application red NEAR|FAR")
	return l, as
}

func TestTeamDeletesNoFileOfAnother(t *testing.T) {
	l, as := newLocalTeams(t)
	l.write("near", map[string]string{"blue/f": "1"})
	l.prints("replica add NEAR blue:f 1 --adler32 00320032")
	l.prints("did add red:inputs blue:f")
	l.prints("rule add red:inputs 2 NEAR|FAR --wait")
	require.FileExists(t, "far/blue/f")
	l.prints("did delete red:inputs" + as("red"))
	l.prints("mover --once --greedy --folder " + l.top)
	require.FileExists(t, "near/blue/f")
	require.NoFileExists(t, "far/blue/f")
}

func TestRunningMoverFollowsNoLinkOutOfANewTeamsFolder(t *testing.T) {
	l, as := newLocalTeams(t)
	l.write("near", map[string]string{"blue/private": "S", "green/own": "G"})
	m, err := mover.New(mover.Config{
		Client: l.rootClient(), Copy: true, Idle: 50 * time.Millisecond, Folders: []string{l.top}, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- m.Run(ctx) }()
	defer func() { stop(); require.NoError(t, <-ended) }()
	jobs := int64(0)
	copyLink := func(account, name, target string) {
		require.NoError(t, os.MkdirAll("near/"+account, 0o755))
		require.NoError(t, os.Symlink(target, "near/"+account+"/"+name))
		l.prints("replica add NEAR " + account + ":" + name + " 1" + as(account))
		l.prints("rule add " + account + ":" + name + " 1 FAR" + as(account))
		jobs++
		require.Eventually(t, func() bool { return m.Progress().Copied+m.Progress().Failed >= jobs }, time.Minute, 10*time.Millisecond)
	}
	l.prints("account add-application open NEAR|FAR --new-password-file password")
	copyLink("open", "out", "../blue/private")
	l.prints("account add-application green NEAR|FAR --confined --new-password-file password")
	copyLink("green", "out", "../blue/private")
	copyLink("green", "within", "own")
	require.Eventually(t, func() bool { return m.Progress().Copied >= 2 }, time.Minute, 10*time.Millisecond)
	require.Equal(t, map[string]string{"open/out": "S", "green/within": "G"}, l.disk("far"))
}

func TestMoverFollowsNoLinkOutOfAFormerFolder(t *testing.T) {
	l, as := newLocalTeams(t)
	l.write("store", map[string]string{"teams/other/private": "S", "teams/g/own": "G"})
	l.prints("rse add SHARED --non-deterministic --protocol file://" + l.top + "/store")
	l.prints("account add-application green SHARED --confined --folder teams --new-password-file password")
	l.prints("rse attribute SHARED application_folder.green=/teams/g")
	for name, target := range map[string]string{"out": "../other/private", "within": "own"} {
		require.NoError(t, os.Symlink(target, "store/teams/g/"+name))
		l.prints("replica add SHARED green:" + name + " 1 --pfn file://" + l.top + "/store/teams/g/" + name + as("green"))
		l.prints("rule add green:" + name + " 1 FAR")
	}
	l.prints("account remove-application green *")
	l.prints("account delete green")
	_, _, said := l.run("mover --once --folder " + l.top)
	require.Equal(t, map[string]string{"green/within": "G"}, l.disk("far"), said)
	l.checkInvariants()
}

func TestBackupByPlainNamesIsStuckUntilRepaired(t *testing.T) {
	l, as := newLocalTeams(t)
	l.addLocalRSEs("PLAIN")
	l.prints("rse attribute PLAIN lfn2pfn_algorithm={name}")
	l.prints("put data red:all --rse NEAR --folder " + l.top + as("red"))
	moved, retried := l.prints("rule add red:all 1 PLAIN"), l.prints("rule add red:a 1 PLAIN")
	require.Equal(t, 2, strings.Count(l.prints("rule list --state STUCK --why"), "outside the folder of its team"))
	l.prints("rule move " + strings.TrimSpace(moved) + " FAR")
	l.prints("rse attribute PLAIN application_folder.red=/")
	l.prints("rule update --retry " + strings.TrimSpace(retried))
	l.prints("rule wait " + strings.TrimSpace(retried))
	l.prints("mover --once --folder " + l.top)
	require.FileExists(t, "plain/a")
	require.FileExists(t, "far/red/a")
}

func TestOriginalOutlivesItsApplication(t *testing.T) {
	l, as := newLocalTeams(t)
	l.write("near", map[string]string{"old/f": "1"})
	l.prints("account add-application old NEAR --new-password-file password")
	l.prints("replica add NEAR old:f 1 --adler32 00320032" + as("old"))
	l.prints("account remove-application old *")
	require.NoError(t, l.rootClient().Call(t.Context(), "PUT", []string{"scopes", "red", "old"}, nil, nil))
	l.prints("account delete old")
	for _, words := range []string{"did add old:set old:f", "rule add old:set 1 NEAR", "did delete old:set"} {
		l.prints(words + as("red"))
	}
	l.prints("mover --once --greedy --folder " + l.top)
	require.FileExists(t, "near/old/f")
	l.checkInvariants()
}

func TestMigrateCopiesAPublishedRelease(t *testing.T) {
	l, _ := newTeams(t)
	type object = map[string]any
	require.NoError(t, l.rootClient().Call(t.Context(), "POST", []string{"dids", "red", "v1"}, object{ // as Python's publish
		"type": "DATASET", "statuses": object{"monotonic": true}, "rse": "DISK",
		"dids":  []object{{"scope": "red", "name": "f", "bytes": 1, "adler32": "00320032"}},
		"rules": []object{{"account": "red", "copies": 1, "rse_expression": "DISK"}},
	}, nil))
	l.prints("did close red:v1")
	login := testcluster.User + " --%spassword-file " + writeFile(t, testcluster.Password)
	target := " --url " + testcluster.Start(t, 1).URLs()[0] + " --user " + fmt.Sprintf(login, "")
	for range 2 {
		l.prints("migrate --rate 0 --from " + l.urls[0] + " --from-user " + fmt.Sprintf(login, "from-") + target)
	}
	require.Equal(t, "OK\n", l.prints("rule list --did red:v1 -o {{.state}}"+target))
}

func TestFeedTellsOfGrants(t *testing.T) {
	l, _ := newTeams(t)
	guest, err := client.New(client.Config{URLs: l.urls, User: "guest", Password: "a long enough password", Account: "guest"})
	require.NoError(t, err)
	defer guest.Close()
	for _, words := range []string{"guest red", "blue red", "--revoke guest red", "guest blue"} {
		l.prints("account grant " + words)
	}
	notices := []string{`account.changed red "true"`, "account.changed red null"}
	for query, want := range map[client.ChangeQuery][]string{
		{Scope: "red"}: notices, {Scope: "red", Kinds: "did,account"}: notices, {}: append(notices, `account.changed blue "true"`),
		{Scope: "absent"}: nil, {Kinds: "did"}: nil, {RSEs: "DISK"}: nil,
	} {
		var got []string
		query.Present = true
		for change, err := range guest.Changes(t.Context(), query) {
			require.NoError(t, err)
			got = append(got, fmt.Sprintf("%s %s %s", change.Kind, change.Scope, change.Value))
		}
		require.Equal(t, want, got, query)
	}
}

func TestBackupOfTheSiteLeavesATeamItsCommands(t *testing.T) {
	l, as := newLocalTeams(t)
	l.prints("put data red:all --rse NEAR --folder " + l.top + as("red"))
	l.prints("scope add site")
	l.prints("did add site:backup --type container red:all")
	l.prints("rule add site:backup 1 FAR")
	verify := "verify red:all --folder " + l.top + as("red")
	l.prints(verify)
	l.prints("rule wait site:backup")
	l.prints(verify)
	code, _, said := l.run("did detach red:all red:a" + as("red"))
	require.Zero(t, code, said)
	require.NotContains(t, said, "warning")
}

func TestAddApplicationChecksTheLimitsFirst(t *testing.T) {
	testrun.Slow(t)
	const most = 200
	l := newLaboratory(t, nil)
	l.prints("rse add STORE --non-deterministic --protocol file://" + l.top)
	root, name := l.rootClient(), func(i int) string { return fmt.Sprintf("team%021d", i) }
	add := func(i int) string {
		return "account add-application " + name(i) + " STORE --confined --folder " + name(i)
	}
	var listed []string
	for i := 1; i < most; i++ {
		listed = append(listed, name(i))
		require.NoError(t, root.SetRSEAttribute(t.Context(), "STORE", "application_folder."+name(i), "/"+name(i)))
	}
	require.NoError(t, root.SetRSEAttribute(t.Context(), "STORE", "application_accounts", strings.Join(listed, ",")))
	l.fails(cli.ExitUsage, "fewer than 255", add(0)+strings.Repeat("x", 255))
	l.prints(add(most))
	l.prints(add(most))
	code, _, said := l.run(add(0))
	require.NotZero(t, code)
	require.Contains(t, said, "at most 200 applications")
	require.NotContains(t, l.prints("account list"), name(0))
	tooMany := strings.Join(append(listed, name(most), name(0)), ",")
	require.ErrorIs(t, root.SetRSEAttribute(t.Context(), "STORE", "application_accounts", tooMany), client.ErrInvalid)
	l.checkInvariants()
}
