package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/files/marker"
	"github.com/dapple-catalogue/dapple/storage"
)

// The catalogue knows only what it was told. So just before the mover destroys a copy of a wanted file, it looks at a
// copy that remains. The look can only keep a file: it allows no purge that is not due, and clears no suspicion.

// remaining lists the copies of a wanted file that the catalogue counts as good. A job has none if its file is not
// wanted, if an account has emptied the file from the trash, or if the node is of 0.4.0 or older.
type remaining struct {
	Bytes  uint64          `json:"bytes"`
	Copies []remainingCopy `json:"copies"`
}

type remainingCopy struct {
	client.Source
	Tape bool `json:"tape"`
}

// keepUsable removes the PFNs that the mover may not use. r may be nil.
func (r *remaining) keepUsable(usable func(rse string, pfns []string) []string) {
	for i := 0; r != nil && i < len(r.Copies); i++ {
		r.Copies[i].PFNs = usable(r.Copies[i].RSE, r.Copies[i].PFNs)
	}
}

// purgeCandidate is a stored file that the mover is about to destroy.
type purgeCandidate struct {
	client.Job
	file storage.Stored
	pfn  string
}

// checkRemaining returns nil if the mover sees one of the remaining copies, or lacks the means to look at one.
func (del *deleter) checkRemaining(ctx context.Context, candidate purgeCandidate, others *remaining) error {
	if others == nil {
		return nil
	}
	var faults []string
	for _, other := range others.Copies {
		switch err := del.lookAtCopy(ctx, candidate, other, others.Bytes); {
		case err == nil:
			return nil
		case !errors.Is(err, errElsewhere):
			faults = append(faults, fmt.Sprintf("at %s: %v", other.RSE, err))
		}
	}
	if len(faults) < len(others.Copies) { // a copy is out of reach
		return nil
	}
	// The faults are not wrapped, so that callers do not blame the candidate's own storage.
	return fmt.Errorf("not purged: the file is still wanted, and the mover sees no other copy: %s", cmp.Or(strings.Join(faults, "; "), "none is good"))
}

// lookAtCopy returns nil if a copy exists with the right size, and is not the candidate itself. It returns errElsewhere
// if the mover lacks the folder, protocol, host or login for each of its addresses.
func (del *deleter) lookAtCopy(ctx context.Context, candidate purgeCandidate, other remainingCopy, size uint64) error {
	pfns := slices.DeleteFunc(slices.Clone(other.PFNs), func(pfn string) bool { return !del.hasMeansFor(pfn) })
	if len(pfns) > 0 && del.silentLooks.isSilent(other.RSE) {
		return errSilent
	}
	var fault error
	for _, pfn := range pfns {
		file, _, err := del.findFile([]string{pfn})
		if err == nil {
			err = del.checkCopy(ctx, candidate, other, file, size)
		}
		if err == nil {
			del.silentLooks.Delete(other.RSE)
			return del.checkDistinct(ctx, candidate, other.RSE, file)
		}
		if !del.lacksLogin(other.RSE, err) && !errors.Is(err, storage.ErrNoSize) {
			fault = cmp.Or(fault, err)
		}
	}
	del.silentLooks.noteResult(ctx, other.RSE, fault)
	return cmp.Or(fault, errElsewhere)
}

// lacksLogin reports whether an error shows that the mover has no login at an RSE. A mover that has read the marker has
// one. The refusal is then about the file: S3 responds with 403 for a missing key if the login may not list the bucket.
func (w *worker) lacksLogin(rse string, err error) bool {
	s := w.markers.findStorage(rse)
	return storage.LacksLogin(err) && (s == nil || s.seen.Load() == 0)
}

// hasMeansFor reports whether the mover was given the folder of a PFN, or supports its scheme. The folder may be missing.
func (w *worker) hasMeansFor(pfn string) bool {
	if name := marker.LocalPath(pfn); name != "" {
		return w.isInFolders(name)
	}
	scheme, _, _ := strings.Cut(pfn, "://")
	return slices.Contains(storage.Schemes[:], scheme) && (!strings.HasPrefix(scheme, "s3") || storage.HasKeys())
}

// checkCopy returns an error unless the right storage has a copy with the given size, which is no local link to the
// candidate. It reports a copy that is missing or has another size as suspicious.
func (del *deleter) checkCopy(ctx context.Context, candidate purgeCandidate, other remainingCopy, file storage.Stored, size uint64) error {
	// A marker that the mover may not read does not keep it from looking at the file.
	if s := del.markers.findStorage(other.RSE); s != nil && s.Marker != "" && !s.wasJustSeen() {
		if err := del.markers.checkStorage(ctx, other.RSE); errors.Is(err, marker.ErrAway) || errors.Is(err, errStalled) {
			return err
		}
	}
	err := del.awaitWithin(ctx, min(del.cfg.Stall, probeTime), func(ctx context.Context) (err error) {
		if storage.LeadsTo(file, candidate.file) {
			return storage.ErrShared
		}
		var info storage.Info
		info.Size, err = storage.SizeOf(ctx, file)
		if errors.Is(err, storage.ErrNoSize) && !other.Tape {
			info, err = file.Stat(ctx)
		}
		return cmp.Or(err, checkDescription(info, &client.DeletionJob{Bytes: size}))
	}, file, candidate.file)
	switch {
	case errors.Is(err, storage.ErrDamaged):
		del.reportCopy(ctx, candidate.Job, other.RSE, command.ReasonReadOnce+describeDifference(err))
	case errors.Is(err, storage.ErrMissing):
		del.reportCopy(ctx, candidate.Job, other.RSE, command.ReasonNotFound)
	}
	return err
}

// reportCopy reports the copy of a job's file at an RSE as suspicious, unless that storage is away by now.
func (del *deleter) reportCopy(ctx context.Context, job client.Job, rse, reason string) {
	if errors.Is(del.markers.checkStorage(ctx, rse), marker.ErrAway) {
		return
	}
	if _, err := del.cfg.Client.DeclareSuspiciousAt(ctx, rse, []client.DIDName{{Scope: job.Scope, Name: job.Name}}, reason); err != nil {
		del.cfg.Logger.Warn("a missing or damaged copy is not reported", "file", job.Scope+":"+job.Name, "rse", rse, "error", err)
	}
}

// checkDistinct returns storage.ErrShared if a server makes the copy at an RSE the candidate under another address. A
// bucket or a full disk takes no probe, so it also compares the markers that lie on the two storages.
func (del *deleter) checkDistinct(ctx context.Context, candidate purgeCandidate, rse string, file storage.Stored) error {
	// A file that has moved to the trash has left its other addresses too.
	if storage.InFolder(file) && storage.InFolder(candidate.file) || inTrash(candidate.pfn) {
		return nil
	}
	pair := [2]string{candidate.RSE, rse} // not the key of compareWith, which compares no markers
	if probed, known := del.apartPairs.Load(pair); known && time.Since(probed.(time.Time)) < apartFor {
		return nil
	}
	if id := del.markers.readMarker(ctx, candidate.RSE); id != "" && id == del.markers.readMarker(ctx, rse) {
		return storage.ErrShared
	}
	err := del.probeShared(ctx, candidate.file, []storage.Replica{file})
	if err == nil {
		del.apartPairs.Store(pair, time.Now())
	}
	return err
}
