package limit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// Since feature level 10, the state machine adds the texts in this file to the results of refused commands. Those
// results are part of the replicated state, so every node must produce the same texts.

// namedLimits is the maximum number of quotas that an error message lists.
const namedLimits = 4

// DescribeQuotas returns the last part of an error message: the quotas that limit the account at some
// RSEs, and how to raise them. name is the name of the account.
func (a *Allowance) DescribeQuotas(name string, at []*rse.RSE) (string, error) {
	var globals, locals, missing, bounded []string
	for _, g := range a.globals {
		if g.limit >= 0 && slices.ContainsFunc(at, func(r *rse.RSE) bool { return g.rses[r.ID] }) {
			globals = append(globals, fmt.Sprintf("%d bytes at all RSEs of '%.64s' (%d used)", g.limit, g.expression, g.held.used))
		}
	}
	for _, r := range at {
		p, err := a.quotaAt(r.ID)
		switch {
		case err != nil:
			return "", err
		case p.limit < 0:
			continue
		case p.limit == 0:
			missing = append(missing, "none at "+r.Name)
		default:
			locals = append(locals, fmt.Sprintf("%d bytes at %s (%d used)", p.limit, r.Name, p.held.used))
		}
		bounded = append(bounded, r.Name)
	}
	var ways []string
	if len(bounded) > 0 {
		raise := shell.Command("dapple account limit %s %s BYTES", name, rseArgument(bounded))
		if renamed, err := kv.Reached(a.v, kv.Level12); err != nil {
			return "", err
		} else if renamed {
			raise = shell.Command("dapple account quota %s %s=BYTES", name, rseArgument(bounded))
		}
		ways = append(ways, raise)
	}
	if len(globals) > 0 {
		ways = append(ways, fmt.Sprintf("POST /accounts/%s/limits/global/EXPRESSION", name))
	}
	// There is nothing to describe if no quota limits the account any more. That happens if the quota was raised
	// after the request was refused.
	if len(ways) == 0 {
		return "", nil
	}
	return fmt.Sprintf("Quotas of %s: %s. An admin can raise them: %s",
		name, joinFirstLimits(slices.Concat(globals, locals, missing)), strings.Join(ways, ", or ")), nil
}

// DescribeSpace returns the last part of an error message: the limits of some RSEs on the total size of
// their replicas, and how to raise them.
func DescribeSpace(v kv.View, at []*rse.RSE) (string, error) {
	var limits, bounded []string
	for _, r := range at {
		total, limited, err := rse.FindLimit(v, r.ID, rse.LimitTotal)
		if err != nil {
			return "", err
		}
		if limited {
			limits, bounded = append(limits, fmt.Sprintf("%d bytes at %s", total, r.Name)), append(bounded, r.Name)
		}
	}
	if len(limits) == 0 {
		return "", nil
	}
	return fmt.Sprintf("The limit is %s. An admin can raise it: %s",
		joinFirstLimits(limits), shell.Command("dapple rse limit %s %s=BYTES", rseArgument(bounded), rse.LimitTotal)), nil
}

func joinFirstLimits(limits []string) string {
	if len(limits) <= namedLimits {
		return strings.Join(limits, ", ")
	}
	return fmt.Sprintf("%s, and %d more", strings.Join(limits[:namedLimits], ", "), len(limits)-namedLimits)
}

func rseArgument(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return "RSE"
}
