package program

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConfinedImportOfURLs(t *testing.T) {
	l, _ := newTeams(t)
	l.prints("rse add STORE --non-deterministic --protocol https://store.example.org/data")
	l.prints("account add-application red STORE --folder red")
	require.NoError(t, os.WriteFile("list.csv", []byte("scope,name,bytes,rse,url\nred,f,1,STORE,https://store.example.org/data/red/f\n"), 0o600))

	t.Setenv("DAPPLE_ACCOUNT", "")
	login := " --url " + l.urls[0] + " --user red --password-file password"
	code, _, said := l.run("import list.csv --dry-run" + login)
	require.Zero(t, code, said)
	require.NotContains(t, said, "not checked")
	l.prints("import list.csv" + login)
	require.Contains(t, l.prints("replica list red:f"), "/data/red/f")
}

func TestConfinedImporterSeesOnlyNamingSettings(t *testing.T) {
	l, as := newTeams(t)
	l.prints("cluster setting indexed-metadata=key_of_blue allow-path-traversal=true")
	require.Contains(t, l.prints("cluster setting"), "key_of_blue")
	shown := l.prints("cluster setting" + as("red"))
	require.Contains(t, shown, "allow-path-traversal")
	require.NotContains(t, shown, "key_of_blue")
}

func TestConfinedImportIntoAHiddenScope(t *testing.T) {
	l, _ := newTeams(t)
	t.Setenv("DAPPLE_ACCOUNT", "")
	list := writeFile(t, "did,size,rse\nblue:f,1,DISK\n")
	code, _, said := l.run("import " + list + " --url " + l.urls[0] + " --user red --password-file password")
	require.NotZero(t, code)
	require.Contains(t, said, "hidden from this account")
}
