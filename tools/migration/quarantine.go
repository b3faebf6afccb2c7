package migration

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

const kindQuarantined = "quarantined file"

// compareQuarantine copies to the migration's target the entries of quarantined files (stored files that are listed
// for deletion) that only the source has. It keeps entries that only the target has, because the target may have
// found those files itself.
func (r *declarationCopier) compareQuarantine(ctx context.Context) error {
	if r.origin.isRucioAPI() {
		return nil
	}
	for _, rse := range r.owners.rses {
		there, err := readQuarantine(ctx, r.source, rse)
		if isItemRefused(err) {
			r.noteUnreadable(fmt.Sprintf("quarantined files: %v", err))
			return nil
		}
		if err != nil {
			return sourceError(err)
		}
		if err := r.compareQuarantined(ctx, rse, there); err != nil {
			return targetError(err)
		}
	}
	return nil
}

type quarantined struct {
	Path  string `json:"path"`
	Scope string `json:"scope,omitempty"`
	Name  string `json:"name,omitempty"`
	Bytes uint64 `json:"bytes,omitempty"`
}

func readQuarantine(ctx context.Context, api *client.Client, rse string) ([]quarantined, error) {
	return client.Collect(client.Lines[quarantined](ctx, api, []string{"replicas", "quarantine"}, url.Values{"rse": {rse}}, nil))
}

func (r *declarationCopier) compareQuarantined(ctx context.Context, rse string, there []quarantined) error {
	if len(there) == 0 {
		return nil
	}
	item := func(file quarantined) string { return file.Path + " at " + rse }
	if r.system.rucio {
		for _, file := range there {
			r.countSkipped(kindQuarantined, item(file), "Rucio's dark reaper would delete it without a check")
		}
		return nil
	}
	here, err := readQuarantine(ctx, r.target, rse)
	if err != nil && !isItemRefused(err) {
		return err
	}
	known := map[string]bool{}
	for _, file := range here {
		known[cleanPath(file.Path)] = true
	}
	r.countCompared(kindQuarantined, len(there))
	missing := slices.DeleteFunc(there, func(file quarantined) bool { return known[cleanPath(file.Path)] })
	for some := range slices.Chunk(missing, batchSize) {
		if some, err = r.withoutReplicas(ctx, rse, some); err != nil {
			return err
		}
		for _, file := range some {
			r.reportDifference(Difference{Kind: kindQuarantined, Item: item(file), Change: Add})
		}
		if !r.copies {
			continue
		}
		err = sendBisecting(some, func(part []quarantined) error {
			return r.target.Call(ctx, http.MethodPost, []string{"replicas", "quarantine"}, map[string]any{"rse": rse, "replicas": part}, nil)
		}, func(file quarantined, err error) { r.reportRefusedAdd(kindQuarantined, item(file), err) })
		if err != nil {
			return err
		}
	}
	return nil
}

// withoutReplicas filters the quarantined files (stored files that are listed for deletion) that a migration is
// about to copy. It drops those whose path belongs to a replica at the target, because a mover would otherwise
// delete that replica's file.
func (r *declarationCopier) withoutReplicas(ctx context.Context, rse string, files []quarantined) ([]quarantined, error) {
	at := r.owners.storages[rse]
	pfns := make([]string, len(files))
	for i, file := range files {
		pfns[i] = at.pfn(file.Path)
	}
	found, _, err := filesAt(ctx, r.target, rse, pfns)
	return slices.DeleteFunc(files, func(file quarantined) bool {
		_, used := found[at.pfn(file.Path)]
		if used {
			r.leaveOut(kindQuarantined, file.Path+" at "+rse, "a replica has this path")
		}
		return used
	}), err
}

// filesAt looks up the files that have some PFNs at an RSE. unknown are the PFNs for which the server refused the lookup.
func filesAt(ctx context.Context, api *client.Client, rse string, pfns []string) (files map[string]client.DIDName, unknown []string, err error) {
	files = map[string]client.DIDName{}
	err = sendBisecting(pfns, func(some []string) error {
		for line, err := range api.DIDsOfPFNsAt(ctx, rse, some) {
			if err != nil {
				return err
			}
			maps.Copy(files, line)
		}
		return nil
	}, func(pfn string, _ error) { unknown = append(unknown, pfn) })
	return files, unknown, err
}
