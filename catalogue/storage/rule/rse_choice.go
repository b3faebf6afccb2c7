package rule

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// rseSelector finds the RSEs that rules may use: it evaluates expressions, checks quota and free space, and
// surveys where collections are stored. It writes nothing, and caches its results for one command.
type rseSelector struct {
	*commandState
	choosers map[uint64]*chooser // cached objects that choose a rule's RSEs, by rule number
	// refusals caches, by rule number, the error that explains why no RSEs can be chosen for a rule, such as a lack
	// of quota. It is used since feature level 9.
	refusals   map[uint64]error
	selections map[string][]*rse.RSE          // cached results of RSE expressions
	sources    map[string]func(*rse.RSE) bool // cached filters for the RSEs that a rule may copy from, by RSE expression
	allowances map[uint32]*limit.Allowance    // remaining quota by account; nil if the account needs none
	surveys    map[kv.Ref]*fileGroup          // cached size and locations of each collection's files; used since feature level 9
	crowded    map[uint32]bool                // caches whether each RSE is below its minimum free space; used since feature level 9
}

// datasetTargets caches the RSEs that a rule has chosen for one dataset, because a dataset's files are locked
// consecutively. Removing a dataset lock clears the cache.
type datasetTargets struct {
	rule    *Rule
	dataset kv.Ref
	rses    []uint32
}

func newRSESelector(c *commandState) rseSelector {
	return rseSelector{
		commandState: c, choosers: map[uint64]*chooser{}, refusals: map[uint64]error{}, selections: map[string][]*rse.RSE{},
		sources: map[string]func(*rse.RSE) bool{}, allowances: map[uint32]*limit.Allowance{}, surveys: map[kv.Ref]*fileGroup{},
		crowded: map[uint32]bool{},
	}
}

// chooser chooses the RSEs for the copies of a rule. It prefers the RSEs that hold the most bytes already, and
// makes a weighted, pseudo-random choice among equals.
type chooser struct {
	candidates []candidate
	copies     int
	account    uint32
	// allowance is the account's remaining quota, or nil if the rule needs no quota.
	allowance *limit.Allowance
	view      kv.View
}

// candidate is an RSE that a rule may choose.
type candidate struct {
	*rse.RSE
	weight float64
	// crowded is set if the RSE lacks free space, or is an existing folder whose files were catalogued where they
	// are. A rule chooses such an RSE only if there is no other.
	crowded bool
	// reserved lists the only scopes, each as SCOPE:*, whose files the rule may copy to this RSE. It is nil if the
	// rule may copy files of any scope there.
	reserved []string
}

// chooserOf returns the object that chooses the RSEs for a rule's copies. It caches it until the command ends.
func (s *rseSelector) chooserOf(r *Rule) (*chooser, error) {
	if c, refusal := s.choosers[r.Number], s.refusals[r.Number]; c != nil || refusal != nil {
		return c, refusal
	}
	selected, err := s.writableRSEs(r)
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
	// comparisonsPerFile converts the cost of evaluating an RSE expression (its length times the number of RSEs)
	// into a command's work budget, which is counted in files. This many comparisons of a character take as long as
	// updating one file's locks.
	comparisonsPerFile = 10_000
	// maxEvaluationCost caps the cost charged for evaluating one RSE expression. The unit is that of a command's
	// work budget: the time to update one file's locks. The cap leaves budget for locking files, so that a rule
	// with a long expression still makes progress.
	maxEvaluationCost = 100
	// recordsPerFile is the number of records that can be read in the time that it takes to update one file's locks.
	recordsPerFile = 50
)

// resolveExpression returns the RSEs that an expression selects. Since feature level 9, it charges the cost of the
// evaluation to the command's work budget, which is the number of files whose locks the command may still update.
func (s *rseSelector) resolveExpression(expression string) ([]*rse.RSE, error) {
	if known, found := s.selections[expression]; found {
		return known, nil
	}
	if s.level9 {
		next, err := kv.NextID(s.tx, kv.IDRSE)
		if err != nil {
			return nil, err
		}
		price := len(expression) * int(next)
		s.budget -= min(price/comparisonsPerFile, maxEvaluationCost)
		// A command that creates rules has a hard work limit, above which it is refused. Charge the cost of
		// evaluating the RSE expression to that limit too. For other commands, the cost only reduces the number of
		// files that they process (s.budget).
		if s.strict {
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

// newChooser returns a chooser among the RSEs that a rule's expression selects, without reading any DID. It
// refuses with CodeInvalidRuleWeight, CodeInsufficientTargetRSEs, or CodeInsufficientAccountLimit if the
// account has quota at too few RSEs.
func (s *rseSelector) newChooser(r *Rule, selected []*rse.RSE) (*chooser, error) {
	c, known := &chooser{copies: int(r.Copies), account: r.Account, view: s.tx}, len(s.crowded)
	for _, element := range selected {
		weight, usable, err := weightOf(element, r.Weight)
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
		s.budget -= min((len(s.crowded)-known)/recordsPerFile, maxEvaluationCost)
	}
	if len(c.candidates) < c.copies {
		return nil, command.Errorf(command.CodeInsufficientTargetRSEs,
			"Target RSE set not sufficient for number of copies. (%d copies requested, RSE set size %d)", c.copies, len(c.candidates))
	}
	var err error
	if c.allowance, err = s.remainingQuota(r); err != nil {
		return nil, err
	}
	_, err = c.withQuota(c.candidates, 0)
	if s.level9 && !s.strict && c.allowance != nil {
		s.budget -= min(c.allowance.Cost()/recordsPerFile, maxEvaluationCost)
	}
	return c, err
}

// isCrowded reports whether an RSE is below its minimum free space.
func (s *rseSelector) isCrowded(element *rse.RSE) (bool, error) {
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

// weightOf returns the number in an RSE's weight attribute. usable is false if the RSE lacks the attribute.
func weightOf(element *rse.RSE, attribute string) (weight float64, usable bool, err error) {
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

// withSpace returns the candidate RSEs that have space for those bytes of the file group u that they do not hold
// yet. It returns CodeRSEOverQuota if fewer RSEs remain than the rule needs copies.
func (c *chooser) withSpace(candidates []candidate, u *fileGroup) ([]candidate, error) {
	if c.allowance == nil {
		return candidates, nil
	}
	spacious, err := filterCandidates(candidates, func(one *rse.RSE) (bool, error) {
		return c.allowance.HasSpace(one, u.size-min(u.present[one.ID], u.size))
	})
	if err == nil && len(spacious) < c.copies {
		err = command.Errorf(command.CodeRSEOverQuota, "There is insufficient space on any of the target RSE's to fulfill the operation.")
	}
	return spacious, err
}

func filterCandidates(candidates []candidate, suits func(*rse.RSE) (bool, error)) ([]candidate, error) {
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

// fileGroup is a set of files that must be at the same RSEs: all files of a rule, the files of a dataset, or one file.
type fileGroup struct {
	ref  kv.Ref
	size uint64
	// present is the number of the group's bytes that each RSE holds. blocked marks the RSEs that are deleting one of its files.
	present map[uint32]uint64
	blocked map[uint32]bool
	// claimed counts, by account and RSE, the bytes of unconfirmed replicas that untrusted accounts registered. present
	// excludes them.
	claimed map[[2]uint32]uint64
}

// withClaimsOf returns the file group as one account's rules see it. Replicas at the candidate RSEs that this
// untrusted account has registered count as present, although no trusted party has confirmed them.
func (u *fileGroup) withClaimsOf(account uint32, candidates []candidate) *fileGroup {
	if len(u.claimed) == 0 {
		return u
	}
	seen := &fileGroup{ref: u.ref, size: u.size, present: map[uint32]uint64{}, blocked: u.blocked}
	for _, one := range candidates {
		seen.present[one.ID] = u.present[one.ID] + u.claimed[[2]uint32{account, one.ID}]
	}
	return seen
}

// chooseRSEs returns one RSE per copy for a group of files, in the order of choice. seed is the id of the rule.
func (c *chooser) chooseRSEs(u *fileGroup, seed [16]byte) ([]uint32, error) {
	u = u.withClaimsOf(c.account, c.candidates)
	candidates := slices.DeleteFunc(slices.Clone(c.candidates), func(one candidate) bool { return u.blocked[one.ID] })
	if len(candidates) < c.copies {
		return nil, command.Errorf(command.CodeInsufficientTargetRSEs, "There are not enough target RSEs to fulfil the request at this time.")
	}
	candidates, err := c.withoutReserved(candidates, u)
	if err == nil {
		candidates, err = c.withSpace(candidates, u)
	}
	if err == nil {
		candidates, err = c.withQuota(candidates, u.size)
	}
	if err == nil {
		candidates, err = c.withQuotaForNewReplicas(candidates, u)
	}
	if err != nil {
		return nil, err
	}
	targets := make([]uint32, 0, c.copies)
	for range c.copies {
		one := drawCandidate(u.preferHolders(u.preferUncrowded(candidates)), u.ref, seed, len(targets))
		targets = append(targets, one)
		candidates = slices.DeleteFunc(candidates, func(c candidate) bool { return c.ID == one })
	}
	return targets, nil
}

// preferUncrowded returns the candidate RSEs that have free space or already hold all files of the group. If there
// are none, it returns all candidates.
func (u *fileGroup) preferUncrowded(candidates []candidate) []candidate {
	crowded := func(one candidate) bool { return one.crowded && (u.size == 0 || u.present[one.ID] < u.size) }
	if !slices.ContainsFunc(candidates, crowded) {
		return candidates
	}
	if others := slices.DeleteFunc(slices.Clone(candidates), crowded); len(others) > 0 {
		return others
	}
	return candidates
}

// preferHolders returns the candidate RSEs that already hold the most bytes of the group's files. If none holds
// any, it returns all candidates.
func (u *fileGroup) preferHolders(candidates []candidate) []candidate {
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

// drawCandidate picks a candidate with a probability in proportion to its weight. It adds and compares in a
// fixed order, because every node must come to the same result.
func drawCandidate(candidates []candidate, ref kv.Ref, seed [16]byte, copies int) uint32 {
	total := 0.0
	for _, one := range candidates {
		total += one.weight
	}
	sum := sha256.Sum256(kv.AppendRef(kv.AppendID(slices.Clone(seed[:]), uint32(copies)), ref))
	even := float64(binary.BigEndian.Uint64(sum[:8])>>11) / (1 << 53)
	point := float64(even * total) // the conversion prevents a fused multiply-add, whose rounding differs between CPUs
	for _, one := range candidates {
		if point < one.weight {
			return one.ID
		}
		point -= one.weight
	}
	return candidates[len(candidates)-1].ID
}
