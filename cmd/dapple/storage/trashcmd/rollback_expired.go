package trashcmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// checkEarlierContentStays refuses a rollback that would let a mover purge the only content of a file. An expired entry
// stays only because its file is wanted and has no good copy, and the rollback takes that file out of the catalogue.
func checkEarlierContentStays(ctx context.Context, plan *removal.Plan, entries []client.TrashEntry) error {
	if len(plan.Files) == 0 {
		return nil
	}

	usages, err := plan.API.TrashUsages(ctx)
	if err != nil {
		return err
	}
	keepsUntilEmptied := map[string]bool{}
	for _, usage := range usages {
		keepsUntilEmptied[usage.RSE] = usage.KeepsLastCopies && !usage.KeepsByDefault
	}

	hasSafeEntry, rseOf := map[client.DIDName]bool{}, map[client.DIDName]string{}
	for _, e := range entries {
		if !e.Replica {
			continue
		}

		rseOf[nameOf(&e)] = e.RSE
		if keepsUntilEmptied[e.RSE] || e.NeedsOtherCopy || !mayBeDue(&e) {
			hasSafeEntry[nameOf(&e)] = true
		}
	}

	exposed := slices.IndexFunc(plan.Files, func(f client.Replicas) bool {
		// The rollback refuses a file without an available copy in any case, and gives the advice that works for it.
		hasAvailableCopy := slices.Contains(slices.Collect(maps.Values(f.States)), "AVAILABLE")
		return hasAvailableCopy && !hasSafeEntry[removal.NameOf(&f)] && !plan.HasGoodCopy(ctx, &f)
	})
	if exposed < 0 {
		return nil
	}

	f := &plan.Files[exposed]
	return removal.Refusal("%s has no good copy, and its earlier content has expired, so a mover could purge it during the rollback. "+
		"Protect it with %s, and run this command again",
		shell.Quote(f.Scope+":"+f.Name), shell.Command("dapple rse attribute %s keep_last_copies=true", cmp.Or(rseOf[removal.NameOf(f)], "RSE")))
}

// mayBeDue reports whether an entry may have expired. The cluster's clock can be ahead of this host's, so the error of a
// postponed purge counts too. That of a failed restore does not.
func mayBeDue(e *client.TrashEntry) bool {
	if e.Held {
		return false
	}
	if strings.HasPrefix(e.Error, "not purged") || e.State == client.TrashPurging {
		return true
	}

	expires, err := time.Parse(time.RFC1123, e.ExpiresAt)
	if err != nil {
		return true
	}
	return !expires.After(time.Now())
}
