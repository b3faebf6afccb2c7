package program

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNamesFromASavedListAreTidied(t *testing.T) {
	l := newLaboratory(t, nil)
	l.prints("rse add WEST --protocol davs://west.example.org:443/data")
	l.prints("scope add lab")
	for _, name := range []string{"a", "b", "c"} {
		l.prints("replica add WEST lab:" + name + " 1")
	}
	link := l.printsArgs("replica", "list", "lab:c", "-o", "{{index .rses.WEST 0}}")

	l.printsArgs("replica", "bad", "--reason", "dead", "WEST", "\ufefflab:a\r", "\r", "", "  \r", "lab:b\r", "\r")
	l.printsArgs("replica", "bad", "--reason", "dead", "\ufeff\r", strings.TrimSpace(link)+"\r")
	assert.ElementsMatch(t, []string{"a", "b", "c"}, strings.Fields(l.prints("replica list-bad -o {{.name}}")))

	assert.Equal(t, "a\n", l.printsArgs("did", "show", "-o", "{{.name}}", "", "\ufefflab:a\r", "\r"))
}

func TestOnlyEmptyNamesSelectNothing(t *testing.T) {
	l := newLaboratory(t, nil)

	for _, args := range [][]string{
		{"trash", "empty", "--yes", "--all", ""},
		{"trash", "empty", "--yes", "--rse", "*", "\ufeff\r", " ", "\r"},
		{"trash", "list", "--", ""},
		{"did", "list", ""},
		{"token", "revoke", "\r"},
		{"did", "attach", "", "lab:a", "lab:b"},
		{"get", "lab:a", "folder", ""},
	} {
		code, _, problem := l.runArgs(args...)
		assert.Equal(t, exitUsage, code, args)
		assert.Contains(t, problem, "the argument is empty", args)
	}
}

func TestLocalFileKeepsItsCarriageReturn(t *testing.T) {
	l := newLaboratory(t, map[string]string{"Icon": "another file", "Icon\r": ""})
	l.prints("rse add DISK disk")

	code, _, problem := l.runArgs("put", "data/Icon\r", "lab:all")
	require.NotZero(t, code)
	assert.Contains(t, problem, `Icon\r`)
}

func TestLocalFileMayBeNamedByASpace(t *testing.T) {
	t.Chdir(t.TempDir())
	require.Empty(t, tidyWord(" "))

	require.NoError(t, os.WriteFile(" ", nil, 0o600))
	require.Equal(t, " ", tidyWord(" "))
}
