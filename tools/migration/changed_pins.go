package migration

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// requestPinsForChanged keeps Rucio, the migration's target, from deleting replicas that the source wants again.
// For example, a file was uploaded again at the source, while Rucio still has its old tombstone (mark for
// deletion). The remedy is a pin: an extra rule in Rucio that locks the replica.
//
// It requests a pin for each replica that meets all of these conditions:
//   - Both catalogues have it.
//   - The source keeps it without a rule.
//   - It changed later at the source than in Rucio.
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
	// Skip the replicas that an earlier migration run has already handled. They are those that changed later in
	// Rucio than at the source: users do not write to Rucio while the source is in use, so a run made that change.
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

// listTimes asks a server which of the replicas have changed after the time since, and returns those as keys. If
// since is zero, it returns all of them with their update times, which only Dapple reports.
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
