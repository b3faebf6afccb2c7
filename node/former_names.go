package node

// applyFormerNames copies each non-zero Config field that has its name from release 0.1.0 to the setting that
// has replaced it.
func (c *Config) applyFormerNames() {
	override(&c.Limits.Write, c.WriteTimeout)
	override(&c.Limits.Wait, c.IndexTimeout)
	override(&c.Limits.Stall, c.StreamTimeout)
	override(&c.Limits.Query, c.QueryTimeout)
	override(&c.Limits.BodyTime, c.BodyTimeout)
	override(&c.Limits.Body, c.MaxBody)
	override(&c.Limits.BodiesInFlight, c.MaxBodiesInFlight)
	override(&c.Limits.Items, c.MaxItems)
	override(&c.Limits.Connections, c.MaxConnections)
	override(&c.Limits.ConnectionsPerSource, c.MaxConnectionsPerSource)
	override(&c.Limits.LongReads, c.MaxLongReads)
	override(&c.Auth.PasswordLength, c.PasswordMinLength)
	override(&c.Changes.Heartbeat, c.ChangesHeartbeat)
	override(&c.Changes.Readers, c.ChangesReaders)
	override(&c.Changes.ReadersPerAccount, c.ChangesReadersPerAccount)
	override(&c.Timing.Heartbeat, c.HeartbeatTimeout)
	override(&c.Timing.Election, c.ElectionTimeout)
	override(&c.Timing.Lease, c.LeaseTimeout)
	override(&c.Timing.SnapshotInterval, c.SnapshotInterval)
	override(&c.Logins.TokenLifetime, c.TokenLifetime)
	override(&c.Logins.LoginInterval, c.LoginInterval)
	override(&c.Logins.LoginFailures, c.LoginFailures)
	override(&c.Limits.IdempotencyWindow, c.IdempotencyWindow)
	override(&c.ClusterLimits.LogBytes, c.LogBytes)
	override(&c.ClusterLimits.MinFreeDisk, c.MinFreeDisk)
	if c.OIDCIssuers != nil {
		c.Auth.OIDC = c.OIDCIssuers
	}
	c.Console = c.Console && !c.NoConsole
}

func override[T comparable](setting *T, value T) {
	var zero T
	if value != zero {
		*setting = value
	}
}
