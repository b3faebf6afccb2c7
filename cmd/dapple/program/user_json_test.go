package program

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// Commands that print sentences print one JSON object instead when asked, but not because of DAPPLE_JSON.
func TestResultsAsJSON(t *testing.T) {
	u, dir := newUser(t), t.TempDir()
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add DISK")
	for _, c := range [][2]string{
		{"version", "version"},
		{"cluster-key", "key"},
		{"tls init --dir " + dir, "certificate"},
		{"tls node n --host h --dir " + dir, "key"},
		{"cluster backup " + dir + "/b.backup", "digest"},
		{"cluster restore " + dir + "/b.backup --node-id n --data-dir " + dir + "/new", "cluster"},
		{"cluster recover --data-dir " + dir + "/new", "node"},
		{"token rotate-key", "id"},
		{"token keys", "keys"},
		{"account add-mover m DISK", "password"},
	} {
		var result map[string]any
		require.NoError(t, json.Unmarshal([]byte(u.prints(c[0]+" --json")), &result), c[0])
		require.NotEmpty(t, result[c[1]], c[0])
	}
	t.Setenv("DAPPLE_JSON", "true")
	require.True(t, strings.HasPrefix(u.prints("version"), "dapple "))
}

func TestDeleteRSEsAndAccounts(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	for _, words := range []string{"rse add USED", "rse add EMPTY", "scope add s", "replica add USED s:f 1", "account add joe", "rse delete EMPTY", "account delete joe"} {
		u.prints(words)
	}
	code, _, _ := u.run("rse delete USED")
	require.NotZero(t, code)
	require.Equal(t, "USED\n", u.prints("rse list -o {{.rse}}"))
	require.NotContains(t, u.prints("account list"), "joe")
	u.fails(cli.ExitNotFound, "EMPTY", "rse delete EMPTY")
}

// A rule for two copies names the RSE that lacks the quota, and the report of transfers names stuck rules.
func TestMissingQuotaAndStuckCopiesAreNamed(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	for _, words := range []string{"rse add ONE", "rse add TWO", "scope add s", "replica add ONE s:f 1000", "account limit root ONE unlimited"} {
		u.prints(words)
	}
	_, _, problem := u.run("rule add s:f 2 *")
	require.Contains(t, problem, "root has no quota at TWO")

	for _, words := range []string{"account limit root TWO 1GB", "rule add s:f 1 TWO", "replica state TWO s:f UNAVAILABLE"} {
		u.prints(words)
	}
	code, _, problem := u.run("report transfers")
	require.Zero(t, code)
	require.Contains(t, problem, "stuck rules for TWO: 1")
}

func TestWhereCompares(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	for _, words := range []string{"scope add s", "did add s:a", "did add s:b", "did meta s:a temp=9 kind=x>y", "did meta s:b temp=10 kind=rat"} {
		u.prints(words)
	}
	for condition, want := range map[string]string{
		"temp>=10": "b", "temp > 9": "b", "temp<10": "a", "temp<= 10": "ab", "kind!=rat": "a", "kind = rat": "b", "kind=x>y": "a", "temp.gt=9": "b",
	} {
		got := u.printsArgs("did", "list", "s", "--where", condition, "-o", "{{.name}}")
		require.Equal(t, want, strings.ReplaceAll(got, "\n", ""), condition)
	}
	u.fails(cli.ExitUsage, "is not KEY=VALUE", "did list s --where >=1")
	u.fails(cli.ExitUsage, "two such conditions", "did list s --where temp=9 --where temp=10")
}
