package migration

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// doubtChanged asks for pins on replicas that both sides have, that the source keeps without a rule, and that have changed there later
// than in Rucio. Such a replica may have been uploaded again, or lost its tombstone, while Rucio still has that tombstone.
func (r *run) doubtChanged(ctx context.Context, files []client.DIDName, there, here *filesOf) error {
	kept := map[spot]bool{}
	for _, file := range files {
		for rse, want := range there.replicas[file.Name] {
			if want.isThere() && useOf(want) == useKept && here.replicas[file.Name][rse].isThere() {
				kept[spot{file, rse}] = true
			}
		}
	}
	listed, err := listTimes(ctx, r.source, kept, time.Time{})
	if err != nil {
		return sourceError(err)
	}
	changed, latest := map[spot]bool{}, time.Time{}
	for at, updated := range listed {
		// A copied replica has the time at which its file was made, until it changes.
		if updated.Sub(parseTime(there.fixed[at.file.Name].text(keyCreated))) > tolerance {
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
	// Rucio has not changed while the source was in use. So what it has changed since then, an earlier run has added or mended.
	newer, err := listTimes(ctx, r.target, changed, latest)
	if err != nil {
		return targetError(err)
	}
	for at := range changed {
		if _, found := newer[at]; !found {
			r.doubted.add(at)
		}
	}
	return nil
}

// listTimes returns those of some replicas that have changed since a time. Only a Dapple tells when.
func listTimes(ctx context.Context, api *client.Client, replicas map[spot]bool, since time.Time) (map[spot]time.Time, error) {
	times, files := map[spot]time.Time{}, didSet{}
	for at := range replicas {
		files[at.file] = true
	}
	if len(files) == 0 {
		return times, nil
	}
	query := map[string]any{"dids": without(files, nil), "all_states": true, "ignore_availability": true, "domain": "all", "resolve_archives": false}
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
			if at := (spot{client.DIDName{Scope: file.Scope, Name: file.Name}, rse}); replicas[at] {
				times[at] = parseTime(file.Updated[rse])
			}
		}
	}
	return times, nil
}
