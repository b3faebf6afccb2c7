package program

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testpostgres"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/migration"
)

// Differences are printed and make the command fail; a copy mends them.
func TestMigrate(t *testing.T) {
	testrun.Slow(t)
	u, source, target := newUser(t), testcluster.Start(t, 1).URLs()[0], testcluster.Start(t, 1).URLs()[0]
	t.Setenv("DAPPLE_PASSWORD", testcluster.Password)
	login := " --user " + testcluster.User
	at := func(url string) string { return " --url " + url + login }
	password := writeFile(t, testcluster.Password+"\n")
	migrate := "migrate --rate 0 --from " + source + " --from-user " + testcluster.User + " --from-password-file " + password + at(target)

	u.prints("rse add DISK --protocol davs://se.example.org:443/data" + at(source))
	u.prints("scope add data" + at(source))
	u.prints("did add data:set" + at(source))

	code, out, problem := u.run(migrate + " --verify")
	require.Equal(t, exitFailure, code)
	require.Contains(t, out, "RSE DISK: missing\n")
	require.Contains(t, out, "scope data: missing\n")
	require.Contains(t, problem, "items differ")

	code, out, problem = u.run(migrate)
	require.Zero(t, code, problem)
	require.Equal(t, 2, strings.Count(out, "COMPARED"), "a report of the copy, and one of the comparison")

	var report migration.Report
	require.NoError(t, json.Unmarshal([]byte(u.prints(migrate+" --verify --json")), &report))
	require.Zero(t, report.Differences())

	u.prints("rse attribute DISK tier=1" + at(target))
	u.fails(exitFailure, "raise --max-delete", migrate)
	code, out, _ = u.run(migrate + " --verify --json")
	require.Equal(t, exitFailure, code)
	var d migration.Difference
	require.NoError(t, json.NewDecoder(strings.NewReader(out)).Decode(&d))
	require.Equal(t, migration.Difference{Kind: "RSE attribute", Item: "DISK tier", Change: migration.Remove}, d)
	u.prints(migrate + " --skip-verify --max-delete 1")

	require.NotContains(t, u.prints(migrate), "originals")
	u.prints("account add-application app DISK" + at(source))
	require.Contains(t, u.prints(migrate), "hint: the originals of the application app at DISK lose their protection")

	u.fails(exitUsage, "--from-token-file", "migrate --from "+source+at(target))
	u.prints(migrate + " --scope data")
	u.fails(exitUsage, "the source has no scope gone", migrate+" --scope data,gone")
	u.fails(exitUsage, "clients must be 1 to 64", migrate+" --clients 1000")
	u.fails(exitFailure, "with given credentials\n", strings.Replace(migrate, password, writeFile(t, "wrong"), 1))
}

// A run after the switch finds records that only the target has.
func TestMigrateRemovesNothingByDefault(t *testing.T) {
	u, source, target := newUser(t), testcluster.Start(t, 1).URLs()[0], testcluster.Start(t, 1).URLs()[0]
	t.Setenv("DAPPLE_PASSWORD", testcluster.Password)
	at := func(url string) string { return " --url " + url + " --user " + testcluster.User }
	migrate := "migrate --rate 0 --from " + source + " --from-user " + testcluster.User + " --from-password-file " + writeFile(t, testcluster.Password) + at(target)
	for _, words := range []string{"rse add DISK", "rse add SITE_SCRATCHDISK", "rse add BUFFER", "rse limit BUFFER MinFreeSpace=1GB", "scope add s", "replica add DISK s:old 1"} {
		u.prints(words + at(source))
	}
	_, out, _ := u.run(migrate)
	require.Contains(t, out, "dapple rse attribute SITE_SCRATCHDISK keep_last_copies=false")
	require.Contains(t, out, "dapple rse attribute BUFFER keep_last_copies=false")
	require.NotContains(t, out, "dapple rse attribute DISK")

	own := []string{"keep_last_copies=true", "trash_days=30", "damaged_per_hour=5", "mover_accounts=root", "suspicious_file_nattempts=9"}
	for _, words := range []string{
		"replica add DISK s:new 1", "did meta s:old colour=red", "rse attribute DISK " + strings.Join(own, " "), "rse attribute BUFFER keep_last_copies=false",
	} {
		u.prints(words + at(target))
	}
	code, out, said := u.run(migrate)
	require.Equal(t, exitFailure, code)
	require.Contains(t, out, "nothing was removed")
	require.Contains(t, said, "2; none was removed")
	require.NotContains(t, out, "dapple rse attribute BUFFER")
	u.prints("did show s:new" + at(target))
	require.Contains(t, u.prints("did meta s:old"+at(target)), "red")

	u.prints(migrate + " --max-delete 2")
	u.fails(cli.ExitNotFound, "", "did show s:new"+at(target))
	require.NotContains(t, u.prints("did meta s:old"+at(target)), "colour")
	for _, attribute := range own {
		require.Contains(t, u.prints("rse show DISK"+at(target)), attribute)
	}
}

// The database of a Rucio is a source too. test/migration copies from one.
func TestMigrateFromDatabase(t *testing.T) {
	testrun.Slow(t)
	u, target := newUser(t), testcluster.Start(t, 1).URLs()[0]
	t.Setenv("DAPPLE_PASSWORD", testcluster.Password)
	migrate := " --url " + target + " --user " + testcluster.User + " --verify --from "
	u.fails(exitUsage, "sslrootcert", "migrate --from-token-file token"+migrate+"postgres://h/rucio")
	u.fails(exitUsage, "wrong setting", "migrate"+migrate+"postgres://h:port/rucio")
	password := writeFile(t, "secret\n")
	u.fails(exitFailure, "source: ", "migrate --rate 5 --from-password-file "+password+migrate+testpostgres.Start(t))
}
