package kv

// SettingPauseDeletions is the setting that keeps movers from deleting and purging files while it is "true".
// A restored or recovered catalogue starts with it, because such a catalogue may be behind the storage.
//
// The nodes enforce the pause when a mover asks for jobs. Apply does not, because a restored catalogue may
// have a feature level whose programs do not know the setting.
const SettingPauseDeletions = "pause-deletions"

// DeletionsPaused reports whether SettingPauseDeletions is on.
func DeletionsPaused(v View) (bool, error) {
	value, err := GetSetting(v, SettingPauseDeletions)
	return value == "true", err
}
