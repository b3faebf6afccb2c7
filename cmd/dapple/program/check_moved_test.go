//go:build !windows

package program

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestCheckQuarantinesNoMovedOnlyCopy(t *testing.T) {
	l := newLaboratory(t, map[string]string{"stays": "1", "only": "22", "copied": "333"})
	for _, words := range []string{"rse add A a", "rse add B b", "put data lab:all --rse A", "rule add lab:copied 1 B --wait"} {
		l.prints(words)
	}
	for _, name := range []string{"only", "copied"} {
		require.NoError(t, os.Rename("a/lab/"+name, "a/lab/moved-"+name))
	}
	l.write("a/lab", map[string]string{"junk": "4444"})
	const check = "check --rse A --declare-lost --quarantine-dark --max-lost 9 --max-dark 9 --min-age 0s"
	l.expect(check, cli.ExitFindings, "1 declared bad\n2 quarantined\n")
	l.expect(check, cli.ExitFindings, `not quarantined: "lab/moved-only": it has the size of the lost file "lab/only"`)
	require.NotContains(t, l.prints("rse quarantined A"), "moved-only")

	require.NoError(t, os.Rename("a/lab/moved-only", "a/lab/only"))
	l.prints("verify lab:only")
}
