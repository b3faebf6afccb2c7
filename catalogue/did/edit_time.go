package did

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// EditsCountFrom returns the log time after which a modification of a stored file is taken for a person's edit, since
// kv.Level11. It returns 0 at an RSE with hashed paths, where people edit no files. written is Replica.WrittenAt.
//
// Below kv.Level11, an import stored the file's creation date in place of its arrival. Unlike a log time, such a date has
// whole seconds, or is older than the RSE. Then upgraded, the result of kv.Level11Time, stands for the arrival.
func EditsCountFrom(element *rse.RSE, written, upgraded int64) int64 {
	switch {
	case !element.SharesPaths():
		return 0
	case written%time.Second.Microseconds() == 0 || written < element.Created:
		return max(written, upgraded)
	}
	return written
}
