package did

import (
	"cmp"
	"encoding/binary"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// OnlyCopy is the prefix of a declaration's reason when a damaged replica is kept because no other copy
// can be read.
const OnlyCopy = "the only copy is damaged: "

// ReportReason returns the reason of a client's report without OnlyCopy at its beginning: a report is no proof of damage.
func ReportReason(text string) string {
	for strings.HasPrefix(text, OnlyCopy) {
		text = text[len(OnlyCopy):]
	}
	return text
}

// reportsCount is the period for which a report stays relevant.
const reportsCount = 5 * 24 * time.Hour

// Suspicion summarizes the reports about a replica since it was last declared bad. The zero value stands for
// no reports.
type Suspicion struct {
	// Reports is the number of recent reports that call the replica suspicious. Last is the reason given in
	// the latest report.
	Reports uint64
	Last    string
	// Damaged is set if a mover has read the file and found it damaged. That does not expire, as reports do.
	Damaged bool
	// ByStrangers counts the Reports from accounts that may not vouch for the replica.
	ByStrangers uint64
	// found is set if one of the declarations is a finding. Since kv.Level11, SuspicionOf then sets Damaged.
	found bool
}

// Count adds the next declaration about the replica.
func (s *Suspicion) Count(d *BadReplica, now int64) {
	s.Damaged = d.State == command.BadStateSuspicious && (s.Damaged || d.ProvesDamage())
	s.found = d.State == command.BadStateSuspicious && (s.found || d.IsFinding())
	switch {
	case d.State != command.BadStateSuspicious:
		s.Reports, s.ByStrangers = 0, 0
	case d.Created >= now-reportsCount.Microseconds():
		s.Reports++
		s.Last = d.Reason
		if d.ByStranger {
			s.ByStrangers++
		}
	}
}

// ProvesDamage reports whether a mover has read the replica and found it damaged, but no other copy could be read.
func (r *BadReplica) ProvesDamage() bool {
	return r.State == command.BadStateSuspicious && strings.HasPrefix(r.Reason, OnlyCopy)
}

// IsFinding reports whether a mover or dapple verify has read the replica, and has found it damaged or missing.
func (r *BadReplica) IsFinding() bool {
	return r.State == command.BadStateSuspicious && !r.ByStranger && command.IsFindingReason(r.Reason)
}

// SuspicionOf summarizes the declarations made about a replica since it was created. looks is the
// remaining budget of record reads: SuspicionOf decrements it and stops early at 0.
func SuspicionOf(v kv.View, ref kv.Ref, r *Replica, now int64, looks *int) (s Suspicion, err error) {
	*looks--
	for d, err := range Declarations(v, BadReplicaPrefix(r.RSE, ref)) {
		if err != nil || *looks <= 0 {
			return s, err
		}
		*looks--
		if d.Created >= r.Created {
			s.Count(&d.BadReplica, now)
		}
	}
	if s.found && !s.Damaged { // waiting does not repair a file
		s.Damaged, err = kv.Reached(v, kv.Level11)
	}
	return s, err
}

// WrittenAt returns the log time at which the file of a replica arrived: when it was registered, uploaded or
// copied. A file with a later modification time has been changed.
func (r *Replica) WrittenAt() int64 { return cmp.Or(r.Written, r.Updated) }

// KeepWritten maintains Written and Changed when a replica is updated, since kv.Level10. was and updated
// are the replica's previous state and update time.
func (r *Replica) KeepWritten(was command.ReplicaState, updated int64) {
	if r.State == command.StateBad || r.State == command.StateCopying { // the file is to be replaced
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
