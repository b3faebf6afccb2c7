package program

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestClosedDatasetThatLostAFileIsIncomplete(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "1", "b": "1", "c": "1"})
	const sum = "c4ca4238a0b923820dcc509a6f75849b  "
	l.prints("rse add HOME --non-deterministic --protocol file://" + l.top + "/data")
	l.prints("import --create --scope lab --rse HOME --dataset lab:v1 " + writeFile(t, sum+"a\n"+sum+"b\n"+sum+"c\n"))
	l.prints("did add lab:open lab:a lab:b")
	l.prints("did add --type container lab:all lab:open lab:v1")
	l.prints("did close lab:v1")
	commands := func(did string) map[string]int {
		return map[string]int{"get lab:" + did + " " + did: exitFailure, "verify lab:" + did: cli.ExitFindings, "did files --md5sum lab:" + did: exitFailure}
	}
	isComplete := func(did string) {
		for words := range commands(did) {
			l.prints(words)
		}
	}
	l.prints("did detach lab:v1 lab:c")
	isComplete("all")

	l.prints("replica delete HOME lab:b")
	isComplete("open")
	const message = "lab:v1 is incomplete: it has lost 1 of its 2 files"
	l.fails(exitFailure, message, "get lab:v1 rest")
	require.Equal(t, map[string]string{"a": "1"}, l.disk("rest"))
	for _, did := range []string{"v1", "all"} {
		for words, code := range commands(did) {
			l.fails(code, message, words)
			l.prints(words + " --ignore-lost")
		}
	}
	l.prints("did reopen lab:v1")
	l.prints("did close lab:v1")
	isComplete("all")
}
