package did

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// MaxExtraWork is the maximum number of records that a command may read beyond those that it names. Apply
// takes a few microseconds for each, and all writes wait for it.
const MaxExtraWork = 10_000

// ScanWork is the number of record reads that starting a scan of the store counts against a command's work limit.
const ScanWork = 5

// WorkLimit counts down the work of one command, in records. The zero value has no limit.
type WorkLimit struct {
	Limited bool
	Left    int
}

// NewWorkLimit returns the limit of one command. There is none below feature level 8.
func NewWorkLimit(v kv.View) (WorkLimit, error) {
	limited, err := kv.Reached(v, kv.Level8)
	return WorkLimit{Limited: limited, Left: MaxExtraWork}, err
}

// Spend subtracts n from the number of records that the command may still read, and reports whether the command is
// still within its limit.
func (w *WorkLimit) Spend(n int) bool {
	w.Left -= n
	return !w.Limited || w.Left >= 0
}

// Exceeded reports whether the command has tried to read more records than its limit allows.
func (w *WorkLimit) Exceeded() bool { return w.Limited && w.Left < 0 }

// Allow raises a command's limit on record reads by two for each item, such as a DID, that its request names. The
// limit then restricts only the reads of records that the request does not name.
func (w *WorkLimit) Allow(items int) { w.Left += 2 * items }

// SpendOn subtracts n from the number of records that the command may still read, and returns CodeTooManyItems if
// the limit is exceeded. The parameter what names the records in the error message.
func (w *WorkLimit) SpendOn(n int, what string) error {
	if w.Spend(n) {
		return nil
	}
	return command.Errorf(command.CodeTooManyItems, "with %s the request concerns more than %d records that it does not name: name fewer at once", what, MaxExtraWork)
}
