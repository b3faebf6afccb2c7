package write

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

func TestForwarding(t *testing.T) {
	commands := []command.Command{{Type: 10, Seq: 3, Lowest: 2, Issuer: "root", Payload: []byte("x")}, {Type: 11, Payload: []byte{}}}
	b := EncodeCommands(commands)
	decoded, err := DecodeCommands(b)
	require.NoError(t, err)
	require.Equal(t, commands, decoded)
	all := []Outcome{{Result: command.Result{Code: 5, Index: 9, Message: "m", Payload: []byte("p")}}, {err: command.Errorf(command.CodeQueueFull, "full")}}
	a := EncodeOutcomes(all)
	back, err := decodeOutcomes(a)
	require.NoError(t, err)
	require.Equal(t, all, back)
	for i := range b {
		_, err := DecodeCommands(b[:i])
		require.Error(t, err, "%d bytes", i)
	}
	for i := range a {
		_, err := decodeOutcomes(a[:i])
		require.Error(t, err, "%d bytes", i)
	}
	_, err = DecodeCommands(append(b, 0))
	require.ErrorIs(t, err, core.ErrWire)
}

func FuzzForwarding(f *testing.F) {
	f.Add(EncodeCommands([]command.Command{{Type: 10, Payload: []byte("x")}}))
	f.Add(EncodeOutcomes([]Outcome{{err: command.Errorf(command.CodeQueueFull, "full")}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		if c, err := DecodeCommands(b); err == nil {
			again, err := DecodeCommands(EncodeCommands(c))
			require.NoError(t, err)
			require.Equal(t, c, again)
		}
		_, _ = decodeOutcomes(b)
		_, _, _ = decodeTraced(b)
		_, _ = decodeWithLogins(b)
	})
}
