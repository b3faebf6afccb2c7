package rule

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/internal/custody"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// placement caches the results that a command computes while it chooses RSEs.
type placement struct {
	choosers   map[uint64]*chooser            // by rule
	refusals   map[uint64]error               // by rule, why it has no chooser, since kv.Level9
	immobile   map[uint64]bool                // rules that have no RSE to move a copy to
	selections map[string][]*rse.RSE          // by RSE expression
	sources    map[string]func(*rse.RSE) bool // by source expression
	allowances map[uint32]*limit.Allowance    // by account, nil for those that need no room
	surveys    map[kv.Ref]*unit               // of collections, since kv.Level9
	crowded    map[uint32]bool                // RSEs with less free space than they are to keep, since kv.Level9
	last       datasetTargets
	rights     custody.Rights
}

// datasetTargets holds the RSEs at which a rule wants the files of a dataset. The files come one after the
// other, so the last answer is kept until a lock on a dataset goes.
type datasetTargets struct {
	rule    *Rule
	dataset kv.Ref
	rses    []uint32
}

func newPlacement() placement {
	return placement{
		choosers: map[uint64]*chooser{}, refusals: map[uint64]error{}, immobile: map[uint64]bool{}, selections: map[string][]*rse.RSE{},
		sources: map[string]func(*rse.RSE) bool{}, allowances: map[uint32]*limit.Allowance{}, surveys: map[kv.Ref]*unit{},
		crowded: map[uint32]bool{},
	}
}

// chooser chooses the RSEs for the copies of a rule: those that hold most of the bytes first, and
// among the others by weight and chance, where a hash stands for chance.
type chooser struct {
	candidates []candidate
	copies     int
	account    uint32
	// allowance is nil for a rule that needs no room.
	allowance *limit.Allowance
	view      kv.View
}

// candidate is an RSE where copies may be.
type candidate struct {
	*rse.RSE
	weight float64
	// crowded is set if the RSE lacks free space or is in place: it is chosen only if there is no other.
	crowded bool
	// reserved is the result of reservedFor.
	reserved []string
}

// chooserOf returns the chooser of a rule.
func (s *settler) chooserOf(r *Rule) (*chooser, error) {
	if c, refusal := s.choosers[r.Number], s.refusals[r.Number]; c != nil || refusal != nil {
		return c, refusal
	}
	selected, err := s.writable(r)
	var c *chooser
	if err == nil {
		c, err = s.newChooser(r, selected)
	}
	if err == nil {
		s.choosers[r.Number] = c
		return c, nil
	}
	if s.level9 {
		s.refusals[r.Number] = err
	}
	return nil, err
}

const (
	// evaluationCost is the number of characters of an expression that can be compared with an RSE in the
	// time that it takes to settle a file.
	evaluationCost = 10_000
	// maxEvaluation is the most files that one expression counts for, so that its rule makes progress.
	maxEvaluation = 100
	// roomCost is the number of records that can be read in the time that it takes to settle a file.
	roomCost = 50
)

// selected returns the RSEs that an expression selects. Since kv.Level9, it counts for as many files as
// it takes as long as.
func (s *settler) selected(expression string) ([]*rse.RSE, error) {
	if known, found := s.selections[expression]; found {
		return known, nil
	}
	if s.level9 {
		next, err := kv.NextID(s.tx, kv.IDRSE)
		if err != nil {
			return nil, err
		}
		price := len(expression) * int(next)
		s.left -= min(price/evaluationCost, maxEvaluation)
		if s.strict { // other commands are bounded by what is left
			if err := kv.Spend(s.tx, price/rse.EvaluationSpeed); err != nil {
				return nil, err
			}
		}
	}
	all, err := rse.ResolveExpression(s.tx, expression)
	if err == nil {
		s.selections[expression] = all
	}
	return all, err
}

// allowance returns how much more the account of a rule may lock, or nil if the rule needs no room.
func (s *settler) allowance(r *Rule) (*limit.Allowance, error) {
	if r.IgnoreAccountLimit || r.State == command.RuleWaitingApproval {
		return nil, nil
	}
	if a, known := s.allowances[r.Account]; known {
		return a, nil
	}
	holder, err := kv.AccountName(s.tx, r.Account)
	if err != nil {
		return nil, err
	}
	free, err := account.NeedsNoRoom(s.tx, holder)
	if err != nil {
		return nil, err
	}
	var a *limit.Allowance
	if !free {
		a, err = s.usage.Allowance(s.tx, r.Account)
	}
	if err == nil {
		s.allowances[r.Account] = a
	}
	return a, err
}

// needRoom returns CodeInsufficientAccountLimit if a rule may not lock so many more bytes at an RSE.
func (s *settler) needRoom(r *Rule, element *rse.RSE, bytes uint64) error {
	a, err := s.allowance(r)
	if err != nil || a == nil {
		return err
	}
	allowed, err := a.Allows(element, bytes)
	if err == nil && !allowed {
		err = noRoom()
	}
	return err
}

func noRoom() error {
	return command.Errorf(command.CodeInsufficientAccountLimit, "There is insufficient quota on any of the target RSE's to fulfill the operation.")
}

// newChooser checks what a rule wants of the RSEs that its expression selects, before any DID is
// looked at. The refusals are CodeInvalidRuleWeight, CodeInsufficientTargetRSEs, and
// CodeInsufficientAccountLimit if the account has no room at enough RSEs.
func (s *settler) newChooser(r *Rule, selected []*rse.RSE) (*chooser, error) {
	c, known := &chooser{copies: int(r.Copies), account: r.Account, view: s.tx}, len(s.crowded)
	for _, element := range selected {
		weight, usable, err := weigh(element, r.Weight)
		if err != nil {
			return nil, err
		}
		if !usable {
			continue
		}
		crowded, err := s.isCrowded(element)
		if err != nil {
			return nil, err
		}
		c.candidates = append(c.candidates, candidate{element, weight, crowded || s.isInPlace(element), s.reservedFor(r, element)})
	}
	if !s.strict {
		s.left -= min((len(s.crowded)-known)/roomCost, maxEvaluation)
	}
	if len(c.candidates) < c.copies {
		return nil, command.Errorf(command.CodeInsufficientTargetRSEs,
			"Target RSE set not sufficient for number of copies. (%d copies requested, RSE set size %d)", c.copies, len(c.candidates))
	}
	var err error
	if c.allowance, err = s.allowance(r); err != nil {
		return nil, err
	}
	_, err = c.withRoom(c.candidates, 0)
	if s.level9 && !s.strict && c.allowance != nil {
		s.left -= min(c.allowance.Cost()/roomCost, maxEvaluation)
	}
	return c, err
}

// isCrowded reports whether an RSE has less free space than it is to keep.
func (s *settler) isCrowded(element *rse.RSE) (bool, error) {
	crowded, known := s.crowded[element.ID]
	if known || !s.level9 {
		return crowded, nil
	}
	space, err := rse.SpaceOf(s.tx, element.ID, s.at.Time)
	if err == nil {
		s.crowded[element.ID] = space.Missing() > 0
	}
	return s.crowded[element.ID], err
}

// weigh returns the weight of an RSE, or false if it lacks the attribute that weighs the choice.
func weigh(element *rse.RSE, attribute string) (weight float64, usable bool, err error) {
	if attribute == "" {
		return 1, true, nil
	}
	text, found := element.Attribute(attribute)
	if !found {
		return 0, false, nil
	}
	if text == "true" {
		return 1, true, nil
	}
	weight, err = strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(weight) || math.IsInf(weight, 0) || weight < 0 {
		return 0, false, command.Errorf(command.CodeInvalidRuleWeight,
			"The RSE '%s' has a non-number specified for the weight '%s'", element.Name, attribute)
	}
	return weight, true, nil
}

// withRoom returns the candidates where the account may lock so many more bytes, or
// CodeInsufficientAccountLimit if there are fewer than copies.
func (c *chooser) withRoom(candidates []candidate, size uint64) ([]candidate, error) {
	if c.allowance == nil {
		return candidates, nil
	}
	roomy, err := suited(candidates, func(one *rse.RSE) (bool, error) { return c.allowance.Allows(one, size) })
	if err == nil && len(roomy) < c.copies {
		err = noRoom()
	}
	return roomy, err
}

// withSpace returns the candidates that have space for what they lack of a unit, or CodeRSEOverQuota
// if there are fewer than copies.
func (c *chooser) withSpace(candidates []candidate, u *unit) ([]candidate, error) {
	if c.allowance == nil {
		return candidates, nil
	}
	spacious, err := suited(candidates, func(one *rse.RSE) (bool, error) {
		return c.allowance.HasSpace(one, u.size-min(u.present[one.ID], u.size))
	})
	if err == nil && len(spacious) < c.copies {
		err = command.Errorf(command.CodeRSEOverQuota, "There is insufficient space on any of the target RSE's to fulfill the operation.")
	}
	return spacious, err
}

func suited(candidates []candidate, suits func(*rse.RSE) (bool, error)) ([]candidate, error) {
	chosen := make([]candidate, 0, len(candidates))
	for _, one := range candidates {
		ok, err := suits(one.RSE)
		if err != nil {
			return nil, err
		}
		if ok {
			chosen = append(chosen, one)
		}
	}
	return chosen, nil
}

// unit is a group of files that must be at the same RSEs: all files of a rule, those of a dataset, or one file.
type unit struct {
	ref  kv.Ref
	size uint64
	// present is the number of bytes of the unit that each RSE holds. An RSE that is deleting some of it is blocked.
	present map[uint32]uint64
	blocked map[uint32]bool
	// claimed is the same as present for replicas that count only for their claimant, by account and RSE.
	claimed map[[2]uint32]uint64
}

// seenBy returns the unit with the replicas that an account has claimed at the candidates.
func (u *unit) seenBy(account uint32, candidates []candidate) *unit {
	if len(u.claimed) == 0 {
		return u
	}
	seen := &unit{ref: u.ref, size: u.size, present: map[uint32]uint64{}, blocked: u.blocked}
	for _, one := range candidates {
		seen.present[one.ID] = u.present[one.ID] + u.claimed[[2]uint32{account, one.ID}]
	}
	return seen
}

// choose returns the RSEs for a unit in the order of the choice. seed is the id of the rule.
func (c *chooser) choose(u *unit, seed [16]byte) ([]uint32, error) {
	u = u.seenBy(c.account, c.candidates)
	candidates := slices.DeleteFunc(slices.Clone(c.candidates), func(one candidate) bool { return u.blocked[one.ID] })
	if len(candidates) < c.copies {
		return nil, command.Errorf(command.CodeInsufficientTargetRSEs, "There are not enough target RSEs to fulfil the request at this time.")
	}
	candidates, err := c.withoutReserved(candidates, u)
	if err == nil {
		candidates, err = c.withSpace(candidates, u)
	}
	if err == nil {
		candidates, err = c.withRoom(candidates, u.size)
	}
	if err == nil {
		candidates, err = c.besideUnlocked(candidates, u)
	}
	if err != nil {
		return nil, err
	}
	targets := make([]uint32, 0, c.copies)
	for range c.copies {
		one := draw(u.preferred(u.spacious(candidates)), u.ref, seed, len(targets))
		targets = append(targets, one)
		candidates = slices.DeleteFunc(candidates, func(c candidate) bool { return c.ID == one })
	}
	return targets, nil
}

// spacious returns the candidates that have free space or the whole unit, or all if there is none.
func (u *unit) spacious(candidates []candidate) []candidate {
	crowded := func(one candidate) bool { return one.crowded && (u.size == 0 || u.present[one.ID] < u.size) }
	if !slices.ContainsFunc(candidates, crowded) {
		return candidates
	}
	if others := slices.DeleteFunc(slices.Clone(candidates), crowded); len(others) > 0 {
		return others
	}
	return candidates
}

// preferred returns the candidates that hold most of the unit, or all if none holds anything.
func (u *unit) preferred(candidates []candidate) []candidate {
	most := uint64(0)
	for _, one := range candidates {
		most = max(most, u.present[one.ID])
	}
	if most == 0 {
		return candidates
	}
	var holding []candidate
	for _, one := range candidates {
		if u.present[one.ID] == most {
			holding = append(holding, one)
		}
	}
	return holding
}

// draw picks a candidate with a probability in proportion to its weight. It adds and compares in a
// fixed order, because every node must come to the same result.
func draw(candidates []candidate, ref kv.Ref, seed [16]byte, copies int) uint32 {
	total := 0.0
	for _, one := range candidates {
		total += one.weight
	}
	sum := sha256.Sum256(kv.AppendRef(kv.AppendID(slices.Clone(seed[:]), uint32(copies)), ref))
	even := float64(binary.BigEndian.Uint64(sum[:8])>>11) / (1 << 53)
	point := float64(even * total) // the conversion keeps compilers from fusing it with a sum
	for _, one := range candidates {
		if point < one.weight {
			return one.ID
		}
		point -= one.weight
	}
	return candidates[len(candidates)-1].ID
}
