package share

import (
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// maxRead and maxSteps bound the work of a Census, which counts an account's rules and collections above DIDs.
	// maxRead is the maximum number of collections and rules of other accounts that it reads. maxSteps limits its
	// visits to collections that it has already read. A Census that reaches either bound is incomplete.
	maxRead, maxSteps = 100_000, 2_000_000
	// Attaching a collection, or adding a rule to it, also affects every DID below it, so those DIDs are checked
	// against the account's limits too. maxFiles is the most files that one command checks in this way. The most
	// collections that it checks is half of the limit CollectionsAbove.
	maxFiles = 2000
	day      = 24 * 3600 * second
	// stepsPerRecord is the number of in-memory steps through the DID graph that take as long as reading one
	// record.
	stepsPerRecord = 16
)

// Census stops one account from piling up rules and collections above a DID, which would slow down commands on that
// DID. "Above" means among its ancestors: a file in a dataset in a container has two collections above it. The
// limits are RulesAbove and CollectionsAbove.
//
// A Census counts only the rules and collections of that account, so other accounts cannot use up its allowance.
// Use one Census per command, after all of the command's changes.
type Census struct {
	tx                         changes.Tx
	holder                     *account.Account
	rulesOn                    RuleCounter
	mostRules, mostCollections int
	// These sets of scopes help to decide which collections count towards the account's limits, and which can be
	// skipped. usedScopes has the scopes of the collections to which the command attaches DIDs. ownedScopes caches
	// whether the account owns a scope. workScopes has the scopes in which one of its collections was found.
	usedScopes, ownedScopes, workScopes map[uint32]bool

	ahead         did.Ancestors // caches which of the checked DIDs have only one parent, as found by one scan
	nodes         map[kv.Ref]*node
	skipped       map[kv.Ref]bool // other accounts' parent collections that are ignored, because too many have been read
	next, reached []*node         // reused by each walk up the DID graph: the DIDs still to visit, and those visited
	round         int
	read, steps   int
	foreign       int                     // number of other accounts' rules and collections read so far; bounded by maxForeign
	below         map[command.DIDType]int // by parent type: how many more child DIDs may be checked against the account's limits
}

// RuleCounter returns how many rules an account has directly on a DID, and how many rules of other accounts it has
// read. It stops after mostOthers rules of other accounts.
type RuleCounter func(ref kv.Ref, account uint32, mostOthers int) (own, others int, err error)

// node is a DID, with links to its parent collections, in the in-memory graph that a Census walks to count an
// account's rules and collections above DIDs.
type node struct {
	ref     kv.Ref
	loaded  bool
	visited bool            // the walk down the DID graph (checkDescendants) has visited this DID
	kind    command.DIDType // file, dataset or container; 0 if the DID no longer exists
	own     bool
	rules   int
	parents []*node
	round   int // the number of the last walk up the DID graph (countAbove) that reached this DID
}

// NewCensus returns a Census for an account. It returns nil if the per-account limits do not apply, for example to
// an admin (see Applies).
func NewCensus(v changes.Tx, name string, rulesOn RuleCounter) (*Census, error) {
	if limited, err := Applies(v, name); err != nil || !limited {
		return nil, err
	}
	holder, found, err := account.Find(v, name)
	if err != nil || !found {
		return nil, err
	}
	c := &Census{tx: v, holder: holder, rulesOn: rulesOn, ahead: did.Ancestors{View: v}, nodes: map[kv.Ref]*node{}, skipped: map[kv.Ref]bool{}}
	c.usedScopes, c.ownedScopes, c.workScopes = map[uint32]bool{}, map[uint32]bool{}, map[uint32]bool{}
	if c.mostRules, err = RulesAbove.In(v); err != nil {
		return nil, err
	}
	c.mostCollections, err = CollectionsAbove.In(v)
	c.below = map[command.DIDType]int{command.TypeContainer: (c.mostCollections + 1) / 2, command.TypeDataset: maxFiles}
	return c, err
}

// UseScope records that the command has attached DIDs to a collection in a scope. If the account owns that scope,
// other accounts' collections in it then count towards the account's limits. Call it before Check.
func (c *Census) UseScope(scope uint32) { c.usedScopes[scope] = true }

// Check returns CodeTooManyItems if the account has too many rules or collections above one of the DIDs in refs,
// or above one of their descendants. now is the log time.
func (c *Census) Check(refs []kv.Ref, now int64) error {
	if err := c.lookAhead(refs); err != nil {
		return err
	}
	named := make([]*node, len(refs))
	for i, ref := range refs {
		named[i] = c.nodeOf(ref)
	}
	all, err := c.countAbove(named...)
	if err != nil {
		return err
	}
	// To avoid a separate count for each DID in refs, compute one upper bound for all of them. Start with
	// everything above any of them. Then add the account's collections in refs, because one may contain another.
	most := all
	for _, n := range named {
		if n.own && n.kind != command.TypeFile {
			most.collections++
		}
	}
	complete, err := c.checkDescendants(refs, c.checkTally(most, refs[0]) == nil)
	if err != nil || complete {
		return err
	}
	if err := c.checkTally(all, refs[0]); err != nil {
		return err
	}
	if !slices.ContainsFunc(named, func(n *node) bool { return n.kind == command.TypeContainer }) {
		return nil
	}
	if err := c.allowUnchecked(RulesAbove, c.mostRules, all.rules, now); err != nil {
		return err
	}
	return c.allowUnchecked(CollectionsAbove, c.mostCollections, all.collections, now)
}

// lookAhead finds out in one scan which DIDs of a bulk request have several parents. That avoids a separate scan
// for the parents of each DID.
func (c *Census) lookAhead(refs []kv.Ref) error {
	if len(refs) < 2 {
		return nil
	}
	children := make([]did.ChildRef, len(refs))
	for i, ref := range slices.SortedFunc(slices.Values(refs), did.CompareRefs) {
		children[i].Ref = ref
	}
	return c.ahead.LookAhead(children)
}

// checkDescendants checks the account's limits for the DIDs below refs, because a rule or collection above a DID is
// also above all its contents. It checks refs too, unless pass says that they are known to be within the limits.
//
// The walk is bounded, and complete reports whether it reached every collection. It may miss files, because a
// separate limit applies when a rule locks a file.
func (c *Census) checkDescendants(refs []kv.Ref, pass bool) (complete bool, err error) {
	complete = true
	for i, named := 0, len(refs); i < len(refs); i++ {
		if c.read >= maxRead || c.steps >= maxSteps {
			return false, nil
		}
		n := c.nodeOf(refs[i])
		if n.visited {
			continue
		}
		if n.visited = true; i >= named || !pass {
			above, err := c.countAbove(n)
			if err == nil {
				err = c.checkTally(above, n.ref)
			}
			if err != nil {
				return false, err
			}
		}
		if n.kind != command.TypeContainer && c.below[n.kind] <= 0 {
			continue
		}
		err := did.ScanChildRefs(c.tx, n.ref, func(child kv.Ref, _ command.DIDType) (bool, error) {
			if c.below[n.kind]--; c.below[n.kind] < 0 {
				complete = complete && n.kind != command.TypeContainer
				return false, nil
			}
			refs = append(refs, child)
			return true, nil
		})
		if err != nil {
			return false, err
		}
	}
	return complete, nil
}

// allowUnchecked rations the commands on containers that are too large to check fully against the per-account limit
// l. The account may put up to most rules or collections per day above such containers, and this command uses n of
// them. It returns an error if that allowance is used up.
//
// The allowance refills continuously: with most = 1000, a command with n = 250 is paid off after 6 hours. The
// stored value is the log time at which the allowance is full again.
func (c *Census) allowUnchecked(l Limit, most, n int, now int64) error {
	if n == 0 {
		return nil
	}
	name := fmt.Sprint("unchecked/", l.name, "/", c.holder.ID)
	stored, err := kv.SystemCount(c.tx, name)
	if err != nil {
		return err
	}
	owed := int64(stored) - now
	// owed is the time until the account's allowance is full again. That takes at most a day, so a larger value
	// means that log time was set back.
	if owed < 0 || owed > day {
		owed = 0
	}
	if owed += int64(n) * day / int64(most); owed > day {
		return l.Refuse(most, fmt.Sprintf("account %s has put too much above very large containers within a day: name fewer containers at once, or try again later", c.holder.Name))
	}
	kv.PutSystemCount(c.tx, name, uint64(now+owed))
	return nil
}

// tally counts an account's rules and collections on and above some DIDs.
type tally struct{ rules, collections int }

// checkTally returns an error if a tally exceeds the limit on rules or on collections.
func (c *Census) checkTally(t tally, ref kv.Ref) error {
	switch {
	case t.rules > c.mostRules:
		return TooManyRules(c.holder.Name, ref, c.mostRules)
	case t.collections > c.mostCollections:
		return CollectionsAbove.Refuse(c.mostCollections, fmt.Sprintf("account %s would have too many collections above %s", c.holder.Name, ref.Name))
	default:
		return nil
	}
}

// countAbove counts the account's rules and collections on and above the given DIDs, each once. It stops as soon
// as a count exceeds its limit.
func (c *Census) countAbove(from ...*node) (t tally, err error) {
	c.round++
	c.reached = c.reached[:0]
	before := c.steps
	for _, start := range from {
		if start.round == c.round {
			continue
		}
		start.round = c.round
		for c.next = append(c.next[:0], start); len(c.next) > 0 && c.read < maxRead && t.rules <= c.mostRules && t.collections <= c.mostCollections; {
			n := c.next[len(c.next)-1]
			c.next = c.next[:len(c.next)-1]
			if err := c.loadNode(n); err != nil {
				return t, err
			}
			if t.rules += n.rules; n.own && n != start {
				t.collections++
			}
			c.steps += 1 + len(n.parents)
			if n.kind != command.TypeFile {
				c.reached = append(c.reached, n)
			}
			for _, parent := range n.parents {
				if parent.round != c.round {
					parent.round, c.next = c.round, append(c.next, parent)
				}
			}
		}
	}
	t.collections = max(t.collections, (c.ownAttachments()+1)/2)
	return t, kv.Spend(c.tx, (c.steps-before)/stepsPerRecord)
}

// ownAttachments counts attachments (child-to-parent links), so that an account cannot slow down commands by
// linking a few collections densely. Every command that walks up from a DID must read all these links. So two links
// count as one collection in the limit CollectionsAbove.
//
// It counts only the links that the last countAbove saw, and whose parent counts as the account's collection.
func (c *Census) ownAttachments() (n int) {
	for _, child := range c.reached {
		for _, parent := range child.parents {
			if parent.own {
				n++
			}
		}
	}
	return n
}

// TooManyRules returns the error for an account that would exceed the limit RulesAbove at a DID.
func TooManyRules(holder string, ref kv.Ref, most int) error {
	return RulesAbove.Refuse(most, fmt.Sprintf("account %s would have too many rules on and above %s", holder, ref.Name))
}

func (c *Census) nodeOf(ref kv.Ref) *node {
	n := c.nodes[ref]
	if n == nil {
		n = &node{ref: ref}
		c.nodes[ref] = n
	}
	return n
}

func (c *Census) loadNode(n *node) error {
	if n.loaded {
		return nil
	}
	n.loaded = true
	d, found, err := did.Load(c.tx, n.ref)
	if err != nil || !found {
		return err
	}
	n.kind = d.Type
	if n.own, err = c.countsForAccount(n.ref, d); err != nil {
		return err
	}
	if n.own && n.kind != command.TypeFile {
		c.workScopes[n.ref.Scope] = true
	}
	if d.Ruled {
		if err := c.loadRules(n); err != nil {
			return err
		}
	}
	err = c.loadParents(n, d)
	kv.CountObjects(c.tx, max(len(n.parents), 1)+n.rules)
	return err
}

// countsForAccount reports whether a DID counts towards the account's limit on the collections above a DID. The
// account's own DIDs always count.
//
// An account can also attach to other accounts' collections in a scope that it owns, so those count too. But it can
// be given a scope without its consent. So they count only if this command attaches to a collection in that scope.
func (c *Census) countsForAccount(ref kv.Ref, d *did.DID) (bool, error) {
	if d.Account == c.holder.ID {
		return true, nil
	}
	if !c.usedScopes[ref.Scope] {
		return false, nil
	}
	return c.ownsScope(ref.Scope)
}
