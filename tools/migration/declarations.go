package migration

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	kindDeclaration = "declaration"

	stateBad        = "BAD"
	stateSuspicious = "SUSPICIOUS"

	whyHistory = "it is no longer in force, or its replica is gone"

	// suspicionTime is the default period for which a replica counts as suspicious after a declaration. Older
	// declarations are not copied, because the target would date them today and so make them count again.
	suspicionTime = 10 * 24 * time.Hour
)

// declarationCopier compares and copies the declarations of bad, suspicious and unavailable replicas, and the
// quarantined files.
type declarationCopier struct{ *run }

// declarationKind identifies the declarations with one state, BAD or SUSPICIOUS, at one RSE.
type declarationKind struct{ rse, state string }

// compareDeclarations compares which replicas are declared bad or suspicious at the migration's source and target.
// It only adds declarations to the target, and never removes one, because a declaration ends by itself when its
// replica's state changes.
func (r *declarationCopier) compareDeclarations(ctx context.Context) error {
	type summary struct {
		client.DeclarationSummary
		Recovered int64 `json:"RECOVERED"`
		Deleted   int64 `json:"DELETED"`
	}
	reasons, totals := map[declarationKind]reasonsByDay{}, map[declarationKind]int{}
	for s, err := range client.Lines[summary](ctx, r.source, []string{"replicas", "bad", "summary"}, nil, nil) {
		if err != nil {
			return sourceError(err)
		}
		if past := s.Recovered + s.Deleted; past > 0 && !r.listsPastDeclarations() {
			r.countRecords(kindDeclaration, past, past, "", whyHistory)
		}
		for state, count := range map[string]int{stateBad: s.Bad, stateSuspicious: s.Suspicious} {
			if count > 0 && slices.Contains(r.owners.rses, s.RSE) {
				key := declarationKind{s.RSE, state}
				if reasons[key] == nil {
					reasons[key] = reasonsByDay{}
				}
				reasons[key].add(dayOf(s.Day), stringOrEmpty(s.Reason))
				totals[key] += count
			}
		}
	}
	if err := r.skipPastDeclarations(ctx); err != nil {
		return sourceError(err)
	}
	g, working := errgroup.WithContext(ctx)
	g.SetLimit(r.cfg.Clients)
	for key, reasons := range reasons {
		g.Go(func() error { return r.compareDeclared(working, key, reasons, totals[key]) })
	}
	return g.Wait()
}

// listsPastDeclarations reports whether the migration report names each bad-replica declaration that is no longer
// in force, instead of only counting them. It does so only for a migration from Dapple to Rucio, because a Rucio
// source may have millions.
func (r *declarationCopier) listsPastDeclarations() bool { return r.system.rucio && !r.origin.rucio }

func (r *declarationCopier) skipPastDeclarations(ctx context.Context) error {
	if !r.listsPastDeclarations() {
		return nil
	}
	for _, state := range []string{"R", "D"} {
		for d, err := range r.source.ListDeclarations(ctx, client.DeclarationQuery{State: state}) {
			if err != nil {
				return err
			}
			r.countSkipped(kindDeclaration, replicaOf(d).String()+" as "+d.State, whyHistory)
		}
	}
	return nil
}

// reasonsByDay recovers the reason given when a replica was declared bad or suspicious. The API reports reasons
// only per day, not per declaration. So it maps each day to the reason that all its declarations share, or to "" if
// their reasons differ.
type reasonsByDay map[time.Time]string

func (d reasonsByDay) add(day time.Time, reason string) {
	if is, found := d[day]; found && is != reason {
		reason = ""
	}
	d[day] = reason
}

func dayOf(text string) time.Time { return parseTime(text).Truncate(24 * time.Hour) }

func declarationsOf(ctx context.Context, api *client.Client, of declarationKind) (list []client.Declaration, err error) {
	query := client.DeclarationQuery{RSE: of.rse, State: of.state[:1]}
	if of.state == stateSuspicious {
		query.Since = time.Now().Add(-suspicionTime)
	}
	return client.Collect(api.ListDeclarations(ctx, query))
}

// declarationBatch is a map key that groups the replicas that one request can declare bad or suspicious at the
// migration's target.
type declarationBatch struct {
	scope, reason string
	// A replica can be declared suspicious several times, but one request declares it only once. repeats puts its
	// declarations into separate requests. If the target lacks three of them, they get repeats 0, 1 and 2.
	repeats int
}

func (r *declarationCopier) compareDeclared(ctx context.Context, of declarationKind, reasons reasonsByDay, total int) error {
	there, err := declarationsOf(ctx, r.source, of)
	if err != nil {
		return sourceError(err)
	}
	here, err := declarationsOf(ctx, r.target, of)
	// An RSE that does not exist at the migration's target is no error: it has no declarations there.
	if err != nil && !isUnknown(err) {
		return targetError(err)
	}
	r.countCompared(kindDeclaration, len(there))
	if old := int64(total - len(there)); old > 0 {
		r.countRecords(kindDeclaration, old, old, "", "a suspicion that is older than 10 days")
	}
	for n, names := range r.missingDeclarations(there, here, reasons) {
		for some := range slices.Chunk(names, batchSize) {
			if err := r.declareReplicas(ctx, of, n.reason, didNames(n.scope, some)); err != nil {
				return targetError(err)
			}
		}
	}
	return nil
}

// missingDeclarations finds the declarations of bad or suspicious replicas that the migration must copy from its
// source (there) to its target (here). A replica declared suspicious three times there and once here needs two
// more. It returns the names of the files, grouped by the request that will declare them.
func (r *declarationCopier) missingDeclarations(there, here []client.Declaration, reasons reasonsByDay) map[declarationBatch][]string {
	missing := map[declarationBatch][]string{}
	known, seen := map[client.DIDName]int{}, map[client.DIDName]int{}
	for _, d := range here {
		known[client.DIDName{Scope: d.Scope, Name: d.Name}]++
	}
	for _, d := range there {
		file := client.DIDName{Scope: d.Scope, Name: d.Name}
		switch item := replicaOf(d).String() + " as " + d.State; {
		case !r.coversScope(d.Scope):
			r.leaveOut(kindDeclaration, item, whyScope)
			continue
		case d.State == stateBad && seen[file] > 0:
			r.leaveOut(kindDeclaration, item, "it repeats another one")
			continue
		}
		if seen[file]++; seen[file] > known[file] {
			n := declarationBatch{d.Scope, reasons[dayOf(d.CreatedAt)], seen[file] - known[file] - 1}
			missing[n] = append(missing[n], d.Name)
		}
	}
	return missing
}

// declareReplicas declares replicas bad or suspicious at the migration's target. It skips replicas that the target
// lacks. It declares a replica bad only if the migration has already set its state to BAD there.
func (r *declarationCopier) declareReplicas(ctx context.Context, of declarationKind, reason string, files []client.DIDName) error {
	here, err := r.readFiles(ctx, r.target, files, false)
	if err != nil {
		return err
	}
	item := func(file client.DIDName) string { return replicaID{file, of.rse}.String() + " as " + of.state }
	files = slices.DeleteFunc(files, func(file client.DIDName) bool {
		one, found := here.replicas[file.Name][of.rse]
		left := !found || of.state == stateBad && one.state != stateBad
		if left {
			r.leaveOut(kindDeclaration, item(file), "its replica is gone, or is being replaced")
		}
		return left
	})
	for _, file := range files {
		r.reportDifference(Difference{Kind: kindDeclaration, Item: item(file), Change: Add})
	}
	if !r.copies {
		return nil
	}
	if r.system.rucio && of.state == stateSuspicious {
		return r.suspectAtRucio(ctx, of.rse, reason, files, here.replicas)
	}
	return sendBisecting(files, func(some []client.DIDName) (err error) {
		if of.state == stateBad {
			_, err = r.target.DeclareBadAt(ctx, of.rse, some, reason)
		} else {
			_, err = r.target.DeclareSuspiciousAt(ctx, of.rse, some, reason)
		}
		return err
	}, func(file client.DIDName, err error) { r.reportRefusedAdd(kindDeclaration, item(file), err) })
}

// suspectAtRucio declares replicas suspicious at a Rucio target. It names them by PFN, because Rucio accepts no
// DIDs in that request.
func (r *declarationCopier) suspectAtRucio(ctx context.Context, rse, reason string, files []client.DIDName, here replicasByFile) error {
	for _, file := range files {
		not, err := r.target.DeclareSuspicious(ctx, []string{r.owners.storages[rse].pfn(here[file.Name][rse].path)}, reason)
		switch item := (replicaID{file, rse}).String() + " as " + stateSuspicious; {
		case isItemRefused(err):
			r.reportRefusedAdd(kindDeclaration, item, err)
		case err != nil:
			return err
		case len(not) > 0:
			r.reportRefusedAdd(kindDeclaration, item, fmt.Errorf("its PFN is unknown to Rucio: %v", not))
		}
	}
	return nil
}
