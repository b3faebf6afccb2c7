package program

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestLifetimeWithoutATerminalNeedsYes(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("import --create " + writeFile(t, "did,size,rse\ns:f,1,DISK\n"))

	for _, words := range []string{
		"did meta s:f lifetime=2000 other=1",
		"did meta s:f --text lifetime=2000",
		"import --meta lifetime " + writeFile(t, "did,lifetime\ns:f,2d\n"),
		"import --meta lifetime " + writeFile(t, `{"scope": "s", "name": "f", "bytes": 1, "rse": "DISK", "meta": {"lifetime": 2000}}`),
	} {
		before := u.prints("did meta s:f")
		u.fails(exitUsage, "add --yes", words)
		require.Equal(t, before, u.prints("did meta s:f"), words)

		u.prints(words + " --yes")
		require.Contains(t, u.prints("did meta s:f"), "expired_at", words)

		u.prints("did meta s:f lifetime=null")
		require.NotContains(t, u.prints("did meta s:f"), "expired_at", words)
	}
}
