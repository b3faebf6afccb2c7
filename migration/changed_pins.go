package migration

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// requestPinsForChanged requests pins (rules that protect replicas from deletion) in Rucio, the migration's
// target. It pins each replica that both catalogues have, that the source keeps without a rule, and that changed
// later at the source than in Rucio. Such a replica may have been uploaded again or lost its tombstone (its mark
// for deletion), while Rucio still has the tombstone.
func (r *fileCopier) requestPinsForChanged(ctx context.Context, files []client.DIDName, there, here *fileData) error {
	kept := map[replicaID]bool{}
	for _, file := range files {
		for rse, want := range there.replicas[file.Name] {
			if want.isStored() && useOf(want) == useKept && here.replicas[file.Name][rse].isStored() {
				kept[replicaID{file, rse}] = true
			}
		}
	}
	listed, err := listTimes(ctx, r.source, kept, time.Time{})
	if err != nil {
		return sourceError(err)
	}
	changed, latest := map[replicaID]bool{}, time.Time{}
	for at, updated := range listed {
		// Find the replicas that have changed in the source catalogue (Dapple) since they were migrated into it.
		// The update time of an unchanged replica equals the creation time of its file.
		if updated.Sub(parseTime(there.fixed[at.file.Name].text(keyCreated))) > timeTolerance {
			if changed[at] = true; updated.After(latest) {
				latest = updated
			}
		}
	}
	for at := range kept {
		if !changed[at] && !there.replicas[at.file.Name][at.rse].last {
			r.guard.unruled.Add(1)
		}
	}
	// Users do not write to Rucio while the source is in use. So if a replica changed later in Rucio than at the
	// source, an earlier migration run made that change, and the replica needs no new pin (a rule that protects it
	// from deletion).
	newer, err := listTimes(ctx, r.target, changed, latest)
	if err != nil {
		return targetError(err)
	}
	for at := range changed {
		if _, found := newer[at]; !found {
			r.pinRequests.add(at)
		}
	}
	return nil
}

// listTimes returns those of the replicas that have changed since a time. With the zero time, it returns all of
// them with their update times, which only Dapple reports.
func listTimes(ctx context.Context, api *client.Client, replicas map[replicaID]bool, since time.Time) (map[replicaID]time.Time, error) {
	times, files := map[replicaID]time.Time{}, didSet{}
	for at := range replicas {
		files[at.file] = true
	}
	if len(files) == 0 {
		return times, nil
	}
	query := map[string]any{"dids": setDifference(files, nil), "all_states": true, "ignore_availability": true, "domain": "all", "resolve_archives": false}
	if since.IsZero() {
		query["times"] = true
	} else {
		query["updated_after"] = since.Unix()
	}
	type line struct {
		Scope, Name string
		States      map[string]string
		Updated     map[string]string `json:"updated_at"`
	}
	for file, err := range client.Lines[line](ctx, api, []string{"replicas", "list"}, nil, query) {
		if err != nil {
			return nil, err
		}
		for rse := range file.States {
			if at := (replicaID{client.DIDName{Scope: file.Scope, Name: file.Name}, rse}); replicas[at] {
				times[at] = parseTime(file.Updated[rse])
			}
		}
	}
	return times, nil
}
