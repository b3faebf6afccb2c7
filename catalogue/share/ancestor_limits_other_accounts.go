package share

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// A Census counts one account's rules and collections among the ancestors of a DID, to enforce the limits on them.
// Other accounts can add any number of ancestors and rules too. Reading them all would slow down this account's
// writes and leave the count incomplete. So the Census skips most of them.
//
// The price is that it misses whatever is above a skipped collection. If Alice's file is in Bob's dataset, which is
// in Alice's container, her container may not be counted for the file. What she puts above Bob's dataset is still
// limited separately.
const (
	// maxForeign keeps other accounts from making one account's limit check slow. After the check has read this
	// many of their rules and of the collections in their scopes, it skips most others.
	maxForeign = 1000
	// To find one account's rules on a DID, a Census must read past those of other accounts. leastForeignRules is
	// how many of those it still reads per DID once the budget maxForeign is used up.
	leastForeignRules = 4
	// seekCost is the cost of one seek in the store, measured in records read. It decides when seeking past a DID's
	// unwanted parents is cheaper than reading them.
	seekCost = 4
)

// loadRules counts the account's rules on a DID.
func (c *Census) loadRules(n *node) error {
	own, foreign, err := c.rulesOn(n.ref, c.holder.ID, max(maxForeign-c.foreign, leastForeignRules))
	n.rules, c.foreign, c.read = own, c.foreign+foreign, c.read+foreign
	kv.CountObjects(c.tx, foreign)
	return err
}

// loadParents finds the parent collections of a DID, except the ignored ones of other accounts. There may be many
// of those. Parents are stored in the order of their scopes, so one seek can skip the rest of a scope. Most DIDs
// have few parents per scope, so it seeks only after reading seekCost ignored parents in one scope.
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
	// The count gives up after maxRead records. The account's own collections are not charged to that budget, or it
	// could evade its limits by creating enough of them to stop the count early.
	if n.parents = append(n.parents, above); !above.own {
		c.read++
	}
	return true, nil
}

// skipsParent keeps other accounts' collections from slowing down the count of one account's rules and collections
// above a DID. It reports whether to ignore a parent collection. That requires all of these:
//   - maxForeign records of other accounts have already been read.
//   - The account owns neither the parent nor its scope.
//   - The account is not known to use that scope.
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
	kv.CountObjects(c.tx, 1)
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
