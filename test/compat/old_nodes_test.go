package compat

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// eachOldNode runs a test with the program of each release, and today's.
func eachOldNode(t *testing.T, test func(t *testing.T, release, node, command string)) {
	t.Helper()
	if !testrun.Long() {
		t.Skip("it builds the releases, and needs DAPPLE_LONG")
	}
	eachRelease(t, func(t *testing.T, release, command string) {
		test(t, release, ProgramOf(t, release), command)
	})
}

// needsUpgrade is the difference of a command that has failed, and has said that the node is too old.
const needsUpgrade = "asks for an upgrade"

func (o Outcome) asksForUpgrade() bool {
	return o.Status != 0 && strings.Contains(o.stderr, "upgrade")
}

// allowedAtOldNodes lists how today's commands at the node of a release differ from 0.2.0's commands at a node of 0.2.0.
var allowedAtOldNodes = []allowance{
	{before020, `dapple (rse (transfers|shares|drain)|account may|report|cluster setting lost-grace=48h)`, needsUpgrade, "0.2.0 has brought it"},
	{before020, `dapple did list s`, `.*"s:set  DATASET  2  14 B" became .*|.*(bytes|length): \d+ became null|.*created_at: gone`, "the node does not count open datasets"},
	{first, `dapple replica list-bad`, `.*  root  slow" became .*`, "the node does not tell the account and the reason"},
	{second, `dapple replica list-bad`, ` gone: "s:f2  .*  root  slow"| new: "s:f2  ONE  SUSPICIOUS  TIME"`, "the same, in a list that dapple check has made longer"},
	{second, `dapple cluster setting$`, ` gone: .*`, "the settings were refused"},
	{first, `dapple (account limit|usage|rule|replica list-waiting|mover|subscription (add|update|show|end))`, needsUpgrade, "the node has no rules"},
	{first, `dapple (dump|check|rse (quarantined|release)|did restore|cluster (setting$|backup))`, needsUpgrade, "the node lacks the route"},
	{first, `find two|dapple (replica delete TWO|subscription list|cluster verify state)|DELETE /rses/OLD`, `.*`, "an earlier step needs an upgrade"},
	{first, `dapple cluster (status|members)`, `.*"n1  leader .* became "n1  voter .*`, "the node does not mark the leader"},
}

// Today's command does at the node of each release what the command of 0.2.0 did, or says that the node is too old.
func TestCommandsAtOldNodes(t *testing.T) {
	t.Parallel()
	eachOldNode(t, func(t *testing.T, release, node, command string) {
		j, ofCommand := newJudge(release, allowedAtOldNodes), newJudge(third, allowed)
		j.replay(t, node, command, filepath.Join("testdata", third, "commands.json"), func(before, now Outcome) []string {
			if now.asksForUpgrade() {
				return []string{needsUpgrade}
			}
			return ofCommand.faults(before.Step, before.differences(now))
		})
		j.requireAllUsed(t)
	})
}

// newCommands are played in order. Each works, except at the nodes of some releases.
var newCommands = []struct{ line, tooOld string }{
	{`DAPPLE_PASSWORD=$password dapple login --user ddmlab`, ""},
	{`mkdir data disk && printf content >data/f && dapple scope add s && dapple did add s:all`, ""},
	{`dapple add data lab:all`, before030},
	{`dapple scope add p --path-names`, before030},
	{`dapple rse add DISK $dir/disk`, first},
	{`dapple rse protocol DISK && dapple account identity root`, ""},
	{`dapple account quota root`, first},
	// The imported replica must not lie in an empty folder, which counts as a disk that is not mounted.
	{`printf x >disk/m && printf 'name,size,temp\nm,1,5\n' >m.csv && dapple import m.csv --scope s --rse DISK --meta temp --dry-run`, ""},
	{`dapple import m.csv --scope s --rse DISK --meta temp && dapple did list s --where 'temp>=5' | grep s:m`, ""},
	{`dapple import m.csv --scope q --rse DISK --create --path-names`, before030},
	{`dapple dump all.json && dapple import all.json`, first},
	{`dapple rule add s:all 1 DISK --wait && dapple put data/f s:all && dapple get s:all got && cmp data/f got/f && dapple verify s:all`, first},
	{`dapple did list s --where 'run_number>=1' --where temp=5`, before030},
	{`dapple did show s:all --complete`, before030},
	{`dapple did show s:all --verification`, before030},
	{`dapple trash list`, before030},
	{`dapple did add s:gone && dapple did delete s:gone && dapple did restore s:gone --wait`, before030 + " " + fourth},
	{`dapple account add-mover site DISK`, before030},
	{`dapple cluster setting share/work=100000`, before030},
	{`dapple cluster check-upgrade`, before030},
	{`dapple cluster confirm-time`, before030},
	{`dapple rse add GONE && dapple rse delete GONE && dapple account add gone && dapple account delete gone`, ""},
}

// The commands that 0.2.0 lacks work at the node of each release, or say that it is too old.
func TestNewCommandsAtOldNodes(t *testing.T) {
	t.Parallel()
	eachOldNode(t, func(t *testing.T, release, node, command string) {
		p, stop, err := startPlayer(t.Context(), node, command, t.TempDir())
		require.NoError(t, err)
		defer stop()
		for _, c := range newCommands {
			o, err := p.play(t.Context(), "$ "+c.line)
			require.NoError(t, err)
			if tooOld := slices.Contains(strings.Fields(c.tooOld), release); tooOld && !o.asksForUpgrade() || !tooOld && o.Status != 0 {
				t.Errorf("%s\nexit code %d, and the node is too old: %t\n%s", c.line, o.Status, tooOld, o.stderr)
			}
		}
	})
}
