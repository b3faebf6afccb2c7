package notify

import (
	"bufio"
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzBrokerFrames checks that no frame comes of bytes that lack its end, and that no receipt is out of range.
func FuzzBrokerFrames(f *testing.F) {
	f.Add([]byte("CONNECTED\r\nversion:1.2\r\n\r\n\x00\nRECEIPT\nreceipt-id:7\n\n\x00"))
	f.Add([]byte("ERROR\nmessage:no\ncontent-length:3\n\na\x00b\x00"))
	f.Fuzz(func(t *testing.T, sent []byte) {
		c := &stompConn{r: bufio.NewReader(bytes.NewReader(sent))}
		for ends := bytes.Count(sent, []byte{0}); ; ends-- {
			frame, err := c.readFrame()
			if err != nil {
				return
			}
			require.Positive(t, ends)
			require.Contains(t, string(sent), frame.body+"\x00")
			require.LessOrEqual(t, len(frame.body), maxFrame)
			require.NotEmpty(t, frame.errorMessage())
			if i, found := frame.parseReceipt(10); found {
				require.True(t, i >= 0 && i < 10, i)
			}
		}
	})
}
