// Package upgrade lists the stored settings whose effect changes when the feature level rises: those that start to
// delete data or declare replicas bad, and those that stop working.
package upgrade

import (
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Effect describes a stored setting whose effect starts or stops when the feature level rises.
type Effect struct {
	// Level is the cluster feature level at which the setting starts or stops having an effect.
	Level uint64 `json:"level"`
	// RSE names the RSE that has the setting, or is "" for a setting of the whole catalogue.
	RSE     string `json:"rse"`
	Setting string `json:"setting"`
	// Action describes the effect in a sentence for the operator.
	Action string `json:"action"`
	// Files and Bytes are the number and total size of the files that the setting affects. Records counts the
	// affected catalogue records that are not files.
	Files   uint64 `json:"files"`
	Bytes   uint64 `json:"bytes"`
	Records uint64 `json:"records"`
	// AtLeast is set if counting stopped at the limit on records to read, so that Files, Bytes and Records are lower
	// bounds.
	AtLeast bool `json:"at_least"`
}

// Plan lists the stored settings that start or stop having an effect when the cluster's feature level is raised
// from From to To.
type Plan struct {
	From    uint64   `json:"feature_level"`
	To      uint64   `json:"next_level"`
	Effects []Effect `json:"effects"`
	// ScratchSpace is only advice: none of its settings starts to delete anything.
	ScratchSpace []ScratchSpace `json:"scratch_space,omitempty"`
}

// Looks is the maximum number of records that are read to count the files that an effect concerns. The counts for
// all RSEs share this budget. A higher value gives exact figures for larger catalogues, and delays the rise of the
// feature level for longer.
const Looks = 200_000

// survey holds the inputs of the search for stored settings whose effect changes when the feature level rises.
type survey struct {
	v     kv.View
	now   int64
	looks int
}

// finders lists the functions that find effects, each with the feature level at which its effects begin. A new
// level needs a row here if existing settings then start to delete data, start to declare replicas bad, or stop
// working.
var finders = []struct {
	level uint64
	find  func(*survey) ([]Effect, error)
}{
	{kv.Level8, (*survey).countExpiredDIDs},
	{kv.Level9, (*survey).listRSESettings},
	{kv.Level9, (*survey).countOldRuleHistory},
	{kv.Level9, (*survey).countOldDeclarations},
	{kv.Level9, (*survey).listWidenedSubscriptions},
	{kv.Level10, (*survey).listWeakenedSettings},
	{kv.Level10, (*survey).countStrangerLocks},
	{kv.Level11, (*survey).checkLogTime},
}

// List returns the stored settings that start or stop having an effect if the cluster's feature level is raised to
// the level to. now is the current time in microseconds. Every such setting is listed, but counting the files that
// it affects stops after about looks records.
func List(v kv.View, to uint64, now int64, looks int) (Plan, error) {
	from, err := kv.FeatureLevel(v)
	if err != nil {
		return Plan{}, err
	}
	plan, s := Plan{From: from, To: max(from, to), Effects: []Effect{}}, &survey{v, now, looks}
	for _, row := range finders {
		if row.level <= from || row.level > to {
			continue
		}
		found, err := row.find(s)
		if err != nil {
			return Plan{}, err
		}
		for _, effect := range found {
			effect.Level = row.level
			plan.Effects = append(plan.Effects, effect)
		}
	}

	if from < kv.Level20 && to >= kv.Level20 {
		plan.ScratchSpace, err = s.listScratchSpace()
	}
	return plan, err
}

// checkLogTime returns a warning for the upgrade plan if the last log entry's timestamp is over a minute ahead of
// the clock, the condition of the alarm log_time_ahead. An upgraded leader then refuses writes, which earlier
// releases accept.
func (s *survey) checkLogTime() ([]Effect, error) {
	_, written, err := kv.Clock(s.v)
	if err != nil || written-s.now <= time.Minute.Microseconds() {
		return nil, err
	}
	return []Effect{{Setting: "log time", Action: "a leader of this version refuses all writes until " +
		time.UnixMicro(written).UTC().Format(time.RFC3339) + ", because the log time is in the future: see docs/operate/clocks.md"}}, nil
}

// scanRecords visits up to looks records whose keys have the prefix. If there are more, it sets e.AtLeast to mark
// the counts in e as lower bounds.
func (s *survey) scanRecords(e *Effect, prefix []byte, looks int, visit func(key, value []byte) error) error {
	return s.v.Scan(prefix, kv.PrefixEnd(prefix), func(key, value []byte) (bool, error) {
		if looks--; looks < 0 {
			e.AtLeast = true
			return false, nil
		}
		return true, visit(key, value)
	})
}

// dropEmptyEffects removes from an upgrade plan the settings that are known to affect no file and no other record.
func dropEmptyEffects(all ...Effect) []Effect {
	return slices.DeleteFunc(all, func(e Effect) bool { return e.Files == 0 && e.Records == 0 && !e.AtLeast })
}
