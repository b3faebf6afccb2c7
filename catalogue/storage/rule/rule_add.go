package rule

import (
	"cmp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// defaultActivity is the activity of a rule for which the client names none.
	defaultActivity = "User Subscriptions"
	// attributeNoApproval is the RSE attribute that forbids rules which ask for approval.
	attributeNoApproval = "block_manual_approval"
	second              = 1_000_000 // microseconds
)

// Add executes command.AddRules: it atomically creates a rule for each DID, and returns the ids of the rules. Each rule
// locks files at once, up to a budget. The leader locks the rest of a large collection with CarryOutRules.
//
// Add may refuse after it has written, because each rule uses up quota that the next may need. The state
// machine then rolls the command back.
func Add(tx changes.Tx, at kv.Stamp, c *command.AddRules) ([]byte, error) {
	if err := addWithSharedCaches(tx, at, c, newSizeWork(), map[string][]*rse.RSE{}); err != nil {
		return nil, err
	}
	return c.Ids, nil
}

// addWithSharedCaches creates the rules of c. All calls for one command share sums, the work limit for computing the
// sizes of collections, and selections, the cache of evaluated RSE expressions.
func addWithSharedCaches(tx changes.Tx, at kv.Stamp, c *command.AddRules, sums *did.WorkLimit, selections map[string][]*rse.RSE) error {
	s, err := newSettler(tx, at, clientFileBudget)
	if err != nil {
		return err
	}
	s.strict, s.sizeWork, s.selector.selections = true, sums, selections
	refs, err := s.addRules(c)
	if err == nil {
		err = s.finish()
	}
	if err != nil {
		return err
	}
	return checkShareAbove(tx, at, cmp.Or(c.GetOptions().GetAccount(), at.Issuer), refs)
}

// AddWithDIDs executes command.AddDIDsWithRules: it creates collections and rules for them, all or none. It may
// return an error after it has written to tx. The state machine then rolls the command back.
func AddWithDIDs(tx changes.Tx, at kv.Stamp, c *command.AddDIDsWithRules) ([]byte, error) {
	dids := c.Dids
	if dids == nil {
		dids = &command.AddDIDs{}
	}
	report, err := catalogue.AddDIDs(tx, at, dids)
	if err != nil {
		return nil, err
	}
	// Update the locks of existing rules for the DIDs that were just attached. Do that before the new rules are
	// created, so that these attachments affect only rules that existed before this command.
	if err := Follow(tx, at); err != nil {
		return nil, err
	}
	sums, selections := newSizeWork(), map[string][]*rse.RSE{}
	for _, rules := range c.Rules {
		if err := addWithSharedCaches(tx, at, rules, sums, selections); err != nil {
			return nil, err
		}
	}
	return report, nil
}

// addRules creates the rules of a command, and returns their DIDs.
func (s *settler) addRules(c *command.AddRules) (refs []kv.Ref, err error) {
	o := c.Options
	if o == nil {
		o = &command.RuleOptions{}
	}
	holder, err := s.findAccount(cmp.Or(o.Account, s.at.Issuer))
	if err != nil {
		return nil, err
	}
	action := account.ActionAddRule
	if o.Locked {
		action = account.ActionAddLockedRule
	}
	if err := account.Authorize(s.tx, s.at.Issuer, action, holder.Name); err != nil {
		return nil, err
	}
	var model *Rule
	var chooser *chooser
	if c.Imported {
		model, err = s.importedModel(holder.ID, o)
	} else {
		model, chooser, err = s.checkedModel(holder.ID, o)
	}
	if err != nil {
		return nil, err
	}
	if len(c.Ids) != len(model.ID)*len(c.Dids) {
		return nil, command.Errorf(command.CodeInvalidValue, "%d data identifiers need as many ids of 16 bytes", len(c.Dids))
	}
	for i, name := range c.Dids {
		r := *model
		copy(r.ID[:], c.Ids[i*len(r.ID):])
		ref, d, err := s.findRuleDID(name)
		if err != nil {
			return nil, err
		}
		if err := s.addRuleOn(ref, d, &r, chooser); err != nil {
			return nil, err
		}
		refs = append(refs, ref)
	}
	return refs, nil
}

// findAccount returns the active account with a name. If the name is not a valid account name, the error is CodeInvalidObject.
func (s *settler) findAccount(name string) (*account.Account, error) {
	holder, err := account.GetActive(s.tx, name)
	if command.CodeOf(err) != command.CodeAccountNotFound {
		return holder, err
	}
	schema, failure := names.SchemaOf(s.tx)
	if failure != nil {
		return nil, failure
	}
	return nil, cmp.Or(schema.CheckAccount(name), err)
}

// uncheckedModel validates the options of a rule. It returns a template for new rules, without a DID or id, and the
// chooser of their RSEs. Unlike checkedModel, it does not check permissions.
func (s *settler) uncheckedModel(holder uint32, o *command.RuleOptions) (*Rule, *chooser, error) {
	if o.Copies == 0 {
		return nil, nil, command.Errorf(command.CodeInvalidValueForKey, "The number of copies for a replication rule should be greater than 0.")
	}
	r := newRule(s.at, holder, o)
	if err := r.checkTexts(); err != nil {
		return nil, nil, err
	}
	selected, err := s.selector.checkRSEs(r, o)
	if err != nil {
		return nil, nil, err
	}
	c, err := s.selector.newChooser(r, selected)
	return r, c, err
}

// findRuleDID returns the DID on which a new rule is created. If the named file has no replicas and exists only
// inside archive files, such as zip files, it returns the first archive that contains the file.
func (s *settler) findRuleDID(name *command.DIDName) (kv.Ref, *did.DID, error) {
	ref, d, err := did.Find(s.tx, name.Scope, name.Name)
	if err != nil || !d.Constituent || len(d.Replicas) > 0 {
		return ref, d, err
	}
	err = did.ScanArchiveRefs(s.tx, ref, func(archive kv.Ref) (bool, error) {
		ref = archive
		return false, nil
	})
	if err == nil {
		d, err = did.MustLoad(s.tx, ref)
	}
	return ref, d, err
}

// newRule returns a rule with the given options and without a DID.
func newRule(at kv.Stamp, holder uint32, o *command.RuleOptions) *Rule {
	r := &Rule{
		Account: holder, State: command.RuleReplicating, Grouping: command.RuleGrouping(o.Grouping), Notification: byte(o.Notification),
		Locked: o.Locked, PurgeReplicas: o.PurgeReplicas, IgnoreAvailability: o.IgnoreAvailability, IgnoreAccountLimit: o.IgnoreAccountLimit,
		SplitContainer: o.SplitContainer, Created: at.Time, Updated: at.Time, Copies: o.Copies, Priority: o.Priority,
		Expression: o.RseExpression, SourceExpression: o.SourceExpression, Weight: o.Weight, Activity: cmp.Or(o.Activity, defaultActivity),
		Comment: o.Comment, Meta: o.Meta, Subscription: o.Subscription,
	}
	r.Grouping = cmp.Or(r.Grouping, command.GroupDataset)
	r.Notification = cmp.Or(r.Notification, 'N')
	if o.Lifetime != nil {
		r.Expires = timeAfter(at, *o.Lifetime)
	}
	switch {
	case o.AskApproval:
		r.State = command.RuleWaitingApproval
	case o.DelayInjection > 0:
		r.State = command.RuleInject
		r.Wake = timeAfter(at, o.DelayInjection)
		r.Created = r.Wake // as in Rucio, a delayed rule counts as created when it starts
	}
	return r
}

// maxTextBytes is the maximum length of each text field of a rule, in bytes. It is large because some RSE
// expressions list many RSEs.
const maxTextBytes = 4096

// checkTexts returns CodeInvalidObject if a text field is too long or has control characters. Comment, Meta and
// Error may have control characters.
func (r *Rule) checkTexts() error {
	for _, field := range r.textFields() {
		remark := field == &r.Comment || field == &r.Meta || field == &r.Error
		if len(*field) > maxTextBytes || !remark && !names.IsPlainText(*field) {
			return command.Errorf(command.CodeInvalidObject, "Problem validating rule: '%.64s' is no text of at most %d characters", *field, maxTextBytes)
		}
	}
	return nil
}

// maxLifetime is the longest lifetime in seconds, so that times cannot overflow.
const maxLifetime = 1000 * 366 * 24 * 3600

// timeAfter returns the log time that many seconds after the command. It never returns 0, which means "never".
func timeAfter(at kv.Stamp, seconds int64) int64 {
	return max(at.Time+min(max(seconds, -maxLifetime), maxLifetime)*second, 1)
}

// impliesLocked reports whether a new rule gets the flag Locked, which protects it from deletion, because of an
// RSE: the RSE is a tape, and the rule has no lifetime.
func impliesLocked(element *rse.RSE, o *command.RuleOptions) bool {
	return element.Type == rse.TypeTape && o.Lifetime == nil
}

// checkRSEs returns the writable RSEs of a new rule's expression, and refuses options that these RSEs do not allow.
func (s *rseSelector) checkRSEs(r *Rule, o *command.RuleOptions) ([]*rse.RSE, error) {
	selected, err := s.writableRSEs(r)
	if err != nil {
		return nil, err
	}
	for _, element := range selected {
		if element.Staging && o.Lifetime == nil {
			return nil, command.Errorf(command.CodeStagingAreaRuleLifetime, "Rules for a staging area must include a lifetime")
		}
		r.Locked = r.Locked || impliesLocked(element, o)
		if o.AskApproval && refusesApproval(element) {
			return nil, command.Errorf(command.CodeManualRuleApprovalBlocked, "RSE %s takes no rules that ask for approval", element.Name)
		}
	}
	if r.SourceExpression != "" {
		if _, err := s.resolveExpression(r.SourceExpression); err != nil {
			if command.CodeOf(err) == command.CodeInternal {
				return nil, err
			}
			return nil, command.Errorf(command.CodeInvalidSourceExpression, "Source replica expression: %v", err)
		}
	}
	return selected, nil
}

// refusesApproval reports whether an RSE refuses rules that ask for approval.
func refusesApproval(element *rse.RSE) bool {
	value, found := element.Attribute(attributeNoApproval)
	return found && value != "" && value != "0" && !strings.EqualFold(value, "false")
}

// writableRSEs returns the RSEs of a rule's expression that the rule may write to, or CodeRSEWriteBlocked if there are none.
func (s *rseSelector) writableRSEs(r *Rule) ([]*rse.RSE, error) {
	selected, err := s.resolveExpression(r.Expression)
	if err != nil || r.IgnoreAvailability {
		return selected, err
	}
	var open []*rse.RSE
	for _, element := range selected {
		if element.AvailableWrite {
			open = append(open, element)
		}
	}
	if len(open) == 0 {
		return nil, command.Errorf(command.CodeRSEWriteBlocked, "RSE excluded; not available for writing.")
	}
	return open, nil
}

// maxRules is the maximum number of rules on one DID while the cluster's feature level is below 10. The number is
// limited because each rule adds locks to every file that the DID contains.
const maxRules = 1000

// addRuleOn stores a new rule on a DID, and locks as many files as the command's work budget allows. c chooses the
// rule's RSEs, and is nil for an imported rule.
func (s *settler) addRuleOn(ref kv.Ref, d *did.DID, r *Rule, c *chooser) error {
	if d.Lost {
		return command.Errorf(command.CodeInvalidReplicationRule, "%s is LOST: its last replica was bad", ref.Name)
	}
	if d.Withdrawn {
		return command.Errorf(command.CodeInvalidReplicationRule, "%s is WITHDRAWN: its content is being replaced", ref.Name)
	}
	r.DID, r.Type = ref, d.Type
	own, err := s.rulesOn(ref, d.Type)
	if err != nil {
		return err
	}
	if r.duplicatesAny(own) {
		return command.Errorf(command.CodeDuplicateRule, "Account has a rule for %s already, with %d copies at %s", ref.Name, r.Copies, r.Expression)
	}
	if err := s.checkRulesOnDID(r, own); err != nil {
		return err
	}
	if r.State == command.RuleWaitingApproval && c != nil {
		if err := s.autoApprove(r, d, c); err != nil {
			return err
		}
	}
	if r.State == command.RuleWaitingApproval {
		if err := s.checkApprovalShare(r); err != nil {
			return err
		}
	}
	if r.Number, err = nextRuleNumber(s.tx); err != nil {
		return err
	}
	s.selector.choosers[r.Number] = c
	if err := s.insertRule(r); err != nil {
		return err
	}
	if r.State == command.RuleReplicating {
		if err := s.selector.checkCollectionQuota(ref, d, r, c); err != nil {
			return err
		}
		if err := s.injectRule(r); err != nil {
			return err
		}
	}
	return s.settleQueued()
}

func tooManyRules(ref kv.Ref) error {
	return command.Errorf(command.CodeTooManyItems, "%s has %d rules already, and cannot have more", ref.Name, maxRules)
}

// duplicatesAny reports whether another of the rules has the same account, expression and number of copies, and is
// not being removed.
func (r *Rule) duplicatesAny(rules []*Rule) bool {
	return slices.ContainsFunc(rules, func(other *Rule) bool {
		return !other.Ending && other != r && other.Account == r.Account && other.Expression == r.Expression && other.Copies == r.Copies
	})
}

// nextRuleNumber allocates the number of a new rule.
func nextRuleNumber(tx changes.Tx) (uint64, error) {
	last, err := kv.SystemCount(tx, systemRules)
	if err == nil {
		kv.PutSystemCount(tx, systemRules, last+1)
	}
	return last + 1, err
}

// systemRules is the system key that stores the last allocated rule number.
const systemRules = "rules"
