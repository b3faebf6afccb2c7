package catalogue

import (
	"fmt"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Since feature level 8, the removal or expiry of a file may span several commands, because a file may be in any
// number of datasets and contain any number of constituents. A fileStep stores the progress, and ExpireDIDs
// continues the work. A file whose last replica was deleted stays in the catalogue until its removal is
// complete. Registering a new replica in that time cancels the removal.

type fileStep struct {
	// Gone is set if the removal ends by deleting the file's record. Otherwise the file is only detached from its
	// datasets.
	Gone bool
	// endsEmptied is set if removing this file also expires the closed datasets that it leaves empty. The command
	// that began the removal sets it, for the later commands that continue the removal.
	endsEmptied bool
	// after is the last of the file's datasets that the removal has examined. The next command resumes after it
	// instead of starting over, because the removal leaves the file attached to some datasets, such as monotonic
	// ones, and would examine those again.
	after kv.Ref
}

const (
	fileStepFormat = 1
	// fileStepFormatEnding is the format number of the progress record of a file's removal, if that removal also
	// expires the closed datasets that it leaves empty (since feature level 10). Only the number differs from
	// fileStepFormat.
	fileStepFormatEnding = 2
)

// AppendFileStep appends the record of the progress of a file's removal, which ParseFileStep reads.
func AppendFileStep(b []byte, s fileStep) []byte {
	format := byte(fileStepFormat)
	if s.endsEmptied {
		format = fileStepFormatEnding
	}
	b = kv.AppendBool(append(b, format), s.Gone)
	if s.after == (kv.Ref{}) {
		return b
	}
	return kv.AppendRef(b, s.after)
}

// ParseFileStep decodes the record of the progress of a file's removal.
func ParseFileStep(b []byte) (s fileStep, err error) {
	r := kv.NewRecordReader(b, fileStepFormatEnding)
	s.endsEmptied = len(b) > 0 && b[0] == fileStepFormatEnding
	s.Gone = r.Bool()
	after := r.TakeRest()
	if err := r.Done(); err != nil || len(after) == 0 {
		return s, err
	}
	if s.after, err = kv.ParseRef(after); err != nil {
		err = fmt.Errorf("%w: %w", kv.ErrRecord, err)
	}
	return s, err
}

func fileStepKey(ref kv.Ref) []byte { return kv.AppendRef([]byte{kv.TableFileStep}, ref) }

// LoadFileStep returns the progress of the removal of a file, or false if none has begun.
func LoadFileStep(v kv.View, ref kv.Ref) (fileStep, bool, error) {
	b, found, err := v.Get(fileStepKey(ref))
	if err != nil || !found {
		return fileStep{}, false, err
	}
	step, err := ParseFileStep(b)
	if err != nil {
		err = fmt.Errorf("removal of %d:%s: %w", ref.Scope, ref.Name, err)
	}
	return step, err == nil, err
}

func putFileStep(tx changes.Tx, ref kv.Ref, step fileStep) {
	tx.Put(fileStepKey(ref), AppendFileStep(nil, step))
}

// resumeFiles continues with files whose removal an earlier command has begun.
func (w *didWork) resumeFiles() error {
	begun, err := did.FirstRefs(w.tx, []byte{kv.TableFileStep}, w.left)
	if err != nil {
		return err
	}
	return w.forEachDID(begun, func(ref kv.Ref) error {
		step, found, err := LoadFileStep(w.tx, ref)
		if err != nil || !found {
			// If the record of the removal's progress is gone, the file needs no more work: this command has already
			// removed it, together with an archive that contained it.
			return err
		}
		d, err := did.MustLoad(w.tx, ref)
		if err != nil {
			return err
		}
		// Charge the file to the command's limit only afterwards, so that a limit of 1 still makes progress.
		defer func() { w.left-- }()
		return w.resumeFile(ref, d, step)
	})
}

func (w *didWork) resumeFile(ref kv.Ref, d *did.DID, step fileStep) error {
	if step.Gone {
		if w.keepsRecord(d) || len(d.Replicas) == 0 && !d.Constituent {
			w.endsEmptied = step.endsEmptied
			defer func() { w.endsEmptied = false }()
			return w.removeFiles(ref, d, changes.WithLastReplica)
		}
		w.tx.Delete(fileStepKey(ref)) // cancel the removal: the file has a replica again, or is in an archive
		return nil
	}
	over, err := w.hasExpired(ref, d)
	if err != nil {
		return err
	}
	if !over {
		w.tx.Delete(fileStepKey(ref))
		return nil
	}
	if w.keepsRecord(d) && len(d.Replicas) == 0 && !d.Constituent {
		if err := w.markLost(ref, d); err != nil {
			return err
		}
		w.ended++
		d.Lost = false // the lost file has expired, so its record no longer needs to reserve the name
		return w.removeFiles(ref, d, changes.ByExpiry)
	}
	return w.expireFileFrom(ref, d, step.after)
}

// keepsRecord reports whether a file's record must be kept after its last replica is deleted. A lost file keeps
// its record until its lifetime ends, so that its name is not reused for other data.
func (w *didWork) keepsRecord(d *did.DID) bool { return w.level9 && d.Lost }

// leaveDatasets detaches a file from its datasets, resuming after the dataset in the parameter after. Unless all is
// set, the file stays in monotonic datasets, and in those that are being removed or restored. last is the last
// dataset examined, and out is true if no datasets remain to be examined.
func (w *didWork) leaveDatasets(ref kv.Ref, d *did.DID, after kv.Ref, all bool) (last kv.Ref, out bool, err error) {
	// limit is the number of the file's datasets to read. It includes one extra, to find out whether more remain.
	limit := 1
	switch {
	case all:
		limit += max(w.left, 0)
	case w.looks > 0:
		limit += max(w.left, 0) + w.looks
	}
	parents, err := did.FirstParents(w.tx, ref, d, after, limit)
	if err != nil || len(parents) == 0 {
		return after, err == nil, err
	}
	events, err := fileEvents(w.tx, ref, d)
	if err != nil {
		return after, false, err
	}

	endsEmptied := w.endsEmptied && !d.Lost
	describe := func(dataset *did.DID) *changes.Deletion {
		if !all {
			return nil
		}
		return w.deleted.ofAttachment(endsEmptied && isEmptied(dataset))
	}

	for _, parent := range parents {
		if w.left <= 0 || !all && w.looks <= 0 {
			return after, false, nil
		}
		if !all {
			p, err := did.MustLoad(w.tx, parent)
			if err != nil {
				return after, false, err
			}
			if p.Monotonic || p.Hidden {
				w.looks--
				after = parent
				continue
			}
		}
		w.left--
		after = parent
		if err := did.DetachDescribed(w.tx, w.at, parent, ref, d, events, describe); err != nil {
			return after, false, err
		}
		if endsEmptied {
			if err := w.expireIfEmptied(parent); err != nil {
				return after, false, err
			}
		}
	}
	return after, true, nil
}

// metadataPerChange converts the size of a DID's metadata into units of work. A command may make only a limited
// number of changes, and rewriting this many bytes of metadata counts as one change.
const metadataPerChange = 2 << 10

// isEmptied reports whether a closed dataset has no files left, and so ends, as in Rucio. A dataset with a rule stays,
// because the rule would be deleted with it.
func isEmptied(d *did.DID) bool { return !d.Open && d.Length == 0 && !d.Hidden && !d.Ruled }

// expireIfEmptied ends the lifetime of a dataset if isEmptied says so.
func (w *didWork) expireIfEmptied(ref kv.Ref) error {
	d, err := did.MustLoad(w.tx, ref)
	if err != nil || !isEmptied(d) {
		return err
	}
	meta, err := did.LoadMetadata(w.tx, ref, d)
	if err != nil {
		return err
	}
	w.left -= did.MetadataBytes(meta) / metadataPerChange
	end := did.MetadataEntry{Key: did.MetaExpiredAt, Value: strconv.FormatInt(w.at.Time, 10)}
	if err := did.PutMetadataOver(w.tx, w.at, ref, d, meta, []did.MetadataEntry{end}); err != nil {
		return err
	}
	did.Put(w.tx, ref, d)
	return nil
}

// removeFiles removes a file without replicas and, if it is an archive, the files that existed only inside it. Later
// commands do the work that exceeds this command's limit.
func (w *didWork) removeFiles(ref kv.Ref, d *did.DID, cause changes.Cause) error {
	if err := w.removeFile(ref, d, cause); err != nil {
		return err
	}
	for len(w.orphans) > 0 && w.left > 0 {
		orphan := w.orphans[len(w.orphans)-1]
		w.orphans = w.orphans[:len(w.orphans)-1]
		d, found, err := did.Load(w.tx, orphan)
		if err != nil {
			return err
		}
		if !found || len(d.Replicas) > 0 || d.Constituent {
			// Skip a file that still has a replica, is in another archive, or is already deleted. The last happens
			// to an archive that contained itself.
			continue
		}
		if err := w.removeFile(orphan, d, changes.WithLastReplica); err != nil {
			return err
		}
	}
	return nil
}

// removeFile detaches a file from its datasets and deletes its record. If the command's work limit is reached
// first, it stores the progress for a later command. A file that was declared lost is only detached, and keeps its
// record.
func (w *didWork) removeFile(ref kv.Ref, d *did.DID, cause changes.Cause) error {
	_, out, err := w.leaveDatasets(ref, d, kv.Ref{}, true)
	if err == nil && out && d.Archive && !w.keepsRecord(d) {
		out, err = w.emptyArchive(ref)
	}
	if err != nil {
		return err
	}
	if !out {
		did.Put(w.tx, ref, d)
		putFileStep(w.tx, ref, fileStep{Gone: true, endsEmptied: w.endsEmptied})
		return nil
	}
	if w.keepsRecord(d) {
		did.Put(w.tx, ref, d)
		w.tx.Delete(fileStepKey(ref))
		return nil
	}

	deletion, err := w.deleted.ofFile(w.tx, ref, d, cause)
	if err != nil {
		return err
	}
	if d.HasMetadata {
		if err := did.ForgetEnd(w.tx, ref, d); err != nil {
			return err
		}
		if err := did.DeleteMetadata(w.tx, ref, d); err != nil {
			return err
		}
	}
	did.SetBadSince(w.tx, ref, d, 0)
	w.tx.Delete(did.Key(ref))
	w.tx.Note(w.at, changes.Change{Kind: changes.DIDDeleted, Ref: ref, DID: d.Type, Deletion: deletion})
	w.tx.Delete(fileStepKey(ref))
	return nil
}

// emptyArchive removes the constituents from an archive that is being deleted, up to the command's limit. It
// reports whether the archive is now empty.
func (w *didWork) emptyArchive(archive kv.Ref) (all bool, err error) {
	files, err := did.FirstRefs(w.tx, did.ConstituentsPrefix(archive), max(w.left, 0)+1)
	if err != nil {
		return false, err
	}
	for _, file := range files {
		if w.left <= 0 {
			return false, nil
		}
		w.left--
		w.tx.Delete(did.ConstituentKey(archive, file))
		w.tx.Delete(did.ArchiveKey(file, archive))
		revision := w.tx.Note(w.at, changes.EdgeChange(changes.ConstituentRemoved, archive, file, command.TypeFile))
		others, err := kv.HasPrefix(w.tx, did.ArchivesPrefix(file))
		if err != nil {
			return false, err
		}
		if others || file == archive {
			continue
		}
		d, err := did.MustLoad(w.tx, file)
		if err != nil {
			return false, err
		}
		d.Constituent, d.Revision, d.Updated = false, revision, w.at.Time
		did.Put(w.tx, file, d)
		if len(d.Replicas) == 0 {
			putFileStep(w.tx, file, fileStep{Gone: true, endsEmptied: w.endsEmptied})
			w.orphans = append(w.orphans, file)
		}
	}
	return true, nil
}

// expireFileFrom expires a file: the file keeps its record, but is detached from its datasets, except for
// monotonic ones. The parameter after is the last dataset that an earlier command has handled.
func (w *didWork) expireFileFrom(ref kv.Ref, d *did.DID, after kv.Ref) error {
	after, out, err := w.leaveDatasets(ref, d, after, false)
	if err != nil {
		return err
	}
	if !out {
		did.Put(w.tx, ref, d)
		putFileStep(w.tx, ref, fileStep{after: after})
		return nil
	}
	w.tx.Delete(fileStepKey(ref))
	return w.clearFileMetadata(ref, d)
}

// clearFileMetadata deletes the lifetime and the user-defined metadata of an expired file.
func (w *didWork) clearFileMetadata(ref kv.Ref, d *did.DID) error {
	meta, err := did.LoadMetadata(w.tx, ref, d)
	if err != nil {
		return err
	}
	var taken []did.MetadataEntry
	for _, e := range meta {
		if e.Key == did.MetaExpiredAt || !did.IsFixedMetadata(e.Key) {
			taken = append(taken, did.MetadataEntry{Key: e.Key})
		}
	}
	if err := did.PutMetadata(w.tx, w.at, ref, d, taken); err != nil {
		return err
	}
	did.Put(w.tx, ref, d)
	w.ended++
	return nil
}
