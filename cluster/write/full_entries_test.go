package write

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

// entriesOf returns the positions that the commands of each entry have in a group.
func entriesOf(t *testing.T, d *dispatcher, commands ...command.Command) (all [][]uint64) {
	t.Helper()
	var ps []*Proposal
	for i := range commands {
		commands[i].Sequence[1], commands[i].Seq = 1, uint64(i)
		ps = append(ps, &Proposal{cmd: commands[i]})
	}
	ps, entries := d.encodeGroup(ps, commands)
	for _, e := range entries {
		decoded, err := command.DecodeEntry(e.data)
		require.NoError(t, err)
		var positions []uint64
		for _, c := range decoded.Commands {
			require.Equal(t, ps[0].cmd.Seq, c.Seq, "each proposal gets its own result")
			ps, positions = ps[1:], append(positions, c.Seq)
		}
		all = append(all, positions)
	}
	return all
}

func TestFloodSharesNoEntryWithOtherWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keyed := func(node byte, issuer string, number command.Type) command.Command {
			payload, err := proto.Marshal(&command.Once{Type: uint32(number)})
			require.NoError(t, err)
			return command.Command{Type: command.TypeOnce, Sequence: command.SequenceID{node}, Issuer: issuer, Payload: payload}
		}
		d, flood := &dispatcher{w: &Writer{}}, keyed(1, "root", command.TypeSetMetadata)
		group := []command.Command{
			flood, keyed(1, "root", command.TypeLeaseTransfers), flood, keyed(1, "ann", command.TypeSetMetadata), keyed(2, "root", command.TypeSetMetadata),
		}
		d.noteDeferral(&command.Result{})
		require.Len(t, entriesOf(t, d, group...), 1)
		d.noteDeferral(&command.Result{Code: command.CodeQueueFull})
		require.Equal(t, [][]uint64{{0, 2}, {1}, {3}, {4}}, entriesOf(t, d, group...))
		time.Sleep(time.Minute)
		require.Len(t, entriesOf(t, d, group...), 1)
	})
}

func TestEachExpiryBeginsAnEntry(t *testing.T) {
	expiry, other := command.Command{Type: command.TypeExpireDIDs}, command.Command{Type: command.TypeAddScope}
	require.Equal(t, [][]uint64{{0}, {1}, {2, 3}}, entriesOf(t, &dispatcher{w: &Writer{}}, other, expiry, expiry, other))
}
