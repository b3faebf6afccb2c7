package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// datasetLock says that a rule keeps a dataset at an RSE.
type datasetLock struct{ Scope, Name, RSE, Account, State string }

// addKeepers records, per RSE, the accounts whose rules keep a dataset there. It adds RSEs that have
// none of the files yet.
func (d *didPage) addKeepers(p *page) error {
	locks, err := getAll[datasetLock](p, apiPath("locks", d.Scope, d.Name), url.Values{"did_type": {"dataset"}})
	for _, l := range locks {
		at := slices.IndexFunc(d.Datasets, func(r datasetReplica) bool { return r.RSE == l.RSE })
		if at < 0 {
			at = len(d.Datasets)
			d.Datasets = append(d.Datasets, datasetReplica{RSE: l.RSE})
			if d.Length != nil {
				d.Datasets[at].Length = cmp.Or(d.Counted, *d.Length)
			}
		}
		r := &d.Datasets[at]
		if !slices.Contains(r.Keepers, l.Account) {
			r.Keepers = append(r.Keepers, l.Account)
		}
		switch {
		case r.Files == r.Length:
		case l.State == "STUCK":
			r.Tone = toneNow
		case r.Tone == toneNormal:
			r.Tone = toneBusy
		}
	}
	return err
}

// addPlaces sets the Places of each dataset and file in a list: the RSEs where rules keep it.
func (p *page) addPlaces(lines []didLine) error {
	if err := p.addFilePlaces(lines); err != nil {
		return err
	}
	at := map[client.DIDName]*didLine{}
	var datasets []any
	for i := range lines {
		if d := &lines[i]; d.Is() == "dataset" {
			at[client.DIDName{Scope: d.Scope, Name: d.Name}] = d
			datasets = append(datasets, map[string]string{"scope": d.Scope, "name": d.Name, "type": "dataset"})
		}
	}
	if len(datasets) == 0 {
		return nil
	}
	locks, err := postAll[datasetLock](p, "/locks/bulk_locks_for_dids", map[string]any{"dids": datasets})
	for _, l := range locks {
		if d := at[client.DIDName{Scope: l.Scope, Name: l.Name}]; d != nil && !slices.Contains(d.Places, l.RSE) {
			d.Places = append(d.Places, l.RSE)
		}
	}
	return err
}

// addFilePlaces does the work of addPlaces for files.
func (p *page) addFilePlaces(lines []didLine) error {
	at := map[client.DIDName]*didLine{}
	var files []client.DIDName
	for i := range lines {
		if d := &lines[i]; d.Is() == "file" {
			at[client.DIDName{Scope: d.Scope, Name: d.Name}] = d
			files = append(files, client.DIDName{Scope: d.Scope, Name: d.Name})
		}
	}
	if len(files) == 0 {
		return nil
	}
	found, err := postAll[struct {
		client.DIDName
		Replicas []struct {
			RSE    string
			Locked bool
		}
	}](p, "/replicas/exists", map[string]any{"dids": files, "details": true})
	for _, f := range found {
		for _, r := range f.Replicas {
			if d := at[f.DIDName]; d != nil && r.Locked {
				d.Places = append(d.Places, r.RSE)
			}
		}
	}
	return err
}

// addStates sets the States of each file in a list: its replica counts by state, the most urgent first.
func (p *page) addStates(lines []didLine) error {
	if len(lines) == 0 {
		return nil
	}
	at := map[client.DIDName]*didLine{}
	files := make([]client.DIDName, len(lines))
	for i := range lines {
		files[i] = client.DIDName{Scope: lines[i].Scope, Name: lines[i].Name}
		at[files[i]] = &lines[i]
	}
	found, err := p.replicasOf(map[string]any{
		"dids": files, "all_states": true, "ignore_availability": true, "resolve_archives": false, "versions": true,
	})
	p.markNotCopied(found...)
	for _, f := range found {
		if line := at[f.DIDName]; line != nil {
			line.States = countStates(f.States)
		}
	}
	return err
}

// countStates counts replicas by state.
func countStates(states map[string]string) (counts []stateCount) {
	for _, state := range states {
		i := slices.IndexFunc(counts, func(c stateCount) bool { return c.State == state })
		if i < 0 {
			i = len(counts)
			counts = append(counts, stateCount{State: state})
		}
		counts[i].Files++
	}
	urgency := func(c stateCount) int { return (&replica{State: c.State, Readable: true}).urgencyRank() }
	slices.SortFunc(counts, func(a, b stateCount) int {
		return cmp.Or(cmp.Compare(urgency(a), urgency(b)), strings.Compare(a.State, b.State))
	})
	return counts
}
