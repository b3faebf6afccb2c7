package draincmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// Command moves the rules off an RSE. It keeps no state of its own: the catalogue records the successor of
// each moving rule, so the next run resumes where the last one stopped.
type Command struct {
	cli.Caller `embed:""`
	cli.Format `embed:""`
	To         string       `env:"-" help:"RSEs to move copies to if their rule's own expression matches too few other RSEs." placeholder:"EXPRESSION" predictor:"rse"`
	Rate       int64        `env:"-" help:"Start moving at most this many files per hour. By default, only the number of files in transit is limited." placeholder:"FILES"`
	Interval   cli.Duration `env:"-" default:"30s" help:"How often to check the progress of the copies."`
	DryRun     bool         `env:"-" help:"Only show which rules would move where, which cannot, and whether the trash has last copies. Replicas without a rule are not examined."`
	RSE        string       `arg:"" name:"rse" help:"The RSE." predictor:"rse"`

	Storage storageflags.Flags `embed:"" prefix:"storage-"`
}

// maxFilesMoving is the maximum number of files that may be in transit when a drain starts to move the next rule
// off the RSE. A rule with more files than that moves alone.
const maxFilesMoving = 10_000

// drainedRule is the command's output for one rule.
type drainedRule struct {
	ID      string `json:"id"`
	Account string `json:"account"`
	DID     string `json:"did"`
	// Result is MOVES if the rule moves off the drained RSE, or STAYS if it cannot move or its new copies are
	// stuck. Reason says why.
	Result string `json:"result"`
	Reason string `json:"reason"`
	// RSEExpression says where the rule moves, and Successor is the id of the new rule there.
	RSEExpression string `json:"rse_expression"`
	Successor     string `json:"successor"`
}

// drain holds the state of one run of dapple rse drain.
type drain struct {
	*Command
	drainTargets
	drainForecast
	progress io.Writer
	// report prints the outcome for one rule immediately, in machine-readable output and in a dry run.
	report func(*drainedRule) error
	// stays holds the rules that cannot move, by id. They are not tried again in this run.
	stays map[string]*drainedRule
	// before has the RSEs that each rule used before this run moved it, by the id of the rule that replaces it (its
	// successor). own has the RSEs of the rule that is about to move, and is stored in before once it does.
	before map[string]rseSet
	own    rseSet
	began  time.Time
	files  int64 // number of files of the rules that this run has moved
	// announced has the RSE expressions that were checked for a weaker protection of last copies.
	announced map[string]bool
	// keepsLastCopies is set for the final checks, if the drained RSE has any protection.
	keepsLastCopies bool
}

// Run moves the rules off the RSE. It returns once every rule has moved or cannot move.
func (c *Command) Run(ctx context.Context, s *cli.Streams) error {
	if c.Rate < 0 || c.Interval <= 0 {
		return cli.UsageError("--rate and --interval must be greater than 0")
	}
	line, done, err := cli.NewLinePrinter(s, &c.Format, []cli.Column[drainedRule]{
		cli.IDCol("RULE", func(r *drainedRule) string { return r.ID }),
		cli.Col("ACCOUNT", func(r *drainedRule) string { return r.Account }),
		cli.Col("DID", func(r *drainedRule) string { return r.DID }),
		cli.Col("RESULT", func(r *drainedRule) string { return r.Result }),
		cli.Col("WHERE OR WHY", func(r *drainedRule) string { return cmp.Or(r.RSEExpression, r.Reason) }),
	})
	if err != nil {
		return err
	}
	d := &drain{Command: c, progress: s.Err, report: line, before: map[string]rseSet{}, began: time.Now(), announced: map[string]bool{}}
	d.drainForecast = drainForecast{streams: s, asked: map[string]bool{}, planned: map[[2]string]float64{}}
	// For people, print only the rules that could not move, and only when the drain has finished.
	atEnd := !c.ForPrograms() && !c.DryRun
	if atEnd {
		d.report = func(*drainedRule) error { return nil }
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		d.api = api
		err := d.run(ctx)
		if atEnd {
			for _, id := range slices.Sorted(maps.Keys(d.stays)) {
				err = cmp.Or(err, line(d.stays[id]))
			}
		}
		return cmp.Or(err, done())
	})
}

func (d *drain) run(ctx context.Context) error {
	if _, err := d.api.GetRSE(ctx, d.RSE); err != nil {
		return err
	}
	if d.To != "" {
		if _, err := cli.RSEsOf(ctx, d.api, d.To); err != nil {
			return err
		}
	}
	for said := ""; ; {
		moving, waiting, err := d.startMoves(ctx)
		if err != nil {
			return err
		}
		if d.DryRun {
			return d.warnOfTrash(ctx)
		}

		files, bytes, err := d.countLocked(ctx)
		if err != nil {
			return err
		}
		now := fmt.Sprintf("%s: rules keep %d files (%s); %d rules move, %d wait, %d stay\n",
			d.RSE, files, humanize.Bytes(uint64(bytes)), moving, waiting, len(d.stays))
		if now != said {
			said = now
			fmt.Fprint(d.progress, now)
		}
		if moving+waiting == 0 && (files == 0 || len(d.stays) > 0) {
			return d.reportOutcome(ctx, files)
		}
		if err := timing.Sleep(ctx, time.Duration(d.Interval)); err != nil {
			return err
		}
	}
}

// startMoves starts as many rule moves as the limits allow. It returns how many rules are moving
// and how many are still waiting.
func (d *drain) startMoves(ctx context.Context) (moving, waiting int, err error) {
	if err := d.readTargets(ctx); err != nil {
		return 0, 0, err
	}
	files, dids, err := d.countMoving(ctx)
	if err != nil {
		return 0, 0, err
	}
	for i := range d.rules {
		r := &d.rules[i]
		did := client.DIDName{Scope: r.Scope, Name: r.Name}
		switch {
		case d.stays[r.ID] != nil:
			continue
		case r.ChildID != nil:
			moving++
			continue
		case !d.DryRun && !dids[did] && (files >= maxFilesMoving || !d.isWithinRate()):
			// Too many files are in transit, or --rate is used up, so this rule must wait. A rule whose DID already
			// has a moving rule does not wait, because the two share the new copies.
			waiting++
			continue
		}
		moves, err := d.moveRule(ctx, r)
		// ErrNotFound means that the rule or its DID has just been deleted.
		if err != nil && !errors.Is(err, client.ErrNotFound) {
			return 0, 0, err
		}
		if moves {
			moving++
			dids[did] = true
			files += filesOfRule(r)
			d.files += filesOfRule(r)
		}
	}
	return moving, waiting, nil
}

// countMoving returns the number of files in transit, and the DIDs of the rules that are moving off the drained
// RSE. It marks a rule as unable to move while its successor, the rule that replaces it, is stuck or suspended.
func (d *drain) countMoving(ctx context.Context) (files int64, dids map[client.DIDName]bool, err error) {
	halted, stays := map[string]string{}, d.stays
	for _, state := range [...]string{"STUCK", "SUSPENDED"} {
		for r, err := range d.api.ListRules(ctx, map[string]string{"state": state}) {
			if err != nil {
				return 0, nil, err
			}
			halted[r.ID] = "its successor " + r.ID + " is " + strings.ToLower(state)
			if r.Error != nil {
				halted[r.ID] += ": " + *r.Error
			}
		}
	}
	dids, d.stays = map[client.DIDName]bool{}, map[string]*drainedRule{}
	for i := range d.rules {
		r := &d.rules[i]
		if r.ChildID == nil {
			if stays[r.ID] != nil {
				d.stays[r.ID] = stays[r.ID]
			}
			continue
		}
		dids[client.DIDName{Scope: r.Scope, Name: r.Name}] = true
		reason, is := halted[*r.ChildID]
		switch {
		case !is:
			files += filesOfRule(r)
		case stays[r.ID] != nil:
			d.stays[r.ID] = stays[r.ID]
		default:
			if err := d.markStaying(r, reason); err != nil {
				return 0, nil, err
			}
		}
	}
	return files, dids, nil
}

// isWithinRate reports whether --rate allows another rule to start moving.
func (d *drain) isWithinRate() bool {
	return d.Rate == 0 || float64(d.files) <= float64(d.Rate)*time.Since(d.began).Hours()
}

// filesOfRule returns how many files a rule covers.
func filesOfRule(r *client.Rule) int64 {
	return (r.LocksOK + r.LocksReplicating + r.LocksStuck) / int64(max(r.Copies, 1))
}

// markStaying records and reports that a rule cannot move.
func (d *drain) markStaying(r *client.Rule, reason string) error {
	d.stays[r.ID] = &drainedRule{ID: r.ID, Account: r.Account, DID: r.Scope + ":" + r.Name, Result: "STAYS", Reason: reason}
	return d.report(d.stays[r.ID])
}

// moveRule creates the successor of a rule, and reports whether it could. The server deletes the
// old rule once the successor is OK.
func (d *drain) moveRule(ctx context.Context, r *client.Rule) (moves bool, err error) {
	if r.State == "SUSPENDED" {
		return false, d.markStaying(r, "it is suspended")
	}
	expression, err := d.chooseExpression(ctx, r)
	var refused *client.Error
	// The node refuses to list the locks if too many rules cover the same files.
	if errors.As(err, &refused) && refused.Status == http.StatusRequestEntityTooLarge {
		return false, d.markStaying(r, refused.Message)
	}
	if err != nil {
		return false, err
	}
	if expression == "" {
		return false, d.markStaying(r, fmt.Sprintf("it needs %d other RSEs that can be written to and have no copy for another rule: name some with --to", r.Copies))
	}
	if !d.announced[expression] {
		d.announced[expression] = true
		warning, err := keeping.MoveWarning(ctx, d.api, []string{d.RSE}, expression)
		if err != nil {
			return false, err
		}
		if warning != "" {
			d.streams.PrintWarnings([]string{warning})
		}
	}
	moved := &drainedRule{ID: r.ID, Account: r.Account, DID: r.Scope + ":" + r.Name, Result: "MOVES", RSEExpression: expression}
	if d.DryRun {
		if err := d.warnIfRefused(ctx, r, expression); err != nil {
			return false, err
		}
		return true, d.report(moved)
	}
	moved.Successor, err = d.api.MoveRule(ctx, r.ID, expression)
	if err != nil {
		if errors.As(err, &refused) && !errors.Is(err, client.ErrNotFound) && !errors.Is(err, client.ErrBusy) && !errors.Is(err, client.ErrUnknownOutcome) {
			if refused.Class == "RuleReplaceFailed" { // a concurrent drain has just moved the rule
				return true, nil
			}
			return false, d.markStaying(r, refused.Message)
		}
		return false, err
	}
	d.before[moved.Successor] = d.own
	r.ChildID = &moved.Successor
	return true, d.report(moved)
}

// countLocked returns the files and bytes that rules lock at the RSE, including rules that are
// being deleted.
func (d *drain) countLocked(ctx context.Context) (files, bytes int64, err error) {
	for account, err := range d.api.RSEAccounts(ctx, d.RSE) {
		if err != nil {
			return 0, 0, err
		}
		files, bytes = files+account.Files, bytes+account.Bytes
	}
	return files, bytes, nil
}

// reportOutcome reports the outcome of the drain. If the RSE cannot be switched off yet, it returns
// an error that says what to do first.
func (d *drain) reportOutcome(ctx context.Context, files int64) error {
	switch {
	case files > 0 || len(d.stays) > 0:
		return fmt.Errorf("%s is still needed: %d rules stay there. Solve their problems, and run this command again", d.RSE, len(d.stays))
	case d.writable[d.RSE]:
		return fmt.Errorf("no rule needs %s, but new files may come: close it with %s, and run this command again",
			d.RSE, shell.Command("dapple rse update %s --no-write", d.RSE))
	}
	others, err := d.listOtherStorages(ctx)
	if err != nil {
		return err
	}
	usage, err := d.api.TrashUsageAt(ctx, d.RSE)
	if err != nil {
		return err
	}
	d.keepsLastCopies = keeping.ProtectionOf(usage) != keeping.Unprotected

	trash, err := d.surveyTrash(ctx, usage, others)
	if err != nil {
		return err
	}

	left, err := d.findLeftovers(ctx, others, trash.files)
	if err != nil {
		return fmt.Errorf("no rule needs %s, but it may have the last copies of files: %w", d.RSE, err)
	}
	if left.originals > 0 {
		return d.explainOriginals(ctx, left)
	}
	if left.lastCopies > 0 {
		return fmt.Errorf("no rule needs %s, but it has the last good copies of %d files, such as %s: other copies are missing, suspicious, volatile or cannot be read, "+
			"or lack an edit. Add rules for those that you want to keep, and delete the others. To keep an edit, use dapple add --accept. "+
			"For those in its trash, use dapple trash restore or dapple trash empty", d.RSE, left.lastCopies, left.lastCopy)
	}
	if left.unkept > 0 {
		return fmt.Errorf("no rule needs %s, but only %[1]s keeps %d files for good, such as %s. "+
			"Give those that you want to keep a rule without an end at another RSE, on a dataset of their own scope, and delete the others",
			d.RSE, left.unkept, left.unkeptFile)
	}
	if trash.lastCopies > 0 {
		return fmt.Errorf("no rule needs %s, but its trash keeps %s as last copies, such as entry %d. Restore those that you need, and give them a rule at another RSE. "+
			"Then give up the others with %s, and run this command again",
			d.RSE, cli.FormatNumber(int64(trash.lastCopies), "file/files"), trash.lastCopy, shell.Command("dapple trash empty --rse %s", d.RSE))
	}
	return d.reportUnneeded(ctx, others)
}

// drainedTrash describes the trash of the drained RSE.
type drainedTrash struct {
	// files are the names of the trashed replicas that no mover is purging.
	files map[client.DIDName]bool
	// lastCopies counts the entries that the RSE keeps as last copies, and lastCopy is the id of one.
	lastCopies int
	lastCopy   uint64
}

// surveyTrash fails if the trash has the only content of a withdrawn file.
func (d *drain) surveyTrash(ctx context.Context, usage *client.TrashUsage, others *otherStorages) (*drainedTrash, error) {
	found := &drainedTrash{files: map[client.DIDName]bool{}}
	if usage == nil || usage.Files == 0 {
		return found, nil
	}

	var wanted int64
	withdrawn := &withdrawnCheck{drain: d, others: others}
	for e, err := range d.api.ListTrash(ctx, client.TrashQuery{RSEExpression: d.RSE}) {
		if err != nil {
			return nil, err
		}

		if !e.GivenUp {
			wanted++
		}
		// An entry is also being purged while a mover only looks for another copy.
		if d.keepsLastCopies && e.LastCopy && !e.GivenUp {
			found.lastCopies, found.lastCopy = found.lastCopies+1, e.ID
		}
		if e.State == client.TrashPurging {
			continue
		}

		if e.Replica {
			found.files[client.DIDName{Scope: e.Scope, Name: e.Name}] = true
		}
		if e.Replica && e.Cause != "bad" {
			if err := withdrawn.add(ctx, e); err != nil {
				return nil, err
			}
		}
	}

	if wanted > 0 {
		fmt.Fprintf(d.progress, "the trash of %s has %s, which may have no other copy: see %s\n",
			d.RSE, cli.FormatNumber(wanted, "file/files"), shell.Command("dapple trash list --rse %s", d.RSE))
	}
	return found, withdrawn.finish(ctx)
}

// warnOfTrash warns if the drain would fail because of a last copy in the trash.
func (d *drain) warnOfTrash(ctx context.Context) error {
	protection, err := keeping.ProtectionAt(ctx, d.api, d.RSE)
	if err != nil {
		return err
	}
	if protection == keeping.Unprotected {
		return nil
	}

	for e, err := range d.api.ListTrash(ctx, client.TrashQuery{RSEExpression: d.RSE}) {
		if err != nil {
			return err
		}
		if e.LastCopy && !e.GivenUp {
			d.streams.PrintWarnings([]string{fmt.Sprintf("the drain fails while the trash of %s has last copies, such as entry %d", d.RSE, e.ID)})
			return nil
		}
	}
	return nil
}

// reportUnneeded says that the RSE may be switched off, and what the drain could not check.
func (d *drain) reportUnneeded(ctx context.Context, others *otherStorages) error {
	for _, rse := range slices.Sorted(maps.Keys(others.unseenFiles)) {
		fmt.Fprintf(d.progress, "%d files rely on %s unseen, because this command can read no marker there: check their copies with dapple verify\n",
			others.unseenFiles[rse], rse)
	}
	attributes, err := d.api.RSEAttributes(ctx, d.RSE)
	if err != nil {
		return err
	}
	if attributes[locations.InPlace] == true {
		fmt.Fprintf(d.progress, "%s is a catalogued folder: files that were created or edited since the last dapple add have no other copy\n", d.RSE)
	}
	fmt.Fprintf(d.progress, "%s may be switched off: no rule needs it, and all its files have copies elsewhere\n", d.RSE)
	return nil
}

// drainTargets caches the rules and RSEs that one round of dapple rse drain uses to choose the RSEs to which rules
// move.
type drainTargets struct {
	api *client.Client
	// rules are the rules that have copies at the drained RSE.
	rules        []client.Rule
	predecessors map[string]string   // id of each rule that is being replaced, by the id of its replacement
	writable     map[string]bool     // whether each RSE accepts writes, by RSE name
	selected     map[string][]string // names of the RSEs that each RSE expression selects
}

// rseSet is a set of RSE names.
type rseSet map[string]bool

// readTargets reloads the rules at the RSE and the writable RSEs, which may have changed since the last
// step.
func (d *drain) readTargets(ctx context.Context) error {
	rules, err := client.Collect(d.api.ListRules(ctx, map[string]string{"rse": d.RSE}))
	if err != nil {
		return err
	}
	d.drainTargets = drainTargets{
		api: d.api, rules: rules, predecessors: map[string]string{}, writable: map[string]bool{}, selected: map[string][]string{},
	}
	for i := range rules {
		if rules[i].ChildID != nil {
			d.predecessors[*rules[i].ChildID] = rules[i].ID
		}
	}
	for r, err := range d.api.ListRSEs(ctx, "") {
		if err != nil {
			return err
		}
		d.writable[r.RSE] = r.Writable
	}
	return nil
}

// chooseExpression returns an RSE expression for the rule that replaces r when r moves off the drained RSE, or ""
// if there are not enough RSEs. It tries r's own expression first, and then adds the RSEs of the flag --to.
func (d *drain) chooseExpression(ctx context.Context, r *client.Rule) (string, error) {
	taken, err := d.findOccupiedRSEs(ctx, r)
	if err != nil {
		return "", err
	}
	own, err := d.rsesIn(ctx, r.RSEExpression)
	if err != nil {
		return "", err
	}
	choices := []string{r.RSEExpression}
	if d.To != "" && slices.ContainsFunc(own, func(rse string) bool { return rse != d.RSE }) {
		choices = append(choices, "("+r.RSEExpression+")|("+d.To+")")
	} else if d.To != "" {
		choices = append(choices, d.To)
	}
	for _, choice := range choices {
		all, err := d.rsesIn(ctx, choice)
		if err != nil {
			return "", err
		}
		free := slices.DeleteFunc(slices.Clone(all), func(rse string) bool { return rse == d.RSE || taken[rse] })
		open := slices.DeleteFunc(slices.Clone(free), func(rse string) bool { return !d.writable[rse] && !r.IgnoreAvailability })
		switch {
		case len(open) < r.Copies:
			continue
		case len(free) == len(all):
			return choice, nil
		}
		without := slices.DeleteFunc(slices.Clone(all), func(rse string) bool { return slices.Contains(free, rse) })
		return "(" + choice + `)\(` + strings.Join(without, "|") + ")", nil
	}
	return "", nil
}

// rsesIn returns the names of the RSEs of an expression. An expression that matches nothing yields an
// empty list.
func (d *drain) rsesIn(ctx context.Context, expression string) ([]string, error) {
	if known, found := d.selected[expression]; found {
		return known, nil
	}
	rses, err := cli.RSEsOf(ctx, d.api, expression)
	if errors.Is(err, client.ErrInvalid) {
		err = nil
	}
	d.selected[expression] = rses
	return rses, err
}

// findOccupiedRSEs returns the RSEs that the rule r must avoid when it moves off the drained RSE, because other
// rules keep copies of its files there. The rules would share one copy, so the files would have fewer copies than
// before. RSEs that r already uses do not count, nor do those that other rules gained by moving off the drained
// RSE.
func (d *drain) findOccupiedRSEs(ctx context.Context, r *client.Rule) (rseSet, error) {
	all, err := d.findRSEsByRule(ctx, r)
	if err != nil {
		return nil, err
	}
	taken := rseSet{}
	for id, at := range all {
		before, moved := d.before[id]
		// If an earlier run of dapple rse drain created this rule to replace a rule at the drained RSE, treat it
		// like a rule that this run has moved. Its RSEs before the move are those of the replaced rule.
		if left := all[d.predecessors[id]]; !moved && left[d.RSE] {
			before, moved = left, true
		}
		for rse := range at {
			if (!moved || before[rse]) && !all[r.ID][rse] {
				taken[rse] = true
			}
		}
	}
	d.own = all[r.ID]
	return taken, nil
}

// findRSEsByRule returns, by rule id, the RSEs at which each rule on the files of r keeps copies.
// It also reads dataset locks, because a collection may have no files yet.
func (d *drain) findRSEsByRule(ctx context.Context, r *client.Rule) (map[string]rseSet, error) {
	neighbours, err := d.api.RuleNeighbours(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	all := map[string]rseSet{}
	add := func(rule, rse string) {
		if all[rule] == nil {
			all[rule] = rseSet{}
		}
		all[rule][rse] = true
	}
	for _, n := range neighbours {
		add(n.RuleID, n.RSE)
	}
	if r.DIDType == "FILE" {
		return all, nil
	}
	for lock, err := range d.api.DatasetLocksBelow(ctx, client.DIDName{Scope: r.Scope, Name: r.Name}) {
		if err != nil {
			return nil, err
		}
		add(lock.RuleID, lock.RSE)
	}
	return all, nil
}
