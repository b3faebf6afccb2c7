package did

import (
	"cmp"
	"encoding/binary"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// EditsCountFrom returns the log time after which a modification of a stored file counts as a person's edit, since
// feature level 11. It returns 0 at an RSE with hashed paths, where people edit no files. written is the time at
// which the replica's file arrived (Replica.WrittenAt), and upgraded the time at which the cluster reached feature
// level 11.
//
// The result is normally the value of written. But for a replica that was imported below feature level 11, written
// is the file's creation date, which may precede its arrival. If written looks like such a date (it has no
// fraction of a second, or is older than the RSE), the result is the later of written and upgraded.
func EditsCountFrom(element *rse.RSE, written, upgraded int64) int64 {
	switch {
	case !element.SharesPaths():
		return 0
	case written%time.Second.Microseconds() == 0 || written < element.Created:
		return max(written, upgraded)
	}
	return written
}

// WrittenAt returns the log time at which the file of a replica arrived: when it was registered, uploaded or
// copied. A file with a later modification time has been changed.
func (r *Replica) WrittenAt() int64 { return cmp.Or(r.Written, r.Updated) }

// KeepWritten preserves the file's arrival time in r.Written when a replica is updated, since feature level 10. If
// the new state is BAD or COPYING, the stored file will be replaced, so it also clears r.Changed, the flag for a
// file that was modified on the storage. was and updated are the replica's previous state and update time.
func (r *Replica) KeepWritten(was command.ReplicaState, updated int64) {
	if r.State == command.StateBad || r.State == command.StateCopying { // a new copy will replace the stored file
		r.Changed = false
	}
	switch {
	case was == command.StateCopying && r.State == command.StateAvailable && !r.Changed:
		r.Written = 0
	case was == command.StateAvailable && r.Written == 0:
		r.Written = updated
	}
}

func (r *Replica) changeFlags() (flags uint64) {
	if r.Written != 0 {
		flags |= replicaWritten
	}
	if r.Changed {
		flags |= replicaChanged
	}
	return flags
}

func appendChange(b []byte, r *Replica, flags uint64) []byte {
	if flags&replicaWritten != 0 {
		b = binary.AppendVarint(b, r.Written-r.Created)
	}
	return b
}

func readChange(from *kv.RecordReader, r *Replica, flags uint64) {
	if flags&replicaWritten != 0 {
		r.Written = r.Created + from.Varint()
	}
	r.Changed = flags&replicaChanged != 0
}
