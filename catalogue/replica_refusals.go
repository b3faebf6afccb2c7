package catalogue

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// maxRefusalText is the maximum length in bytes of the message that explains why one file of a bulk replica
// registration was refused. Since feature level 12, the first fullRefusals messages may have maxFullText bytes, so that
// they keep their remedy.
const maxRefusalText, fullRefusals, maxFullText = 120, 100, 2000

// refusals collects the errors for individual files of a bulk replica registration or deletion, so that the
// command can go on with the other files. With a nil *refusals, the first such error fails the whole command.
type refusals struct {
	list []*command.AddReport_Refusal
	// pathKept holds the positions in the request of replicas that were already registered with another path. They
	// keep that path instead of the requested one.
	pathKept []uint32
	// stateKept, tombstoneKept and metaKept hold the positions of files that keep another state or tombstone of their
	// replica, or other metadata.
	stateKept, tombstoneKept, metaKept []uint32
	ignored                            ignoredKeys
}

// recordRefusal records err as the refusal of one item and returns nil, so that the command continues. It returns err
// unchanged if err is not a *command.Error, or if r is nil.
func (r *refusals) recordRefusal(item int, err error) error {
	if err == nil || r == nil {
		return err
	}
	refusal, ok := errors.AsType[*command.Error](err)
	if !ok {
		return err
	}
	r.list = append(r.list, &command.AddReport_Refusal{Item: uint32(item), Code: uint32(refusal.Code), Message: refusal.Message})
	return nil
}

func (r *refusals) encode(v kv.View) ([]byte, error) {
	level, err := kv.FeatureLevel(v)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(r.list, func(a, b *command.AddReport_Refusal) int { return cmp.Compare(a.Item, b.Item) })
	for i, refusal := range r.list {
		most := maxRefusalText
		if level >= kv.Level12 && i < fullRefusals {
			most = maxFullText
		}
		refusal.Message = strings.ToValidUTF8(refusal.Message[:min(len(refusal.Message), most)], "")
	}
	slices.Sort(r.pathKept)
	slices.Sort(r.stateKept)
	slices.Sort(r.metaKept)
	report := &command.AddReport{Refused: r.list, PathKept: r.pathKept, StateKept: r.stateKept, MetaKept: r.metaKept}
	if level >= kv.Level14 {
		slices.Sort(r.tombstoneKept)
		report.TombstoneKept, report.Ignored = r.tombstoneKept, r.ignored
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(report)
}

// AddReporting executes command.AddReplicasReporting: it is like Add, but skips refused
// files instead of failing. The result is a command.AddReport that lists the refused files, and the
// files that keep a path, a state, a tombstone or metadata other than the given one.
func (r Registrar) AddReporting(tx changes.Tx, at kv.Stamp, c *command.AddReplicasReporting) ([]byte, error) {
	report := &refusals{}
	plan, err := r.planReplicas(tx, at, c.Rse, c.Files, c.IgnoreAvailability, report)
	if err != nil {
		return nil, err
	}
	if err := plan.dropUnauthorized(tx, at, report); err != nil {
		return nil, err
	}

	report.recordKeptPaths(plan)
	report.ignored = ignoredBy(plan, c.Files)
	if err := report.recordKeptValues(tx, at, plan, c.Files); err != nil {
		return nil, err
	}

	payload, err := report.encode(tx)
	if err != nil {
		return nil, err
	}
	return payload, r.write(tx, at, plan, c.Files)
}

// recordKeptPaths records which replicas of a registration already exist with a path other than the requested one,
// and so keep their existing path.
func (r *refusals) recordKeptPaths(plan *replicaPlan) {
	for i := range plan.files {
		if plan.files[i].pathKept {
			r.pathKept = append(r.pathKept, uint32(plan.files[i].item))
		}
	}
}

// recordKeptValues records, since feature level 13, which existing replicas keep a state or a tombstone other than the
// requested one, and which existing files keep metadata other than the given metadata.
func (r *refusals) recordKeptValues(v kv.View, at kv.Stamp, plan *replicaPlan, files []*command.NewFile) error {
	if tells, err := kv.Reached(v, kv.Level13); err != nil || !tells {
		return err
	}
	for i := range plan.files {
		p := &plan.files[i]
		if p.isNew {
			continue
		}
		f := files[p.item]
		j, _ := p.d.Replica(plan.rse.ID)
		if p.isKept && p.d.Replicas[j].State != cmp.Or(command.ReplicaState(f.State), command.StateAvailable) {
			r.stateKept = append(r.stateKept, uint32(p.item))
		}
		if p.isKept && lastingTombstone(&p.d.Replicas[j]) != f.Tombstone {
			r.tombstoneKept = append(r.tombstoneKept, uint32(p.item))
		}
		has, err := did.HasMetadataValues(v, at, p.ref, p.d, f.MetaRecord)
		if err != nil {
			return err
		}
		if !has {
			r.metaKept = append(r.metaKept, uint32(p.item))
		}
	}
	return nil
}

// dropUnauthorized removes a new file from a planned registration of replicas if the requesting account may not
// create DIDs in the file's scope.
func (p *replicaPlan) dropUnauthorized(v kv.View, at kv.Stamp, report *refusals) error {
	kept := p.files[:0]
	decided := map[string]error{}
	for i := range p.files {
		f := p.files[i]
		if !f.isNew {
			kept = append(kept, f)
			continue
		}
		refusal, known := decided[f.scope]
		if !known {
			refusal = account.Authorize(v, at.Issuer, account.ActionAddDIDs, f.scope)
			decided[f.scope] = refusal
		}
		if refusal == nil {
			kept = append(kept, f)
		} else if err := report.recordRefusal(f.item, refusal); err != nil {
			return err
		}
	}
	p.files = kept
	return nil
}
