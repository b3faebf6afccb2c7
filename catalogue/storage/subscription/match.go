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
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// Follow creates the rules that subscriptions ask for on the collections that the running command has created.
// Collections whose metadata it has edited are queued, and so are new ones that exceed the command's work budget; a
// later CarryOutRules command compares those with the subscriptions. The state machine calls Follow after each
// command that was not refused.
func Follow(tx changes.Tx, at kv.Stamp) error {
	if err := queueEdited(tx, at, tx.Edits()); err != nil {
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
	// budget is the work that the running command may still spend on subscriptions. Once it is used up, the
	// remaining collections are queued for a later command.
	budget int
	// compared is the cost so far of evaluating the subscriptions' filters on the current collection, expressed as
	// an equivalent number of record reads.
	compared int
	// queued is set if the collections being compared come from the queue of postponed comparisons. An earlier
	// command may then have compared them with some of the subscriptions already.
	queued bool
	// level9 and level10 are set if the cluster has reached these feature levels.
	level9, level10 bool
}

func newMatching(tx changes.Tx, at kv.Stamp) (*matching, error) {
	level, err := kv.FeatureLevel(tx)
	if err != nil {
		return nil, err
	}
	active, err := activeMatchers(tx, at, level)
	return &matching{tx: tx, at: at, active: active, names: kv.ScopeNames{}, budget: workPerCommand, level9: level >= kv.Level9, level10: level >= kv.Level10}, err
}

// compareNew creates the rules for new collections until the budget is spent, and queues the remaining collections.
func (m *matching) compareNew(made []kv.Ref) error {
	if len(m.active) == 0 {
		return nil
	}
	for _, ref := range made {
		if m.budget <= 0 {
			m.tx.Put(waitingKey(ref), nil)
			// A deleted collection with the same name may have left a record of the subscription at which its
			// comparison had paused. Remove it, so that the new collection is compared with all subscriptions.
			if m.level10 {
				m.tx.Delete(resumeKey(waitingKey(ref)))
			}
			continue
		}
		if err := m.compareCollection(ref, nil); err != nil {
			return err
		}
	}
	return nil
}

// compareCollection creates the rules that matching subscriptions ask for on a collection. If the collection's
// metadata was edited, only subscriptions that did not match before the edit create rules, unless a client has set
// the metadata key is_new, which asks for a comparison with all subscriptions.
func (m *matching) compareCollection(ref kv.Ref, edited *editedCollection) error {
	queued := waitingKey(ref)
	if edited != nil {
		queued = edited.key
	}
	rest, resumed, err := m.remainingMatchers(queued)
	if err != nil {
		return err
	}
	d, found, err := did.Load(m.tx, ref)
	if err != nil || !found || d.Hidden {
		return err
	}
	c, err := loadCollection(m.tx, m.names, ref, d)
	if err != nil {
		return err
	}
	if edited != nil && edited.isMarkedNew() && !resumed {
		if err := did.PutMetadata(m.tx, m.at, ref, d, []did.MetadataEntry{{Key: did.MetaIsNew, Value: "false"}}); err != nil {
			return err
		}
		did.Put(m.tx, ref, d)
	}
	return m.compareWith(rest, ref, c, edited, queued)
}

// compareWith matches a collection against the filters of some subscriptions, and creates the rules that they ask
// for. If evaluating the filters has cost as much as pausePrice record reads, it pauses: it queues the collection
// under the store key queued, and records the subscription at which a later command resumes.
func (m *matching) compareWith(subscriptions []matcher, ref kv.Ref, c *collection, edited *editedCollection, queued []byte) error {
	var before *collection
	if edited != nil && !edited.isMarkedNew() {
		before = edited.beforeEdits(c)
	}
	m.compared = 0
	for _, s := range subscriptions {
		if m.compared >= pausePrice {
			var record []byte
			if edited != nil {
				record = did.AppendMetadata(nil, edited.earlier)
			}
			m.tx.Put(queued, record)
			m.tx.Put(resumeKey(queued), s.sortKey())
			m.budget = 0
			return nil
		}
		m.budget--
		if wanted, err := m.wantsRules(s, ref, c, before); err != nil {
			return err
		} else if !wanted {
			continue
		}
		tried, err := m.addRules(s, ref)
		if err != nil {
			return err
		}
		m.budget -= ruleWork * tried
	}
	return nil
}

// matcher is an active subscription with its filter.
type matcher struct {
	*Subscription
	filter *Filter
}

// activeMatchers returns the active subscriptions with their parsed filters, in order of priority.
func activeMatchers(v kv.View, at kv.Stamp, level uint64) (active []matcher, err error) {
	for s, err := range All(v) {
		if err != nil {
			return nil, err
		}
		if !s.Active(at.Time) {
			continue
		}
		var filter *Filter
		// Below feature level 10, filters are not cached, because nothing limits the size of their compiled patterns.
		if level >= kv.Level10 {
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

func loadCollection(v kv.View, names kv.ScopeNames, ref kv.Ref, d *did.DID) (*collection, error) {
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

// addRules creates a subscription's rules on a collection, and returns how many it attempted. Failures appear
// in the change feed, and the subscription stores the last one.
func (m *matching) addRules(s matcher, ref kv.Ref) (tried int, err error) {
	problem := ""
	for i, wanted := range s.Wanted {
		o := &command.RuleOptions{}
		if err := proto.Unmarshal(wanted, o); err != nil {
			return 0, err
		}
		err, rules := s.completeOptions(m.tx, o), 1
		if err == nil {
			rules, err = s.addRule(m.tx, m.at, ref, s.ruleID(m.at, ref, i), o, maxSplit-tried)
		}
		tried += rules
		// The rule was created, or an equal rule already exists.
		if err == nil || m.level9 && command.CodeOf(err) == command.CodeDuplicateRule {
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
	return tried, m.storeProblem(s.Subscription, ref, problem)
}

func (m *matching) noteFailure(s matcher, ref kv.Ref, failure error) {
	m.tx.Note(m.at, changes.Change{Kind: changes.SubscriptionFailed, Ref: ref, Key: s.Name, OwnerID: s.Account, Value: kv.JSONText(failure.Error())})
}

// maxProblem is the maximum length of Subscription.Problem in bytes.
const maxProblem = 512

// storeProblem marks a subscription as broken, and stores problem, the reason why it could not create a rule on a
// collection. If problem is "", it removes the mark.
func (m *matching) storeProblem(s *Subscription, ref kv.Ref, problem string) error {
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
	m.tx.Put(recordKey(s.Account, s.Name), AppendRecord(nil, s))
	return nil
}

// maxSplit is the maximum number of rules that a subscription may create for one collection if it has the option
// split_rule, which creates one rule per copy. All other commands wait while these rules are created. The API
// limits a subscription's list of rule templates (replication_rules) to the same number.
const maxSplit = 100

// addRule creates one of a subscription's rules on a collection. If the subscription's filter sets split_rule, it
// creates a separate rule for each copy instead, and fails if that needs more than room rules. It returns how many
// rules it attempted.
func (m *matcher) addRule(tx changes.Tx, at kv.Stamp, ref kv.Ref, id [16]byte, o *command.RuleOptions, room int) (tried int, err error) {
	if !m.filter.split {
		return 1, rule.AddFor(tx, at, ref, id, o, filesPerRule)
	}
	copies := int(o.Copies)
	if copies > room {
		return 1, command.Errorf(command.CodeTooManyItems, "split_rule: %d copies need as many rules, and a collection gets at most %d", copies, maxSplit)
	}
	return copies, rule.AddForCopies(tx, at, ref, id, o, filesPerRule)
}

// completeOptions fills in a rule's subscription id, and its default comment, account and number of copies.
func (m *matcher) completeOptions(v kv.View, o *command.RuleOptions) error {
	o.Subscription = m.IDString()
	o.Comment = cmp.Or(o.Comment, m.Comment)
	if o.Account == "" {
		owner, err := kv.AccountName(v, m.Account)
		if err != nil {
			return err
		}
		o.Account = owner
	}
	if o.Copies == 0 { // the default is one copy at each RSE that the expression selects
		selected, err := rse.ResolveExpression(v, o.RseExpression)
		if err != nil {
			return err
		}
		o.Copies = uint32(len(selected))
	}
	return nil
}

// ruleID derives the id of rule number i of a subscription on a collection, so that the id is the same on every
// node. The catalogue's current revision is hashed in as well, because a deleted collection with the same name may
// still have rules, whose ids must not be reused.
func (m *matcher) ruleID(at kv.Stamp, ref kv.Ref, i int) [16]byte {
	sum := sha256.Sum256(kv.AppendNumber(kv.AppendNumber(kv.AppendRef0(m.ID[:], ref), uint64(i)), at.Revision))
	return [16]byte(sum[:16])
}
