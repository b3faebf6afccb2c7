package notify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

const (
	// maxHeld is the maximum number of rules and datasets that a mailWriter collects before it writes mails about them.
	maxHeld = 1000
	// maxNamed is the maximum number of lost files that a mail names.
	maxNamed = 100
)

// mailWriter creates the notification mails for replication rules. It holds back mails that could come in large
// numbers until the change feed's next heartbeat, a few seconds later. So one mail lists all files that a dataset
// has lost, and a rule that is satisfied repeatedly while its dataset grows causes one mail.
type mailWriter struct {
	api    *client.Client
	silent *lru.Cache[string, struct{}] // rules whose accounts want no mail
	done   orderedMap[string, struct{}] // rules that became satisfied
	lost   orderedMap[client.DIDName, lostFiles]
	// damaged has the files whose only copy is damaged, by the account that has a rule on them.
	damaged orderedMap[string, lostFiles]
}

// lostFiles counts the files that a mail is about. names has the first maxNamed of them.
type lostFiles struct {
	names []string
	count int
}

func (f lostFiles) withFile(name string) lostFiles {
	if f.count++; len(f.names) < maxNamed {
		f.names = append(f.names, oneLine(name))
	}
	return f
}

func (f lostFiles) String() string {
	text := strings.Join(f.names, "\n") + "\n"
	if more := f.count - len(f.names); more > 0 {
		text += fmt.Sprintf("and %d more\n", more)
	}
	return text
}

// orderedMap is a map that keeps the order of insertion.
type orderedMap[K comparable, V any] struct {
	order  []K
	values map[K]V
}

func (h *orderedMap[K, V]) putEntry(key K, value V) {
	if h.values == nil {
		h.values = map[K]V{}
	}
	if _, known := h.values[key]; !known {
		h.order = append(h.order, key)
	}
	h.values[key] = value
}

// drainEntries calls do for each entry in order, and deletes the entry on success. It stops at the first error.
func (h *orderedMap[K, V]) drainEntries(do func(K, V) error) error {
	for len(h.order) > 0 {
		key := h.order[0]
		if err := do(key, h.values[key]); err != nil {
			return err
		}
		delete(h.values, key)
		h.order = h.order[1:]
	}
	return nil
}

func newMailWriter(api *client.Client) *mailWriter {
	return &mailWriter{api: api, silent: newCache[string, struct{}]()}
}

func (w *mailWriter) eventKinds() string { return "rule,attachment.removed,bad.added" }

func (w *mailWriter) writeMessages(ctx context.Context, e *client.Change, emit emit) (settled bool, err error) {
	w.api = clientAfterEvent(w.api, e)
	if e.Kind == client.KindHeartbeat || w.heldCount() >= maxHeld {
		if err := w.flushMails(ctx, emit); err != nil {
			return false, err
		}
	}
	const waiting = "WAITING_APPROVAL"
	switch {
	case e.Kind == "rule.added" && e.New == waiting:
		err = w.writeRequest(ctx, e, emit)
	case e.Kind == "rule.changed" && e.Old == waiting && e.New != waiting:
		err = w.writeVerdict(ctx, e, "approved", emit)
	// An account has deleted a rule that waited for approval, which is a denial. Without an account in the event, the
	// rule has only expired.
	case e.Kind == "rule.deleted" && e.Old == waiting && e.Account != "":
		err = w.writeVerdict(ctx, e, "denied", emit)
	case e.Kind == "attachment.removed" && e.Type == "FILE" && e.Account == "":
		err = w.keepLost(ctx, e)
	case e.Kind == "bad.added" && command.IsOnlyCopy(e.Reason):
		err = w.keepDamaged(ctx, e)
	}
	if err == nil {
		w.keepDone(e)
	}
	return w.heldCount() == 0, err
}

// keepDone notes a rule for a later mail to its account, if the event says that all of the rule's copies now exist.
func (w *mailWriter) keepDone(e *client.Change) {
	if strings.HasPrefix(e.Kind, "rule.") && becomesOK(e) && !w.silent.Contains(e.Key) {
		w.done.putEntry(e.Key, struct{}{})
	}
}

// flushMails emits the mails that were held back for batching: those about satisfied rules, lost files and damaged
// files.
func (w *mailWriter) flushMails(ctx context.Context, emit emit) error {
	return errors.Join(
		w.done.drainEntries(func(id string, _ struct{}) error { return w.writeDone(ctx, id, emit) }),
		w.lost.drainEntries(func(dataset client.DIDName, files lostFiles) error { return w.writeLost(ctx, dataset, files, emit) }),
		w.damaged.drainEntries(func(account string, files lostFiles) error { return w.writeDamaged(ctx, account, files, emit) }),
	)
}

func (w *mailWriter) heldCount() int {
	return len(w.done.order) + len(w.lost.order) + len(w.damaged.order)
}

// keepDamaged adds the event's damaged file to the pending mail of each account that has a rule on the file and
// wants notifications.
func (w *mailWriter) keepDamaged(ctx context.Context, e *client.Change) error {
	var accounts []string
	for r, err := range w.api.RulesOfFile(ctx, client.DIDName{Scope: e.Scope, Name: e.Name}) {
		if _, there, err := ifFound(r, err); err != nil || !there {
			return err
		}
		if r.Notification != "NO" && !slices.Contains(accounts, r.Account) {
			accounts = append(accounts, r.Account)
		}
	}
	for _, account := range accounts {
		w.damaged.putEntry(account, w.damaged.values[account].withFile(e.Scope+":"+e.Name+" at "+e.RSE))
	}
	return nil
}

// writeDamaged mails an account a list of files whose only copy is damaged.
func (w *mailWriter) writeDamaged(ctx context.Context, account string, files lostFiles, emit emit) error {
	text := fmt.Sprintf("%d files on which you have a replication rule are damaged, and there is no other copy that can be read. "+
		"They stay as they are. If you have a good copy, register or upload it at another RSE:\n\n%s", files.count, files)
	return w.emitMail(ctx, []string{account}, fmt.Sprintf("%d files are damaged", files.count), text, emit)
}

func (w *mailWriter) keepLost(ctx context.Context, e *client.Change) error {
	lost, err := isLost(ctx, w.api, e)
	if err != nil || !lost {
		return err
	}
	dataset := client.DIDName{Scope: e.Scope, Name: e.Name}
	w.lost.putEntry(dataset, w.lost.values[dataset].withFile(e.ChildScope+":"+e.ChildName))
	return nil
}

// writeDone mails a rule's account that all copies of the rule exist. If the rule has become incomplete again, it
// sends nothing: the event of its next completion causes the mail.
func (w *mailWriter) writeDone(ctx context.Context, id string, emit emit) error {
	r, there, err := ifFound(w.api.GetRule(ctx, id))
	if err != nil || !there {
		return err
	}
	if r.Notification != "YES" {
		w.silent.Add(id, struct{}{})
		return nil
	}
	if r.State != "OK" {
		return nil
	}
	return w.emitMail(ctx, []string{r.Account}, "Replication rule "+id+" is done", "All copies that your replication rule asks for are there.\n\n"+describeRule(&r), emit)
}

// writeLost mails a list of a dataset's lost files to the accounts with rules on it or on a container above it.
func (w *mailWriter) writeLost(ctx context.Context, dataset client.DIDName, files lostFiles, emit emit) error {
	var accounts []string
	for l, err := range w.api.DatasetLocks(ctx, dataset) {
		if _, there, err := ifFound(l, err); err != nil || !there {
			return err
		}
		r, there, err := ifFound(w.api.GetRule(ctx, l.RuleID))
		if err != nil {
			return err
		}
		if there && r.Notification != "NO" && !slices.Contains(accounts, r.Account) {
			accounts = append(accounts, r.Account)
		}
	}
	text := fmt.Sprintf("The last copy of %d files is bad. They are no longer in the dataset %s:%s, on which you have a replication rule:\n\n%s",
		files.count, dataset.Scope, dataset.Name, files)
	return w.emitMail(ctx, accounts, fmt.Sprintf("%d files of %s:%s are lost", files.count, dataset.Scope, dataset.Name), text, emit)
}

// writeRequest mails the approvers of a rule that waits for approval, and the rule's account unless it wants no notifications.
func (w *mailWriter) writeRequest(ctx context.Context, e *client.Change, emit emit) error {
	r, there, err := ifFound(w.api.GetRule(ctx, e.Key))
	if err != nil || !there || r.State != e.New {
		return err
	}
	approvers, err := w.findApprovers(ctx, r.RSEExpression)
	if err != nil {
		return err
	}
	if r.Notification != "NO" {
		approvers = append(approvers, r.Account)
	}
	text := "This replication rule waits for approval.\n\n" + describeRule(&r) + "\nTo approve it, run: " + shell.Command("dapple rule approve %s", r.ID) + "\n"
	return w.emitMail(ctx, approvers, "Replication rule "+r.ID+" waits for approval", text, emit)
}

// writeVerdict mails a rule's account and its approvers that the rule was approved or denied.
func (w *mailWriter) writeVerdict(ctx context.Context, e *client.Change, verdict string, emit emit) error {
	r, there, err := w.ruleOrPast(ctx, e)
	if err != nil || !there {
		return err
	}
	approvers, err := w.findApprovers(ctx, r.RSEExpression)
	if err != nil {
		return err
	}
	text := fmt.Sprintf("%s has %s this replication rule.\n\n%s", e.Account, verdict, describeRule(&r))
	return w.emitMail(ctx, append([]string{r.Account}, approvers...), "Replication rule "+r.ID+" was "+verdict, text, emit)
}

// ruleOrPast returns the rule of an event. If the rule has ended, it rebuilds it from the rule history.
func (w *mailWriter) ruleOrPast(ctx context.Context, e *client.Change) (r client.Rule, there bool, err error) {
	if r, there, err = ifFound(w.api.GetRule(ctx, e.Key)); err != nil || there {
		return r, there, err
	}
	for past, err := range w.api.RuleHistory(ctx, client.DIDName{Scope: e.Scope, Name: e.Name}) {
		if err != nil {
			return r, false, err
		}
		if past.RuleID == e.Key {
			r = client.Rule{ID: e.Key, Scope: e.Scope, Name: e.Name, DIDType: e.Type, Account: past.Account, RSEExpression: past.RSEExpression}
			there = true
		}
	}
	return r, there, nil
}

// findApprovers returns the accounts in the attribute rule_approvers of an expression's RSEs.
func (w *mailWriter) findApprovers(ctx context.Context, expression string) (accounts []string, err error) {
	for element, err := range w.api.ListRSEs(ctx, expression) {
		if errors.Is(err, client.ErrInvalid) { // the expression no longer selects any RSE
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		attributes, _, err := ifFound(w.api.RSEAttributes(ctx, element.RSE))
		if err != nil {
			return nil, err
		}
		named, _ := attributes["rule_approvers"].(string)
		for account := range strings.SplitSeq(named, ",") {
			if account = strings.TrimSpace(account); account != "" && !slices.Contains(accounts, account) {
				accounts = append(accounts, account)
			}
		}
	}
	return accounts, nil
}

// emitMail emits one mail to each distinct address of the accounts.
func (w *mailWriter) emitMail(ctx context.Context, accounts []string, subject, text string, emit emit) error {
	var written []string
	for _, name := range accounts {
		account, _, err := ifFound(w.api.GetAccount(ctx, name))
		if err != nil {
			return err
		}
		if account.Email == "" || slices.Contains(written, account.Email) {
			continue
		}
		written = append(written, account.Email)
		if err := emit("email", Mail{To: []string{account.Email}, Subject: "[RUCIO] " + subject, Body: text}); err != nil {
			return err
		}
	}
	return nil
}

// oneLine replaces line breaks and other control characters in the text of a user by spaces, so that the text cannot pass for
// lines of the mail, or act on a terminal.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Cc, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			return ' '
		}
		return r
	}, text)
}

func describeRule(r *client.Rule) string {
	text := &strings.Builder{}
	line := func(key, value string) {
		if value != "" {
			fmt.Fprintf(text, "%-13s %s\n", key+":", oneLine(value))
		}
	}
	line("Rule", r.ID)
	line("Account", r.Account)
	line("RSEs", r.RSEExpression)
	if r.Comment != nil {
		line("Comment", *r.Comment)
	}
	if r.ExpiresAt != nil {
		line("Ends", *r.ExpiresAt)
	}
	line("DID", r.Scope+":"+r.Name+" ("+strings.ToLower(r.DIDType)+")")
	return text.String()
}
