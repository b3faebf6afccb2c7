package query

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// SuspiciousFilter selects the replicas that SuspiciousReplicas returns.
type SuspiciousFilter struct {
	// Expression selects the RSEs. "" selects all.
	Expression string
	// YoungerThan is a log time in microseconds. Earlier declarations of a replica as suspicious are not counted.
	YoungerThan int64
	// Attempts is a threshold: a replica is listed only if it was declared suspicious or unavailable more often
	// than this.
	Attempts int
}

// Suspicious is a replica that was declared suspicious, and has not been resolved as bad, recovered or deleted.
type Suspicious struct {
	Scope, Name string
	RSE         *rse.RSE
	// Count is the number of times that the replica was declared suspicious or unavailable.
	Count int
	// Created is the log time in microseconds at which the replica was registered.
	Created int64
}

// SuspiciousReplicas returns the replicas that were declared suspicious or unavailable more than filter.Attempts
// times since filter.YoungerThan, and were not declared bad, recovered or deleted in that period. They are ordered
// by RSE, scope number and name.
func SuspiciousReplicas(v kv.View, filter SuspiciousFilter) iter.Seq2[Suspicious, error] {
	return kv.Rows(func(yield func(Suspicious) bool) error {
		rses, err := catalogue.RsesOf(v, filter.Expression)
		if err != nil {
			return err
		}
		names := kv.ScopeNames{}
		for _, rse := range rses {
			for file, err := range filter.suspectedFiles(v, rse) {
				if err != nil {
					return err
				}
				d, found, err := did.Load(v, file.ref)
				if err != nil {
					return err
				}
				if !found {
					continue
				}
				i, found := d.Replica(rse.ID)
				if !found {
					continue
				}
				scope, err := names.Name(v, file.ref.Scope)
				if err != nil {
					return err
				}
				if !yield(Suspicious{Scope: scope, Name: file.ref.Name, RSE: rse, Count: file.count, Created: d.Replicas[i].Created}) {
					return nil
				}
			}
		}
		return nil
	})
}

type suspectedFile struct {
	ref   kv.Ref
	count int
}

// suspectedFiles returns the files whose replica at an RSE was declared suspicious or unavailable more than
// f.Attempts times, and was not declared bad, recovered or deleted. It does not check that the files still exist.
func (f *SuspiciousFilter) suspectedFiles(v kv.View, rse *rse.RSE) iter.Seq2[suspectedFile, error] {
	return kv.Rows(func(yield func(suspectedFile) bool) error {
		var (
			file    suspectedFile
			settled bool
		)
		finish := func() (more bool) { return settled || file.count <= f.Attempts || yield(file) }
		for d, err := range did.Declarations(v, kv.IDKey(kv.TableBadReplica, rse.ID)) {
			if err != nil {
				return err
			}
			if d.Ref != file.ref {
				if !finish() {
					return nil
				}
				file, settled = suspectedFile{ref: d.Ref}, false
			}
			if d.Created < f.YoungerThan {
				continue
			}
			file.count++
			switch d.State {
			case command.BadStateBad, command.BadStateRecovered, command.BadStateDeleted:
				settled = true
			}
		}
		finish()
		return nil
	})
}
