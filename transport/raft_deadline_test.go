package transport

import (
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A request may take many times Raft's deadline on a slow link, whether the sender sees its
// progress or a buffer takes all of it at once.
func TestLargeRequestOnSlowLink(t *testing.T) {
	const size, perSecond, limit = 2 << 20, 100 << 10, 5 * time.Second
	for _, buffered := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			go func() {
				for left := int64(size); left > 0; left -= perSecond {
					_, _ = io.CopyN(io.Discard, far, min(left, perSecond))
					if !buffered {
						time.Sleep(time.Second)
					}
				}
				if buffered {
					time.Sleep(size / perSecond * time.Second)
				}
				_, _ = far.Write([]byte("1"))
				_, _ = io.Copy(io.Discard, far)
			}()
			c := &raftDialled{Conn: near, lost: func() {}}
			defer c.Close()
			exchange := func(bytes int) error {
				require.NoError(t, c.SetWriteDeadline(time.Now().Add(limit)))
				_, err := c.Write(make([]byte, bytes))
				require.NoError(t, err)
				require.NoError(t, c.SetReadDeadline(time.Now().Add(limit)))
				_, err = c.Read(make([]byte, 1))
				return err
			}
			require.NoError(t, exchange(size))
			began := time.Now()
			require.ErrorIs(t, exchange(100), os.ErrDeadlineExceeded)
			require.Equal(t, limit, time.Since(began), "a small request gets no more time after a large one")
		})
	}
}
