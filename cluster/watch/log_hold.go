package watch

// holdMargin is the space for the writes of the seconds by which a truncation of the log is late, and for the steps
// in which the log's file grows. A higher value ends holds earlier.
const holdMargin = 64 << 20

// mayHold reports whether the log may keep entries for the archive or a member at this truncation. If it may not,
// the node has the alarm disk_low until there is enough space again.
func (w *Watcher) mayHold() bool {
	wanted := w.spaceWantedForHold()
	w.Own.SetHoldWanted(wanted)
	return wanted == 0
}

// spaceWantedForHold returns the free bytes that a hold needs if the disk has less, and otherwise 0.
//
// The log's file never shrinks, so a hold must end before the node refuses writes. Half of LogBytes is appended
// until the next truncation, and bbolt may fill its pages only by half.
func (w *Watcher) spaceWantedForHold() uint64 {
	space, err := w.Config.FreeDisk()
	if err != nil {
		return w.Own.Report().HoldWanted // the last measurement stays valid
	}
	wanted := w.Own.Report().Wanted + uint64(w.Config.LogBytes) + holdMargin
	if space.Free >= wanted {
		return 0
	}
	return wanted
}
