package console

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// requestPage shows the copies that rules wait for.
type requestPage struct {
	// Queues has one entry per RSE that has pending copies, or that received copies in the last 24 hours.
	Queues []queue
	// Files counts the pending copies of all queues, and Running the copies in progress.
	Files, Running uint64
	// Size is the total size of the pending copies in bytes.
	Size float64
	// Moving lists the copies in progress.
	Moving []copyRequest
	// Stuck are the stuck rules, whose copies are in no queue. Unfinished is set if nothing is queued or stuck, but some
	// rule still lacks copies.
	Stuck      []ruleGroup
	Unfinished bool
}

// StuckCopies counts the stuck copies of the rules.
func (g ruleGroup) StuckCopies() (n int64) {
	for _, r := range g.Rules {
		n += r.LocksStuck
	}
	return n
}

// readRules finds the stuck rules and, if nothing is stuck or queued, whether any rule is unfinished. The page can
// then say that rules lack copies even if all transfer queues are empty.
func (r *requestPage) readRules(p *page) error {
	stuck, _, err := readList[rule](p.shown(), "/rules", url.Values{"state": {"STUCK"}, "page_size": {strconv.Itoa(countedRules)}})
	if err != nil {
		return err
	}
	p.explainCauses(stuck, shownConcerns)
	r.Stuck = groupRules(stuck)
	for _, state := range []string{"REPLICATING", "INJECT", "WAITING_APPROVAL", "SUSPENDED"} {
		if r.Files > 0 || r.Unfinished || len(stuck) > 0 {
			break
		}
		some, _, err := readList[rule](p.shown(), "/rules", url.Values{"state": {state}, "page_size": {"1"}})
		if err != nil {
			return err
		}
		r.Unfinished = len(some) > 0
	}
	return nil
}

// queue describes the progress of the copies to an RSE.
type queue struct {
	client.ReportedTransfers
	// Size is the number of bytes that remain to be copied.
	Size float64 `json:"-"`
}

// Rest estimates the time that the pending copies need at the transfer rate of the last 24 hours. That rate is too
// low if movers were mostly idle, so there is no estimate until some copy has waited for 5 minutes (youngQueue).
func (q queue) Rest() string {
	switch {
	case q.Size == 0:
		return ""
	case q.Bytes == 0 || q.longestWait() < youngQueue:
		return "–"
	}
	return formatAge(time.Duration(min(q.Size/float64(q.Bytes), maxEstimateDays) * 24 * float64(time.Hour)))
}

// maxEstimateDays caps the estimated time, in days, that the page shows for a queue to drain.
const maxEstimateDays = 9999

// Files counts the RSE's pending copies: waiting, running and failed.
func (q queue) Files() uint64 { return q.Waiting + q.Running + q.Failed }

// Late reports whether a copy in the queue has waited more than 4 hours (lateCopy) for a mover.
func (q queue) Late() bool { return q.longestWait() > lateCopy }

// longestWait returns how long the oldest copy has waited for a mover.
func (q queue) longestWait() time.Duration {
	since, err := time.Parse(time.RFC1123, formatAny(q.WaitingSince))
	if err != nil {
		return 0
	}
	return time.Since(since)
}

const youngQueue = 5 * time.Minute

// lateCopy is the waiting time after which a copy is highlighted, as in the alert DappleCopiesWait.
const lateCopy = 4 * time.Hour

// copyRequest is a transfer request: a file that a mover copies to an RSE.
type copyRequest struct {
	Scope, Name string
	From        string `json:"source_rse"`
	To          string `json:"dest_rse"`
	State       string
	Activity    string
	Attempts    int     `json:"retry_count"`
	Error       *string `json:"err_msg"`
	Bytes       *int64
	RuleID      string `json:"rule_id"`
	SubmittedAt string `json:"submitted_at"`
}

func showRequests(p *page) error {
	p.Title, p.Section, p.Command = "Transfers", "requests", dappleCommand("report", "transfers")
	var page requestPage
	var err error
	if page.Queues, err = getAll[queue](p, "/reports/transfers", nil); err != nil {
		return err
	}
	m, err := p.readMetrics()
	if err != nil {
		return err
	}
	for _, rse := range m.byRSE("dapple_catalogue_replica_bytes", "state", "COPYING") {
		if at := slices.IndexFunc(page.Queues, func(q queue) bool { return q.RSE == rse.RSE }); at >= 0 {
			page.Queues[at].Size = rse.Value
			page.Size += rse.Value
		}
	}
	slices.SortStableFunc(page.Queues, func(a, b queue) int {
		return cmp.Or(cmp.Compare(b.Files(), a.Files()), cmp.Compare(b.Bytes, a.Bytes))
	})
	for _, to := range page.Queues {
		page.Files, page.Running = page.Files+to.Files(), page.Running+to.Running
	}
	if err := page.readRules(p); err != nil {
		return err
	}
	if page.Running > 0 {
		query := url.Values{"src_rse": {"*"}, "dst_rse": {"*"}, "request_states": {"S"}, "page_size": {"200"}}
		page.Moving, err = getAll[copyRequest](p, "/requests/list", query)
	}
	return p.renderUnless(err, "requests", page)
}
