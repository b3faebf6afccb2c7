package addcmd

import (
	"cmp"
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// RuleAdviser finds the rules that would copy files back into a catalogued folder.
type RuleAdviser struct {
	api          *client.Client
	rse          string
	printMessage func(format string, args ...any)
	// wantsHere caches, by rule id, whether a rule may lock files at the folder's RSE.
	wantsHere map[string]bool
}

// NewRuleAdviser returns a RuleAdviser for the folder of an RSE.
func NewRuleAdviser(api *client.Client, rse string, printMessage func(format string, args ...any)) *RuleAdviser {
	return &RuleAdviser{api, rse, printMessage, map[string]bool{}}
}

// CopiesBack reports whether a rule requires a replica of the file in the folder. Once per such rule, it prints
// the command that moves the rule to other RSEs.
func (a *RuleAdviser) CopiesBack(ctx context.Context, did client.DIDName) (wanted bool, _ error) {
	for rule, err := range a.api.RulesKeeping(ctx, did) {
		if err != nil {
			return false, err
		}
		if _, known := a.wantsHere[rule.ID]; !known {
			if a.wantsHere[rule.ID], err = a.adviseRule(ctx, &rule); err != nil {
				return false, err
			}
		}
		wanted = wanted || a.wantsHere[rule.ID]
	}
	return wanted, nil
}

func (a *RuleAdviser) adviseRule(ctx context.Context, rule *client.Rule) (wantsHere bool, _ error) {
	// Build the suffix of an RSE expression that excludes this RSE and all in-place RSEs (users' own folders that
	// were catalogued where they are). Those hold unrelated data, so the rule's copies must not move there.
	elsewhere := `\` + a.rse + `\` + locations.InPlace
	others := 0
	for rse, err := range a.api.ListRSEs(ctx, rule.RSEExpression) {
		if err != nil {
			return false, err
		}
		attributes, err := a.api.RSEAttributes(ctx, rse.RSE)
		switch {
		case err != nil:
			return false, err
		case rse.RSE == a.rse:
			wantsHere = true
		case attributes[locations.InPlace] != true:
			others++
		}
	}
	end, err := time.Parse(time.RFC1123, *cmp.Or(rule.ExpiresAt, new("")))
	narrowed := "(" + rule.RSEExpression + ")" + elsewhere
	switch {
	case !wantsHere, err == nil && time.Until(end) < time.Minute && rule.ChildID == nil:
		// Ignore a rule that does not use this RSE, or that expires within a minute.
		return false, nil
	case rule.ChildID != nil:
		a.printMessage("to keep the files only elsewhere, first run: %s", shell.Command("dapple rule wait %s", *rule.ChildID))
	case others < rule.Copies:
		a.printMessage("to keep the files only elsewhere, have %d other RSEs, and run: %s",
			rule.Copies, shell.Command("dapple rule move %s %s", rule.ID, "*"+elsewhere))
		if others > 0 {
			a.printMessage("or keep fewer copies: %s && %s",
				shell.Command("dapple rule add %s %s %s --wait", rule.Scope+":"+rule.Name, others, narrowed),
				shell.Command("dapple rule update %s --lifetime 1s", rule.ID))
		}
	default:
		a.printMessage("to keep the files only elsewhere, first run: %s", shell.Command("dapple rule move %s %s", rule.ID, narrowed))
	}
	return true, nil
}
