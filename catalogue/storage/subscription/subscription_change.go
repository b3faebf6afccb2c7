package subscription

import (
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// maxName is the maximum length of a subscription's name, and maxText that of each other text field, in
	// bytes.
	maxName = 64
	maxText = 4096
	second  = 1_000_000 // microseconds
	// maxLifetime is the longest lifetime of a subscription in seconds. The limit keeps its expiry time from
	// overflowing.
	maxLifetime = 1000 * 366 * 24 * 3600
)

// Add executes command.AddSubscription.
func Add(tx changes.Tx, at kv.Stamp, c *command.AddSubscription) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionAddSubscription); err != nil {
		return nil, err
	}
	owner, err := account.GetActive(tx, c.Account)
	if err != nil {
		return nil, err
	}
	s := &Subscription{Account: owner.ID, Name: c.Name, Created: at.Time, Updated: at.Time}
	if c.Name == "" || len(c.Name) > maxName || !names.IsPlainText(c.Name) {
		return nil, command.Errorf(command.CodeInvalidObject, "a subscription cannot be called '%.64s': a name has at most %d characters", c.Name, maxName)
	}
	if copy(s.ID[:], c.Id) != len(s.ID) || len(c.Id) != len(s.ID) {
		return nil, command.Errorf(command.CodeInvalidValue, "a subscription needs an id of 16 bytes")
	}
	if _, found, err := tx.Get(recordKey(owner.ID, c.Name)); err != nil {
		return nil, err
	} else if found {
		return nil, command.Errorf(command.CodeSubscriptionExists, "Subscription '%s' owned by '%s' already exists!", c.Name, owner.Name)
	}
	if err := checkSubscriptionCount(tx, owner.ID, owner.Name); err != nil {
		return nil, err
	}
	if err := s.applyOptions(tx, at, c.Options); err != nil {
		return nil, err
	}
	if err := s.authorize(tx, at, account.ActionAddSubscription); err != nil {
		return nil, err
	}
	s.putAndNote(tx, at, changes.SubscriptionAdded)
	return c.Id, nil
}

// Update executes command.UpdateSubscription. Rules that the subscription has made stay.
func Update(tx changes.Tx, at kv.Stamp, c *command.UpdateSubscription) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionUpdateSubscription); err != nil {
		return nil, err
	}
	s, err := Get(tx, c.Account, c.Name)
	if err != nil {
		return nil, err
	}
	if err := s.applyOptions(tx, at, c.Options); err != nil {
		return nil, err
	}
	if err := s.authorize(tx, at, account.ActionUpdateSubscription); err != nil {
		return nil, err
	}
	s.Updated = max(at.Time, s.Created+1)
	s.putAndNote(tx, at, changes.SubscriptionChanged)
	return nil, nil
}

func (s *Subscription) putAndNote(tx changes.Tx, at kv.Stamp, kind changes.Kind) {
	tx.Put(recordKey(s.Account, s.Name), AppendRecord(nil, s))
	tx.Note(at, changes.Change{Kind: kind, Key: s.Name, OwnerID: s.Account, Value: s.Filter})
}

// applyOptions validates options and applies them to the subscription. A lifetime of 0 deactivates the subscription
// until it is next updated.
func (s *Subscription) applyOptions(v kv.View, at kv.Stamp, o *command.SubscriptionOptions) error {
	if o == nil {
		o = &command.SubscriptionOptions{}
	}
	for _, text := range [...]struct {
		field *string
		value *string
	}{{&s.Filter, o.Filter}, {&s.Rules, o.Rules}, {&s.Comment, o.Comment}} {
		if text.value == nil {
			continue
		}
		if len(*text.value) > maxText {
			return command.Errorf(command.CodeInvalidObject, "'%.40s…' has more than %d characters", *text.value, maxText)
		}
		*text.field = *text.value
	}
	if err := s.checkFilter(v, o.Filter != nil); err != nil {
		return err
	}
	if o.Rules != nil {
		s.Wanted = o.Wanted
	}
	for _, wanted := range s.Wanted {
		if err := proto.Unmarshal(wanted, &command.RuleOptions{}); err != nil {
			return command.Errorf(command.CodeInvalidObject, "replication_rules: %v", err)
		}
	}
	s.Problem, s.Broken = "", false
	s.Inactive = o.Lifetime != nil && *o.Lifetime == 0
	switch {
	case s.Inactive && !o.Endless:
	case o.Lifetime != nil && !s.Inactive:
		s.Expires = max(at.Time+min(max(*o.Lifetime, -maxLifetime), maxLifetime)*second, 1)
	case o.Endless:
		s.Expires = 0
	}
	if o.Retroactive != nil {
		s.Retroactive = *o.Retroactive
	}
	if o.Priority != nil {
		s.Priority = *o.Priority
	}
	return nil
}

// checkFilter refuses an invalid filter. It also refuses a new filter that can never match (since feature level 9) or
// is too large (since feature level 10).
func (s *Subscription) checkFilter(v kv.View, isNew bool) error {
	level, err := kv.FeatureLevel(v)
	if err != nil {
		return err
	}

	level9 := level >= kv.Level9
	if !isNew {
		_, err = ParseFilter(s.Filter, level9)
		return err
	}

	f, err := parseFilter(s.Filter, level9, compileNewPattern)
	if err != nil {
		return err
	}

	if level >= kv.Level10 {
		if err := checkPatternSize(v, f); err != nil {
			return err
		}
	}

	if level9 {
		return checkFilter(s.Filter)
	}

	return nil
}
