package transfer

import (
	"cmp"
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Source is an RSE with the PFNs by which a file can be read there, the preferred one first.
type Source struct {
	RSE  string
	PFNs []string
}

// Sources returns the RSEs where a mover can read the file of a request, the nearest first. file is the file's
// record, and job holds its name.
func (r *Request) Sources(v kv.View, file *did.DID, job *command.Job, mover *Mover) ([]Source, error) {
	route, err := r.Route(v, file, job)
	if err != nil {
		return nil, err
	}
	all := make([]Source, 0, len(route.from))
	for _, o := range route.from {
		if pfns := mover.PFNs(o.element, route.operations.Read, job, o.replica); len(pfns) > 0 {
			all = append(all, Source{RSE: o.element.Name, PFNs: pfns})
		}
	}
	return all, nil
}

// Targets returns the PFNs by which a mover can write the copy at its RSE, the preferred one first.
func (r *Request) Targets(v kv.View, element *rse.RSE, job *command.Job, replica *did.Replica, mover *Mover) ([]string, error) {
	operations, err := CopyOperations(v)
	return mover.PFNs(element, operations.Write, job, replica), err
}

// Nearest returns the id of the preferred source RSE for this transfer request, or 0 if the file has no source.
func (r *Request) Nearest(v kv.View, file *did.DID) (uint32, error) {
	route, err := r.Route(v, file, nil)
	if err != nil || len(route.from) == 0 {
		return 0, err
	}
	return route.from[0].element.ID, nil
}

// origin is a replica from which a copy can be made.
type origin struct {
	element  *rse.RSE
	replica  *did.Replica
	distance uint32
	// penalty ranks the replica as a source for a copy; lower is better. It is 2 if the stored file was modified
	// after it arrived at the RSE, 1 if it must be staged from tape (only since feature level 10), and otherwise 0.
	// A mover reads a modified file only to check whether it matches the catalogue again.
	penalty int
}

// sourceReplicas returns the replicas from which the copy can be made, disks before tapes, and then the nearest first.
func (r *Request) sourceReplicas(v kv.View, file *did.DID, read string) (all []origin, err error) {
	level10, err := kv.Reached(v, kv.Level10)
	if err != nil {
		return nil, err
	}
	allowed := func(*rse.RSE) bool { return true }
	if r.SourceExpression != "" {
		// The result is cached, because one command may resolve the same expression for 10,000 transfer requests.
		selected, err := rse.ResolveExpression(v, r.SourceExpression)
		if command.CodeOf(err) == command.CodeInvalidRSEExpression {
			// The source expression was valid once but now matches no RSE, so the copy has no source.
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		allowed = func(one *rse.RSE) bool {
			_, found := slices.BinarySearchFunc(selected, one.Name, func(r *rse.RSE, name string) int { return cmp.Compare(r.Name, name) })
			return found
		}
	}
	for i := range file.Replicas {
		replica := &file.Replicas[i]
		if replica.RSE == r.RSE || !replica.IsSource() {
			continue
		}
		element, err := rse.SharedByID(v, replica.RSE)
		if err != nil {
			return nil, err
		}
		if !element.AvailableRead || !allowed(element) || len(protocolsFor(element, read)) == 0 {
			continue
		}
		o := origin{element: element, replica: replica, distance: math.MaxUint32}
		if level10 && isTape(element) {
			o.penalty = 1
		}
		if replica.Changed {
			o.penalty = 2
		}
		if d, known, err := rse.GetDistance(v, replica.RSE, r.RSE); err != nil {
			return nil, err
		} else if known {
			o.distance = d.Distance
		}
		all = append(all, o)
	}
	slices.SortFunc(all, func(a, b origin) int {
		return cmp.Or(a.adoptedRank()-b.adoptedRank(), r.sourceRank(b)-r.sourceRank(a), a.penalty-b.penalty,
			cmp.Compare(a.distance, b.distance), cmp.Compare(a.element.Name, b.element.Name))
	})
	return all, nil
}

// adoptedRank returns a sort key for sources: 1 if the replica came from an untrusted account and was verified
// only by its adler32, which can be forged, and otherwise 0.
func (o *origin) adoptedRank() int {
	if o.replica.Adopted {
		return 1
	}
	return 0
}

// sourceRank returns a sort key that prefers the source RSE already recorded in the transfer request (r.Source): 1
// if the replica o is at that RSE, and otherwise 0.
func (r *Request) sourceRank(o origin) int {
	if o.element.ID == r.Source {
		return 1
	}
	return 0
}

// PFNs returns the PFNs of a replica by the protocols that offer an operation, the preferred one first.
func PFNs(element *rse.RSE, job *command.Job, replica *did.Replica, operation string) []string {
	path := replica.Path
	if element.Deterministic {
		path = element.Path(job.Scope, job.Name)
	}
	protocols := protocolsFor(element, operation)
	all := make([]string, len(protocols))
	for i, p := range protocols {
		all[i] = p.PFN(path)
	}
	return all
}
