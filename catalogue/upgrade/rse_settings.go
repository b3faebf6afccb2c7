package upgrade

import (
	"fmt"
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	attributeGreedy   = rseattr.GreedyDeletion
	attributeRecovery = "enable_suspicious_file_recovery"
)

// rseEffect describes a setting of an RSE whose effect changes when the feature level rises. The function in its
// field count counts the files that the setting affects.
type rseEffect struct {
	Effect
	rse   uint32
	count func(e *Effect, rse uint32, looks int) error
}

// listRSESettings lists the RSE settings that will make the cluster delete replicas or declare them bad after an
// upgrade of the feature level. It includes settings that affect no file yet.
func (s *survey) listRSESettings() ([]Effect, error) { return s.effectsAtRSEs(s.settingsOf) }

// listWeakenedSettings lists the RSE settings that already delete replicas at feature level 9. From feature level 10 on,
// they free space with a delay, because deleted files first go to the trash.
func (s *survey) listWeakenedSettings() ([]Effect, error) {
	if acted, err := kv.Reached(s.v, kv.Level9); err != nil || !acted {
		return nil, err
	}
	return s.effectsAtRSEs(func(element *rse.RSE) ([]rseEffect, error) {
		found, err := s.settingsOf(element)
		found = slices.DeleteFunc(found, func(e rseEffect) bool { return element.TrashDays() == 0 || e.Setting == attributeRecovery+"=true" })
		for i := range found {
			found[i].Action = "purged replicas and those with a tombstone set by hand free their space only when they leave the trash; " +
				"to free it at once, set trash_days=0"
		}
		return found, err
	})
}

// effectsAtRSEs calls find for each RSE to get the settings whose effect an upgrade changes, and returns them all,
// each with the number of files that it affects.
func (s *survey) effectsAtRSEs(find func(*rse.RSE) ([]rseEffect, error)) ([]Effect, error) {
	var found []rseEffect
	for element, err := range rse.All(s.v) {
		if err != nil {
			return nil, err
		}
		own, err := find(element)
		if err != nil {
			return nil, err
		}
		found = append(found, own...)
	}
	effects := make([]Effect, len(found))
	for i, one := range found {
		if err := one.count(&one.Effect, one.rse, max(1, s.looks/len(found))); err != nil {
			return nil, err
		}
		effects[i] = one.Effect
	}
	return effects, nil
}

func (s *survey) settingsOf(element *rse.RSE) (found []rseEffect, err error) {
	add := func(setting, action string, count func(*Effect, uint32, int) error) {
		found = append(found, rseEffect{Effect{RSE: element.Name, Setting: setting, Action: action}, element.ID, count})
	}
	limits, err := rse.ListLimits(s.v, element.ID)
	for _, limit := range limits {
		if limit.Name == rse.LimitMinFree && limit.Value > 0 {
			add(fmt.Sprintf("%s=%d", limit.Name, limit.Value), "movers delete replicas without a rule, also last copies, when space is short", s.countUnlocked)
		}
	}
	if value, _ := element.Attribute(attributeGreedy); value == "true" {
		add(attributeGreedy+"=true", "movers delete all replicas without a rule, also last copies", s.countUnlocked)
	}
	if value, _ := element.Attribute(attributeRecovery); value == "true" {
		add(attributeRecovery+"=true", "the leader declares suspicious replicas bad; reports from before the upgrade do not count", s.countSuspicious)
	}
	return found, err
}

// countUnlocked adds to e the replicas at an RSE that no rule locks, and that movers may evict after the upgrade.
// Lower feature levels keep such replicas even if the RSE is full. It examines at most looks replicas.
func (s *survey) countUnlocked(e *Effect, id uint32, looks int) error {
	entries, err := did.FirstObsolete(s.v, id, false, math.MaxInt64-1, nil, looks+1)
	if err != nil {
		return err
	}
	if e.AtLeast = len(entries) > looks; e.AtLeast {
		entries = entries[:looks]
	}
	for _, entry := range entries {
		file, found, err := did.Load(s.v, entry.File)
		if err != nil {
			return err
		}
		if found {
			e.Files, e.Bytes = e.Files+1, e.Bytes+file.Bytes
		}
	}
	return nil
}

// countSuspicious adds to e the files whose available replica at the RSE id was reported as suspicious. It examines
// at most looks reports.
func (s *survey) countSuspicious(e *Effect, id uint32, looks int) error {
	var counted kv.Ref
	return s.scanRecords(e, kv.IDKey(kv.TableBadReplica, id), looks, func(key, value []byte) error {
		d, err := did.ParseDeclaration(key, value)
		if err != nil || d.State != command.BadStateSuspicious || d.Ref == counted {
			return err
		}
		counted = d.Ref
		file, found, err := did.Load(s.v, d.Ref)
		if err != nil || !found {
			return err
		}
		if i, has := file.Replica(id); has && file.Replicas[i].State == command.StateAvailable {
			e.Files, e.Bytes = e.Files+1, e.Bytes+file.Bytes
		}
		return nil
	})
}
