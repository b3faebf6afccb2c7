package program

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// addRule registers s:f with 1 GB at an RSE, and returns the id of a rule that keeps it there.
func (u *user) addRule(rse string) string {
	u.t.Helper()
	u.prints("scope add s")
	u.prints("replica add " + rse + " s:f 1000000000")
	u.prints("account limit root " + rse + " 5 TB")
	return strings.TrimSpace(u.prints("rule add s:f 1 " + rse))
}

// Errors name the thing and the way out.
func TestErrorsNameTheWayOut(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add CERN-PROD_DATADISK")
	u.prints("rse add BNL")
	u.prints("account add jdoe")
	u.addRule("CERN-PROD_DATADISK")
	u.prints("did add s:run0001")
	for words, want := range map[string]struct {
		code    int
		message string
	}{
		"rule add s:f 1 NOPE": {cli.ExitConflict, `no RSE matches "NOPE"`},
		"rse list NOPE":       {cli.ExitFailure, `no RSE matches "NOPE"`},
		"rule add s:f 1 BNL --owner jdoe": {
			cli.ExitConflict, "jdoe has no quota at BNL, and s:f has 1.0 GB. An admin can raise the quota: dapple account quota jdoe BNL=1GB\n",
		},
		"rule add s:f BNL 1":          {cli.ExitUsage, "the number of copies comes before the RSE: dapple rule add SCOPE:NAME COPIES BNL"},
		"rse show CERN-PROD_DATADISC": {cli.ExitNotFound, "there is no RSE CERN-PROD_DATADISC; did you mean CERN-PROD_DATADISK?\n"},
		"rse show NOTHING":            {cli.ExitNotFound, "there is no RSE NOTHING\n"},
		"account show jdo":            {cli.ExitNotFound, "there is no account jdo; did you mean jdoe?\n"},
		"rse add lower-case":          {cli.ExitFailure, `no RSE can be called "lower-case": names of RSEs have capitals and digits`},
		"rule list --state stuk":      {cli.ExitUsage, `"WAITING_APPROVAL","INJECT" but got "STUK"`},
		"did list s --where type=x":   {cli.ExitUsage, "use --type"},
		"replica list s:f --rse NOPE": {cli.ExitFailure, `no RSE matches "NOPE"`},
		"report usage --rse NOPE":     {cli.ExitFailure, "no RSE matches the expression"},
		"replica bad s:f --reason x":  {cli.ExitUsage, "name the RSE before it"},
		"replica bad BNL --reason x":  {cli.ExitUsage, "name the files at BNL too"},
		"rule list --account jdoe":    {cli.ExitLogin, "to select what belongs to an account, use --owner"},
		"rule list --owner jdo":       {0, ""}, // as in f97131b; people on a terminal get a hint
		"rse list tier=1&&":           {cli.ExitFailure, `"tier=1&&" is not an RSE expression: write it like`},
		"did show s:run001":           {cli.ExitNotFound, "'s:run001' not found; did you mean s:run0001?"},
		"rule show ffffffff":          {cli.ExitNotFound, "no rule has an id that begins with ffffffff"},
	} {
		t.Run(words, func(t *testing.T) {
			code, _, problem := u.run(words)
			require.Equal(t, want.code, code, problem)
			require.Contains(t, problem, want.message)
		})
	}
	require.Contains(t, u.prints("account show root"), "CERN-PROD_DATADISK: 1.0 GB of 5.0 TB")
	require.Equal(t, u.prints("scope list"), u.prints("did list"))
	require.Equal(t, u.prints("rse list"), u.prints("rse ls"))
	require.Equal(t, u.prints("rse show BNL"), u.prints("rse get BNL"))
}

// Each command about a rule takes the first digits of its id.
func TestShortRuleIDs(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("rse add DISK")
	id := u.addRule("DISK")
	short := id[:8]
	require.Contains(t, u.prints("rule show "+short), "id: "+id)
	require.Contains(t, u.prints("rule show "+strings.ToUpper(short)), "id: "+id)
	require.Contains(t, u.prints("rule locks "+short), "s:f DISK OK")
	u.prints("rule update " + short + " --comment why")
	u.prints("rule delete " + short)
	for n := range 17 { // two ids then begin with the same digit
		u.prints("did add s:d" + strings.Repeat("x", n))
		u.prints("rule add s:d" + strings.Repeat("x", n) + " 1 DISK")
	}
	ambiguous := 0
	for _, digit := range "0123456789abcdef" {
		if _, _, problem := u.run("rule show " + string(digit)); strings.Contains(problem, "give more digits") {
			ambiguous++
		}
	}
	require.Positive(t, ambiguous)
}
