package localcopies

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// describeMissing returns the beginning of a message about unsatisfied replication rules, such as "3 of 10 copies
// are missing".
func (w *waiter) describeMissing() string {
	s := w.status.Load()
	if s.all == s.done {
		return "the rule does not have all its copies"
	}
	return fmt.Sprintf("%d of %d copies are missing", s.all-s.done, s.all)
}

// formatWaitCommand returns the `dapple rule wait` command line with which the user can resume waiting for the same
// rules. It has a --folder flag for each folder that the user has named, and for each of the given folders.
func (w *waiter) formatWaitCommand(folders ...string) string {
	r := &w.rules[0]
	what := r.ID
	if len(w.rules) > 1 {
		what = r.Scope + ":" + r.Name
	}
	return shell.Command("dapple rule wait %s %s", what, folderFlags(slices.Concat(w.Folders, folders)))
}

func folderFlags(folders []string) (flags []string) {
	for _, folder := range slices.Compact(slices.Sorted(slices.Values(folders))) {
		flags = append(flags, "--folder", folder)
	}
	return flags
}

// explainHalt returns an *Unfinished that says why a rule is suspended, stuck or not approved.
func (w *waiter) explainHalt(ctx context.Context, r *client.Rule) error {
	switch r.State {
	case "WAITING_APPROVAL":
		return &Unfinished{"the rule waits for approval. An administrator can run:", shell.Command("dapple rule approve %s", r.ID)}
	case "STUCK":
	default:
		return &Unfinished{"the rule is " + strings.ToLower(r.State) + ". To see more, run:", shell.Command("dapple rule show %s", r.ID)}
	}
	why := *cmp.Or(r.Error, new("the nodes do not say why"))
	if stuck, err := w.Client.WhyStuck(ctx, r.ID, 1); err == nil && len(stuck) > 0 {
		why = fmt.Sprintf("%s:%s is missing at %s: %s. %s", stuck[0].Scope, stuck[0].Name, stuck[0].RSE, stuck[0].Reason, stuck[0].Help)
	}
	reason := w.describeMissing() + ", and the rule is stuck: " + filetree.PrintableLine(strings.TrimRight(why, ". "))
	if full := w.fullestQuota(ctx, r); full != "" && lacksQuota(why) {
		return &Unfinished{reason + ". An administrator can run:", shell.Command("dapple account quota %s %s=unlimited", r.Account, full)}
	}
	return &Unfinished{reason + ". Correct that, and then run:", w.formatWaitCommand()}
}

// lacksQuota reports whether a rule is stuck at its account's quota. Rules store no code with their error.
func lacksQuota(why string) bool { return strings.HasPrefix(why, "There is insufficient quota") }

// fullestQuota returns the name of the RSE, among those that a rule selects, at which the rule's account has the
// least quota left. It returns "" if it finds no RSE with a limited quota.
func (w *waiter) fullestQuota(ctx context.Context, r *client.Rule) (fullest string) {
	selected := map[string]bool{}
	for rse, err := range w.Client.ListRSEs(ctx, r.RSEExpression) {
		selected[rse.RSE] = err == nil
	}
	least := int64(0)
	for u, err := range w.Client.AccountUsage(ctx, r.Account, "") {
		if left := int64(u.Limit) - u.Bytes - u.Unlocked; err == nil && selected[u.RSE] && u.Limit >= 0 && (fullest == "" || left < least) {
			fullest, least = u.RSE, left
		}
	}
	return fullest
}

// findWaitingFiles returns, for each RSE to which the unsatisfied rules still need files copied, one such file.
func (w *waiter) findWaitingFiles(ctx context.Context) (map[string]client.DIDName, error) {
	files := map[string]client.DIDName{}
	for _, r := range w.open {
		for lock, err := range w.Client.LocksOf(ctx, r.ID) {
			if err != nil {
				return nil, err
			}
			if _, known := files[lock.RSE]; !known && lock.State == "REPLICATING" {
				files[lock.RSE] = client.DIDName{Scope: lock.Scope, Name: lock.Name}
			}
		}
	}
	return files, nil
}

// searchedCopies is the maximum number of waiting copies that awaitsRetry examines to find a failed one. Each costs a request.
const searchedCopies = 20

// awaitsRetry reports whether a file transfer that a rule has requested to an RSE has failed and waits for a retry.
// It prints why, once per rule and RSE. If it cannot examine all waiting transfers, it returns true.
func (w *waiter) awaitsRetry(ctx context.Context, rule, rse string) bool {
	left := searchedCopies
	for lock, err := range w.Client.LocksOf(ctx, rule) {
		if err != nil || left == 0 {
			return true
		}
		if lock.RSE != rse || lock.State != "REPLICATING" {
			continue
		}
		left--
		request, err := w.Client.GetCopyRequest(ctx, client.DIDName{Scope: lock.Scope, Name: lock.Name}, rse)
		if err != nil || request.Attempts == 0 || request.Error == nil {
			continue
		}
		if !w.printedFailures[[2]string{rule, rse}] {
			w.printedFailures[[2]string{rule, rse}] = true
			w.line.Println(w.Err, filetree.PrintableLine(fmt.Sprintf("waiting up to 4 minutes to retry the copy of %s:%s to %s; an earlier attempt has failed: %s",
				lock.Scope, lock.Name, rse, strings.ReplaceAll(*request.Error, "\n", "; "))))
		}
		return true
	}
	return false
}

// explainLost returns an *Unfinished that says that a file has no good copy from which to make the others.
func (w *waiter) explainLost(file client.DIDName) error {
	return &Unfinished{fmt.Sprintf("%s, and %s has no good copy. Use dapple put to upload your original "+
		"to an RSE that has no bad copy of the file, or dapple trash restore if the trash has a copy, and then run:",
		w.describeMissing(), filetree.Printable(file.Scope+":"+file.Name)), w.formatWaitCommand()}
}

// explainWaiting returns an *Unfinished error for replication rules whose file copies are still missing. It says
// why no mover (the process that copies files) makes them, and which dapple command would.
func (w *waiter) explainWaiting(ctx context.Context) error {
	files, err := w.findWaitingFiles(ctx)
	if err != nil {
		return err
	}
	if len(files) == 0 {
		return &Unfinished{
			w.describeMissing() + ", and the nodes have not asked for them yet. To see more, run:",
			shell.Command("dapple rule show %s", w.open[0].ID),
		}
	}
	targets := slices.Sorted(maps.Keys(files))
	involved, failure := slices.Clone(targets), ""
	for _, rse := range targets {
		if locations.IsLost(ctx, w.Client, files[rse]) {
			return w.explainLost(files[rse])
		}
		for file, err := range w.Client.Exists(ctx, []client.DIDName{files[rse]}, "") {
			if err == nil { // on error, the advice just omits the source RSEs
				involved = append(involved, file.RSEs...)
			}
		}
		if request, err := w.Client.GetCopyRequest(ctx, files[rse], rse); err == nil && request.Attempts > 0 && request.Error != nil {
			failure = filetree.PrintableLine(fmt.Sprintf("the last attempt to copy %s:%s to %s has failed: %s", files[rse].Scope, files[rse].Name, rse, *request.Error))
		}
	}
	var folders, unnamed []string
	for _, rse := range involved {
		if err := w.away[rse]; err != nil {
			return &Unfinished{fmt.Sprintf("%s, because %s. Then run:", w.describeMissing(), err), w.formatWaitCommand()}
		}
		if p := w.places[rse]; p != nil && p.Folder != "" {
			if folders = append(folders, p.Folder); !w.isNamed(p) {
				unnamed = append(unnamed, p.Folder)
			}
		}
	}
	if failure != "" {
		return &Unfinished{w.describeMissing() + ", and " + failure + ". It is tried again within 4 minutes. Correct the cause, and then run:", w.formatWaitCommand()}
	}
	return w.adviseCommand(targets, folders, unnamed)
}

// adviseCommand returns an *Unfinished with the command that makes the copies to the RSEs in targets. folders are the
// local folders that those copies read or write, and unnamed are the ones among them that the user has not named.
func (w *waiter) adviseCommand(targets, folders, unnamed []string) error {
	reason := w.describeMissing() + ", and no mover copies to " + strings.Join(targets, ", ")
	move := shell.Command("dapple mover --once --no-delete --rses %s %s", strings.Join(targets, "|"), folderFlags(slices.Concat(folders, w.usable)))
	if i := slices.IndexFunc(targets, func(rse string) bool { return w.places[rse] != nil && !w.places[rse].Writable }); i >= 0 {
		return &Unfinished{
			w.describeMissing() + ", because " + targets[i] + " is closed for writing. To open it, run:",
			shell.Command("dapple rse update %s --write", targets[i]),
		}
	}
	switch {
	case len(w.denied) > 0:
		return &Unfinished{reason + ". Your account may not make copies there. An administrator can run:", move}
	case slices.ContainsFunc(targets, func(rse string) bool { return w.places[rse] == nil || w.places[rse].Folder == "" }):
		return &Unfinished{reason + ". Only a mover copies to servers. Run one, with the --storage flags that the server needs:", move}
	case len(unnamed) > 0:
		return &Unfinished{reason + ". This command uses only folders that you have named. If these are on this host, run:", w.formatWaitCommand(unnamed...)}
	}
	return &Unfinished{reason + ". To see why, run:", shell.Command("dapple rule show %s", w.open[0].ID)}
}
