package program

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// printsArgs is like prints for arguments with spaces.
func (u *user) printsArgs(args ...string) string {
	u.t.Helper()
	code, out, problem := u.runArgs(args...)
	require.Zero(u.t, code, "%q: %s", args, problem)
	return out
}

func TestRSESettings(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add ONE --protocol davs://one.example.org:443/data")
	u.prints("rse add TWO")

	u.prints("rse update ONE --no-write --no-delete")
	require.Contains(t, u.prints("rse show ONE"), "available for: read\n")
	u.prints("rse update ONE --write")
	require.Contains(t, u.prints("rse show ONE"), "available for: read,write\n")
	u.fails(cli.ExitUsage, "nothing to change", "rse update ONE")
	u.fails(cli.ExitNotFound, "NONE", "rse update NONE --read")

	u.prints("rse limit ONE MinFreeSpace=10TB Other=5")
	u.prints("rse limit ONE --delete Other")
	require.Equal(t, "MinFreeSpace: 10 TB\n", u.prints("rse limit ONE"))
	require.Equal(t, `{"MinFreeSpace":10000000000000}`+"\n", u.prints("rse limit ONE --json"))
	u.fails(cli.ExitUsage, "is not NAME=BYTES", "rse limit ONE MinFreeSpace")
	require.Contains(t, u.prints("rse list"), "ONE DISK yes read,write (free space unknown)\n")
	u.prints("rse limit ONE MaxSpaceAvailable=7TB")
	require.Contains(t, u.prints("rse show ONE"), "available for: read,write (too full by 3.0 TB)\n")

	require.Empty(t, u.prints("rse distance ONE"))
	u.prints("rse distance ONE TWO 3 --both")
	u.prints("rse distance ONE TWO 5")
	require.Equal(t, "FROM TO DISTANCE\nONE TWO 5\n", u.prints("rse distance ONE"))
	require.Equal(t, "3\n", u.prints("rse distance TWO ONE -o {{.distance}}"))
	u.prints("rse distance ONE TWO --delete --both")
	require.Empty(t, u.prints("rse distance TWO ONE"))
	u.fails(cli.ExitNotFound, "NONE", "rse distance ONE NONE")

	require.Empty(t, u.prints("rse transfers"))
	u.prints("rse transfers ONE --max 50 --speed 200MB")
	u.prints("rse transfers ONE --max 5 --from --activity Staging")
	require.Equal(t, "RSES DIRECTION ACTIVITY MAX SPEED RUNNING WAITING\nONE DESTINATION all 50 200 MB/s 0 0\nONE SOURCE Staging 5 any 0 0\n", u.prints("rse transfers"))
	u.prints("rse transfers ONE --delete")
	require.Equal(t, "5\n", u.prints("rse transfers ONE -o {{.max_transfers}}"))
	u.prints("rse transfers ONE --source TWO --max 3")
	require.Equal(t, "RSES DIRECTION ACTIVITY MAX SPEED RUNNING WAITING\nTWO to ONE LINK all 3 any 0 0\n", u.prints("rse transfers --source TWO"))
	u.prints("rse transfers ONE --source TWO --delete")
	require.Empty(t, u.prints("rse transfers --source TWO"))
	u.fails(cli.ExitUsage, "--source limits", "rse transfers ONE --source TWO --from --max 5")
	u.fails(cli.ExitUsage, "name the RSEs", "rse transfers --max 5")
	u.fails(cli.ExitUsage, "--delete deletes", "rse transfers ONE --max 5 --delete")

	require.Empty(t, u.prints("rse shares"))
	u.prints("rse shares Production=60 Analysis=30")
	u.prints("rse shares --delete Analysis")
	require.Equal(t, "ACTIVITY SHARE\nProduction 60\n", u.prints("rse shares"))
	u.fails(cli.ExitFailure, "whole number", "rse shares Production=much")
	u.fails(cli.ExitUsage, "--delete needs", "rse distance ONE --delete")
	u.fails(cli.ExitUsage, "--both", "rse distance ONE TWO --both")

	u.prints("rse set-protocol ONE root://one.example.org:1094//data --write 0 --delete 0")
	u.prints("rse set-protocol ONE davs://one.example.org:443/other --read 2 --only wan")
	require.Equal(t, "ADDRESS READ WRITE DELETE\ndavs://one.example.org:443/other 1 (WAN 2) 1 1\nroot://one.example.org:1094//data 1 0 0\n", u.prints("rse protocols ONE"))
	u.prints("rse delete-protocol ONE root://one.example.org:1094")
	require.Equal(t, "davs\n", u.prints("rse protocols ONE -o {{.scheme}}"))
	u.fails(cli.ExitNotFound, "", "rse delete-protocol ONE root://one.example.org:1094")
	u.fails(cli.ExitUsage, "is not SCHEME://HOST:PORT/PREFIX", "rse set-protocol ONE one.example.org")
	u.fails(cli.ExitUsage, "is not MODULE.CLASS", "rse set-protocol ONE davs://one.example.org:443/other --impl webdav")
	u.prints("rse set-protocol ONE davs://one.example.org:443/other --impl rucio.rse.protocols.webdav.Default")
	u.prints("rse set-protocol ONE davs://one.example.org:443/other")
	require.Contains(t, u.prints("rse protocols ONE --json"), "rucio.rse.protocols.webdav.Default", "a later change keeps it")
}

func TestRSEDocuments(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add ONE --protocol davs://one.example.org:443/data")
	file := filepath.Join(t.TempDir(), "rses.json")
	document := u.prints("rse export --accounts")
	require.Contains(t, document, "one.example.org")
	require.NoError(t, os.WriteFile(file, []byte(document), 0o600))
	require.Empty(t, u.prints("rse import --dry-run "+file))

	require.NoError(t, os.WriteFile(file, []byte(`{"rses": {"ONE": {"city": "Bern"}, "TWO": {}}}`), 0o600))
	require.Equal(t, "WHAT CHANGE FROM TO\nONE settings city \"Bern\"\nTWO new\n", u.prints("rse import --dry-run "+file))
	u.fails(cli.ExitNotFound, "TWO", "rse show TWO")
	u.prints("rse import " + file)
	u.prints("rse show TWO")

	require.NoError(t, os.WriteFile(file, []byte(`{"rses": `), 0o600))
	u.fails(1, "is not a JSON document", "rse import "+file)
}

func TestSubscriptionCommands(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	for _, words := range []string{"scope add s", "rse add ONE", "rse add TWO", "account limit root ONE unlimited", "account limit root TWO unlimited", "replica add ONE s:f 1000"} {
		u.prints(words)
	}
	const rules = `[{"copies": 1, "rse_expression": "TWO", "activity": "Debug"}]`
	u.printsArgs("subscription", "add", "raw", "--filter", `{"scope": ["s"], "pattern": "raw.*"}`, "--rules", rules, "--comment", "first", "--lifetime", "30d")
	u.prints("did add s:raw.1 s:f")
	u.prints("did add s:other s:f")
	shown := u.prints("subscription show raw")
	require.Contains(t, shown, "name: raw\naccount: root\nstate: ACTIVE\n")
	require.Contains(t, shown, "comment: first\n")
	require.Contains(t, shown, "rules made: 1 REPLICATING\n")
	u.fails(cli.ExitConflict, "raw", `subscription add raw --filter {} --rules [{"copies":1,"rse_expression":"TWO","activity":"Debug"}]`)

	u.prints("did add s:raw.2 s:f")
	id := strings.TrimSpace(u.prints("rule list --did s:raw.2 -o {{.id}}"))
	u.prints("rule update " + id + " --lifetime 1s")
	require.Eventually(t, func() bool { return u.prints("rule list --did s:raw.2") == "" }, time.Minute, 100*time.Millisecond)
	u.prints("subscription touch s:raw.2")
	require.Eventually(t, func() bool { return u.prints("rule list --did s:raw.2") != "" }, time.Minute, 100*time.Millisecond)
	u.fails(cli.ExitNotFound, "s:none", "subscription touch s:raw.1 s:none")

	u.prints(`subscription update raw --filter {"scope":["t"]} --endless --priority 7`)
	var changed struct {
		Filter   string
		Priority int `json:"policyid"`
		Lifetime *string
		Made     map[string]int `json:"rules_made"`
	}
	require.NoError(t, json.Unmarshal([]byte(u.prints("subscription show raw --owner root --json")), &changed))
	require.JSONEq(t, `{"scope":["t"]}`, changed.Filter)
	require.Equal(t, 7, changed.Priority)
	require.Nil(t, changed.Lifetime)
	require.Equal(t, map[string]int{"REPLICATING": 2}, changed.Made)

	u.prints("subscription end raw")
	require.Empty(t, u.prints("subscription list --state active"))
	require.Empty(t, u.prints("subscription list --state broken"))
	require.Equal(t, "raw=INACTIVE\n", u.prints("subscription list --owner root -o {{.name}}={{.state}}"))
	u.fails(cli.ExitUsage, "nothing to change", "subscription update raw")
	u.fails(cli.ExitUsage, "this is not JSON", "subscription update raw --filter {")
	u.fails(cli.ExitNotFound, "none", "subscription show none")
	u.fails(cli.ExitNotFound, "none", "subscription end none")
}

// The commands list items that need attention: replicas declared bad or suspicious, and copies that have not arrived.
func TestTroubledReplicas(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	urls := testcluster.Start(t, 1).URLs()
	u.logIn(urls, "")
	for _, words := range []string{
		"scope add s", "rse add ONE --protocol davs://one.example.org:443/data", "rse add TWO", "rse add THREE", "rse attribute TWO near=yes",
		"account limit root TWO unlimited", "account limit root ONE unlimited", "replica add ONE s:f1 1000", "replica add ONE s:f2 1000",
	} {
		u.prints(words)
	}
	pfnOf := func(name string) string { return strings.Fields(u.prints("replica list " + name))[7] }
	require.Empty(t, u.prints("replica list-bad"))
	u.prints("replica suspicious " + pfnOf("s:f1") + " --reason slow")
	require.Regexp(t, `^NAME RSE STATE DECLARED BY REASON\ns:f1 ONE SUSPICIOUS .* UTC root .+\n$`, u.prints("replica list-bad --state suspicious"))
	u.prints("replica bad " + pfnOf("s:f2") + " --reason lost")
	require.Equal(t, "f2\n", u.prints("replica list-bad --rse ONE --younger 1h -o {{.name}}"))
	require.Empty(t, u.prints("replica list-bad --rse TWO"))
	u.fails(cli.ExitConflict, "1 of 1 replicas were not declared suspicious", "replica suspicious davs://one.example.org:443/none --reason slow")

	id := strings.TrimSpace(u.prints("rule add s:f1 1 near=yes"))
	done := strings.TrimSpace(u.prints("rule add s:f1 1 ONE"))
	require.Equal(t, "NAME RSE STATE FAILED RULE ERROR\ns:f1 TWO QUEUED 0 "+id+"\n", u.prints("replica list-waiting"))
	require.Equal(t, "f1\n", u.prints("replica list-waiting --rse TWO -o {{.name}}"))
	require.Empty(t, u.prints("replica list-waiting --rse ONE"))

	const heading = "RSE WAITING RUNNING TO RETRY OLDEST LAST 24H FAILURES\n"
	require.Regexp(t, "^"+heading+`TWO 1 0 0 \d+s 0 B\n$`, u.prints("report transfers"))
	require.Empty(t, u.prints("replica history"))
	api, err := client.New(client.Config{URLs: urls, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer api.Close()
	jobs, err := api.LeaseCopies(t.Context(), client.Lease{Limit: 1, Seconds: 60})
	require.NoError(t, err)
	require.NoError(t, api.ReportCopies(t.Context(), []client.JobReport{
		{Job: jobs[0].Job, Outcome: client.JobFailed, Reason: "full", Cause: client.CauseNoRoom},
	}))
	require.Equal(t, heading+"TWO 0 0 1 - 0 B 1 no room\n", u.prints("report transfers"))
	require.Equal(t, "FROM TO FILES LAST 24H FAILURES\nONE TWO 0 0 B 1 no room\n", u.prints("report links"))
	for _, selection := range []string{"", " s:f1", " --to TWO --failed", " --from near=yes|ONE"} {
		require.Equal(t, "f1_ONE_TWO_full\n", u.prints("replica history"+selection+" -o {{.name}}_{{.source_rse}}_{{.dest_rse}}_{{.err_msg}}"), selection)
	}
	require.Empty(t, u.prints("replica history --from TWO"))
	u.fails(cli.ExitUsage, "--from and --to select", "replica history s:f1 --to TWO")

	require.Equal(t, id+"\n", u.prints("rule list --rse TWO --state replicating -o {{.id}}"))
	require.Equal(t, done+"\n", u.prints("rule list --rse ONE -o {{.id}}"))
	require.Empty(t, u.prints("rule list --rse THREE"))
	u.fails(cli.ExitFailure, `no RSE matches "NONE"`, "rule list --rse NONE")

	u.prints("replica state TWO s:f1 UNAVAILABLE")
	u.prints("rse update TWO --no-write")
	stuck := u.prints("rule show " + id)
	require.Contains(t, stuck, "s:f1\nis missing at TWO since ")
	require.Contains(t, stuck, "TWO cannot be written to\nopen it with: dapple rse update TWO --write")
	const columns = "ID ACCOUNT DID STATE LOCKS COPIES RSES"
	plain, _, _ := strings.Cut(u.prints("rule list --state STUCK"), "\n")
	require.Equal(t, columns, plain, "scripts read the last column")
	explained := u.prints("rule list --why")
	require.Contains(t, explained, columns+" REASON\n")
	require.Contains(t, explained, " near=yes full\n")
	require.Contains(t, explained, " ONE\n", "a rule that is OK has no reason")
}

func TestDeleteAProtocolWithoutAHost(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add DISK --protocol file:///data --protocol file://localhost/data --protocol davs://se.example.org/data")
	u.fails(cli.ExitUsage, "after the other file protocols", "rse delete-protocol DISK file:///data")
	u.prints("rse delete-protocol DISK file://localhost")
	u.prints("rse delete-protocol DISK file:///data")
	require.Equal(t, "davs\n", u.prints("rse protocols DISK -o {{.scheme}}"))
}
