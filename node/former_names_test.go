package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFormerNamesReachTheSettings(t *testing.T) {
	c, err := Config{
		NodeID: "n", DataDir: t.TempDir(), HTTPAddr: "127.0.0.1:1", ClusterAddr: "127.0.0.1:2", Console: true,
		NoConsole: true, OIDCIssuers: map[string]string{"https://issuer.example": "rucio"},
		WriteTimeout: 1, IndexTimeout: 2, StreamTimeout: 3, QueryTimeout: 4, BodyTimeout: 5,
		MaxBody: 6, MaxBodiesInFlight: 7, MaxItems: 8, MaxConnections: 9,
		MaxConnectionsPerSource: 10, MaxLongReads: 11,
		PasswordMinLength: 12, ChangesHeartbeat: 13, ChangesReaders: 14, ChangesReadersPerAccount: 15, HeartbeatTimeout: 16,
		ElectionTimeout: 17, LeaseTimeout: 18, TokenLifetime: 19, LoginInterval: 20, LoginFailures: 21, IdempotencyWindow: 22,
		SnapshotInterval: 23, LogBytes: 24, MinFreeDisk: 25,
	}.withDefaults()
	require.NoError(t, err)
	for i, got := range []any{
		c.Limits.Write, c.Limits.Wait, c.Limits.Stall, c.Limits.Query, c.Limits.BodyTime,
		c.Limits.Body, c.Limits.BodiesInFlight, c.Limits.Items, c.Limits.Connections,
		c.Limits.ConnectionsPerSource, c.Limits.LongReads,
		c.Auth.PasswordLength, c.Changes.Heartbeat, c.Changes.Readers, c.Changes.ReadersPerAccount, c.Timing.Heartbeat,
		c.Timing.Election, c.Timing.Lease, c.Logins.TokenLifetime, c.Logins.LoginInterval, c.Logins.LoginFailures, c.Limits.IdempotencyWindow,
		c.Timing.SnapshotInterval, c.ClusterLimits.LogBytes, c.ClusterLimits.MinFreeDisk,
	} {
		require.EqualValues(t, int64(i+1), got)
	}
	require.False(t, c.Console)
	require.Equal(t, "rucio", c.Auth.OIDC["https://issuer.example"])

	plain := Config{Console: true}
	plain.Limits.Write = time.Minute
	plain.applyFormerNames()
	require.True(t, plain.Console)
	require.Equal(t, time.Minute, plain.Limits.Write)
}
