package subscription

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// Follow makes the rules that subscriptions want for the collections that the running command has made.
// The state machine calls it after each command that was not refused. It costs nothing if there is no
// new collection and no changed metadata. If there are many, CarryOut does the rest.
func Follow(tx changes.Tx, at kv.Stamp) error {
	if err := awaitComparison(tx, at, tx.Edits()); err != nil {
		return err
	}
	made := tx.Made()
	if len(made) == 0 {
		return nil
	}
	m, err := newMatching(tx, at)
	if err != nil {
		return err
	}
	return m.compareNew(made)
}

// matching compares collections with the active subscriptions within one command.
type matching struct {
	tx     changes.Tx
	at     kv.Stamp
	active []matcher
	names  kv.ScopeNames
	// left is the command's remaining work budget; see workAtOnce.
	left int
	// compared is the price of the comparisons of the current collection.
	compared int
	// queued is set if the collections come from a queue, where a comparison may have begun.
	queued bool
	// level9 and level10 are set if the cluster has reached these feature levels.
	level9, level10 bool
}

func newMatching(tx changes.Tx, at kv.Stamp) (*matching, error) {
	level, err := kv.FeatureLevel(tx)
	if err != nil {
		return nil, err
	}
	active, err := matchers(tx, at, level)
	return &matching{tx: tx, at: at, active: active, names: kv.ScopeNames{}, left: workAtOnce, level9: level >= kv.Level9, level10: level >= kv.Level10}, err
}

// compareNew makes the rules for new collections, for as many as one command may, and leaves the others
// to later ones.
func (m *matching) compareNew(made []kv.Ref) error {
	if len(m.active) == 0 {
		return nil
	}
	for _, ref := range made {
		if m.left <= 0 {
			m.tx.Put(waitingKey(ref), nil)
			if m.level10 { // an earlier collection with that name may have left one
				m.tx.Delete(resumeKey(waitingKey(ref)))
			}
			continue
		}
		if err := m.compare(ref, nil); err != nil {
			return err
		}
	}
	return nil
}

// compare makes the rules that subscriptions want for a collection. For an edited one, only those make
// any that would not have matched it before, unless it was marked as new.
func (m *matching) compare(ref kv.Ref, edited *edited) error {
	queued := waitingKey(ref)
	if edited != nil {
		queued = edited.key
	}
	rest, resumed, err := m.remaining(queued)
	if err != nil {
		return err
	}
	d, found, err := did.Load(m.tx, ref)
	if err != nil || !found || d.Hidden {
		return err
	}
	c, err := describe(m.tx, m.names, ref, d)
	if err != nil {
		return err
	}
	if edited != nil && edited.marked() && !resumed {
		if err := did.PutMetadata(m.tx, m.at, ref, d, []did.MetadataEntry{{Key: did.MetaIsNew, Value: "false"}}); err != nil {
			return err
		}
		did.Put(m.tx, ref, d)
	}
	return m.compareWith(rest, ref, c, edited, queued)
}

// compareWith compares a collection with some subscriptions. If it must pause, it puts the collection back under its key in a queue.
func (m *matching) compareWith(subscriptions []matcher, ref kv.Ref, c *collection, edited *edited, queued []byte) error {
	var before *collection
	if edited != nil && !edited.marked() {
		before = edited.before(c)
	}
	m.compared = 0
	for _, s := range subscriptions {
		if m.compared >= pausePrice {
			var record []byte
			if edited != nil {
				record = did.AppendMetadata(nil, edited.earlier)
			}
			m.tx.Put(queued, record)
			m.tx.Put(resumeKey(queued), s.position())
			m.left = 0
			return nil
		}
		m.left--
		if wanted, err := m.wants(s, ref, c, before); err != nil {
			return err
		} else if !wanted {
			continue
		}
		tried, err := m.addRules(s, ref)
		if err != nil {
			return err
		}
		m.left -= ruleWork * tried
	}
	return nil
}

// matcher is an active subscription with its filter.
type matcher struct {
	*Subscription
	filter *Filter
}

// matchers returns the active subscriptions, the most important first.
func matchers(v kv.View, at kv.Stamp, level uint64) (active []matcher, err error) {
	for s, err := range All(v) {
		if err != nil {
			return nil, err
		}
		if !s.Active(at.Time) {
			continue
		}
		var filter *Filter
		if level >= kv.Level10 { // before, nothing bounds the size of a compiled pattern
			filter, err = cachedFilter(s.Filter)
		} else {
			filter, err = ParseFilter(s.Filter, level >= kv.Level9)
		}
		if err != nil {
			return nil, err
		}
		active = append(active, matcher{s, filter})
	}
	slices.SortStableFunc(active, func(a, b matcher) int { return cmp.Compare(a.Priority, b.Priority) })
	return active, nil
}

func describe(v kv.View, names kv.ScopeNames, ref kv.Ref, d *did.DID) (*collection, error) {
	full, err := did.NameOf(v, names, ref)
	if err != nil {
		return nil, err
	}
	owner, err := did.OwnerOf(v, d)
	if err != nil {
		return nil, err
	}
	meta, err := did.LoadMetadata(v, ref, d)
	return &collection{scope: full.Scope, name: full.Name, account: owner, did: d, meta: meta}, err
}

// addRules makes the rules of a subscription for a collection, and returns how many it has tried to
// make. Failures are reported in the change feed, and the subscription keeps the last one.
func (m *matching) addRules(s matcher, ref kv.Ref) (tried int, err error) {
	problem := ""
	for i, wanted := range s.Wanted {
		o := &command.RuleOptions{}
		if err := proto.Unmarshal(wanted, o); err != nil {
			return 0, err
		}
		err, rules := s.complete(m.tx, o), 1
		if err == nil {
			rules, err = s.add(m.tx, m.at, ref, s.ruleID(m.at, ref, i), o, maxSplit-tried)
		}
		tried += rules
		if err == nil || m.level9 && command.CodeOf(err) == command.CodeDuplicateRule { // the rule is there
			continue
		}
		if command.CodeOf(err) == command.CodeInternal {
			return 0, err
		}
		m.noteFailure(s, ref, err)
		problem = err.Error()
	}
	if !m.level9 {
		return tried, nil
	}
	return tried, m.keepProblem(s.Subscription, ref, problem)
}

func (m *matching) noteFailure(s matcher, ref kv.Ref, failure error) {
	m.tx.Note(m.at, changes.Change{Kind: changes.SubscriptionFailed, Ref: ref, Key: s.Name, OwnerID: s.Account, Value: kv.JSONText(failure.Error())})
}

// maxProblem is the length in bytes of what a subscription keeps about a failure.
const maxProblem = 512

// keepProblem stores why a subscription could not make a rule for a collection, or that it has made all.
func (m *matching) keepProblem(s *Subscription, ref kv.Ref, problem string) error {
	if problem == "" && !s.Broken {
		return nil
	}
	s.Broken = problem != ""
	if s.Broken {
		name, err := did.NameOf(m.tx, m.names, ref)
		if err != nil {
			return err
		}
		text := fmt.Sprintf("%s:%s: %s", name.Scope, name.Name, problem)
		s.Problem = strings.ToValidUTF8(text[:min(len(text), maxProblem)], "")
	}
	m.tx.Put(key(s.Account, s.Name), AppendRecord(nil, s))
	return nil
}

// maxSplit is the maximum number of rules that a subscription with split_rule may create for one collection,
// since all other commands wait for them. The API limits replication_rules to the same number.
const maxSplit = 100

// add makes a rule with some options, or with split_rule one for each copy if there are at most room. It
// returns how many it has tried to make.
func (m *matcher) add(tx changes.Tx, at kv.Stamp, ref kv.Ref, id [16]byte, o *command.RuleOptions, room int) (tried int, err error) {
	if !m.filter.split {
		return 1, rule.AddFor(tx, at, ref, id, o, filesPerRule)
	}
	copies := int(o.Copies)
	if copies > room {
		return 1, command.Errorf(command.CodeTooManyItems, "split_rule: %d copies need as many rules, and a collection gets at most %d", copies, maxSplit)
	}
	return copies, rule.AddForCopies(tx, at, ref, id, o, filesPerRule)
}

// complete fills in what the rule does not say itself.
func (m *matcher) complete(v kv.View, o *command.RuleOptions) error {
	o.Subscription = m.IDString()
	o.Comment = cmp.Or(o.Comment, m.Comment)
	if o.Account == "" {
		owner, err := kv.AccountName(v, m.Account)
		if err != nil {
			return err
		}
		o.Account = owner
	}
	if o.Copies == 0 { // one at each RSE
		selected, err := rse.ResolveExpression(v, o.RseExpression)
		if err != nil {
			return err
		}
		o.Copies = uint32(len(selected))
	}
	return nil
}

// ruleID returns the id of a rule, the same on every node. The revision tells the rules of a collection from
// those of an earlier one with the same name, which may not all be gone.
func (m *matcher) ruleID(at kv.Stamp, ref kv.Ref, i int) [16]byte {
	sum := sha256.Sum256(kv.AppendNumber(kv.AppendNumber(kv.AppendRef0(m.ID[:], ref), uint64(i)), at.Revision))
	return [16]byte(sum[:16])
}
