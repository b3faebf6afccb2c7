package share

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// maxRead is how many collections and rules one census reads, and maxSteps how often it may pass a collection
	// that it has read. A census that reaches one of these accepts the DIDs that it has not counted.
	maxRead, maxSteps = 100_000, 2_000_000
	// maxBelow is how many collections a census visits below the DIDs that it is given, and maxFiles how many files.
	maxBelow, maxFiles = 5000, 2000
	// stepsPerRecord is how many steps take as long as reading a record.
	stepsPerRecord = 16
)

// Census checks that one account stays within RulesAbove and CollectionsAbove. It counts only the rules and
// collections of that account, so others cannot use up its share. It serves one command, after all of its changes.
type Census struct {
	view                       kv.View
	holder                     *account.Account
	rulesOn                    RuleCounter
	mostRules, mostCollections int

	nodes       map[kv.Ref]*node
	visited     map[kv.Ref]bool // on the way down
	round       int
	read, steps int
	below       map[command.DIDType]int // how many more children of containers and of datasets it may visit
}

// RuleCounter returns how many rules an account has on a DID itself, and how many rules it has read.
type RuleCounter func(ref kv.Ref, account uint32) (own, read int, err error)

// node is a DID with its parents.
type node struct {
	ref     kv.Ref
	loaded  bool
	kind    command.DIDType // 0 if the DID is gone
	own     bool
	rules   int
	parents []*node
	round   int // of the last count that has reached it
}

// NewCensus returns a census for an account, or nil if shares do not limit that account.
func NewCensus(v kv.View, name string, rulesOn RuleCounter) (*Census, error) {
	if limited, err := Applies(v, name); err != nil || !limited {
		return nil, err
	}
	holder, found, err := account.Find(v, name)
	if err != nil || !found {
		return nil, err
	}
	c := &Census{view: v, holder: holder, rulesOn: rulesOn, nodes: map[kv.Ref]*node{}, visited: map[kv.Ref]bool{}}
	c.below = map[command.DIDType]int{command.TypeContainer: maxBelow, command.TypeDataset: maxFiles}
	if c.mostRules, err = RulesAbove.In(v); err != nil {
		return nil, err
	}
	c.mostCollections, err = CollectionsAbove.In(v)
	return c, err
}

// Check returns CodeTooManyItems if the account has more than its share above one of the DIDs, or above a
// DID below them.
func (c *Census) Check(refs []kv.Ref) error {
	for i := 0; i < len(refs) && c.read < maxRead && c.steps < maxSteps; i++ {
		if c.visited[refs[i]] {
			continue
		}
		c.visited[refs[i]] = true
		n, before := c.node(refs[i]), c.steps
		if err := c.count(n); err != nil {
			return err
		}
		if err := kv.Spend(c.view, (c.steps-before)/stepsPerRecord); err != nil {
			return err
		}
		if c.below[n.kind] <= 0 {
			continue
		}
		err := did.ScanChildRefs(c.view, n.ref, func(child kv.Ref, _ command.DIDType) (bool, error) {
			refs = append(refs, child)
			c.below[n.kind]--
			return c.below[n.kind] > 0, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// count adds up what the account has on and above a DID.
func (c *Census) count(from *node) error {
	c.round++
	rules, collections := 0, 0
	for next := []*node{from}; len(next) > 0 && c.read < maxRead; {
		n := next[len(next)-1]
		next = next[:len(next)-1]
		if err := c.load(n); err != nil {
			return err
		}
		if rules += n.rules; rules > c.mostRules {
			return TooManyRules(c.holder.Name, from.ref, c.mostRules)
		}
		if n.own && n != from {
			collections++
		}
		if collections > c.mostCollections {
			return CollectionsAbove.Refuse(c.mostCollections, fmt.Sprintf("account %s would have too many collections above %s", c.holder.Name, from.ref.Name))
		}
		c.steps += 1 + len(n.parents)
		for _, parent := range n.parents {
			if parent.round != c.round {
				parent.round, next = c.round, append(next, parent)
			}
		}
	}
	return nil
}

// TooManyRules returns the refusal of RulesAbove.
func TooManyRules(holder string, ref kv.Ref, most int) error {
	return RulesAbove.Refuse(most, fmt.Sprintf("account %s would have too many rules on and above %s", holder, ref.Name))
}

func (c *Census) node(ref kv.Ref) *node {
	n := c.nodes[ref]
	if n == nil {
		n = &node{ref: ref}
		c.nodes[ref] = n
	}
	return n
}

func (c *Census) load(n *node) error {
	if n.loaded {
		return nil
	}
	n.loaded = true
	d, found, err := did.Load(c.view, n.ref)
	if err != nil || !found {
		return err
	}
	n.kind = d.Type
	if n.own, err = c.owns(n.ref, d); err != nil {
		return err
	}
	if d.Ruled {
		own, read, err := c.rulesOn(n.ref, c.holder.ID)
		if err != nil {
			return err
		}
		n.rules, c.read = own, c.read+read
	}
	return did.ScanParentRefs(c.view, n.ref, d, func(parent kv.Ref) (bool, error) {
		n.parents = append(n.parents, c.node(parent))
		c.read++
		return c.read < maxRead, nil
	})
}

// owns reports whether a DID counts for the account. The scope counts too, because a request can name another
// account as the owner of a new DID.
func (c *Census) owns(ref kv.Ref, d *did.DID) (bool, error) {
	if d.Account == c.holder.ID {
		return true, nil
	}
	name, err := kv.ScopeName(c.view, ref.Scope)
	if err != nil {
		return false, err
	}
	scope, err := account.GetScope(c.view, name)
	return err == nil && scope.Account == c.holder.Name, err
}
