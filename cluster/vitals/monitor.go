package vitals

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// slowSync is the duration above which an append to the log is slow, as in the alert DappleSlowDisk.
	slowSync = 250 * time.Millisecond
	// certificateNotice is the remaining validity below which a certificate needs attention, as in the alert
	// DappleCertificateEnds.
	certificateNotice = 14 * 24 * time.Hour
)

// Reading holds the measurements that a Monitor does not make itself.
type Reading struct {
	// FreeDisk, Memory, Crashed and Certificates are as in Report.
	Crashed      *bool
	FreeDisk     *uint64
	Memory       Memory
	Certificates map[string]int64
	// RunningSync is the age of the append to the log that is running, or 0.
	RunningSync time.Duration
	// Responses counts the responses to clients since the node's start, and Failures those that failed by its fault.
	Responses, Failures uint64
}

// Monitor turns the measurements of one node into reports, and logs when a warning begins and ends.
type Monitor struct {
	name    string
	started time.Time

	mu      sync.Mutex
	appends tally // since the last report

	previous       Reading
	logSync        *time.Duration
	disk, requests episode
	stalls         stalls
	endingSince    map[string]time.Time // by the use of the certificate
	logged         map[topic]bool
}

// topic identifies a warning, whose message changes with the measurements. A node logs each topic once while it lasts.
type topic struct {
	reason string
	// use and state distinguish the warnings about certificates, so that the log also says when one has expired.
	use, state string
}

// finding is a warning with its topic.
type finding struct {
	topic
	message string
	since   time.Time
}

// NewMonitor returns the Monitor of the node with a name.
func NewMonitor(name string, started time.Time) *Monitor {
	return &Monitor{name: name, started: started}
}

// Appended records the duration of a durable append to the Raft log. It is safe for concurrent use.
func (m *Monitor) Appended(took time.Duration) {
	one := tally{all: 1, total: took, longest: took}
	if took > slowSync {
		one.bad, one.badTime = 1, took
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	m.appends.add(one)
}

func (m *Monitor) takeAppends() tally {
	m.mu.Lock()
	defer m.mu.Unlock()
	taken := m.appends
	m.appends = tally{}
	return taken
}

// Report returns the node's report at the time now. Call it about once per second, from one goroutine.
func (m *Monitor) Report(now time.Time, r Reading, log *slog.Logger) *Report {
	appends := m.takeAppends()
	recent := m.disk.observe(now, appends)
	if appends.all > 0 {
		m.logSync = new(recent.total / time.Duration(recent.all))
	}

	var hanging time.Duration
	if r.RunningSync > slowSync {
		hanging = r.RunningSync
	}
	recurring := m.stalls.observe(now, appends.badTime, hanging)

	m.requests.observe(now, tally{all: r.Responses - m.previous.Responses, bad: r.Failures - m.previous.Failures})
	m.previous = r

	found := slices.Concat(m.slowDisk(recurring), m.failingRequests(), m.endingCertificates(now, r.Certificates))
	m.logChanges(found, log)

	report := &Report{
		Uptime: now.Sub(m.started), FreeDisk: r.FreeDisk, Memory: r.Memory, LogSync: m.shownSync(hanging),
		Crashed: r.Crashed, Certificates: r.Certificates,
	}
	for _, f := range found {
		report.Warnings = append(report.Warnings, Warning{Reason: f.reason, Message: f.message, Since: f.since})
	}
	return report
}

// shownSync returns the mean duration of the latest appends, or the age of a hanging one if that is longer.
func (m *Monitor) shownSync(hanging time.Duration) *time.Duration {
	switch {
	case hanging == 0:
		return m.logSync
	case m.logSync == nil:
		return &hanging
	}

	return new(max(hanging, *m.logSync))
}

func (m *Monitor) slowDisk(recurring *recurrence) []finding {
	var evidence string
	var since time.Time
	switch syncs := m.disk.evidence; {
	case m.disk.hasLasted():
		since = m.disk.began
		evidence = fmt.Sprintf("%d of %d recent syncs of its log took over %d ms, and up to %d ms",
			syncs.bad, syncs.all, slowSync.Milliseconds(), syncs.longest.Milliseconds())
	case recurring != nil:
		since = recurring.began
		evidence = fmt.Sprintf("syncs of its log hang again and again, for %d %% of the time", int64(100*recurring.stalled/recurring.period))
	default:
		return nil
	}

	message := fmt.Sprintf("the disk of %s is slow: %s; look for a busy disk or a throttled CPU", m.name, evidence)
	return []finding{{topic{reason: SlowDisk}, message, since}}
}

func (m *Monitor) failingRequests() []finding {
	if !m.requests.hasLasted() {
		return nil
	}

	responses := m.requests.evidence
	message := fmt.Sprintf("requests fail at %s: %d of %d recent ones; dapple cluster top shows their accounts and routes",
		m.name, responses.bad, responses.all)
	return []finding{{topic{reason: FailingRequests}, message, m.requests.began}}
}

// endingCertificates waits for shortestFault too, because a certificate and its key do not match during a renewal.
func (m *Monitor) endingCertificates(now time.Time, ends map[string]int64) (found []finding) {
	endingSince := map[string]time.Time{}
	for _, use := range slices.Sorted(maps.Keys(ends)) {
		end := time.Unix(ends[use], 0)
		if end.Sub(now) >= certificateNotice {
			continue
		}

		since, isKnown := m.endingSince[use]
		if !isKnown {
			since = now
		}
		endingSince[use] = since

		if now.Sub(since) >= shortestFault {
			state := certificateState(now, end)
			message := fmt.Sprintf("the %s certificate of %s %s", use, m.name, state)
			found = append(found, finding{topic{CertificateEnds, use, state}, message, since})
		}
	}

	m.endingSince = endingSince
	return found
}

func certificateState(now, end time.Time) string {
	date := end.UTC().Format("2 Jan 2006 at 15:04 UTC")
	switch {
	case end.Unix() == 0:
		return "cannot be used: check its files, its key usages and its authority"
	case end.Before(now):
		return "expired on " + date + ": renew it, or its authority if that ended first"
	}
	return "expires on " + date + ": renew it, or its authority if that ends first"
}

// logChanges logs the warnings that have begun or ended since the last report.
func (m *Monitor) logChanges(found []finding, log *slog.Logger) {
	current := map[topic]bool{}
	for _, f := range found {
		current[f.topic] = true
		if !m.logged[f.topic] {
			log.Warn(f.message, "reason", f.reason)
		}
	}

	for old := range m.logged {
		continues := slices.ContainsFunc(found, func(f finding) bool { return f.reason == old.reason && f.use == old.use })
		if !continues {
			log.Info("warning is over", "reason", old.reason)
		}
	}
	m.logged = current
}
