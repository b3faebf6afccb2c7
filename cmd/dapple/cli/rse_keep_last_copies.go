package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/keeping"
)

// setKeeping gives the added RSE the attribute keep_last_copies, if the flag asks for it.
func (a *rseAddCmd) setKeeping(ctx context.Context, api *client.Client) error {
	if !a.KeepLastCopies {
		return nil
	}
	if err := api.SetRSEAttribute(ctx, a.RSE, client.AttributeKeepLastCopies, true); err != nil {
		return fmt.Errorf("%s exists, but might not keep last copies until an administrator runs %s: %w", a.RSE, keeping.LastCopiesCommand(a.RSE), err)
	}
	return nil
}

// hintAtKeeping prints how to set the attribute, if the RSE could have it and nobody has chosen its value. It prints
// nothing if a request fails, because a hint must not fail the command.
func (a *rseAddCmd) hintAtKeeping(ctx context.Context, s *Streams, api *client.Client) {
	added, err := api.GetRSE(ctx, a.RSE)
	if err != nil {
		return
	}
	if attributes, err := api.RSEAttributes(ctx, a.RSE); err == nil {
		keeping.Hint(s.Err, &added, attributes)
	}
}

// warnOfMove warns if files move from an RSE that keeps last copies to an expression with RSEs that do not. A copy
// there permits no purge, so the move frees no space.
func warnOfMove(ctx context.Context, s *Streams, api *client.Client, from []string, expression string) error {
	keeps, err := keeping.RSEs(ctx, api)
	if err != nil {
		return err
	}
	targets, err := rsesOf(ctx, api, expression)
	if err != nil {
		return err
	}
	left := slices.DeleteFunc(slices.Clone(from), func(rse string) bool { return !keeps[rse] || slices.Contains(targets, rse) })
	targets = slices.DeleteFunc(targets, func(rse string) bool { return keeps[rse] })
	if len(left) > 0 && len(targets) > 0 {
		s.printWarnings([]string{fmt.Sprintf("%s does not keep last copies, so the old copies will stay in the trash of %s, "+
			"unless a catalogued folder or another RSE with %s has them; to let them expire: dapple rse attribute %[1]s %[3]s=true",
			targets[0], strings.Join(left, ", "), client.AttributeKeepLastCopies)})
	}
	return nil
}

// warnOfKeepingEnd warns of the last copies in the trash, if the command takes keep_last_copies from the RSE.
func (a *rseAttributeCmd) warnOfKeepingEnd(ctx context.Context, s *Streams, api *client.Client) error {
	turnsOff := func(set setting) bool {
		return set.key == client.AttributeKeepLastCopies && strings.EqualFold(fmt.Sprint(set.value), "false")
	}
	if !slices.Contains(a.Delete, client.AttributeKeepLastCopies) && !slices.ContainsFunc(a.Set, turnsOff) {
		return nil
	}
	usage, err := api.TrashUsageAt(ctx, a.RSE)
	if usage != nil && usage.KeepsLastCopies && usage.Files > 0 {
		s.printWarnings([]string{fmt.Sprintf("movers may now destroy the %d files (%s) that the trash of %s has kept as last copies, "+
			"and %d more when they expire; to prevent that: dapple rse attribute %[3]s %[5]s=true",
			usage.KeptFiles, humanize.Bytes(usage.KeptBytes), a.RSE, usage.Files-usage.KeptFiles, client.AttributeKeepLastCopies)})
	}
	return err
}
