package program

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestMetadataAsPeopleTypeIt(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	table := t.TempDir() + "/files.csv"
	require.NoError(t, os.WriteFile(table, []byte("name,size,temp,mass,cost,debt\na,1,−9.5,12 500,(9),9-\n"), 0o600))
	code, _, said := u.run("import --create --scope s --rse R --dataset s:all --meta * " + table)
	require.Zero(t, code, said)
	for _, key := range []string{"mass", "cost", "debt"} {
		require.Contains(t, said, key+" has numbers that are stored as texts")
	}
	require.Equal(t, "a\n", u.prints("did list s -o {{.name}} --where temp<0"))
	u.fails(exitUsage, "to search all scopes", "did list --where temp<0")

	for _, measured := range []string{"2.5", "2.4ns", "0.4ns", "1500ms"} {
		u.fails(exitFailure, "fraction of a second", "did meta s:all lifetime="+measured)
	}
	require.NotContains(t, u.prints("did meta s:all"), "expired_at")
	u.fails(0, "the dataset s:all will be deleted in 1h (20", "did meta s:all lifetime=3600 --yes")
	u.prints("did meta s:all lifetime=7d eol_at=25.03.2099 --yes")
	require.Equal(t, "all\n", u.prints("did list s -o {{.name}} --where eol_at>24.03.2099 --where eol_at<26.03.2099 --where expired_at!=None"))
}
