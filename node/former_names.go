package node

// applyFormerNames supports the Config fields of release 0.1.0: it copies each one that is not zero to the field
// that has replaced it.
func (c *Config) applyFormerNames() {
	overrideIfSet(&c.Limits.Write, c.WriteTimeout)
	overrideIfSet(&c.Limits.Wait, c.IndexTimeout)
	overrideIfSet(&c.Limits.Stall, c.StreamTimeout)
	overrideIfSet(&c.Limits.Query, c.QueryTimeout)
	overrideIfSet(&c.Limits.BodyTime, c.BodyTimeout)
	overrideIfSet(&c.Limits.Body, c.MaxBody)
	overrideIfSet(&c.Limits.BodiesInFlight, c.MaxBodiesInFlight)
	overrideIfSet(&c.Limits.Items, c.MaxItems)
	overrideIfSet(&c.Limits.Connections, c.MaxConnections)
	overrideIfSet(&c.Limits.ConnectionsPerSource, c.MaxConnectionsPerSource)
	overrideIfSet(&c.Limits.LongReads, c.MaxLongReads)
	overrideIfSet(&c.Auth.PasswordLength, c.PasswordMinLength)
	overrideIfSet(&c.Changes.Heartbeat, c.ChangesHeartbeat)
	overrideIfSet(&c.Changes.Readers, c.ChangesReaders)
	overrideIfSet(&c.Changes.ReadersPerAccount, c.ChangesReadersPerAccount)
	overrideIfSet(&c.Timing.Heartbeat, c.HeartbeatTimeout)
	overrideIfSet(&c.Timing.Election, c.ElectionTimeout)
	overrideIfSet(&c.Timing.Lease, c.LeaseTimeout)
	overrideIfSet(&c.Timing.SnapshotInterval, c.SnapshotInterval)
	overrideIfSet(&c.Logins.TokenLifetime, c.TokenLifetime)
	overrideIfSet(&c.Logins.LoginInterval, c.LoginInterval)
	overrideIfSet(&c.Logins.LoginFailures, c.LoginFailures)
	overrideIfSet(&c.Limits.IdempotencyWindow, c.IdempotencyWindow)
	overrideIfSet(&c.ClusterLimits.LogBytes, c.LogBytes)
	overrideIfSet(&c.ClusterLimits.MinFreeDisk, c.MinFreeDisk)
	if c.OIDCIssuers != nil {
		c.Auth.OIDC = c.OIDCIssuers
	}
	c.Console = c.Console && !c.NoConsole
}

func overrideIfSet[T comparable](setting *T, value T) {
	var zero T
	if value != zero {
		*setting = value
	}
}
