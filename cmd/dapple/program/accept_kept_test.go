package program

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestAcceptWarnsIfOnlyADoubtfulRuleKeepsAFile(t *testing.T) {
	testrun.Slow(t)
	const (
		stranger = "account add joe; account quota joe DISK2=unlimited; rule add lab:all 1 DISK2 --owner joe --wait"
		warning  = "warning: the rules that keep the other copies of a expire or belong to other accounts"
	)
	for name, c := range map[string]struct {
		commands string
		warns    bool
	}{
		"own rule":                      {"rule add lab:all 1 DISK2 --wait", false},
		"rule ends":                     {"rule add lab:all 1 DISK2 --lifetime 30d --wait", true},
		"dataset ends":                  {"rule add lab:all 1 DISK2 --wait; did meta lab:all lifetime=864000 --yes", true},
		"stranger":                      {stranger, true},
		"stranger and own rule":         {stranger + "; rule add lab:a 1 DISK2 --wait", false},
		"copy that outlives a stranger": {"account quota root DISK2=0; put data lab:all --rse DISK2; " + stranger, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaboratory(t, map[string]string{"a": "1", "b": "2"})
			for command := range strings.SplitSeq("add data lab:all; rse add DISK2 backup; "+c.commands, ";") {
				l.prints(command)
			}
			require.NoError(t, os.Remove("data/a"))

			if c.warns {
				l.expect("add data lab:all --accept --dry-run", cli.ExitFindings, "to keep one: dapple rule add lab:a 1 DISK2")
			}
			code, _, said := l.run("add data lab:all --accept --yes")
			require.Zero(t, code, said)
			require.Contains(t, said, "forget a at")
			require.Equal(t, c.warns, strings.Contains(said, warning), said)

			l.prints("mover --once --greedy --named-folders")
			require.Equal(t, "1", l.disk("backup")["lab/a"])
		})
	}
}
