package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// Copy is a leased request with all that a mover needs to make the copy.
type Copy struct {
	Job     *command.Job
	Request *transfer.Request
	File    *did.DID
	// Sources are where the file can be read, the nearest first. Without any the copy cannot be made.
	Sources []transfer.Source
	// PFNs are where the copy may be written, the preferred one first.
	PFNs []string
}

// Copies returns the copies that a mover has leased, with the sources and PFNs that it can use. What has ended
// since is left out.
func Copies(v kv.View, jobs []*command.Job, abilities *command.Mover) ([]Copy, error) {
	mover, err := transfer.NewMover(abilities, "")
	if err != nil {
		return nil, err
	}
	finder, all := jobFinder{v: v}, make([]Copy, 0, len(jobs))
	for _, job := range jobs {
		r, element, err := finder.find(job)
		if err != nil {
			return nil, err
		}
		if r == nil || r.Lease != job.Lease {
			continue
		}
		c := Copy{Job: job, Request: r}
		if c.File, err = did.MustLoad(v, r.File); err != nil {
			return nil, err
		}
		if c.Sources, err = r.Sources(v, c.File, job, mover); err != nil {
			return nil, err
		}
		if i, found := c.File.Replica(r.RSE); found {
			if c.PFNs, err = r.Targets(v, element, job, &c.File.Replicas[i], mover); err != nil {
				return nil, err
			}
		}
		all = append(all, c)
	}
	return all, nil
}

// Deletion is a leased replica with all that a reaper needs to delete it.
type Deletion struct {
	Job  *command.Job
	File *did.DID
	// PFNs are where the replica can be deleted, the preferred one first.
	PFNs []string
	// Others are where the replicas that stay can be read. Two RSEs may have one storage by mistake.
	Others []transfer.Source
	// Unproven is that of the replica.
	Unproven bool
}

// maxOthers is how many other replicas of a file a reaper is told.
const maxOthers = 32

// Deletions returns the replicas that a reaper has leased, with the PFNs that it can use. What is gone since is left
// out.
func Deletions(v kv.View, jobs []*command.Job, abilities *command.Mover) ([]Deletion, error) {
	mover, err := transfer.NewMover(abilities, "")
	if err != nil {
		return nil, err
	}
	var scopes did.ScopeIDs
	all := make([]Deletion, 0, len(jobs))
	for _, job := range jobs {
		element, err := rse.GetShared(v, job.Rse)
		if command.CodeOf(err) == command.CodeRSENotFound {
			continue
		}
		if err != nil {
			return nil, err
		}
		scope, found, err := scopes.Find(v, job.Scope)
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}
		file, found, err := did.Load(v, kv.Ref{Scope: scope, Name: job.Name})
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}
		i, found := file.Replica(element.ID)
		if !found || file.Replicas[i].Revision != job.Lease {
			continue
		}
		others, err := staying(v, file, job, mover)
		if err != nil {
			return nil, err
		}
		all = append(all, Deletion{job, file, mover.PFNs(element, rse.OperationDelete, job, &file.Replicas[i]), others, file.Replicas[i].Unproven})
	}
	return all, nil
}

// staying returns the replicas of a file that are not being deleted, and that a mover can read.
func staying(v kv.View, file *did.DID, job *command.Job, mover *transfer.Mover) (all []transfer.Source, err error) {
	for i := 0; i < len(file.Replicas) && len(all) < maxOthers; i++ {
		r := &file.Replicas[i]
		if r.State == command.StateBeingDeleted {
			continue
		}
		element, err := rse.SharedByID(v, r.RSE)
		if err != nil {
			return nil, err
		}
		if pfns := mover.PFNs(element, rse.OperationRead, job, r); len(pfns) > 0 {
			all = append(all, transfer.Source{RSE: element.Name, PFNs: pfns})
		}
	}
	return all, nil
}
