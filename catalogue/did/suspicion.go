package did

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// OnlyCopy is the prefix of a declaration's reason when a damaged replica is kept because no other copy
// can be read.
const OnlyCopy = command.ReasonOnlyCopy

// ReportReason sanitizes the reason text with which a client reports a replica as suspicious, by removing the
// prefix OnlyCopy. That prefix means that a mover has proved the replica damaged, which a client must not be able
// to claim.
func ReportReason(text string) string {
	for command.IsOnlyCopy(text) {
		text = text[len(OnlyCopy):]
	}
	return text
}

// reportLifetime is the period for which a report that a replica is suspicious counts.
const reportLifetime = 5 * 24 * time.Hour

// Suspicion summarizes the reports about a replica since it was last declared bad. The zero value stands for
// no reports.
type Suspicion struct {
	// Reports is the number of recent reports that call the replica suspicious. Last is the reason given in
	// the latest report.
	Reports uint64
	Last    string
	// Damaged is set if a mover has read the file and found it damaged. Unlike Reports, this finding does not
	// expire.
	Damaged bool
	// ByStrangers counts the Reports from accounts that are not trusted at the RSE and own neither the file nor its scope.
	ByStrangers uint64
	// found is set if a mover or dapple verify has reported the file as damaged or missing. Since feature level
	// 11, SuspicionOf then also sets the field Damaged, so that the replica stays suspect after the report
	// expires.
	found bool
}

// Count adds d, a report that the replica is suspicious or bad, to the summary s. Add the reports oldest first,
// because one in any state but SUSPICIOUS resets the summary.
func (s *Suspicion) Count(d *BadReplica, now int64) {
	s.Damaged = d.State == command.BadStateSuspicious && (s.Damaged || d.ProvesDamage())
	s.found = d.State == command.BadStateSuspicious && (s.found || d.IsFinding())
	switch {
	case d.State != command.BadStateSuspicious:
		s.Reports, s.ByStrangers = 0, 0
	case d.Created >= now-reportLifetime.Microseconds():
		s.Reports++
		s.Last = d.Reason
		if d.ByStranger {
			s.ByStrangers++
		}
	}
}

// ProvesDamage reports whether this declaration records that a mover has read the replica and found it damaged.
// Such a replica is declared only suspicious, not bad, because no other copy of the file could be read.
func (r *BadReplica) ProvesDamage() bool {
	return r.State == command.BadStateSuspicious && command.IsOnlyCopy(r.Reason)
}

// IsFinding reports whether this declaration of a suspicious replica comes from a mover or from `dapple verify`,
// which has tried to read the replica and has found it damaged or missing.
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
	// Reports of a suspicious replica expire. But since feature level 11, a replica that a mover or dapple verify
	// has found damaged or missing stays suspect afterwards.
	if s.found && !s.Damaged {
		s.Damaged, err = kv.Reached(v, kv.Level11)
	}
	return s, err
}
