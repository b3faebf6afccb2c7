package rulecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// explainRefusal rewrites the error for a refused rule, to name the missing quota or the invalid
// RSE expression.
func (a *ruleAddCmd) explainRefusal(ctx context.Context, api *client.Client, err error) error {
	answered, ok := errors.AsType[*client.Error](err)
	if !ok || answered.Class != "InsufficientAccountLimit" {
		return cli.NoRSEMatches(err, a.Expression)
	}
	if message, lookErr := a.missingQuota(ctx, api); lookErr == nil && message != "" {
		return cli.Reword(err, message)
	}
	return err
}

// missingQuota returns a message that gives the owner's quota and the command that raises it enough. For a rule
// with n copies, it examines the RSE with the n-th largest remaining quota. It returns "" if that quota
// suffices.
func (a *ruleAddCmd) missingQuota(ctx context.Context, api *client.Client) (string, error) {
	owner := a.Owner
	if owner == "" {
		me, err := api.Whoami(ctx)
		if err != nil {
			return "", err
		}
		owner = me.Account
	}
	rses, err := cli.RSEsOf(ctx, api, a.Expression)
	if err != nil || len(rses) == 0 {
		return "", err
	}
	limits := map[string]client.AccountUsage{}
	for usage, err := range api.AccountUsage(ctx, owner, "") {
		if err != nil {
			return "", err
		}
		limits[usage.RSE] = usage
	}
	did, err := api.CountDID(ctx, client.DIDName(a.DID))
	if err != nil || did.Bytes == nil {
		return "", err
	}
	left := func(rse string) int64 {
		if u := limits[rse]; u.Limit >= 0 {
			return int64(u.Limit) - u.Bytes
		}
		return math.MaxInt64
	}
	slices.SortStableFunc(rses, func(a, b string) int { return cmp.Compare(left(b), left(a)) })
	best := rses[min(max(int(a.Copies), 1), len(rses))-1]
	most := left(best)
	// The account has enough quota at this RSE, so the rule was refused because of a quota that spans several RSEs.
	if most >= int64(min(*did.Bytes, math.MaxInt64)) {
		return "", nil
	}
	used := limits[best]
	have := fmt.Sprintf("%s has no quota at %s", owner, best)
	if used.Limit > 0 {
		have = fmt.Sprintf("%s has %s of quota left at %s", owner, humanize.Bytes(uint64(max(most, 0))), best)
	}
	return fmt.Sprintf("%s, and %s has %s. An admin can raise the quota: %s",
		have, a.DID, humanize.Bytes(*did.Bytes),
		shell.Command("dapple account quota %s %s=%s", owner, best, formatRoundedUp(uint64(max(used.Bytes, 0))+*did.Bytes))), nil
}

// formatRoundedUp rounds a size up to one significant digit and formats it with a unit.
func formatRoundedUp(bytes uint64) string {
	unit := uint64(1)
	for next := uint64(1000); bytes >= next && next <= 1e15; next *= 1000 {
		unit = next
	}
	number := cmp.Or((bytes+unit-1)/unit, 1)
	for step := uint64(10); number > step; step *= 10 { // 123 becomes 200
		number = (number + step - 1) / step * step
	}
	return fmt.Sprintf("%d%s", number, map[uint64]string{1: "B", 1e3: "kB", 1e6: "MB", 1e9: "GB", 1e12: "TB", 1e15: "PB"}[unit])
}
