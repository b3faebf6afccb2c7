package subscription

import (
	"encoding/binary"
	"encoding/hex"
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Subscription describes the rules that an account wants for new collections.
type Subscription struct {
	// Account is the number of the account, and Name is unique within it. Both are in the key.
	Account uint32
	Name    string
	ID      [16]byte
	// Filter and Rules are the JSON texts that the client sent.
	Filter, Rules string
	// Wanted is the parsed form of Rules: one encoded command.RuleOptions per rule.
	Wanted  [][]byte
	Comment string
	// Priority orders the subscriptions: lower numbers are matched first.
	Priority    uint32
	Retroactive bool
	// Inactive is set from the subscription's deactivation until its next change. Deactivation does not change Expires.
	Inactive bool
	// Problem says why the subscription last failed to create a rule, and for which DID, or is "". Broken is set
	// from such a failure until the subscription next creates all of its rules for a collection. Changing the
	// subscription clears both.
	Problem string
	Broken  bool
	// Created, Updated and Expires are log times in microseconds; Expires is 0 for never. Updated equals
	// Created until the first change.
	Created, Updated, Expires int64
}

const (
	subscriptionFormat = 1
	problemFormat      = 2 // since feature level 9: the record also stores the latest failure to create a rule

	flagRetroactive, flagInactive, flagBroken = 1, 2, 4
)

func recordKey(account uint32, name string) []byte {
	return append(kv.IDKey(kv.TableSubscription, account), name...)
}

// AppendRecord appends the record of a subscription, which ParseRecord reads.
func AppendRecord(b []byte, s *Subscription) []byte {
	format := byte(subscriptionFormat)
	if s.Problem != "" {
		format = problemFormat
	}
	b = append(append(b, format), s.ID[:]...)
	for _, text := range [...]string{s.Filter, s.Rules, s.Comment} {
		b = kv.AppendString(b, text)
	}
	b = binary.AppendUvarint(b, uint64(len(s.Wanted)))
	for _, wanted := range s.Wanted {
		b = kv.AppendString(b, string(wanted))
	}
	b = binary.AppendUvarint(b, uint64(s.Priority))
	flags := byte(0)
	if s.Retroactive {
		flags |= flagRetroactive
	}
	if s.Inactive {
		flags |= flagInactive
	}
	if s.Broken {
		flags |= flagBroken
	}
	b = append(b, flags)
	for _, at := range [...]int64{s.Created, s.Updated, s.Expires} {
		b = binary.AppendVarint(b, at)
	}
	if s.Problem != "" {
		b = kv.AppendString(b, s.Problem)
	}
	return b
}

// ParseRecord decodes a subscription from its key and its value.
func ParseRecord(key, value []byte) (*Subscription, error) {
	owner, name, err := kv.ParseID(key[1:])
	if err != nil {
		return nil, err
	}
	r := kv.NewRecordReader(value, problemFormat)
	s := &Subscription{Account: owner, Name: string(name)}
	copy(s.ID[:], r.Take(uint64(len(s.ID))))
	s.Filter, s.Rules, s.Comment = r.Text(), r.Text(), r.Text()
	for range r.Count(1) {
		s.Wanted = append(s.Wanted, []byte(r.Text()))
	}
	s.Priority = r.Uint32()
	flags := r.Byte()
	s.Retroactive, s.Inactive, s.Broken = flags&flagRetroactive != 0, flags&flagInactive != 0, flags&flagBroken != 0
	s.Created, s.Updated, s.Expires = r.Varint(), r.Varint(), r.Varint()
	if len(value) > 0 && value[0] == problemFormat {
		s.Problem = r.Text()
	}
	return s, kv.RecordError(r.Done(), "subscription", s.Name)
}

// IDString returns the id in the API: 32 lower-case hexadecimal digits.
func (s *Subscription) IDString() string { return hex.EncodeToString(s.ID[:]) }

// Active reports whether the subscription is neither deactivated nor expired at a log time in microseconds.
func (s *Subscription) Active(now int64) bool {
	return !s.Inactive && (s.Expires == 0 || now < s.Expires)
}

// All returns all subscriptions, by number of their account and then by name.
func All(v kv.View) iter.Seq2[*Subscription, error] {
	low := []byte{kv.TableSubscription}
	return kv.Records(v, low, kv.PrefixEnd(low), ParseRecord)
}

// Get returns a subscription of an account, or CodeSubscriptionNotFound.
func Get(v kv.View, owner, name string) (*Subscription, error) {
	missing := command.Errorf(command.CodeSubscriptionNotFound, "Subscription for account '%.64s' named '%.64s' not found", owner, name)
	a, found, err := account.Find(v, owner)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, missing
	}
	k := recordKey(a.ID, name)
	b, found, err := v.Get(k)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, missing
	}
	return ParseRecord(k, b)
}
