package localcopies

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// checkGood returns an error if a replica locked by the awaited rules is not a good copy, for example because it
// is damaged, or if the rules' datasets have lost a file. The rule state OK does not show this: it says only that
// the catalogue lists all replicas.
func (w *waiter) checkGood(ctx context.Context) error {
	for _, r := range w.rules {
		did := client.DIDName{Scope: r.Scope, Name: r.Name}
		if counts, err := w.Client.Completeness(ctx, did); counts.Lost != "" {
			return locations.ExplainLost(ctx, w.Client, did, counts.Lost, "")
		} else if err != nil {
			return err
		}
		verdicts, err := w.findNotGood(ctx, did)
		if err != nil {
			return err
		}
		if len(verdicts)+len(w.away) == 0 {
			continue
		}
		count, example := 0, ""
		for lock, err := range w.Client.LocksOf(ctx, r.ID) {
			if err != nil {
				return err
			}
			if cause := w.away[lock.RSE]; cause != nil {
				return fmt.Errorf("the copies at %s do not count: %w", lock.RSE, cause)
			}
			if verdict := verdicts[[3]string{lock.Scope, lock.Name, lock.RSE}]; verdict != "" {
				count, example = count+1, fmt.Sprintf("%s at %s, which is %s", filetree.Printable(lock.Scope+":"+lock.Name), lock.RSE, verdict)
			}
		}
		if count > 0 {
			return &Unfinished{
				fmt.Sprintf("%d of %d copies are not good, such as %s. To see why, and what to do, run:", count, r.LocksOK, example),
				shell.Command("dapple verify %s", r.Scope+":"+r.Name),
			}
		}
	}
	return nil
}

// findNotGood finds the replicas of a DID's files that are not good copies. It returns the reason for each, by
// scope, name and RSE.
func (w *waiter) findNotGood(ctx context.Context, did client.DIDName) (map[[3]string]client.Verdict, error) {
	found := map[[3]string]client.Verdict{}
	query := client.ReplicaQuery{DIDs: []client.DIDName{did}, AllStates: true, IgnoreAvailability: true, Verdicts: true, OnlyOwn: true}
	for file, err := range w.Client.ListReplicas(ctx, query) {
		if err != nil {
			return nil, err
		}
		for rse, verdict := range file.Verdicts {
			if verdict != client.VerdictGood {
				found[[3]string{file.Scope, file.Name, rse}] = verdict
			}
		}
	}
	return found, nil
}
