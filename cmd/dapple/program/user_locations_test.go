package program

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// Where a container is, is what its datasets have at each RSE.
func TestLocations(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("scope add s")
	for _, rse := range []string{"ONE", "TWO"} {
		u.prints("rse add " + rse)
		u.prints("replica add " + rse + " s:a 1000")
	}
	u.prints("replica add ONE s:b 2000")
	u.prints("did add s:first s:a")
	u.prints("did add s:second s:b")
	u.prints("did add s:all --type container s:first s:second")
	require.Equal(t, "RSE FILES SIZE\nONE 1/1 1.0 kB\nTWO 1/1 1.0 kB\n", u.prints("did locations s:first"))
	require.Equal(t, "RSE FILES SIZE\nONE 2/2 3.0 kB\nTWO 1/2 1.0 kB\n", u.prints("did locations s:all"))
	require.Equal(t, "ONE\n", u.prints("did locations s:b -o {{.rse}}"))
	u.fails(cli.ExitNotFound, "s:none", "did locations s:none")
}
