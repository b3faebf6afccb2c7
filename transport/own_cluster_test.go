package transport

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestConnectionEndsWithItsClusterID(t *testing.T) {
	a, b := open(t, Config{}, clusterA), open(t, Config{}, ClusterID{})
	c, err := a.dial(callTime(t), kindInternal, b.Addr().String(), "")
	require.NoError(t, err)
	b.SetCluster(clusterB)
	require.NoError(t, c.SetDeadline(time.Now().Add(guestIdle/2)))
	_, err = c.Read(make([]byte, 1))
	require.ErrorIs(t, err, io.EOF)
}
