package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// departureWork is the number of records that one command may read to find the entries of the files that leave the
// catalogue. The entries of further files remember no datasets, and so stay protected.
const departureWork = 10 * maxJobs

// departure is a file that may leave the catalogue and its datasets, because movers are deleting all its replicas.
type departure struct {
	file     kv.Ref
	created  int64
	datasets []kv.Ref
	// attached is the log time of the latest attachment to one of the datasets.
	attached int64
}

// findDepartures returns the files of the collected replicas that the deletion of a dataset could mark, since feature
// level 20. Call it before the replicas are removed.
func (g *goneReplicas) findDepartures(v kv.View) (found []departure, _ error) {
	level20, err := kv.Reached(v, kv.Level20)
	if err != nil {
		return nil, err
	}
	if !level20 {
		return nil, nil
	}

	for _, deletion := range g.byRSE {
		for _, name := range deletion.Files {
			ref, file, err := did.Find(v, name.Scope, name.Name)
			if err != nil {
				return nil, err
			}

			datasets, err := datasetsLeftBy(v, ref, file)
			if err != nil {
				return nil, err
			}
			if len(datasets) == 0 {
				continue
			}

			attached, err := lastAttached(v, ref, datasets)
			if err != nil {
				return nil, err
			}
			found = append(found, departure{ref, file.Created, datasets, attached})
		}
	}
	return found, nil
}

// datasetsLeftBy returns the datasets of a file whose replicas are all being deleted, unless something else holds the file.
func datasetsLeftBy(v kv.View, ref kv.Ref, file *did.DID) ([]kv.Ref, error) {
	stays := func(r did.Replica) bool { return r.State != command.StateBeingDeleted }
	if slices.ContainsFunc(file.Replicas, stays) {
		return nil, nil
	}

	hold, err := custody.HoldOfFile(v, file)
	if err != nil {
		return nil, err
	}
	if hold != custody.NotHeld {
		return nil, nil
	}
	return did.FirstParents(v, ref, file, kv.Ref{}, trash.MaxFormerDatasets+1)
}

func lastAttached(v kv.View, file kv.Ref, datasets []kv.Ref) (latest int64, _ error) {
	for _, dataset := range datasets {
		attached, err := did.AttachedAt(v, dataset, file)
		if err != nil {
			return 0, err
		}
		latest = max(latest, attached)
	}
	return latest, nil
}

// recordDepartures stores the former datasets in the entries of those files that have left the catalogue.
func recordDepartures(tx kv.Writer, departures []departure) error {
	search := trash.EntrySearch{View: tx}
	for _, d := range departures {
		if search.Work > departureWork {
			break
		}

		_, remains, err := did.Load(tx, d.file)
		if err != nil {
			return err
		}
		if remains {
			continue
		}

		entries, err := search.ToMark(d.file, d.created)
		if err != nil {
			return err
		}
		search.Work += len(entries) * len(d.datasets)

		for _, e := range entries {
			e.LastAttached = d.attached
		}
		if err := trash.RememberDatasets(tx, entries, d.datasets); err != nil {
			return err
		}
	}
	return nil
}
