package rulecmd

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// ruleCaller is a Caller with the rule id argument of the commands for one rule.
type ruleCaller struct {
	cli.Caller `embed:""`
	ID         string `arg:"" name:"id" help:"Id of the rule, or its first digits." predictor:"rule"`
}

// doRule expands the rule id, which may be a prefix, and calls work with a client and the full id.
func (r *ruleCaller) doRule(ctx context.Context, s *cli.Streams, work func(api *client.Client, id string) error) error {
	return r.Do(ctx, s, withFullRuleID(ctx, r.ID, work))
}

// ruleViewer is a Viewer with the rule id argument of the commands that show one rule.
type ruleViewer struct {
	cli.Viewer `embed:""`
	ID         string `arg:"" name:"id" help:"Id of the rule, or its first digits." predictor:"rule"`
}

// showRule is like doRule for a command that changes nothing.
func (r *ruleViewer) showRule(ctx context.Context, s *cli.Streams, work func(api *client.Client, id string) error) error {
	return r.View(ctx, s, withFullRuleID(ctx, r.ID, work))
}

func withFullRuleID(ctx context.Context, digits string, work func(api *client.Client, id string) error) func(*client.Client) error {
	return func(api *client.Client) error {
		id, err := expandRuleID(ctx, api, digits)
		if err != nil {
			return err
		}
		return work(api, id)
	}
}

// ruleIDDigits is the number of hexadecimal digits in a rule id.
const ruleIDDigits = 32

// expandRuleID expands a prefix to the id of the only rule that it matches. Text that is not a
// hexadecimal prefix is returned for the server to validate.
func expandRuleID(ctx context.Context, api *client.Client, digits string) (string, error) {
	digits = strings.ToLower(digits)
	if _, err := hex.DecodeString(digits + strings.Repeat("0", len(digits)%2)); err != nil || digits == "" || len(digits) >= ruleIDDigits {
		return digits, nil
	}
	found, err := client.Collect(cli.AtMost(api.ListRules(ctx, map[string]string{"id": digits + "*"}), 2))
	switch {
	case err != nil:
		return "", err
	case len(found) == 0:
		return "", cli.WithCode(cli.ExitNotFound, fmt.Errorf("no rule has an id that begins with %s", digits))
	case len(found) > 1:
		return "", cli.UsageError("several rules have an id that begins with %s, such as %s and %s: give more digits", digits, found[0].ID, found[1].ID)
	}
	return found[0].ID, nil
}
