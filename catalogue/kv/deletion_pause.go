package kv

import "bytes"

// SettingPauseDeletions is the setting that keeps movers from deleting, replacing and purging files while it is "true".
// A restored or recovered catalogue starts with it, because such a catalogue may be behind the storage.
//
// The nodes enforce the pause when a mover sends a request, because a restored catalogue may have a feature level whose
// programs do not know the setting. Apply only skips copies, so that they do not block the queue.
const SettingPauseDeletions = "pause-deletions"

// DeletionsPaused reports whether SettingPauseDeletions is on.
func DeletionsPaused(v View) (bool, error) {
	value, err := GetSetting(v, SettingPauseDeletions)
	return value == "true", err
}

// systemResumed names the record of the id that the cluster had when it first resumed deletions after a restore or a
// recovery. The next restore changes the cluster's id, and so voids the record.
const systemResumed = "resumed"

// restoredRevisions is the lowest revision of a restored or recovered catalogue, which continues with the time in
// microseconds. No cluster counts that far.
const restoredRevisions = 1 << 48

// IsPausedSinceRestore reports whether the cluster was restored or recovered, and has not resumed deletions since. Its
// original may then still use the storage.
func IsPausedSinceRestore(v View) (bool, error) {
	paused, err := DeletionsPaused(v)
	if err != nil {
		return false, err
	}
	revision, _, err := Clock(v)
	if err != nil {
		return false, err
	}
	if !paused || revision < restoredRevisions {
		return false, nil
	}

	id, _, err := ClusterID(v)
	if err != nil {
		return false, err
	}
	resumed, _, err := v.Get(SystemKey(systemResumed))
	return !bytes.Equal(resumed, id[:]), err
}

// NoteResumption ends IsPausedSinceRestore for all later pauses. Call it before the pause ends. It does nothing below
// feature level 20.
func NoteResumption(tx Writer) error {
	level20, err := Reached(tx, Level20)
	if err != nil {
		return err
	}
	if !level20 {
		return nil
	}

	isFirst, err := IsPausedSinceRestore(tx)
	if err != nil {
		return err
	}
	if !isFirst {
		return nil
	}

	id, _, err := ClusterID(tx)
	if err != nil {
		return err
	}
	tx.Put(SystemKey(systemResumed), id[:])
	return nil
}

// ResumesDeletions reports whether giving a setting a value ends a pause. The value "" resets the setting.
func ResumesDeletions(setting, value string) bool {
	return setting == SettingPauseDeletions && value != "true"
}
