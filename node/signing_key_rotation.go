package node

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"
	"uuid"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
)

// keyRotation holds the settings for rotating the keys that sign tokens.
type keyRotation struct {
	age      time.Duration // age at which a signing key is replaced; 0 disables rotation
	lifetime time.Duration // lifetime of a token
}

// retirement is the number of token lifetimes for which a key is kept after it has stopped signing.
// One is not enough, because a lagging node may still sign with the key, and a node may have a longer
// token lifetime than the leader.
const retirement = 2

// planChanges returns whether to add a new key, and which keys to delete. keys are in the order of their
// creation.
func (r keyRotation) planChanges(keys []account.SigningKey, now time.Time) (add bool, remove []string) {
	for i, key := range keys {
		if i == len(keys)-1 {
			add = now.Sub(time.UnixMicro(key.Created)) >= r.age
			break
		}
		if stopped := time.UnixMicro(keys[i+1].Created); now.Sub(stopped) >= retirement*r.lifetime {
			remove = append(remove, key.ID)
		}
	}
	return add, remove
}

// rotateKeys adds a new signing key if the newest one is too old, and deletes the keys whose tokens have all
// expired. It deletes a key in root's name, with the same command that an API request by root would use.
func (n *Node) rotateKeys(ctx context.Context, rotation keyRotation) error {
	if rotation.age == 0 {
		return nil
	}
	rotation.age = max(rotation.age, rotation.lifetime) // faster rotation would keep many keys valid at once
	keys, err := n.readState(account.SigningKeys)
	if err != nil {
		return err
	}
	add, remove := rotation.planChanges(keys, n.cluster.Now())
	if add {
		id, seed := uuid.NewV4().String(), make([]byte, 32)
		if _, err := rand.Read(seed); err != nil {
			return err
		}
		if err := n.proposeOwn(ctx, command.TypeAddSigningKey, &command.AddSigningKey{Id: id, Seed: seed}); err != nil {
			return err
		}
		n.logger.Info("a new key signs tokens", "key", id)
	}
	for _, id := range remove {
		if _, err := n.proposeAs(ctx, account.Root, command.TypeDeleteSigningKey, &command.DeleteSigningKey{Id: id}); err != nil {
			return fmt.Errorf("key %s: %w", id, err)
		}
		n.logger.Info("a signing key was deleted: all tokens that it has signed are over", "key", id)
	}
	return nil
}
