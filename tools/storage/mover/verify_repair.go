package mover

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// Verify only reports a damaged or missing copy. A mover that makes copies reads that copy again, and declares it bad
// if the file has a good copy elsewhere. The rules that lock the copy then request a new one.

// OpenReports returns the latest report about each replica at the mover's RSEs that was read and found damaged,
// changed or missing. A mere suspicion, such as a failed download, is left out.
func (m *Mover) OpenReports(ctx context.Context) ([]client.Declaration, error) {
	return m.scrubber.listOpenReports(ctx)
}

func (scr *scrubber) listOpenReports(ctx context.Context) (open []client.Declaration, err error) {
	own := map[string]bool{"": true}
	if scr.cfg.RSEExpression != "" {
		own, err = scr.cfg.selectRSEs(ctx, scr.cfg.RSEExpression)
	}
	for rse := range own {
		reports, err := client.Collect(scr.cfg.Client.ListDeclarations(ctx, client.DeclarationQuery{State: "S", RSE: rse, Open: true, Details: true}))
		if err != nil {
			return nil, err
		}
		reports = slices.DeleteFunc(reports, isSuspicion)
		slices.Reverse(reports)
		open = append(open, slices.CompactFunc(reports, func(a, b client.Declaration) bool { return a.RSE == b.RSE && a.Scope == b.Scope && a.Name == b.Name })...)
	}
	return open, err
}

// isSuspicion reports whether a declaration is only a suspicion, such as a failed download, and not the result of
// checking the stored file.
func isSuspicion(d client.Declaration) bool {
	isFinding := d.Reason != nil && (command.IsFindingReason(*d.Reason) || command.IsOnlyCopy(*d.Reason))
	return !isFinding && d.Verdict != client.VerdictChanged
}

// watchFindings periodically rechecks the copies that dapple verify has found damaged or missing, and declares the
// confirmed ones bad. It runs until the context ends, or only once if Config.Once is set.
func (scr *scrubber) watchFindings(ctx context.Context) {
	for {
		if err := scr.declareFindings(ctx); err != nil && ctx.Err() == nil {
			scr.cfg.Logger.Warn("copies that dapple verify has found damaged or missing are not repaired", "error", err)
		}
		if scr.cfg.Once || !sleep(ctx, surveyInterval) {
			return
		}
	}
}

// isFromVerify reports whether dapple verify has made a declaration.
func isFromVerify(d client.Declaration) bool {
	return d.Reason != nil && strings.HasPrefix(*d.Reason, command.ReasonVerify)
}

// declareFindings rechecks the copies that Verify has found damaged or missing, and declares the confirmed ones
// bad. It skips RSEs that are a user's existing folder, whose files were registered where they are instead of being
// copied.
func (scr *scrubber) declareFindings(ctx context.Context) error {
	open, err := scr.listOpenReports(ctx)
	found := map[string][]client.DIDName{}
	for _, d := range open {
		if isFromVerify(d) {
			found[d.RSE] = append(found[d.RSE], client.DIDName{Scope: d.Scope, Name: d.Name})
		}
	}
	if len(found) == 0 {
		return err
	}
	if paused, _ := scr.cfg.Client.DeletionsPaused(ctx); paused { // the nodes would refuse the declarations
		return err
	}

	for rse, files := range found {
		if scr.checkDeclarable(ctx, rse) != nil {
			continue
		}
		for some := range slices.Chunk(files, verifiedAtOnce) {
			err = errors.Join(err, scr.declareAt(ctx, rse, some))
		}
	}
	return err
}

// declareAt reads the replicas of files at an RSE that have a good copy elsewhere. It declares them bad if they are
// still damaged or missing, and records them as verified if they are right.
func (scr *scrubber) declareAt(ctx context.Context, rse string, names []client.DIDName) error {
	usable, err := scr.cfg.UsablePFNs(ctx)
	if err != nil {
		return err
	}
	query := client.ReplicaQuery{DIDs: names, Schemes: append(storage.Schemes[:], "file"), Domain: "all", Versions: true, Verdicts: true, OnlyOwn: true}
	files, err := client.Collect(scr.cfg.Client.ListReplicas(ctx, query))
	v := scr.newVerifier(Verification{Records: func(string) bool { return true }}, new(atomic.Int64))
	var bad []client.DIDName
	for i := range files {
		f := storedAt(&files[i], rse, usable)
		if !slices.Contains(slices.Collect(maps.Values(files[i].Verdicts)), client.VerdictGood) || scr.markers.checkStorage(ctx, rse) != nil {
			continue
		}
		if result, cause := v.verifyCopy(ctx, &f); result == Missing || result == Damaged && !errors.Is(cause, errDisputed) {
			if err = scr.checkWorking(ctx, &f, result); err != nil {
				break
			}
			bad = append(bad, f.name())
		}
	}
	if len(bad) > 0 {
		refused, failure := scr.cfg.Client.DeclareBadAt(ctx, rse, bad, command.ReasonReadTwice+"it is damaged or missing, as dapple verify has found")
		if err = errors.Join(err, failure); failure == nil {
			scr.declared.Add(int64(len(bad) - len(refused)))
		}
	}
	return errors.Join(err, v.reportBatches(ctx, true))
}

// checkWorking returns an error if a file may look damaged or missing only because its whole storage fails. A
// storage counts as working if it has a marker file, which shows that the right disk is mounted. Without a marker,
// it must return another file intact, or have the folder of the missing file.
func (scr *scrubber) checkWorking(ctx context.Context, f *storedFile, result Result) error {
	if s := scr.markers.findStorage(f.RSE); s != nil && s.Marker != "" {
		// The storage has a marker file, whose presence shows that the right disk is mounted. The mover has already
		// checked that marker after it read the file that looks damaged or missing, so the storage works.
		return nil
	}
	if replica, err := scr.replicas.Find(f.PFNs); err == nil && result == Missing && scr.confirmFinding(ctx, replica, storage.ErrMissing) == nil {
		return nil
	}
	return scr.findIntactFile(ctx, f)
}
