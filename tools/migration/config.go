package migration

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
)

// Config says what to copy from where. Source and Target are required.
type Config struct {
	// Source is only read. Target is a Dapple or a Rucio, and its client must be logged in as root or an admin.
	Source, Target *client.Client
	// Scopes selects the scopes whose DIDs and rules are copied, or all if it is nil. The source must have each of them.
	Scopes []string
	// Clients is the number of batches compared concurrently, from 1 to 64. The default is 4.
	Clients int
	// MaxDelete is the maximum number of items that Copy removes from the target because the source no longer has
	// them. If there are more, it removes none. If the target is Rucio, MaxDelete also limits the stored files that
	// Rucio's deletion daemon (the reaper) deletes at once as a result of the migration.
	MaxDelete int
	// FixedMetadata copies only the built-in metadata keys of files. Rucio reads user-defined keys much more slowly.
	FixedMetadata bool
	// UnlockedAsCache gives a tombstone to each available replica that no rule locks, so that movers delete it when
	// they need space. It is for a copy from Rucio's API, which does not report tombstones.
	UnlockedAsCache bool
	// Reaping, if set, is called once if the target is Rucio, with the files that Rucio will delete from storage as
	// a result of the migration. The call comes before any rule is deleted or any tombstone is set there.
	Reaping func(Reaping)
	// Differs, if set, is called with each difference, one at a time.
	Differs func(Difference)
	// Refused, if set, is called with each item that the target refused, one at a time.
	Refused func(Refusal)
	// Progress, if set, is called with the kind of items that the migration is working on, and the total number of
	// items compared so far. The calls are never concurrent.
	Progress func(stage string, compared int64)
}

// ErrConfig is returned, wrapped, if the Config of a migration is invalid.
var ErrConfig = errors.New("wrong setting")

const maxClients = 64

func (c Config) withDefaults() (Config, error) {
	c.Clients = cmp.Or(c.Clients, 4)
	switch {
	case c.Source == nil || c.Target == nil:
		return c, fmt.Errorf("%w: source and target are required", ErrConfig)
	case c.Clients < 1 || c.Clients > maxClients:
		return c, fmt.Errorf("%w: clients must be 1 to %d, not %d", ErrConfig, maxClients, c.Clients)
	case c.UnlockedAsCache && len(c.Scopes) > 0:
		return c, fmt.Errorf("%w: unlocked replicas become a cache only if all scopes are copied: rules of other scopes may lock them", ErrConfig)
	case c.MaxDelete < 0:
		return c, fmt.Errorf("%w: the number of items to delete must not be negative", ErrConfig)
	}
	// A stale source would make the target lose items, and a stale read of either could hide a difference.
	fresh := client.Reads{Level: client.Linearizable}
	c.Source, c.Target = c.Source.Reading(fresh), c.Target.Reading(fresh)
	return c, nil
}
