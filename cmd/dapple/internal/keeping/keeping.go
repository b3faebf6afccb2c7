// Package keeping is for the commands `dapple add` and `dapple put`. If they find that a file's replica is
// registered already, it makes sure that the replica is protected from deletion.
package keeping

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

// Replica holds the fields of a replica that decide whether it is safe from deletion.
type Replica struct {
	RSE, State string
	// Tombstone is the time from which the replica may be deleted, or "" for never. If Borrowed is set, removing the
	// replica's last rule restores the tombstone that it had before it was locked. Returns is that earlier tombstone,
	// or "" for none.
	Tombstone, Returns     string
	Locked, Borrowed, Good bool
	// Copied is set if a transfer or an upload has added the replica to a file that already existed.
	Copied bool
}

// Stays reports whether the replica is safe from deletion without a new rule: it has no tombstone, and gets none
// when its current rules are removed.
func (r Replica) Stays() bool {
	return r.State != "" && r.Tombstone == "" && (!r.Locked || r.Borrowed && r.Returns == "")
}

// Replicas returns the replicas of files, by file and RSE. If the node runs an older release that cannot report
// these details, the files appear to have no replicas.
func Replicas(ctx context.Context, api *client.Client, files []client.DIDName) (map[client.DIDName]map[string]Replica, error) {
	type line struct {
		Scope, Name string
		Replicas    []Replica
	}
	all := map[client.DIDName]map[string]Replica{}
	for file, err := range client.Lines[line](ctx, api, []string{"replicas", "exists"}, nil, map[string]any{"dids": files, "details": true}) {
		if err != nil {
			return nil, err
		}
		byRSE := map[string]Replica{}
		for _, r := range file.Replicas {
			byRSE[r.RSE] = r
		}
		all[client.DIDName{Scope: file.Scope, Name: file.Name}] = byRSE
	}
	return all, nil
}

// Expiring returns an error for each of the files that has a lifetime. When a file expires, it leaves its
// datasets, so their rules no longer protect it.
func Expiring(ctx context.Context, api *client.Client, files []client.DIDName) (map[client.DIDName]error, error) {
	all := map[client.DIDName]error{}
	for meta, err := range api.MetadataOfMany(ctx, files, client.FixedMetadata) {
		if err != nil {
			return nil, err
		}
		var file client.DIDName
		var end string
		err = errors.Join(json.Unmarshal(meta["scope"], &file.Scope), json.Unmarshal(meta["name"], &file.Name), json.Unmarshal(meta["expired_at"], &end))
		if err != nil {
			return nil, err
		}
		if end != "" {
			all[file] = fmt.Errorf("the file in the catalogue expires on %s; to keep it, first run: dapple did meta %s lifetime=null",
				end, locations.Quote(file.Scope+":"+file.Name))
		}
	}
	return all, nil
}

// Lasts reports whether a rule is active and never expires.
func Lasts(rule *client.Rule) bool {
	return rule.State != "WAITING_APPROVAL" && rule.State != "SUSPENDED" && rule.ExpiresAt == nil
}

// MissingRule returns the RSE expression of the rule that an account must add to keep a file at an RSE, or "" if
// it has such a rule. An account cannot have two rules with the same expression, so the expression gets parentheses
// if a temporary rule uses it.
func MissingRule(ctx context.Context, api *client.Client, file client.DIDName, account, rse string) (string, error) {
	var taken []string
	for rule, err := range api.RulesOf(ctx, file) {
		switch {
		case err != nil:
			return "", err
		case rule.Account != account || strings.Trim(rule.RSEExpression, "()") != rse:
		case Lasts(&rule):
			return "", nil
		default:
			taken = append(taken, rule.RSEExpression)
		}
	}
	for slices.Contains(taken, rse) {
		rse = "(" + rse + ")"
	}
	return rse, nil
}

// Keep protects a file's replica from deletion by adding rule. rule.RSEExpression must be the name of a single
// RSE. Keep does nothing if the rule's account already has an active, non-expiring rule for the file at that RSE.
func Keep(ctx context.Context, api *client.Client, file client.DIDName, rule client.NewRule) (err error) {
	rse := rule.RSEExpression
	if rule.RSEExpression, err = MissingRule(ctx, api, file, rule.Account, rse); err != nil || rule.RSEExpression == "" {
		return err
	}
	if _, err = api.AddRules(ctx, []client.DIDName{file}, rule); err == nil {
		return nil
	}
	if missing, failure := MissingRule(ctx, api, file, rule.Account, rse); failure == nil && missing == "" {
		return nil // a concurrent command has added such a rule, so the replica is protected
	}
	return fmt.Errorf("movers may delete its copy at %s, and adding a rule to keep it has failed: %w", rse, err)
}
