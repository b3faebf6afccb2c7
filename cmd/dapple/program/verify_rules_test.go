//go:build !windows

package program

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestStrangersRuleChangesNoVerdictOfVerify(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "11", "b": "22"})
	for _, words := range []string{"add data lab:all", "rse add FULL full", "rse add ROOMY roomy"} {
		l.prints(words)
	}
	l.becomeJoe()
	for _, words := range []string{
		"context use default", "scope add joe --owner joe", "account quota joe FULL=1 ROOMY=unlimited",
		"context use joe", "did add joe:mine", "rule add joe:mine 1 FULL", "did attach joe:mine lab:a", "rule add lab:all 1 ROOMY",
	} {
		l.prints(words)
	}
	l.expect("verify lab:all", cli.ExitFindings, "3 not copied yet") // they are Joe's own rules

	l.prints("context use default")
	l.expect("verify lab:all", 0, "left out 2 rules of another account")
	l.expect("verify joe:mine", cli.ExitFindings, "2 not copied yet")

	l.prints("account quota root FULL=2")
	l.prints("did add lab:later")
	l.prints("rule add lab:later 1 FULL")
	l.prints("did attach lab:later lab:a lab:b")
	l.expect("verify lab:all", cli.ExitFindings, "2 not copied yet")
}

func TestRequestsOfVerifyDoNotGrowBesideAStuckRule(t *testing.T) {
	files := map[string]string{}
	for i := range 60 {
		files[fmt.Sprint(i)] = "content"
	}
	l := newLaboratory(t, files)
	readsOf := l.watchReads()
	for _, words := range []string{"rse add FULL full", "account quota root FULL=210", "scope add lab --path-names", "did add lab:all", "rule add lab:all 1 FULL", "add data lab:all"} {
		l.run(words)
	}
	require.Contains(t, l.prints("rule list -o {{.state}}"), "STUCK")
	require.Less(t, len(readsOf(cli.ExitFindings, "verify lab:all")["linearizable"]), len(files)/2)
}
