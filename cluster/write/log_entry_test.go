package write

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

func TestEncodeEntriesSplits(t *testing.T) {
	noise := func(n int) []byte {
		b := make([]byte, n)
		r := rand.NewChaCha8([32]byte{})
		_, _ = r.Read(b)
		return b
	}
	command1 := func(payload []byte) command.Command {
		return command.Command{Type: command.TypeAddScope, Payload: payload}
	}
	c := Clock{}
	entries := encodeEntries(&c, []command.Command{
		command1([]byte("a")), command1(noise(3 << 20)), command1(noise(1 << 20)), command1(noise(3 << 19)), command1([]byte("b")),
	})
	count, failed := 0, 0
	var last int64
	for _, e := range entries {
		if e.err != nil {
			require.Equal(t, command.CodeTooLarge, e.err.Code)
			require.Equal(t, 1, count, "it is the second")
			failed++
		} else {
			decoded, err := command.DecodeEntry(e.data)
			require.NoError(t, err)
			require.Len(t, decoded.Commands, e.count)
			require.Greater(t, decoded.Time, last)
			last = decoded.Time
		}
		count += e.count
	}
	require.Equal(t, 5, count)
	require.Equal(t, 1, failed)
}

func TestClockNeverRepeats(t *testing.T) {
	c := Clock{last: time.Now().Add(time.Hour).UnixMicro()}
	a, b := c.nextStamp(), c.nextStamp()
	require.Greater(t, b, a)
	require.Greater(t, a, time.Now().UnixMicro())
}
