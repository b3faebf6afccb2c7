package program

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestWhereMixesBuiltInAndOwnKeys(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	for _, words := range []string{
		"scope add s", "rse add R", "replica add R s:a 1", "replica add R s:b 2", "replica add R s:c 3",
		"did meta s:a temp=9 project=X long=5", "did meta s:b temp=10 project=X offset=1", "did meta s:c temp=11 project=Y",
	} {
		u.prints(words)
	}
	for conditions, want := range map[string]string{
		"temp>=10 project=X": "b", "temp!=10 project!=Y": "a", "temp>9 bytes<=2": "b", "temp<11 bytes>1 project=*": "b",
		"long=5": "a", "offset=1 project=X": "b", // the API has parameters with these names
	} {
		got := u.prints("did list s -o {{.name}} --where " + strings.ReplaceAll(conditions, " ", " --where "))
		require.Equal(t, want, strings.ReplaceAll(got, "\n", ""), conditions)
	}
	u.prints("did meta s:c created_at=2020-01-01T00:00:00Z")
	require.Equal(t, "c\n", u.prints("did list s -o {{.name}} --where temp>9 --unread-for 1d"))
	u.fails(cli.ExitUsage, "write a number without a unit", "did list s --where temp>10C")
	u.fails(cli.ExitUsage, "comma", "did list s --where temp>=9,5")
	u.fails(cli.ExitUsage, "the operators are", "did list s --where temp==9")
	require.Equal(t, "c\n", u.prints("did list s -o {{.name}} --where bytes>2B --where bytes<1kB"))

	u.prints("did meta s:a day=13.05.2024 Site=x")
	for condition, warning := range map[string]string{
		"tmep>1":   `has a value for the key "tmep"` + "\n",
		"Temp>=10": `did you mean "temp"?`, "site=x": `did you mean "Site"?`, "size>1000": "the size has the key bytes",
		"day>2024-01-01": `skips values such as "13.05.2024"`, "day.gt=2024-01-01": `skips values such as "13.05.2024"`,
	} {
		u.fails(0, warning, "did list s --where "+condition)
	}
	for _, condition := range []string{"temp>11", "temp.gt=11", "project=Z", "long=6", "created_at>2999-01-01", "created_after=2999-01-01"} {
		code, out, said := u.runArgs("did", "list", "s", "-o", "{{.name}}", "--where", condition)
		require.Zero(t, code, said)
		require.Empty(t, out+said, condition)
	}
}
