// Package localcopies waits for rules. It makes their copies in the local folders that the user has named, and says
// what is missing if the other copies do not come.
//
// Start with rule_wait.go. make_copies.go runs a mover for the local folders, advice.go explains why other copies wait,
// and check_copies.go checks the result. restore.go waits for files that come back from the trash.
package localcopies

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
	"github.com/dapple-catalogue/dapple/tools/storage/progress"
)

// Config configures Wait and Restore. Client and Err are required.
type Config struct {
	Client *client.Client
	// Folders are local folders in which the command may read and write copies, in addition to those that the user
	// has named before with dapple add or dapple rse add.
	Folders []string
	// Web and Hosts configure access to sources on storage servers, as in mover.Config.
	Web   storage.WebAccess
	Hosts []string
	// Err receives the progress line, and a message for each failed copy.
	Err io.Writer
	// OnlyOwn makes Wait return once it has made the copies in local folders, instead of waiting for a separate
	// mover to make the others.
	OnlyOwn bool
	// Patience is the maximum time without progress before the wait ends. 0 means 30 s, in which an idle mover
	// polls for jobs three times.
	Patience time.Duration
}

// Unfinished is the error for a rule that will not get its copies unless a person acts.
type Unfinished struct {
	// Reason says what is missing, and Command is the command to run next.
	Reason, Command string
}

func (u *Unfinished) Error() string { return u.Reason + "\n  " + u.Command }

// RulesOf returns the ids of the rules of a DID. It leaves out a rule that has expired, or that will be deleted once
// its successor is OK, as after dapple rule move. A locked rule never expires.
func RulesOf(ctx context.Context, api *client.Client, did client.DIDName) (ids []string, err error) {
	for r, err := range api.RulesOf(ctx, did) {
		if err != nil {
			return nil, err
		}
		end, endless := time.Parse(time.RFC1123, *cmp.Or(r.ExpiresAt, new("")))
		if endless != nil || r.Locked || r.ChildID == nil && time.Now().Before(end) {
			ids = append(ids, r.ID)
		}
	}
	return ids, nil
}

// SameRule returns the id of an existing rule on the DID that equals the rule wanted, which the catalogue has
// refused to add. If there is none, it returns the error refusal.
func SameRule(ctx context.Context, api *client.Client, did client.DIDName, wanted client.NewRule, refusal error) ([]string, error) {
	me, err := api.Whoami(ctx)
	if err != nil {
		return nil, refusal
	}
	agrees := func(want, is string) bool { return want == "" || want == is }
	for r, err := range api.RulesOf(ctx, did) {
		if err == nil && r.Account == cmp.Or(wanted.Account, me.Account) && r.Copies == wanted.Copies && r.RSEExpression == wanted.RSEExpression &&
			(wanted.Lifetime == 0) == (r.ExpiresAt == nil) && agrees(wanted.Grouping, r.Grouping) && agrees(wanted.Activity, r.Activity) &&
			agrees(wanted.Comment, *cmp.Or(r.Comment, new(""))) {
			return []string{r.ID}, nil
		}
	}
	return nil, refusal
}

// Wait waits until the rules with the given ids are OK. Unless Config.OnlyOwn is set, it then checks that all
// their copies are good. It returns an *Unfinished if a person must act first. It also returns the last state of
// the rules that it has read.
func Wait(ctx context.Context, cfg Config, ids []string) ([]client.Rule, error) {
	cfg.Patience = cmp.Or(cfg.Patience, 30*time.Second)
	w := &waiter{Config: cfg, ids: ids, printedFailures: map[[2]string]bool{}}
	w.status.Store(&status{})
	w.line = progress.Show(cfg.Err, func() string { return w.status.Load().String() })
	defer w.line.Stop()
	if err := w.readRules(ctx); err != nil || len(w.open) == 0 && w.OnlyOwn {
		return w.rules, err
	}
	if err := w.surveyFolders(ctx); err != nil {
		return w.rules, err
	}
	if len(w.open) == 0 && w.checkGood(ctx) == nil {
		return w.rules, nil
	}
	for _, r := range w.open {
		// Retry a stuck rule, because the cause may be fixed. Ignore a refusal: waitForRules then reports why
		// the rule is stuck.
		if r.State == "STUCK" {
			_ = w.Client.UpdateRule(ctx, r.ID, client.RuleUpdate{Boost: true})
		}
	}
	if err := w.waitForRules(ctx); err != nil || w.OnlyOwn {
		return w.rules, err
	}
	return w.rules, w.checkGood(ctx)
}

// waiter holds the state of one call of Wait.
type waiter struct {
	Config
	ids  []string
	line *progress.Line
	host
	status atomic.Pointer[status]

	// rules are the awaited rules, and open those of them that are not OK yet. lastProgress is the last time at
	// which their lock counts changed or copies were in progress.
	rules, open  []client.Rule
	lastProgress time.Time
	// printedFailures holds the pairs of rule and RSE for which a failed copy has been shown to the user, so that
	// each is shown only once.
	printedFailures map[[2]string]bool
}

// waitForRules makes and repairs copies, and waits for those of movers, until all rules are OK.
func (w *waiter) waitForRules(ctx context.Context) error {
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		failure, err := w.makeOwnCopies(ctx)
		if err == nil {
			err = w.readRules(ctx)
		}
		if err != nil || len(w.open) == 0 {
			return err
		}
		if err := w.checkWorthWaiting(ctx, failure); err != nil {
			return err
		}
		if err := timing.Sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// readRules gets the rules from the nodes, and updates the progress.
func (w *waiter) readRules(ctx context.Context) error {
	var rules, open []client.Rule
	now := status{}
	for _, id := range w.ids {
		r, err := w.Client.GetRule(ctx, id)
		if err != nil {
			return err
		}
		if rules = append(rules, r); r.State != "OK" {
			open = append(open, r)
		}
		now.done, now.all, now.stuck = now.done+r.LocksOK, now.all+r.LocksOK+r.LocksReplicating+r.LocksStuck, now.stuck+r.LocksStuck
	}
	was := w.status.Load()
	if w.lastProgress.IsZero() || was.done != now.done || was.all != now.all {
		w.lastProgress = time.Now()
	}
	now.note = was.note
	w.rules, w.open = rules, open
	w.status.Store(&now)
	return nil
}

// checkWorthWaiting returns an error if waiting longer for the rules' copies would not help. failure is the cause
// of the first failed copy that this command tried to make itself, or "".
func (w *waiter) checkWorthWaiting(ctx context.Context, failure string) error {
	if !slices.ContainsFunc(w.open, canProgress) {
		return w.explainHalt(ctx, &w.open[0])
	}
	if failure != "" && w.hasOwnFailures(ctx) {
		if locations.IsLost(ctx, w.Client, w.failed[0]) {
			return w.explainLost(w.failed[0])
		}
		return &Unfinished{w.describeMissing() + ", because " + failure + ". Correct that, and then run:", w.formatWaitCommand()}
	}
	note, err := w.describeActivity(ctx)
	if err != nil {
		return err
	}
	if note != "" {
		w.lastProgress = time.Now()
		w.showNote(note)
		return nil
	}
	w.showNote("waiting for a mover")
	idle, waits := time.Since(w.lastProgress), slices.ContainsFunc(w.open, func(r client.Rule) bool { return r.LocksReplicating > 0 })
	// Even if no mover seems able to make the copies, wait a tenth of Patience, because a mover may just be
	// starting.
	if waits && w.OnlyOwn || idle >= w.Patience || idle >= w.Patience/10 && (len(w.away) > 0 || w.hasNoMover(ctx)) {
		return w.explainWaiting(ctx)
	}
	return nil
}

// canProgress reports whether a rule may still get more copies without a person's help.
func canProgress(r client.Rule) bool {
	return r.State == "REPLICATING" || r.State == "INJECT" || r.State == "STUCK" && r.LocksReplicating > 0
}

// describeActivity says which copies to the RSEs of the rules are under way, or returns "".
func (w *waiter) describeActivity(ctx context.Context) (note string, err error) {
	for _, r := range w.open {
		for at, err := range w.Client.ReportTransfers(ctx, r.RSEExpression) {
			own := slices.Contains(w.own, at.RSE)
			switch {
			case errors.Is(err, client.ErrDenied) && w.OnlyOwn: // a confined account makes no copies itself
				return "", nil
			case errors.Is(err, client.ErrDenied): // confined accounts lack this report
				return "the nodes do not report whether a mover works; " + shell.Command("dapple rule show %s", r.ID), nil
			case err != nil:
				return "", err
			case at.Running > 0 && (own || !w.OnlyOwn):
				return fmt.Sprintf("a mover has taken %d copies to %s", at.Running, at.RSE), nil
			case at.Failed > 0 && own && !w.OnlyOwn && w.awaitsRetry(ctx, r.ID, at.RSE):
				note = "waiting up to 4 minutes for the next attempt at " + at.RSE
			}
		}
	}
	return note, nil
}

// hasNoMover reports whether one of the unfinished rules waits for copies that, according to the catalogue, no
// mover can make.
func (w *waiter) hasNoMover(ctx context.Context) bool {
	return slices.ContainsFunc(w.open, func(r client.Rule) bool {
		// Ignore an error: the wait then ends at its normal timeout (Config.Patience) instead of early.
		obstacles, _ := w.Client.RuleObstacles(ctx, r.ID)
		return len(obstacles) > 0
	})
}

// showNote sets the text at the end of the progress line.
func (w *waiter) showNote(text string) {
	now := *w.status.Load()
	now.note = text
	w.status.Store(&now)
}

// status holds the data for the progress line.
type status struct {
	done, all, stuck int64
	note             string
	// copying is the mover that this command runs in its own process to make local copies, or nil if none is
	// running.
	copying *mover.Mover
}

func (s *status) String() string {
	done, note := s.done, s.note
	if s.copying != nil {
		if now := s.copying.Progress(); now.Bytes > 0 || now.Copied > 0 {
			done, note = min(done+now.Copied, s.all), humanize.Bytes(uint64(now.Bytes))+" copied"
		}
	}
	if s.stuck > 0 {
		note = fmt.Sprintf("%d stuck, %s", s.stuck, note)
	}
	return fmt.Sprintf("%d of %d copies, %s", done, s.all, cmp.Or(note, "starting"))
}
