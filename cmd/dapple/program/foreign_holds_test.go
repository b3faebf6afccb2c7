//go:build !windows

package program

import (
	"fmt"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// newHeldByBlue returns teams in which root's rule keeps a copy of lab:a at FAR, through a dataset that blue can delete.
func newHeldByBlue(t *testing.T, ruled string) (l *laboratory, as func(account string) string) {
	t.Helper()
	l, as = newLocalTeams(t)
	l.prints("add data lab:all")
	l.prints("did add blue:inputs lab:a")
	l.prints("did add lab:top --type container blue:inputs")
	l.prints("rule add " + ruled + " 1 FAR --wait")
	require.Equal(t, map[string]string{"lab/a": "1"}, l.stored("far"))
	return l, as
}

func TestFreeReliesOnNoDatasetOfAnotherTeam(t *testing.T) {
	for _, ruled := range []string{"blue:inputs", "lab:top"} {
		t.Run(ruled, func(t *testing.T) {
			l, as := newHeldByBlue(t, ruled)
			code, out, said := l.run("free data/a --yes")
			require.FileExists(t, "data/a")
			require.NotZero(t, code)
			require.Contains(t, out+said, "that another account can delete")

			// A second, safe way to the same rule, or a rule of its own, is enough.
			l.prints("did add lab:kept lab:a")
			l.prints(map[string]string{"lab:top": "did attach lab:top lab:kept", "blue:inputs": "rule add lab:kept 1 FAR --wait"}[ruled])
			l.prints("free data/a --yes")
			l.prints("did delete blue:inputs --yes" + as("blue"))
			l.moveOnce("--greedy", "--folder", l.top)
			require.NoFileExists(t, "data/a")
			require.Equal(t, map[string]string{"lab/a": "1"}, l.stored("far"))
		})
	}
}

func TestWarningsRelyOnNoDatasetOfAnotherTeam(t *testing.T) {
	l, _ := newLocalTeams(t)
	l.write("near", map[string]string{"red/f": "1"})
	for _, words := range []string{
		"replica add NEAR red:f 1 --adler32 00320032", "did add blue:inputs red:f", "rule add blue:inputs 1 FAR --wait", "rse update NEAR --no-write",
	} {
		l.prints(words)
	}
	const closing = "NEAR may be switched off: no rule needs it, and all its files have copies elsewhere\n"
	code, _, said := l.run("rse drain NEAR")
	require.Equal(t, exitFailure, code, said)
	require.Contains(t, said, "only NEAR keeps 1 files for good, such as red:f")
	require.NotContains(t, said, closing)

	l.prints("did add red:own red:f")
	l.prints("rule add red:own 1 FAR --wait")
	_, _, said = l.run("rse drain NEAR")
	require.Contains(t, said, closing)
	require.NotContains(t, said, "warning")

	l.prints("replica delete NEAR red:f")
	l.prints("rse attribute FAR keep_last_copies=false") // only scratch space needs the warning
	l.fails(0, "no original of red:f "+lastCopiesWarning, "did delete red:own --yes")
}

func TestCopyThatItsApplicationSuppliesOutlivesAForeignRule(t *testing.T) {
	for _, registers := range []bool{true, false} {
		t.Run(fmt.Sprint("registers=", registers), func(t *testing.T) {
			l, as := newLocalTeams(t)
			ctx := t.Context()
			red, err := client.New(client.Config{URLs: l.urls, User: "red", Password: "a long enough password"})
			require.NoError(t, err)
			t.Cleanup(red.Close)
			l.write("near", map[string]string{"red/supplied": "1", "red/copied": "1"})
			for _, name := range []string{"supplied", "copied"} {
				l.prints("replica add NEAR red:" + name + " 1 --adler32 00320032" + as("red"))
			}
			l.prints("did add blue:inputs red:supplied red:copied")
			l.prints("rule add blue:inputs 1 FAR")

			l.write("far", map[string]string{"red/supplied": "1"})
			if registers {
				require.NoError(t, red.AddReplicas(ctx, "FAR", []client.NewFile{{Scope: "red", Name: "supplied", Bytes: 1, Adler32: "00320032", State: "C"}}))
			} else {
				require.NoError(t, red.UpdateStates(ctx, "FAR", []client.NewState{{Scope: "red", Name: "supplied", State: "A"}}))
			}
			l.moveOnce("--folder", l.top)
			require.Len(t, l.stored("far"), 2)
			l.prints("replica delete NEAR red:supplied" + as("red"))
			require.NoError(t, os.Remove("near/red/supplied"))
			l.checkInvariants()

			l.prints("did delete blue:inputs --yes" + as("blue"))
			l.moveOnce("--greedy", "--folder", l.top)
			require.Equal(t, map[string]string{"red/supplied": "1"}, l.stored("far"))
			l.checkInvariants()
			l.prints("replica delete FAR red:supplied" + as("red"))
		})
	}
}
