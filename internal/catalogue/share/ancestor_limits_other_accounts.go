package share

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// A census counts one account's rules and collections among the ancestors of a DID, to enforce the limits on them.
// Any other account can add ancestors and rules too. The census skips most of these foreign records, which would
// otherwise slow down the owner's writes and leave the count incomplete. As a result, it misses the account's own
// rules and collections above a skipped collection. Those are still limited separately for each such collection.
const (
	// maxForeign is how many rules of other accounts, and collections in their scopes, a Census reads while it
	// counts one account's rules and collections above DIDs. Beyond that, it skips most such records.
	maxForeign = 1000
	// leastForeignRules is the number of other accounts' rules that are still read per DID, while looking for the
	// counted account's rules, after maxForeign records of other accounts have been read.
	leastForeignRules = 4
	// seekCost is the number of a DID's parent records that can be read in the time of one seek, which skips all
	// its remaining parents in a scope.
	seekCost = 4
)

// loadRules counts the account's rules on a DID.
func (c *Census) loadRules(n *node) error {
	own, foreign, err := c.rulesOn(n.ref, c.holder.ID, max(maxForeign-c.foreign, leastForeignRules))
	n.rules, c.foreign, c.read = own, c.foreign+foreign, c.read+foreign
	return err
}

// loadParents finds the parent collections of a DID. They are stored in the order of their scopes, so one seek can
// skip all parents in another account's scope that the count ignores. Most DIDs have few parents per scope, so it
// seeks only after it has read seekCost ignored parents in one scope.
func (c *Census) loadParents(n *node, d *did.DID) error {
	if len(d.Home) > 0 {
		home, err := kv.ParseRef(d.Home)
		if err == nil {
			_, err = c.addParent(n, home)
		}
		if err != nil {
			return err
		}
	}
	if c.ahead.LivesAlone(n.ref) {
		return nil
	}
	prefix := did.ParentsPrefix(n.ref)
	for from := prefix; from != nil; {
		low := from
		from = nil
		scope, passed := uint32(0), 0 // the scope being skipped, and the number of its parents seen so far
		err := c.tx.Scan(low, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
			parent, err := kv.ParseRef(key[len(prefix):])
			if err != nil {
				return false, err
			}
			switch {
			case passed == 0 || parent.Scope != scope:
				var added bool
				if added, err = c.addParent(n, parent); !added {
					scope, passed = parent.Scope, 1
				}
			case passed < seekCost:
				passed++
				c.read++
			default:
				if c.read += seekCost; c.read < maxRead {
					from = kv.AppendID(did.ParentsPrefix(n.ref), scope+1)
				}
				return false, nil
			}
			return c.read < maxRead, err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// addParent records a collection as a parent of the DID n, unless it is another account's collection that the
// count ignores (skipsParent).
func (c *Census) addParent(n *node, parent kv.Ref) (added bool, err error) {
	if skip, err := c.skipsParent(parent); err != nil || skip {
		return false, err
	}
	above := c.nodeOf(parent)
	// Only other accounts' collections count towards the limit on records read, at which counting stops. Otherwise
	// an account could create many collections to stop the count of its own ones early.
	if n.parents = append(n.parents, above); !above.own {
		c.read++
	}
	return true, nil
}

// skipsParent reports whether to ignore a parent collection when counting an account's rules and collections above
// a DID. It does so once maxForeign records of other accounts have been read, if the account does not own the
// parent, and neither owns its scope nor is known to use it.
func (c *Census) skipsParent(parent kv.Ref) (bool, error) {
	if c.nodes[parent] != nil || c.usedScopes[parent.Scope] || c.workScopes[parent.Scope] {
		return false, nil
	}
	if owned, err := c.ownsScope(parent.Scope); err != nil || owned {
		return false, err
	}
	if c.foreign++; c.foreign <= maxForeign {
		return false, nil
	}
	if c.read++; c.skipped[parent] {
		return true, nil
	}
	d, found, err := did.Load(c.tx, parent)
	if err != nil || !found {
		return false, err
	}
	if d.Account == c.holder.ID {
		c.workScopes[parent.Scope] = true
		return false, nil
	}
	c.skipped[parent] = true
	return true, nil
}

func (c *Census) ownsScope(id uint32) (bool, error) {
	if owned, known := c.ownedScopes[id]; known {
		return owned, nil
	}
	name, err := kv.ScopeName(c.tx, id)
	if err != nil {
		return false, err
	}
	scope, err := account.GetScope(c.tx, name)
	c.ownedScopes[id] = err == nil && scope.Account == c.holder.Name
	return c.ownedScopes[id], err
}
