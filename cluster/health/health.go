// Package health says which members of a cluster work, and do not just answer.
//
// Its grades are the one measure for all that depends on it: how many voters may fail, which changes
// of the membership are safe, who is to lead, and whether writes are accepted. It knows no network,
// and its only clock is that of its callers. Reserve is apart from that: it holds space on the disk of the node.
package health

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
)

// Grade says what a member is good for. Each grade can do what those before it can.
type Grade int

// The grades, the worst first.
const (
	Silent     Grade = iota // it does not answer
	Stuck                   // it answers, but its log takes no entries, or is behind: it helps to commit nothing
	Full                    // it takes entries, but has little room: writes must not depend on it
	Leaving                 // writes can depend on it, but it must not lead: it is about to stop
	WrongClock              // writes can depend on it, but it must not lead: the leader's clock dates them
	Alarmed                 // it has another alarm: it leads only if no healthy voter can
	Healthy
)

// Health is the grade of a member, and what is wrong with it. The zero value is that of a member of which
// nothing is known.
type Health struct {
	Grade Grade
	// Fault says what is wrong, with the name of the member; "" if it is healthy.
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

// Signs holds the observations from which the health of one member is judged.
type Signs struct {
	Name    string
	Answers bool
	Report  Report
	// Behind is the number of entries by which its log lags, once it has lagged for longer than Patience; 0 if it keeps up.
	Behind uint64
	Alarms []alarm.Alarm
}

// Health returns what follows from the signs.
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

// gradeOf returns the grade of a member with an alarm. Its own report is newer than an alarm about its disk
// or its log. Settings that differ say nothing about what it can do. Neither do the alarms about
// another cluster, the time of the log or a clock that has jumped: the next leader would have them too.
func gradeOf(reason string) Grade {
	switch reason {
	case alarm.Disk, alarm.Replication, alarm.Settings, alarm.OtherCluster, alarm.LogTime, alarm.ClockJump:
		return Healthy
	case alarm.Clock:
		return WrongClock
	}
	return Alarmed
}
