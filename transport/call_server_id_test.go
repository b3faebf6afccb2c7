package transport

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// A call for one server never reaches another, and a stranger does not learn which server it has met.
func TestCallForAnotherServerIsNotSent(t *testing.T) {
	b := open(t, Config{Name: "b@1"}, clusterA)
	address := b.Addr().String()
	for cluster, says := range map[ClusterID]string{clusterA: "this node is b@1, not c@1", {}: "this node is another server, not c@1"} {
		a := open(t, Config{}, cluster)
		_, _, err := a.CallServer(callTime(t), "b@1", address, echo, nil)
		require.NoError(t, err)
		_, _, err = a.CallServer(callTime(t), "c@1", address, echo, nil)
		var lost *CallError
		require.ErrorAs(t, err, &lost)
		require.False(t, lost.Sent)
		require.ErrorContains(t, err, says)
		var refused *Refusal
		require.ErrorAs(t, err, &refused)
		require.True(t, refused.fromOtherServer())
	}

	a := open(t, Config{}, clusterA)
	_, _, err := a.CallServer(callTime(t), "b@1", address, echo, nil)
	require.NoError(t, err)
	b.Identify("b@2")
	_, _, err = a.CallServer(callTime(t), "b@1", address, echo, nil)
	require.Error(t, err, "a new incarnation answers on the connection of the old one")
}

// A peer that accepts a connection without naming itself may be another server.
func TestPeerThatConfirmsNoIDGetsNoCall(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	var echoes atomic.Int64
	serve := func(c net.Conn) {
		defer c.Close()
		readHello(c)
		writeHelloResponse(c, helloResponse{version: protocolVersion})
		for {
			q, err := readRequest(c, func() int { return 1 << 10 })
			if err != nil {
				return
			}
			if q.method == echo {
				echoes.Add(1)
			}
			writeReply(c, command.CodeOK, []byte("b@1"))
		}
	}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go serve(c)
		}
	}()
	a := open(t, Config{}, clusterA)
	_, _, err = a.CallServer(callTime(t), "b@1", l.Addr().String(), echo, nil)
	require.ErrorContains(t, err, "does not confirm that it is b@1")
	require.Zero(t, echoes.Load())
}

// gate is a Hook that lets one dial through for each value that it is sent.
type gate struct{ entered, pass chan struct{} }

func (g gate) Dial(ctx context.Context, _, _ string) error {
	g.entered <- struct{}{}
	select {
	case <-g.pass:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (gate) Wrap(_, _ string, c net.Conn) net.Conn { return c }

// A dial outlasts a caller that gives up, and the next call uses its connection.
func TestDialOutlastsItsCaller(t *testing.T) {
	g := gate{make(chan struct{}, 2), make(chan struct{}, 1)}
	a, b := open(t, Config{Hook: g, DialTimeout: time.Minute}, clusterA), open(t, Config{}, clusterA)
	address := b.Addr().String()
	ctx, cancel := context.WithCancel(t.Context())
	go func() { <-g.entered; cancel() }()
	_, _, err := a.Call(ctx, address, echo, nil)
	require.ErrorIs(t, err, context.Canceled)
	g.pass <- struct{}{}
	require.Eventually(t, func() bool { return a.pools.poolFor(address, 1).idleCount() == 1 }, time.Minute, time.Millisecond)
	_, _, err = a.Call(callTime(t), address, echo, nil)
	require.NoError(t, err)
}

// A caller whose dial has used up its time loses only its own connection. Otherwise its retries would
// keep the pool of a distant peer empty.
func TestFailureOnANewConnectionKeepsThePool(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	methods := testMethods()
	methods[wait] = Method{Name: "wait", Handle: func(served context.Context, _ []byte) (command.Code, []byte) {
		cancel()
		<-served.Done()
		return command.CodeDeadline, nil
	}}
	g := gate{make(chan struct{}, 2), make(chan struct{}, 2)}
	a, b := open(t, Config{Hook: g, DialTimeout: time.Minute}, clusterA), open(t, Config{Methods: methods}, clusterA)
	address := b.Addr().String()
	p := a.pools.poolFor(address, a.cfg.MaxPerPeer)
	failed := make(chan error)
	go func() {
		_, _, err := a.Call(ctx, address, wait, nil)
		failed <- err
	}()
	<-g.entered
	other, peer := net.Pipe() // of a call that ends during the dial
	defer peer.Close()
	require.NoError(t, p.reserveSlot(ctx))
	p.releaseConn(pooledConn{Conn: other}, 1)
	g.pass <- struct{}{}
	require.ErrorIs(t, <-failed, context.Canceled)
	require.Equal(t, 1, p.idleCount())
}
