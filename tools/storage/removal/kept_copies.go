package removal

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// surveyTrash records how the trash of an RSE treats last copies. A confined account may not ask, and learns nothing.
func (p *Plan) surveyTrash(ctx context.Context, rse string) error {
	usage, err := p.API.TrashUsageAt(ctx, rse)
	switch {
	case errors.Is(err, client.ErrDenied), errors.Is(err, client.ErrNotFound):
		return nil
	case err != nil:
		return err
	case usage == nil:
		return nil
	}

	p.TrashDays[rse] = usage.Days
	if usage.KeepsLastCopies {
		p.keepsLastCopies[rse], p.keepsDeleted[rse] = true, !usage.KeepsByDefault
	}
	return nil
}

// availableAt returns the RSEs that have an available copy of a file, in ascending order.
func availableAt(f *client.Replicas) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.States)), func(rse string) bool { return f.States[rse] != "AVAILABLE" })
}

// keepsLastCopyOf reports whether an RSE that keeps last copies has an available copy of a file.
func (p *Plan) keepsLastCopyOf(f *client.Replicas) bool {
	return slices.ContainsFunc(availableAt(f), func(rse string) bool { return p.keepsLastCopies[rse] })
}

// fateOfDeleted returns the end of a sentence that says what becomes of the last copies of deliberately deleted files at
// some RSEs. article stands before "last copies".
func (p *Plan) fateOfDeleted(ctx context.Context, article string, rses []string) string {
	keeping := slices.DeleteFunc(slices.Clone(rses), func(rse string) bool { return !p.keepsDeleted[rse] })
	hasNoTrash := func(rse string) bool {
		days, isKnown := p.TrashDays[rse]
		return p.IsInPlace(rse) || (isKnown && days == 0)
	}

	switch {
	case len(keeping) > 0:
		return fmt.Sprintf("so %s last copies stay in the trash of %s %s", article, strings.Join(keeping, ", "), p.untilEmptied(ctx, keeping))
	case len(slices.DeleteFunc(slices.Clone(rses), hasNoTrash)) == 0:
		return "and no trash keeps a copy"
	default:
		return "so " + article + " last copies expire with the trash"
	}
}

// TrashExpiry returns the date on which a file that is deleted now expires in the last of the trashes of some RSEs.
func (p *Plan) TrashExpiry(rses []string) string {
	var days float64
	for _, rse := range rses {
		days = max(days, p.TrashDays[rse])
	}
	return time.Now().UTC().Add(time.Duration(days * float64(24*time.Hour))).Format(time.DateOnly)
}
