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
	Silent     Grade = iota // it does not respond
	Stuck                   // it responds, but its log accepts no entries or lags, so it does not help to commit
	Full                    // it accepts entries, but has little free space: writes must not depend on it
	Leaving                 // writes can depend on it, but it must not lead: it is about to stop
	WrongClock              // writes can depend on it, but it must not lead: it would give them wrong timestamps
	Alarmed                 // it has another alarm: it leads only if no healthy voter can
	Healthy
)

// Health is the grade of a member, and its fault. The zero value is that of a member of which
// nothing is known.
type Health struct {
	Grade Grade
	// Fault describes the problem, with the name of the member; "" if it is healthy.
	Fault string
}

// Answers reports whether the member can be reached.
func (h Health) Answers() bool { return h.Grade > Silent }

// Commits reports whether the member acknowledges entries of the log.
func (h Health) Commits() bool { return h.Grade >= Full }

// Writes reports whether writes can depend on the member.
func (h Health) Writes() bool { return h.Grade > Full }

// Leads reports whether the member may lead.
func (h Health) Leads() bool { return h.Grade >= Alarmed }

// Signs holds the observations from which the health of one member is computed.
type Signs struct {
	Name    string
	Answers bool
	Report  Report
	// Behind is the number of entries by which the member's log lags, once it has lagged for longer than
	// Patience; otherwise 0.
	Behind uint64
	Alarms []alarm.Alarm
}

// Health returns the grade and the fault that follow from the observations.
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

// gradeOf returns the grade of a member that has an alarm with the given reason. Some alarms leave the member
// Healthy. For its disk and log, the member's own report is more recent than the alarm. Differing settings do
// not limit its abilities. Alarms about another cluster, the log time or a clock jump would apply to the next
// leader too.
func gradeOf(reason string) Grade {
	switch reason {
	case alarm.Disk, alarm.Replication, alarm.Settings, alarm.OtherCluster, alarm.LogTime, alarm.ClockJump:
		return Healthy
	case alarm.Clock:
		return WrongClock
	}
	return Alarmed
}
