package transport

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/test/kit/testdns"
)

func TestDialsWithoutDNS(t *testing.T) {
	dns := testdns.Start(t)
	var delay atomic.Int64
	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := timing.Sleep(ctx, time.Duration(delay.Load())); err != nil {
			return nil, err
		}
		return dns.Resolver().Dial(ctx, network, address)
	}}
	a, b := open(t, Config{Resolver: resolver, DialTimeout: time.Minute}, clusterA), open(t, Config{Name: "b@1"}, clusterA)
	_, port, err := net.SplitHostPort(b.Addr().String())
	require.NoError(t, err)
	meet := func(id string) error {
		_, failure := a.Meet(callTime(t), id, "b.dapple.test.:"+port)
		return failure
	}
	require.Error(t, meet("b@1"), "no address has worked yet")
	dns.SetHost("b.dapple.test", "127.0.0.1")
	require.NoError(t, meet("b@1"))

	dns.Break(true)
	require.NoError(t, meet("b@1"), "DNS fails")
	require.Error(t, meet(""), "any node could have the old address")
	delay.Store(int64(time.Hour))
	require.NoError(t, meet("b@1"), "DNS is silent")

	listener, err := net.Listen("tcp", "127.0.0.2:"+port)
	if err != nil {
		t.Skip("there is no second loopback address:", err)
	}
	open(t, Config{Name: "b@1", Listener: listener}, clusterA)
	b.Identify("c@1")
	dns.SetHost("b.dapple.test", "127.0.0.2")
	dns.Break(false)
	delay.Store(int64(2 * lookupPatience))
	require.NoError(t, meet("b@1"), "the member has moved, another one has its address, and DNS is slow")
	dns.Break(true)
	require.NoError(t, meet("b@1"), "the new address is remembered")
}
