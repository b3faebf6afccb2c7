package migration

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/catalogue/rseattr"
)

const (
	kindOption        = "option"
	kindTransferLimit = "transfer limit"
	kindQuarantined   = "quarantined file"
)

// clusterSections are the configuration sections that belong to one cluster and are not copied, with the reason.
var clusterSections = map[string]string{
	"policy": "the policy is a setting of each installation",
	"scrub":  "the progress of a mover",
	"check":  "the progress of a mover",
}

// listOptions lists the configuration options. Options are never removed from a Rucio, because its daemons need them.
func listOptions(ctx context.Context, r *run, api *client.Client, _ string) (list []reference, err error) {
	var sections map[string]map[string]any
	err = api.Call(ctx, http.MethodGet, []string{"config"}, nil, &sections)
	for section, options := range sections {
		for option, value := range options {
			set := request{http.MethodPost, []string{"config"}, map[string]any{section: map[string]any{option: value}}}
			one := reference{name: section + "/" + option, value: optionText(value), add: set, update: set, leftOut: clusterSections[section], sensitive: true}
			if value == nil {
				one.leftOut = whyNoValue
			}
			if why, ignored := rseattr.OptionNoEffect(section, option); ignored {
				one.noEffect = []string{why}
			}
			if !r.system.rucio {
				one.remove = request{http.MethodDelete, []string{"config", section, option}, nil}
			}
			list = append(list, one)
		}
	}
	return list, err
}

// optionText normalizes an option's value, so that values that servers treat as equal have the same text.
func optionText(value any) string {
	text := fmt.Sprint(value)
	switch strings.ToLower(text) {
	case "true", "yes", "on":
		return "true"
	case "false", "no", "off":
		return "false"
	}
	if number, err := strconv.ParseFloat(text, 64); err == nil {
		return fmt.Sprint(number)
	}
	return text
}

// transferLimit is a transfer limit with the fields of both Dapple and Rucio.
type transferLimit struct {
	client.TransferLimit
	Volume   int64  `json:"volume"`
	Strategy string `json:"strategy"`
}

func listTransferLimits(ctx context.Context, r *run, api *client.Client, _ string) (list []reference, err error) {
	path := []string{"requests", "transfer_limits"}
	for l, err := range client.Lines[transferLimit](ctx, api, path, nil, nil) {
		if err != nil {
			return nil, err
		}
		activity, direction, most := cmp.Or(l.Activity, "all_activities"), cmp.Or(l.Direction, "DESTINATION"), int64(-1)
		if l.MaxTransfers != nil {
			most = *l.MaxTransfers
		}
		body := map[string]any{"rse_expression": l.RSEExpression, "activity": activity, "direction": direction[:1], "max_transfers": most}
		set := request{http.MethodPut, path, body}
		one := reference{name: activity + " with " + direction + " " + l.RSEExpression, value: strconv.FormatInt(most, 10), add: set, update: set}
		if r.system.rucio && most < 0 {
			body["max_transfers"] = nil
		}
		if !r.system.rucio { // earlier versions of the migration did not copy Rucio's limits
			one.remove = request{http.MethodDelete, path, body}
		}
		r.extendLimit(&one, &l, body)
		list = append(list, one)
	}
	return list, nil
}

// extendLimit adds a transfer limit's Dapple-only fields (source RSEs, speed) to the item one and to the request
// body. It notes in one the fields that the target cannot store, including Rucio's volume and strategy.
func (r *run) extendLimit(one *reference, l *transferLimit, body map[string]any) {
	if l.Volume > 0 || l.Strategy != "" && l.Strategy != "fifo" {
		one.noEffect = []string{"volume, deadline and strategy are left out: only the number of transfers is limited"}
	}
	if l.SourceRSEExpression != "" {
		one.name, body["source_rse_expression"] = one.name+" from "+l.SourceRSEExpression, l.SourceRSEExpression
		if r.system.rucio {
			one.leftOut = "Rucio has no limits of links"
		}
	}
	switch {
	case l.BytesPerSecond == nil:
	case r.system.rucio && *l.BytesPerSecond > 0:
		one.altered = "Rucio has no limits of speed"
	case !r.system.rucio && !r.origin.rucio:
		one.value, body["bytes_per_second"] = fmt.Sprint(one.value, " ", *l.BytesPerSecond), *l.BytesPerSecond
	}
}

// compareQuarantine adds the quarantined files that the target lacks. It removes none: the target may have found them itself.
func (r *declarationCopier) compareQuarantine(ctx context.Context) error {
	if r.origin.isRucioAPI() {
		return nil
	}
	for _, rse := range r.owners.rses {
		there, err := readQuarantine(ctx, r.source, rse)
		if isRefusal(err) {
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
	if err != nil && !isRefusal(err) {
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

// withoutReplicas drops the quarantined files whose paths belong to replicas at the target, because movers
// delete quarantined files.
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
