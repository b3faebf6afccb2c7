package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// targets returns the RSEs where a rule wants a file. dataset is the one through which the file was
// found, or the zero reference.
func (s *settler) targets(r *Rule, ref kv.Ref, d *did.DID, dataset kv.Ref) ([]uint32, error) {
	if r.Type == command.TypeFile || r.Grouping == command.GroupNone {
		return s.choose(r, fileUnit(ref, d))
	}
	if s.level10 && r.Type == command.TypeDataset { // the rule applies, so the file is in that dataset
		return s.targetsIn(r, r.DID, nil)
	}
	if dataset != (kv.Ref{}) {
		if through, err := s.reaches(r, dataset); err != nil || through {
			return s.targetsIn(r, dataset, err)
		}
	}
	if s.level10 {
		return s.targetsThrough(r, ref, d)
	}
	parents, err := did.ListParents(s.tx, ref, d)
	if err != nil {
		return nil, err
	}
	for _, parent := range parents {
		if through, err := s.reaches(r, parent); err != nil || through {
			return s.targetsIn(r, parent, err)
		}
	}
	return nil, nil
}

// targetsThrough returns the RSEs of the first dataset through which a rule applies to a file. It climbs once for all
// rules of the file.
func (s *settler) targetsThrough(r *Rule, ref kv.Ref, d *did.DID) (_ []uint32, err error) {
	if s.through == nil {
		if s.through, err = s.above.Through(ref, d); err != nil {
			return nil, err
		}
		s.charge(0, len(s.through))
	}
	if dataset, found := s.through[r.DID]; found {
		return s.targetsIn(r, dataset, nil)
	}
	return nil, nil
}

// reaches reports whether a rule applies to a collection: it is the rule's own or below it.
func (s *settler) reaches(r *Rule, collection kv.Ref) (bool, error) {
	if collection == r.DID {
		return true, nil
	}
	if above, known := s.reached[collection]; known {
		return above[r.DID], nil
	}
	d, err := did.MustLoad(s.tx, collection)
	if err != nil {
		return false, err
	}
	above, err := s.above.Above(collection, d)
	if err == nil && s.level10 {
		s.charge(0, len(above))
		set := make(map[kv.Ref]bool, len(above))
		for _, ref := range above {
			set[ref] = true
		}
		if s.reached == nil {
			s.reached = map[kv.Ref]map[kv.Ref]bool{}
		}
		s.reached[collection] = set
	}
	return slices.Contains(above, r.DID), err
}

func (s *settler) targetsIn(r *Rule, dataset kv.Ref, err error) ([]uint32, error) {
	if err != nil {
		return nil, err
	}
	if s.last.rule == r && s.last.dataset == dataset {
		return s.last.rses, nil
	}
	d, err := did.MustLoad(s.tx, dataset)
	if err != nil {
		return nil, err
	}
	rses, err := s.lockDataset(r, dataset, d)
	if err != nil {
		return nil, err
	}
	if len(rses) > 0 || s.level9 { // without any, there is no RSE for the other files either
		s.last = datasetTargets{r, dataset, rses}
	}
	return rses, nil
}

// lockDataset returns the RSEs where a rule wants the files of a dataset, and locks the dataset there if the
// rule has not done so yet, or if one of them has been deleted.
func (s *settler) lockDataset(r *Rule, ref kv.Ref, d *did.DID) ([]uint32, error) {
	l, locked, err := loadDatasetLock(s.tx, ref, r.Number)
	if err != nil {
		return nil, err
	}
	if locked {
		if exist, err := s.exist(l.RSEs); err != nil || exist {
			return l.RSEs, err
		}
	}
	targets := r.Targets
	exist, err := s.exist(targets)
	if err != nil {
		return nil, err
	}
	if len(targets) == 0 || !exist {
		whole, from := ref, d
		if r.Grouping == command.GroupAll {
			whole = r.DID
			if from, err = did.MustLoad(s.tx, whole); err != nil {
				return nil, err
			}
		}
		u, err := s.survey(whole, from)
		if err != nil {
			return nil, err
		}
		if targets, err = s.choose(r, u); err != nil || targets == nil {
			return nil, err
		}
		if r.Grouping == command.GroupAll {
			r.Targets = targets
		}
	}
	l = DatasetLock{Dataset: ref, Rule: r.Number, Created: s.at.Time, RSEs: targets}
	s.tx.Put(datasetLockKey(ref, r.Number), AppendDatasetLock(nil, &l))
	if !locked {
		r.DatasetLocks++
	}
	return targets, nil
}

// exist reports whether none of the RSEs that a rule has chosen is deleted.
func (s *settler) exist(rses []uint32) (bool, error) {
	for _, id := range rses {
		element, err := rse.SharedByID(s.tx, id)
		if err != nil || element.Deleted != 0 {
			return false, err
		}
	}
	return true, nil
}

// choose chooses RSEs for a unit. If there are none, the rule is stuck with the reason, and nil is
// returned.
func (s *settler) choose(r *Rule, u *unit) ([]uint32, error) {
	c, err := s.chooserOf(r)
	if err != nil { // which is so for all files
		if err := s.unmet(r, err, 0); err != nil {
			return nil, err
		}
		s.halt(r)
		return nil, nil
	}
	targets, err := c.choose(u, r.ID)
	if err != nil {
		return nil, s.unmet(r, err, u.size)
	}
	return targets, nil
}

// unmet makes a rule stuck because of a refusal, until it is tried again. size is the number of bytes that
// the rule tried to lock. While a rule is made, it returns the refusal.
func (s *settler) unmet(r *Rule, refusal error, size uint64) error {
	if command.CodeOf(refusal) == command.CodeInternal || s.strict && s.isNew(r) {
		return refusal
	}
	r.Unmet, r.Error = true, refusal.Error()
	if command.CodeOf(refusal) == command.CodeInsufficientAccountLimit {
		if s.level9 && (r.Lacks == 0 || size < r.Lacks) {
			r.Lacks = size
		}
		s.halt(r)
	}
	return nil
}

// halt makes a stuck rule take no more turns until it is tried again.
func (s *settler) halt(r *Rule) { r.Halted = r.Halted || s.level9 }

func newUnit(ref kv.Ref) *unit {
	return &unit{ref: ref, present: map[uint32]uint64{}, blocked: map[uint32]bool{}}
}

// fileUnit returns the unit that is one file.
func fileUnit(ref kv.Ref, d *did.DID) *unit {
	u := newUnit(ref)
	u.add(d)
	u.size = d.Bytes
	return u
}

// add counts where a file of the unit is.
func (u *unit) add(d *did.DID) {
	for i := range d.Replicas {
		r := &d.Replicas[i]
		if r.Claimant != 0 && !r.BlocksRules() {
			if u.claimed == nil {
				u.claimed = map[[2]uint32]uint64{}
			}
			u.claimed[[2]uint32{r.Claimant, r.RSE}] += max(d.Bytes, 1)
			continue
		}
		switch r.State {
		case command.StateBeingDeleted:
			u.blocked[r.RSE] = true
		case command.StateBad:
			if d.BadSince != 0 { // it may be good after all
				u.present[r.RSE] += max(d.Bytes, 1)
			}
		case command.StateAvailable, command.StateCopying, command.StateTemporarilyUnavailable:
			u.present[r.RSE] += max(d.Bytes, 1) // an empty file is there too
		}
	}
}

const (
	// surveyed is the maximum number of files of a collection that are examined to find the RSEs that hold
	// it. All other commands wait for that, and which RSE holds most of a collection shows in a part of it.
	surveyed = 2000
	// surveysAtOnce is the maximum number of collections that a command surveys to that depth since
	// kv.Level9. Of others, it looks at surveyedBeyond files.
	surveysAtOnce, surveyedBeyond = 50, 50
	// surveyCost is the number of files that can be surveyed in the time that it takes to settle one.
	surveyCost = 4
)

// survey finds out how large a collection is and where its files are. Since kv.Level9, the rules that one
// command deals with share what it has found.
func (s *settler) survey(ref kv.Ref, d *did.DID) (*unit, error) {
	if !s.level9 {
		return s.surveyAnew(ref, d, surveyed, &did.WorkLimit{})
	}
	if known := s.surveys[ref]; known != nil {
		return known, nil
	}
	most := surveyed
	if len(s.surveys) >= surveysAtOnce {
		most = surveyedBeyond
	}
	u, err := s.surveyAnew(ref, d, most, s.sums)
	if err == nil {
		s.surveys[ref] = u
	}
	return u, err
}

// surveyAnew looks at up to most files, and at as many datasets as the limit allows, but at least one.
func (s *settler) surveyAnew(ref kv.Ref, d *did.DID, most int, datasets *did.WorkLimit) (*unit, error) {
	u, files := newUnit(ref), 0
	var file did.DID
	for dataset, err := range did.Datasets(s.tx, ref, d.Type) {
		if err != nil {
			return nil, err
		}
		record, err := did.MustLoad(s.tx, dataset)
		if err != nil {
			return nil, err
		}
		u.size += record.Size
		if files < most {
			err = did.ScanChildRefs(s.tx, dataset, func(child kv.Ref, _ command.DIDType) (bool, error) {
				found, err := did.LoadInto(s.tx, child, &file)
				if err != nil || !found {
					return false, err
				}
				u.add(&file)
				files++
				return files < most, nil
			})
			if err != nil {
				return nil, err
			}
		}
		if !datasets.Spend(1) {
			break
		}
	}
	s.left -= files / surveyCost
	return u, nil
}
