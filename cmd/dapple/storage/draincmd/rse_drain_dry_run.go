package draincmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// drainForecast predicts, during a dry run of draining an RSE, which rule moves the server would refuse. It only
// warns of them, because only the server knows all exemptions from quotas.
type drainForecast struct {
	streams *cli.Streams
	// asked holds the rule owners for whom the permission move_rule has been checked.
	asked map[string]bool
	// planned holds the bytes of the moves planned so far, by owner and RSE expression.
	planned map[[2]string]float64
}

// warnIfRefused warns if the server would refuse to move rule r from the drained RSE to the RSEs of expression,
// because the user lacks the permission or the rule's owner lacks quota.
func (d *drain) warnIfRefused(ctx context.Context, r *client.Rule, expression string) error {
	if !d.asked[r.Account] {
		d.asked[r.Account] = true
		me, err := d.api.Whoami(ctx)
		if err != nil {
			return err
		}
		may, err := d.api.May(ctx, me.Account, "move_rule", r.Account, d.RSE)
		if err != nil {
			return err
		}
		if !may.Allowed {
			d.streams.PrintWarnings([]string{fmt.Sprintf("the rules of %s would stay: %s lacks the permission move_rule", r.Account, me.Account)})
		}
	}
	lack, err := d.lackOfQuota(ctx, r, expression)
	if lack != "" {
		d.streams.PrintWarnings([]string{fmt.Sprintf("the rule %s would stay, unless it is exempt from quotas: %s", r.ID, lack)})
	}
	if errors.Is(err, client.ErrDenied) { // the user may not read the quotas of the rule's owner
		return nil
	}
	return err
}

// lackOfQuota checks whether a rule's owner has enough quota to move the rule to the RSEs of an expression. It
// returns a description of the missing quota, or "" if there is enough.
func (d *drain) lackOfQuota(ctx context.Context, r *client.Rule, expression string) (string, error) {
	rses, err := d.rsesIn(ctx, expression)
	if err != nil {
		return "", err
	}
	usages, err := client.Collect(d.api.AccountUsage(ctx, r.Account, ""))
	if err != nil {
		return "", err
	}
	// left is the free quota in bytes, summed over the RSEs. It is a float, because the sum can overflow an int64.
	var left float64
	usable, unlimited := 0, false
	for _, u := range usages {
		if free := int64(u.Limit) - u.Bytes - u.Unlocked; slices.Contains(rses, u.RSE) && (u.Limit < 0 || free > 0) {
			usable, unlimited, left = usable+1, unlimited || u.Limit < 0, left+float64(free)
		}
	}
	if usable < r.Copies {
		return fmt.Sprintf("%s has quota left at %d RSEs of %s, and needs %d", r.Account, usable, expression, r.Copies), nil
	}
	if unlimited {
		return "", nil
	}
	did, err := d.api.CountDID(ctx, client.DIDName{Scope: r.Scope, Name: r.Name})
	if err != nil || did.Bytes == nil {
		return "", err
	}
	key, needed := [2]string{r.Account, expression}, float64(*did.Bytes)*float64(r.Copies)
	if left -= d.planned[key]; left <= needed {
		return fmt.Sprintf("%s has %s of quota left at %s, and needs more than %s", r.Account, humanize.Bytes(uint64(left)), expression, humanize.Bytes(uint64(needed))), nil
	}
	d.planned[key] += needed
	return "", nil
}
