package subscription

import (
	"errors"
	"fmt"
	"regexp/syntax"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
)

// Since feature level 10, comparing a collection with a filter is charged to the command's work limit, in units of one record
// read. The charge, called the price, assumes the worst case: each instruction of a regular expression examines each
// byte of the text. It depends only on the filter and the collection, so it is the same on every node.
const (
	// stepsPerRecord is the number of regular expression steps (one instruction on one byte) that take as long as
	// reading a record.
	stepsPerRecord = 100
	// maxComparison is the maximum cost of comparing one collection with one filter, in record reads. A comparison
	// cannot be split across commands, so a more expensive one is skipped.
	maxComparison = 100_000
	// recordsPerWork converts the cost of comparing a collection with a filter, measured in record reads, into the
	// units of a command's work budget (workPerCommand). This many record reads count as one unit.
	recordsPerWork = pausePrice / workPerCommand
)

// errCostly is the error that a subscription reports if matching a collection against its filter would cost more
// than the limit maxComparison.
var errCostly = fmt.Errorf("the collection was not compared with the filter, because its name or metadata is too long for patterns of this size: "+
	"shorten the texts or the patterns (a comparison may cost %d records)", maxComparison)

// countInstructions estimates the size of a compiled expression, without expanding its repetitions.
func countInstructions(r *syntax.Regexp) int {
	size := 1
	if r.Op == syntax.OpLiteral {
		size = len(r.Rune)
	}
	for _, sub := range r.Sub {
		size += countInstructions(sub)
	}
	if r.Op == syntax.OpRepeat {
		// A repetition x{min,max} compiles to copies of x, plus one branch instruction for each optional copy.
		size = (size-1)*max(r.Min+1, r.Max) + max(r.Max-r.Min, 0)
	}
	return size
}

// sizeOf returns the total number of instructions in patterns.
func sizeOf(patterns ...pattern) (size int) {
	for _, p := range patterns {
		for _, b := range p {
			size += b.size
		}
	}
	return size
}

// size returns the total number of instructions in the filter's patterns.
func (f *Filter) size() int {
	size := sizeOf(f.pattern, f.excluded) + sizeOf(f.scopes...)
	for _, patterns := range f.meta {
		size += sizeOf(patterns...)
	}
	return size
}

// checkPatternSize refuses a subscription filter whose regular expressions would compile to more instructions than
// the cluster's limit pattern-size allows. It estimates their size without compiling them.
func checkPatternSize(v kv.View, f *Filter) error {
	most, err := share.PatternSize.In(v)
	if err != nil {
		return err
	}
	size := f.size()
	if size > most {
		return share.PatternSize.Refuse(most, fmt.Sprintf("the patterns of the filter compile to %d instructions", size))
	}
	return nil
}

// checkSubscriptionCount refuses a new subscription if the account has reached the per-account limit on subscriptions.
func checkSubscriptionCount(v kv.View, owner uint32, name string) error {
	if limited, err := share.Applies(v, name); err != nil || !limited {
		return err
	}
	most, err := share.Subscriptions.In(v)
	if err != nil {
		return err
	}
	count, low := 0, recordKey(owner, "")
	err = v.Scan(low, kv.PrefixEnd(low), func(_, _ []byte) (bool, error) {
		count++
		return count < most, nil
	})
	if err == nil && count >= most {
		err = share.Subscriptions.Refuse(most, "account "+name+" would have too many subscriptions")
	}
	return err
}

// namesPrice returns the worst-case cost of matching a collection's name and scope with the filter's patterns. The unit
// is the time of one record read.
func (f *Filter) namesPrice(c *collection) int {
	return (sizeOf(f.pattern, f.excluded)*(1+len(c.name)) + sizeOf(f.scopes...)*(1+len(c.scope))) / stepsPerRecord
}

// metadataPrice returns the worst-case cost of matching a collection's metadata with the filter's patterns. The unit is
// the time of one record read.
func (f *Filter) metadataPrice(c *collection) int {
	// shortText is the assumed length of a built-in field in bytes. decoding is the cost of decoding one byte
	// of JSON, in regular expression steps.
	const shortText, decoding = 32, 2
	steps := 0
	for key, patterns := range f.meta {
		text, _ := did.FindMetadata(c.meta, key)
		if key == "name" {
			text = c.name
		}
		steps += (sizeOf(patterns...) + decoding) * max(len(text), shortText)
	}
	return steps / stepsPerRecord
}

// matchAndCharge reports whether a filter selects a collection. Since feature level 10, it charges the comparison to the
// command's work limit, and returns errCostly if the cost exceeds maxComparison.
func (m *matching) matchAndCharge(f *Filter, c *collection) (bool, error) {
	if !m.level10 {
		return f.matches(c), nil
	}
	if err := m.chargeComparison(f.namesPrice(c)); err != nil || !f.matchesNames(c) {
		return false, err
	}
	if err := m.chargeComparison(f.metadataPrice(c)); err != nil {
		return false, err
	}
	return f.matchesMetadata(c), nil
}

func (m *matching) chargeComparison(price int) error {
	if price > maxComparison {
		return errCostly
	}
	m.budget -= (m.compared+price)/recordsPerWork - m.compared/recordsPerWork
	m.compared += price
	return kv.Spend(m.tx, price)
}

// wantsRules reports whether a subscription creates rules for a collection. before is the collection before an
// edit, or nil. An edited collection gets rules only if it did not match before.
func (m *matching) wantsRules(s matcher, ref kv.Ref, c, before *collection) (bool, error) {
	wanted, err := m.matchAndCharge(s.filter, c)
	if err == nil && wanted && before != nil {
		wanted, err = m.matchAndCharge(s.filter, before)
		wanted = !wanted
	}
	if errors.Is(err, errCostly) {
		m.noteFailure(s, ref, err)
		return false, m.storeProblem(s.Subscription, ref, err.Error())
	}
	return wanted && err == nil, err
}
