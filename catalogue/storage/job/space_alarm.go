package job

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// This file only informs movers and operators. No command reads it.

const (
	// alarmLooks is the number of entries and replicas of each kind among which an alarm looks for a first last copy.
	alarmLooks = 20
	// surveyCopyLooks is the maximum number of records that a survey reads to find another copy of one file.
	surveyCopyLooks = 50
)

// SpaceAlarm says why the space of an RSE needs attention. The zero value is no alarm.
type SpaceAlarm struct {
	// Filled is set if the RSE has last copies that no rule locks, while under a tenth of its storage is free.
	Filled bool
	// Short is set if the RSE needs the space of its trash to reach its minimum free space. Lacks is set if it keeps last
	// copies, and even that space is too little.
	Short, Lacks bool
}

// IsRaised reports whether there is an alarm.
func (a SpaceAlarm) IsRaised() bool { return a != SpaceAlarm{} }

// SpaceAlarmOf returns the alarm of an RSE at a log time.
func SpaceAlarmOf(v kv.View, element *rse.RSE, now int64) (a SpaceAlarm, err error) {
	if _, a.Short, err = rse.TrashExcess(v, element.ID, now); err != nil {
		return a, err
	}
	if a.Lacks, err = element.LacksSpaceForLastCopies(v, now); err != nil {
		return a, err
	}

	full, err := rse.IsNearlyFull(v, element.ID)
	if err != nil {
		return a, err
	}
	if !full {
		return a, nil
	}
	space, err := SurveyLastCopies(v, element, now, alarmLooks)
	a.Filled = space.InTrash+space.Unlocked+space.Awaiting > 0
	return a, err
}

// LastCopySpace is the space that last copies take at an RSE, although no rule locks them. All numbers are bytes.
type LastCopySpace struct {
	// InTrash counts the last copies in the trash that will not expire, and Unlocked those that movers do not evict.
	InTrash, Unlocked uint64
	// ByOwner divides the examined part of both by the number of the file's account. Dark files have the number 0.
	ByOwner map[uint32]uint64
	// Awaiting counts the entries that are kept only until another copy is verified.
	Awaiting uint64
	// Partial is set if the survey has not examined all entries and replicas.
	Partial bool
	// Uncounted is an RSE whose good copy of an unlocked replica does not count, or nil.
	Uncounted *rse.RSE
}

// SurveyLastCopies examines the kept entries, the other entries and the unlocked replicas at an RSE, at most looks of each.
func SurveyLastCopies(v kv.View, element *rse.RSE, now int64, looks int) (LastCopySpace, error) {
	s := lastCopySurvey{v: v, element: element, looks: looks, ByOwner: map[uint32]uint64{}}
	var err error
	if s.protection, err = element.Protection(v); err != nil {
		return LastCopySpace{}, err
	}
	if s.protection == rse.Unprotected {
		return LastCopySpace{}, nil
	}

	size, err := rse.TrashSizeOf(v, element.ID)
	if err != nil {
		return LastCopySpace{}, err
	}
	s.Awaiting = size.AwaitsMover + size.AwaitsVerify
	s.InTrash = size.KeptBytes - s.Awaiting

	if err := s.addEntries(trash.KeptOfKind(v, element.ID, false, 0, now+2*oneDay)); err != nil {
		return LastCopySpace{}, err
	}
	if err := s.addEntries(trash.Unkept(v, element.ID)); err != nil {
		return LastCopySpace{}, err
	}
	err = s.addUnlocked(now)
	return s.LastCopySpace, err
}

type lastCopySurvey struct {
	LastCopySpace
	v          kv.View
	element    *rse.RSE
	protection rse.Protection
	looks      int
}

func (s *lastCopySurvey) addEntries(entries iter.Seq2[*trash.Entry, error]) error {
	examined := 0
	for e, err := range entries {
		if err != nil {
			return err
		}
		if examined == s.looks {
			s.Partial = true
			break
		}
		examined++

		if e.IsKept() { // InTrash has it already
			s.ByOwner[e.Owner] += e.Bytes
			continue
		}
		if e.Task == trash.TaskPurge || !e.NeedsOtherCopy(s.protection) {
			continue
		}

		last, err := MayBeLastCopy(s.v, e, s.element)
		if err != nil {
			return err
		}
		if last {
			s.InTrash += e.Bytes
			s.ByOwner[e.Owner] += e.Bytes
		}
	}
	return nil
}

func (s *lastCopySurvey) addUnlocked(now int64) error {
	entries, err := did.FirstObsolete(s.v, s.element.ID, false, now, nil, s.looks+1)
	if err != nil {
		return err
	}
	if len(entries) > s.looks {
		entries, s.Partial = entries[:s.looks], true
	}

	for _, entry := range entries {
		if err := s.addReplica(entry.File); err != nil {
			return err
		}
	}
	return nil
}

func (s *lastCopySurvey) addReplica(ref kv.Ref) error {
	d, err := did.MustLoad(s.v, ref)
	if err != nil {
		return err
	}
	i, there := d.Replica(s.element.ID)
	if !there || d.Replicas[i].State != command.StateAvailable {
		return nil
	}

	search := did.CopySearch{View: s.v, Trusts: did.Unsuspected, Looks: surveyCopyLooks}
	purge, err := foreseePurge(&search, s.element, ref, d, nil)
	if err != nil {
		return err
	}
	if purge != purgeNever {
		return nil
	}

	s.Unlocked += d.Bytes
	s.ByOwner[d.Account] += d.Bytes
	if s.Uncounted == nil {
		s.Uncounted, err = findUncounted(s.v, s.element, ref, d)
	}
	return err
}

// isDueForAlarm reports whether a mover should query the free space of an RSE for SpaceAlarm.Filled.
func isDueForAlarm(v kv.View, element *rse.RSE, now int64) (bool, error) {
	keeps, err := element.KeepsLastCopies(v)
	if err != nil {
		return false, err
	}
	fresh, err := rse.WasJustMeasured(v, element.ID, now)
	if err != nil {
		return false, err
	}
	if !keeps || fresh {
		return false, nil
	}

	size, err := rse.TrashSizeOf(v, element.ID)
	if err != nil {
		return false, err
	}
	unlocked, err := did.FirstObsolete(v, element.ID, false, now, nil, 1)
	return size.Files > 0 || len(unlocked) > 0, err
}
