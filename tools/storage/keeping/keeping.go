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
	"github.com/dapple-catalogue/dapple/internal/shell"
)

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
			all[file] = fmt.Errorf("the file in the catalogue expires on %s; to keep it, first run: %s",
				end, shell.Command("dapple did meta %s lifetime=null", file.Scope+":"+file.Name))
		}
	}
	return all, nil
}

// Lasts reports whether a rule is active and never expires.
func Lasts(rule *client.Rule) bool {
	return rule.State != "WAITING_APPROVAL" && rule.State != "SUSPENDED" && rule.ExpiresAt == nil
}

// HasReliableRule reports whether a rule that neither expires nor belongs to a stranger locks a file's replica at an RSE.
func HasReliableRule(keepers *client.Keepers, rse string) bool {
	return slices.ContainsFunc(keepers.Rules, func(rule client.KeepingRule) bool {
		return rule.Lasts() && rule.Trusted && slices.Contains(rule.RSEs, rse)
	})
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
