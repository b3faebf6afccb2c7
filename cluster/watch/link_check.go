package watch

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// An election needs new connections between voters that otherwise never talk to each other. Old connections hide a
// changed firewall or an unusable certificate. So each voter regularly opens a new connection to every other voter,
// and reports its failures in response to the leader's polls. link_alarm.go has the leader's part.

const (
	// linkLooks is how often per Config.LinkInterval a voter looks for checks that are due. A new or restarted voter
	// is checked at the next look, which also lets the transport learn its IP address.
	linkLooks = 30
	// brokenLinkChecks is how often per Config.LinkInterval a broken link is checked, so that its alarm ends soon
	// after a repair.
	brokenLinkChecks = 6
)

// linkChecks holds the outcomes of this node's checks. It is safe for concurrent use.
type linkChecks struct {
	mu   sync.Mutex
	byID map[string]*linkCheck
}

// linkCheck is the state of the link to one voter.
type linkCheck struct {
	due time.Time
	// failed is the start of the last check if that has failed. failedBefore is the start of the check before it, if
	// both have failed.
	failed, failedBefore time.Time
	cause                string
}

// linkReport lists the voters to which a member's last two new connections have failed, by server id.
// It is used through a pointer, so that the exported structs that hold it stay comparable.
type linkReport struct {
	Failed map[string]linkFailure `json:"failed"`
}

type linkFailure struct {
	Cause string `json:"cause"`
	// Age is the time since the first of the two attempts began.
	Age time.Duration `json:"age"`
}

// watchLinks checks the links to the other voters until the node ends.
func (w *Watcher) watchLinks() {
	for w.Sleep(w.Config.LinkInterval/linkLooks, nil) {
		var checking sync.WaitGroup
		for id, check := range w.links.dueChecks(w.fellowVoters()) {
			checking.Go(func() {
				began := time.Now()
				cause := w.Transport.CheckLink(w.Ctx, id, w.Locate(id, w.AddressOf(id)))
				w.links.record(check, began, cause, w.Config.LinkInterval)
			})
		}
		checking.Wait()
	}
}

// fellowVoters returns the server ids of the other voters, or none if this node has no vote.
func (w *Watcher) fellowVoters() (ids []string) {
	for _, s := range w.Servers() {
		if s.Suffrage == raft.Voter {
			ids = append(ids, string(s.ID))
		}
	}
	own := slices.Index(ids, w.ServerID())
	if own < 0 {
		return nil
	}
	return slices.Delete(ids, own, own+1)
}

// dueChecks returns the checks of the given voters that are due, and forgets all other servers.
func (l *linkChecks) dueChecks(ids []string) map[string]*linkCheck {
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.byID, func(id string, _ *linkCheck) bool { return !slices.Contains(ids, id) })
	due := map[string]*linkCheck{}
	for _, id := range ids {
		if l.byID[id] == nil {
			l.byID[id] = &linkCheck{}
		}
		if !time.Now().Before(l.byID[id].due) {
			due[id] = l.byID[id]
		}
	}
	return due
}

// record stores the outcome of a check, and schedules the next one. cause is "" after a success.
func (l *linkChecks) record(check *linkCheck, began time.Time, cause string, interval time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if cause == "" {
		*check = linkCheck{due: began.Add(interval)}
		return
	}
	if !check.failed.IsZero() {
		interval /= brokenLinkChecks
	}
	*check = linkCheck{due: began.Add(interval), failed: began, failedBefore: check.failed, cause: cause}
}

// forget drops the checks of a member that has just started, including one that is in flight.
func (l *linkChecks) forget(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.byID, id)
}

// report returns the links that have failed twice in a row, or nil if there are none.
func (l *linkChecks) report() *linkReport {
	l.mu.Lock()
	defer l.mu.Unlock()
	failed := map[string]linkFailure{}
	for id, check := range l.byID {
		if !check.failedBefore.IsZero() {
			failed[id] = linkFailure{Cause: check.cause, Age: time.Since(check.failedBefore)}
		}
	}
	if len(failed) == 0 {
		return nil
	}
	return &linkReport{Failed: failed}
}
