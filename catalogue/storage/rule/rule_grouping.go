package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// targetRSEs returns the RSEs where a rule wants a file. dataset is the dataset through which the file was
// found, or the zero reference.
func (s *settler) targetRSEs(r *Rule, ref kv.Ref, d *did.DID, dataset kv.Ref) ([]uint32, error) {
	if r.Type == command.TypeFile || r.Grouping == command.GroupNone {
		return s.chooseOrMarkUnmet(r, singleFileGroup(ref, d))
	}
	// A rule on a dataset applies only to that dataset's files, so there is no need to search the file's parents.
	if s.level10 && r.Type == command.TypeDataset {
		return s.targetsIn(r, r.DID, nil)
	}
	if dataset != (kv.Ref{}) {
		if through, err := s.appliesTo(r, dataset); err != nil || through {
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
		if through, err := s.appliesTo(r, parent); err != nil || through {
			return s.targetsIn(r, parent, err)
		}
	}
	return nil, nil
}

// targetsThrough returns the RSEs where a rule on a collection wants a file. They are the RSEs chosen for the
// first of the file's datasets that is, or lies below, that collection. It reads the file's ancestors once for all
// rules.
func (s *settler) targetsThrough(r *Rule, ref kv.Ref, d *did.DID) (_ []uint32, err error) {
	if s.through == nil {
		if s.through, err = s.above.Through(ref, d); err != nil {
			return nil, err
		}
		s.chargeBudget(0, len(s.through))
	}
	if dataset, found := s.through[r.DID]; found {
		return s.targetsIn(r, dataset, nil)
	}
	return nil, nil
}

// appliesTo reports whether a collection is the rule's DID or below it.
func (s *settler) appliesTo(r *Rule, collection kv.Ref) (bool, error) {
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
		s.chargeBudget(0, len(above))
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
	if s.lastTargets.rule == r && s.lastTargets.dataset == dataset {
		return s.lastTargets.rses, nil
	}
	d, err := did.MustLoad(s.tx, dataset)
	if err != nil {
		return nil, err
	}
	rses, err := s.lockDataset(r, dataset, d)
	if err != nil {
		return nil, err
	}
	// Cache the RSEs that the rule has chosen for this dataset, to reuse them for its next file. An empty result
	// means that no RSEs could be chosen. Since feature level 9, that is cached too, because choosing would fail
	// for the other files as well.
	if len(rses) > 0 || s.level9 {
		s.lastTargets = datasetTargets{r, dataset, rses}
	}
	return rses, nil
}

// lockDataset returns the RSEs where a rule wants the files of a dataset. It chooses them and stores a dataset
// lock if the rule has none yet, or if one of the lock's RSEs was deleted.
func (s *settler) lockDataset(r *Rule, ref kv.Ref, d *did.DID) ([]uint32, error) {
	l, locked, err := loadDatasetLock(s.tx, ref, r.Number)
	if err != nil {
		return nil, err
	}
	if locked {
		if exist, err := s.selector.allRSEsExist(l.RSEs); err != nil || exist {
			return l.RSEs, err
		}
	}
	targets := r.Targets
	exist, err := s.selector.allRSEsExist(targets)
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
		u, err := s.selector.surveyCollection(whole, from)
		if err != nil {
			return nil, err
		}
		if targets, err = s.chooseOrMarkUnmet(r, u); err != nil || targets == nil {
			return nil, err
		}
		if r.Grouping == command.GroupAll {
			r.Targets = targets
		}
	}
	s.storeDatasetLock(r, ref, targets, l.RSEs)
	return targets, nil
}

// storeDatasetLock stores the lock of a rule on a dataset. former has the RSEs of the lock that it replaces, if any.
func (s *settler) storeDatasetLock(r *Rule, ref kv.Ref, targets, former []uint32) {
	l := DatasetLock{Dataset: ref, Rule: r.Number, Created: s.at.Time, RSEs: targets}
	s.tx.Put(datasetLockKey(ref, r.Number), AppendDatasetLock(nil, &l))
	s.reindexDatasetLock(l, former, targets)
	if len(former) == 0 {
		r.DatasetLocks++
	}
}

// allRSEsExist reports whether none of the RSEs was deleted.
func (s *rseSelector) allRSEsExist(rses []uint32) (bool, error) {
	for _, id := range rses {
		element, err := rse.SharedByID(s.tx, id)
		if err != nil || element.Deleted != 0 {
			return false, err
		}
	}
	return true, nil
}

// chooseOrMarkUnmet chooses a rule's RSEs for a group of files. If the choice is refused, it makes the rule stuck (see
// markUnmet) and returns no RSEs.
func (s *settler) chooseOrMarkUnmet(r *Rule, u *fileGroup) ([]uint32, error) {
	c, err := s.selector.chooserOf(r)
	// The rule's candidate RSEs cannot be determined. That affects all its files, so halt the rule's background
	// work.
	if err != nil {
		if err := s.markUnmet(r, err, 0); err != nil {
			return nil, err
		}
		s.haltRule(r)
		return nil, nil
	}
	targets, err := c.chooseRSEs(u, r.ID)
	if err != nil {
		return nil, s.markUnmet(r, err, u.size)
	}
	return targets, nil
}

// markUnmet makes a rule stuck until it is retried, because no RSEs could be chosen for some of its files. refusal
// is the cause, such as a lack of quota, and size is the number of bytes that the rule tried to lock. If a
// client's command is creating the rule, markUnmet returns refusal instead.
func (s *settler) markUnmet(r *Rule, refusal error, size uint64) error {
	if command.CodeOf(refusal) == command.CodeInternal || s.strict && s.isNew(r) {
		return refusal
	}
	r.Unmet, r.Error = true, refusal.Error()
	if command.CodeOf(refusal) == command.CodeInsufficientAccountLimit {
		if s.level9 && (r.Lacks == 0 || size < r.Lacks) {
			r.Lacks = size
		}
		s.haltRule(r)
	}
	return nil
}

// haltRule stops the queued lock updates of a stuck rule until the rule is retried. It does nothing below feature
// level 9.
func (s *settler) haltRule(r *Rule) { r.Halted = r.Halted || s.level9 }

func newFileGroup(ref kv.Ref) *fileGroup {
	return &fileGroup{ref: ref, present: map[uint32]uint64{}, blocked: map[uint32]bool{}}
}

func singleFileGroup(ref kv.Ref, d *did.DID) *fileGroup {
	u := newFileGroup(ref)
	u.addFile(d)
	u.size = d.Bytes
	return u
}

// addFile counts a file as part of a group of files for which a rule chooses RSEs together. It adds the file's size
// to the bytes of the group that are already present at each RSE with a replica.
func (u *fileGroup) addFile(d *did.DID) {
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
			// BadSince is set during the grace period after a file's last copy was declared bad. That copy may
			// still prove good, so it counts as present.
			if d.BadSince != 0 {
				u.present[r.RSE] += max(d.Bytes, 1)
			}
		case command.StateAvailable, command.StateCopying, command.StateTemporarilyUnavailable:
			// Count an empty file as 1 byte, so that its RSE still counts as holding part of the files.
			u.present[r.RSE] += max(d.Bytes, 1)
		}
	}
}

const (
	// maxSurveyedFiles is the maximum number of a collection's files that are read to find the RSEs that hold it. A
	// sample is enough for that, and a larger one would delay all other commands.
	maxSurveyedFiles = 2000
	// To choose RSEs for a rule, a command samples a collection's files to find where they are stored. Since
	// feature level 9, only its first maxFullSurveys collections get a full sample. It reads at most
	// shortSurveyFiles files of each further collection.
	maxFullSurveys, shortSurveyFiles = 50, 50
	// surveyedPerFile converts sampled files to a command's work budget, whose unit is the update of one file's
	// locks. Reading this many files to find their RSEs takes as long as one such update.
	surveyedPerFile = 4
)

// surveyCollection returns the size of a collection and the RSEs that hold its files. Since feature level 9, the
// result is cached for all rules of the command.
func (s *rseSelector) surveyCollection(ref kv.Ref, d *did.DID) (*fileGroup, error) {
	if !s.level9 {
		return s.surveyUncached(ref, d, maxSurveyedFiles, &did.WorkLimit{})
	}
	if known := s.surveys[ref]; known != nil {
		return known, nil
	}
	most := maxSurveyedFiles
	if len(s.surveys) >= maxFullSurveys {
		most = shortSurveyFiles
	}
	u, err := s.surveyUncached(ref, d, most, s.sizeWork)
	if err == nil {
		s.surveys[ref] = u
	}
	return u, err
}

// surveyUncached samples the files of a collection to find the RSEs that hold them. It reads up to most files. The
// parameter datasets is the work budget for visiting the collection's datasets, of which it reads at least one.
func (s *rseSelector) surveyUncached(ref kv.Ref, d *did.DID, most int, datasets *did.WorkLimit) (*fileGroup, error) {
	u, files := newFileGroup(ref), 0
	var file did.DID
	for dataset, err := range did.Datasets(s.tx, ref, d.Type) {
		if err != nil {
			return nil, err
		}
		record, err := did.MustLoad(s.tx, dataset)
		if err != nil {
			return nil, err
		}
		kv.CountObjects(s.tx, 1)
		u.size += record.Size
		if files < most {
			err = did.ScanChildRefs(s.tx, dataset, func(child kv.Ref, _ command.DIDType) (bool, error) {
				found, err := did.LoadInto(s.tx, child, &file)
				if err != nil || !found {
					return false, err
				}
				u.addFile(&file)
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
	kv.CountObjects(s.tx, files)
	s.budget -= files / surveyedPerFile
	return u, nil
}
