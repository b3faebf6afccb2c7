//go:build !windows

package program

import (
	"testing"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// Each hint depends on the words of a node or a library.
func TestHintsFollowRealErrors(t *testing.T) {
	l := newLaboratory(t, map[string]string{
		"name.csv": "name,size\na b,1\n", "plain.csv": "name,size\nf,5\n", "key.json": `{"scope": "s", "name": "f", "bytes": 5, "colour": 1}`,
	})
	for _, words := range []string{
		"scope add s", "rse add A a", "rse add B b", "add data lab:all", "did add s:set", "account add joe", "account quota joe B=1",
		"rule add s:set 1 B --owner joe", "import data/plain.csv --scope s --rse A --dataset s:set",
	} {
		l.prints(words)
	}
	l.expect("rule add s:set 1 a b c", cli.ExitUsage, "if the shell has replaced a *")
	l.expect("rule wait s:set", cli.ExitFailure, "dapple account quota joe B=unlimited")
	l.expect("import data/name.csv --scope s --rse A", cli.ExitFailure, "a scope for paths accepts")
	l.expect("import data/plain.csv --scope s --rse DATA", cli.ExitFailure, "--column 'TITLE=path'")
	l.expect("import data/key.json --rse A", cli.ExitFailure, "store a key with --meta")
}
