package mover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// The catalogue knows only what it was told. So just before the mover destroys a copy of a wanted file, it looks at a
// copy that remains. The look can only keep a file: it allows no purge that is not due, and clears no suspicion.

// remaining lists the copies of a file that the catalogue counts as good, with the file's present name and checksums. A
// job has none if an account has emptied the file from the trash. Nor has it any if its file is not wanted, unless its
// RSE keeps last copies.
type remaining struct {
	client.DeletionJob
	Copies []remainingCopy `json:"copies"`
	// Replaced is set if the file has had other content, so that the size of a copy proves nothing.
	Replaced bool `json:"replaced"`
	// KeepsLastCopies allows the purge only after one of the copies was read in full. That copy must have the bytes of
	// the purged file, or the catalogue's checksums if the purged file is Superseded or OnTape.
	KeepsLastCopies bool `json:"keep_last_copies"`
	Superseded      bool `json:"superseded"`
	OnTape          bool `json:"on_tape"`
}

type remainingCopy struct {
	client.Source
	Tape bool `json:"tape"`
	// Verified is set if the copy was read in full since the purge became due, or counts by the check at its arrival on a
	// tape. Marked is set if its RSE has a marker.
	Verified bool `json:"verified"`
	Marked   bool `json:"marked"`
}

// keepsLastCopies reports whether the job is at an RSE that keeps last copies. r may be nil.
func (r *remaining) keepsLastCopies() bool { return r != nil && r.KeepsLastCopies }

// keepUsable removes the PFNs that the mover may not use. r may be nil.
func (r *remaining) keepUsable(usable func(rse string, pfns []string) []string) {
	for i := 0; r != nil && i < len(r.Copies); i++ {
		r.Copies[i].PFNs = usable(r.Copies[i].RSE, r.Copies[i].PFNs)
	}
}

// checkRemaining is the check at an RSE that does not keep last copies. It returns nil if the mover sees one of the
// remaining copies, or lacks the means to look at one. It reads the copy of a replaced file, if it can.
func (del *deleter) checkRemaining(ctx context.Context, c *purgeCandidate) error {
	var faults []string
	for _, other := range c.others.Copies {
		file, err := del.lookAtCopy(ctx, c, other)
		switch {
		case err != nil:
		case c.isReplacedByPut(other) && !areInFolders(file, c.file):
			err = del.readBothVersions(ctx, c, other, file)
		case c.others.Replaced:
			err = del.readRemaining(ctx, c, other, file)
			if err == nil || errors.Is(err, errTape) || errors.Is(err, fs.ErrPermission) || storage.IsRefused(err) {
				return del.checkNotModified(ctx, c.file, c.info)
			}
		}
		switch {
		case err == nil:
			return nil
		case !errors.Is(err, errElsewhere):
			faults = append(faults, fmt.Sprintf("at %s: %v", other.RSE, err))
		}
	}
	if len(faults) < len(c.others.Copies) { // a copy is out of reach
		return nil
	}
	return &keptError{reason: "the file is still wanted, and the mover sees no other copy: " + cmp.Or(strings.Join(faults, "; "), "none is good"), fault: len(faults) > 0}
}

// lookAtCopy returns another copy if it exists with the right size, and is not the candidate itself. It returns
// errElsewhere if the mover lacks the folder, protocol, host or login for each of its addresses.
func (del *deleter) lookAtCopy(ctx context.Context, c *purgeCandidate, other remainingCopy) (storage.Stored, error) {
	pfns := slices.DeleteFunc(slices.Clone(other.PFNs), func(pfn string) bool { return !del.hasMeansFor(pfn) })
	if len(pfns) > 0 && del.silentLooks.isSilent(other.RSE) {
		return nil, errSilent
	}
	var fault error
	for _, pfn := range pfns {
		file, _, err := del.findFile([]string{pfn})
		if err == nil {
			err = del.checkCopy(ctx, c, other, file)
		}
		if err == nil {
			del.silentLooks.Delete(other.RSE)
			return file, del.checkDistinct(ctx, c, other, file)
		}
		if !del.lacksLogin(other.RSE, err) && !errors.Is(err, storage.ErrNoSize) {
			fault = cmp.Or(fault, err)
		}
	}
	del.silentLooks.noteResult(ctx, other.RSE, fault)
	return nil, cmp.Or(fault, errElsewhere)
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

// checkCopy returns an error unless the right storage has a copy with the right size, which is no local link to the
// candidate. It reports a copy that is missing or has another size as suspicious.
func (del *deleter) checkCopy(ctx context.Context, candidate *purgeCandidate, other remainingCopy, file storage.Stored) error {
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
		if err != nil {
			return err
		}
		return checkDescription(info, &client.DeletionJob{Bytes: candidate.others.Bytes})
	}, file, candidate.file)
	del.reportWrongCopy(ctx, cmp.Or(candidate.others.Job, candidate.Job), other.RSE, err)
	return err
}

// reportWrongCopy reports the copy of a job's file at an RSE as suspicious, if the error found shows that it is damaged
// or missing or has an I/O error, and if that storage is not away by now.
func (del *deleter) reportWrongCopy(ctx context.Context, job client.Job, rse string, found error) {
	var reason string
	switch {
	case errors.Is(found, storage.ErrDamaged):
		reason = command.ReasonReadOnce + describeDifference(found)
	case errors.Is(found, storage.ErrMissing):
		reason = command.ReasonNotFound
	case errors.Is(found, syscall.EIO):
		reason = command.ReasonReadOnce + command.ReasonUnreadable
	default:
		return
	}
	if errors.Is(del.markers.checkStorage(ctx, rse), marker.ErrAway) {
		return
	}
	if _, err := del.cfg.Client.DeclareSuspiciousAt(ctx, rse, []client.DIDName{{Scope: job.Scope, Name: job.Name}}, reason); err != nil {
		del.cfg.Logger.Warn("a missing or damaged copy is not reported", "file", job.Scope+":"+job.Name, "rse", rse, "error", err)
	}
}

func areInFolders(a, b storage.Stored) bool { return storage.InFolder(a) && storage.InFolder(b) }

// checkDistinct returns storage.ErrShared if a server makes the copy at an RSE the candidate under another address. A
// bucket or a full disk takes no probe, so it also compares the markers that lie on the two storages.
func (del *deleter) checkDistinct(ctx context.Context, candidate *purgeCandidate, other remainingCopy, file storage.Stored) error {
	rse := other.RSE
	// A file that has moved to the trash has left its other addresses too, except in a cache: see dropCachedCopies.
	if inTrash(candidate.pfn) {
		return nil
	}
	// At one RSE, the copy has a new name, which a storage that ignores case may take for the old one.
	if areInFolders(file, candidate.file) {
		if rse != candidate.RSE {
			return nil
		}
		_, err := del.describeOwnFile(ctx, file)
		return err
	}
	if candidate.isReplacedByPut(other) {
		return del.checkNotLinked(ctx, candidate, other, file)
	}
	if rse == candidate.RSE {
		return storage.ErrShared
	}
	if err := del.checkNotLinked(ctx, candidate, other, file); err != nil {
		return err
	}
	pair := [2]string{candidate.RSE, rse} // not the key of compareWith, which compares no markers
	if probed, known := del.apartPairs.Load(pair); known && time.Since(probed.(time.Time)) < apartFor && !candidate.others.KeepsLastCopies {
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
