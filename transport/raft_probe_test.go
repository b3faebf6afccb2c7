package transport

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

// The states of the connections from a probed server.
const ended, silent = true, false

// blackHole is a network that loses every dial.
type blackHole struct{ Hook }

func (blackHole) Dial(ctx context.Context, _, _ string) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestProbeOfADeadServer(t *testing.T) {
	const short = 50 * time.Millisecond
	proxy, err := net.Listen("tcp", "127.0.0.1:0") // only the kernel accepts connections
	require.NoError(t, err)
	address := proxy.Addr().String()

	cutOff := open(t, Config{Hook: blackHole{}}, clusterA).OpenRaft("a", "", ignoreLoss)
	require.True(t, cutOff.Probe(t.Context(), "b", address, silent, short)(), "a dead host")
	require.True(t, cutOff.Probe(t.Context(), "b", address, ended, short)(), "a vanished address")
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	require.False(t, cutOff.Probe(cancelled, "b", address, ended, short)(), "an unfinished probe proves nothing")

	layer := open(t, Config{}, clusterA).OpenRaft("a", "", ignoreLoss)
	require.True(t, layer.Probe(t.Context(), "b", address, ended, short)(), "a proxy without a server")
	require.NoError(t, proxy.Close())
	require.True(t, layer.Probe(callTime(t), "b", address, ended, time.Hour)(), "a closed port needs no wait")
}

func TestProbeOfAPausedServer(t *testing.T) {
	var log bytes.Buffer // read when the transport has closed
	key := newKey(t)
	b, err := New(Config{
		Listen: "127.0.0.1:0", Key: keyFile(t, key), HandshakeTimeout: time.Minute,
		Logger: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	})
	require.NoError(t, err)
	defer b.Close()
	b.SetCluster(clusterA)
	b.OpenRaft("b", "", ignoreLoss)
	a := open(t, Config{Key: keyFile(t, key), DialTimeout: time.Minute}, clusterA)
	layer := a.OpenRaft("a", "", ignoreLoss)

	hostIsDead := layer.Probe(t.Context(), "b", b.Addr().String(), silent, 50*time.Millisecond)
	require.Eventually(t, func() bool { return !hostIsDead() }, time.Minute, time.Millisecond)
	processIsDead := layer.Probe(t.Context(), "b", b.Addr().String(), ended, 50*time.Millisecond)
	require.True(t, processIsDead())

	b.Start()
	require.Eventually(t, func() bool { return !processIsDead() }, time.Minute, time.Millisecond, "a late response ends the suspicion")
	require.Eventually(t, func() bool { return testutil.ToFloat64(a.metrics.outbound) == 0 }, time.Minute, time.Millisecond)
	require.Zero(t, testutil.CollectAndCount(b.metrics.refused))
	require.NoError(t, b.Close())
	require.Empty(t, log.String())
}

func TestShortConnectionEndsASuspicionForGood(t *testing.T) {
	layer := open(t, Config{Hook: blackHole{}}, clusterA).OpenRaft("a", "", ignoreLoss)
	for range 2 {
		isDead := layer.Probe(t.Context(), "b", "", ended, 5*time.Millisecond)
		require.True(t, isDead())
		c, _ := net.Pipe()
		require.NoError(t, layer.countConn(c, "b").Close())
		require.False(t, layer.IsConnected("b"))
		require.False(t, isDead())
	}
}
