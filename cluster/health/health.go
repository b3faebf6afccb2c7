// Package health grades the members of a cluster by whether they can store entries and lead, and not only
// respond.
//
// The grades alone decide how many voters may fail, which changes
// of the membership are safe, who is to lead, and whether writes are accepted. It knows no network,
// and its only clock is that of its callers. The package also has Reserve, which holds space on the node's disk.
package health

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
)

// Grade ranks the abilities of a member. A member with a higher grade can do everything that lower grades
// allow.
type Grade int

// The grades, the worst first.
const (
	Silent     Grade = iota // the member does not respond
	Stuck                   // the member responds, but its log accepts no entries or lags, so it does not help to commit
	Full                    // the member stores entries, but is low on disk space, so the write quorum must not depend on it
	Leaving                 // the member counts towards the write quorum, but must not lead, because it is about to stop
	WrongClock              // the member counts towards the write quorum, but must not lead: its timestamps would be wrong
	Alarmed                 // the member works, but has raised some other alarm; it leads only if no healthy voter can
	Healthy
)

// Health holds the grade of a cluster member, which ranks what it can do, and a description of its problem. The
// zero value means that nothing is known about the member.
type Health struct {
	Grade Grade
	// Fault describes the problem, with the name of the member; "" if it is healthy.
	Fault string
}

// Answers reports whether the member can be reached.
func (h Health) Answers() bool { return h.Grade > Silent }

// Commits reports whether the member stores and acknowledges Raft log entries, and so helps to commit them.
func (h Health) Commits() bool { return h.Grade >= Full }

// Writes reports whether the member can be counted on for the quorum of writes: it responds, its log keeps up, and
// it has enough disk space.
func (h Health) Writes() bool { return h.Grade > Full }

// Leads reports whether the member may lead.
func (h Health) Leads() bool { return h.Grade >= Alarmed }

// Signs holds the observations from which the health of one member is computed.
type Signs struct {
	Name    string
	Answers bool
	Report  Report
	// Behind is the number of entries by which the member's Raft log lags behind the leader's, once it has lagged
	// for longer than 5 s (Patience). Otherwise it is 0.
	Behind uint64
	Alarms []alarm.Alarm
}

// Health computes a cluster member's health grade, and the description of its fault, from the observations in s.
func (s Signs) Health() Health {
	switch {
	case !s.Answers:
		return Health{Silent, s.Name + " cannot be reached"}
	case s.Report.Log != "":
		return Health{Stuck, fmt.Sprintf("the log of %s takes no entries (%s)", s.Name, s.Report.Log)}
	case s.Behind > 0:
		return Health{Stuck, fmt.Sprintf("the log of %s does not keep up (%d entries behind)", s.Name, s.Behind)}
	case s.Report.Low:
		return Health{Full, s.Report.DiskFault(s.Name)}
	case s.Report.Leaving:
		return Health{Leaving, s.Name + " is stopping"}
	}
	worst := Health{Grade: Healthy}
	for _, a := range s.Alarms {
		if grade := gradeOf(a.Reason); grade < worst.Grade {
			worst = Health{grade, fmt.Sprintf("%s has the alarm %s", s.Name, a.Reason)}
		}
	}
	return worst
}

// gradeOf returns the health grade of a member that has an alarm with the given reason. These alarms leave it
// Healthy:
//   - Disk and replication alarms, because the member's own, more recent report is used to grade its disk and log.
//   - Settings that differ between members, because they do not limit what the member can do.
//   - Alarms about another cluster, the log time or a clock jump, because any other leader would have them too.
//   - A broken link, because either end may be the cause.
func gradeOf(reason string) Grade {
	switch reason {
	case alarm.Disk, alarm.Replication, alarm.Settings, alarm.OtherCluster, alarm.LogTime, alarm.ClockJump, alarm.LinkBroken:
		return Healthy
	case alarm.Clock:
		return WrongClock
	}
	return Alarmed
}
