package command

import "slices"

// FailureCause is the kind of problem that made a mover (a process that copies and deletes files) fail at a job.
// Unlike error messages, these few values can be counted in metrics.
type FailureCause uint32

// The causes of failures.
const (
	// CauseOther is any failure without a more specific cause, including one for which the mover names none.
	CauseOther FailureCause = iota
	// CauseNoSource means that no RSE that can be read has the file.
	CauseNoSource
	// CauseRefused means that a storage denied access.
	CauseRefused
	// CauseDamaged means that the source has another size or checksum than the catalogue.
	CauseDamaged
	// CauseStalled means that the copy made no progress.
	CauseStalled
	// CauseNoRoom means that the destination is full.
	CauseNoRoom
	// FailureCauses is the number of causes.
	FailureCauses
)

var failureCauses = [FailureCauses]string{"other", "no_source", "refused", "damaged", "stalled", "no_room"}

// String returns the name by which the REST API identifies the cause.
func (c FailureCause) String() string { return failureCauses[c.Known()] }

// Known returns c, or CauseOther if this version of Dapple does not define c. A later version may add causes.
func (c FailureCause) Known() FailureCause {
	if c >= FailureCauses {
		return CauseOther
	}
	return c
}

// ParseFailureCause reads the API's name of a cause. Any other text is CauseOther.
func ParseFailureCause(text string) FailureCause {
	return FailureCause(max(slices.Index(failureCauses[:], text), 0))
}
