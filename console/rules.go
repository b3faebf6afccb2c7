package console

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
)

// rule is a replication rule.
type rule struct {
	client.Rule
	Priority int
	StuckAt  *string `json:"stuck_at"`
}

// Wants describes the rule's goal, such as "2 copies at tier=1".
func (r rule) Wants() string {
	return formatPlural(r.Copies, "copy", "copies") + " at " + r.RSEExpression
}

// Problem says why the rule is stuck.
func (r rule) Problem() string {
	switch text := formatAny(r.Error); text {
	case "":
		return "No reason is known."
	case command.NoSource:
		return "There is no copy to take files from, or the RSE cannot be written to."
	default:
		return text
	}
}

// Bar returns a bar that shows how many of the rule's copies are in place.
func (r rule) Bar() []segment {
	there := toneNormal
	if r.LocksReplicating > 0 {
		there = toneBusy
	}
	return newBar(r.Locks(), there, r.LocksOK, formatCount(r.LocksOK)+" in place")
}

// Locks is the number of copies that the rule wants.
func (r rule) Locks() int64 { return r.LocksOK + r.LocksReplicating + r.LocksStuck }

// ruleStates lists the states of a rule, the most urgent first.
var ruleStates = []string{"STUCK", "WAITING_APPROVAL", "SUSPENDED", "REPLICATING", "INJECT", "OK"}

// ruleTab is a tab on the page of rules, which filters the list by one or more states.
type ruleTab struct {
	// State is the query parameter that selects the tab: a state, or a name for several states.
	State, Name string
	states      []string
}

var ruleTabs = []ruleTab{
	{"", "All", ruleStates},
	{"attention", "Needs attention", ruleStates[:3]},
	{"copying", "Copying", ruleStates[3:5]},
	{"OK", "Complete", ruleStates[5:]},
}

// ruleList is a list of rules, the most urgent first.
type ruleList struct {
	State, Account, RSE string
	// First is set on the first page of the list. Stuck rules and those that wait for approval sort first, so they
	// appear there.
	First bool
	list[rule]
}

// Tabs returns the tabs by which the list can be filtered.
func (ruleList) Tabs() []ruleTab { return ruleTabs }

// ruleCount is the number of rules in one state on a page. More is set if the next page may have more rules in that state.
type ruleCount struct {
	Rules int
	More  bool
}

// Count counts the rules of a state on this page.
func (l ruleList) Count(state string) (n ruleCount) {
	for _, r := range l.Items {
		if r.State == state {
			n.Rules++
		}
	}
	n.More = l.Next != "" && n.Rules > 0 && l.Items[len(l.Items)-1].State == state
	return n
}

// selectedStates returns the rule states that the list shows, the most urgent first.
func (l ruleList) selectedStates() []string {
	for _, tab := range ruleTabs {
		if tab.State == l.State {
			return tab.states
		}
	}
	return []string{l.State}
}

func showRules(p *page) error {
	p.Title, p.Section = "Rules", "rules"
	rules := ruleList{State: p.Query("state"), Account: strings.TrimSpace(p.Query("account")), RSE: strings.TrimSpace(p.Query("rse")), First: p.Query("from") == ""}
	words := []string{"rule", "list"}
	if states := rules.selectedStates(); len(states) == 1 {
		words = append(words, "--state", states[0])
	}
	query := url.Values{}
	if rules.Account != "" {
		query.Set("account", rules.Account)
		words = append(words, "--owner", rules.Account)
	}
	if rules.RSE != "" {
		query.Set("rse", rules.RSE)
		words = append(words, "--rse", rules.RSE)
	}
	p.Command = dappleCommand(words...)
	err := rules.readPage(p, query)
	if statusOf(err) == http.StatusNotFound && rules.RSE != "" {
		p.setFilterError(err, "rse")
		return p.renderAs(http.StatusNotFound, "rules", rules)
	}
	p.explainStuck(rules.Items)
	return p.renderUnless(err, "rules", rules)
}

// readAnalysis explains why at most the given number of a rule's copies are stuck. It limits the API's search to half
// of searchTime.
func readAnalysis(via *apiTransport, rule string, copies int) (analysis, error) {
	query := url.Values{"reasons": {strconv.Itoa(copies)}, "time": {(searchTime / 2).String()}}
	return getJSON[analysis](via, apiPath("rules", rule, "analysis"), query)
}

// explainStuck replaces the generic error MissingSourceReplica of stuck rules with a specific reason. It asks the
// API once per RSE expression, and stops after searchTime.
func (p *page) explainStuck(rules []rule) { p.explainCauses(rules, len(rules)) }

// explainCauses replaces the generic error MissingSourceReplica of stuck rules with a specific reason from the API.
// The parameter most limits the number of distinct RSE expressions that it explains.
func (p *page) explainCauses(rules []rule, most int) {
	reasons := map[string]*string{}
	_, _ = p.withTimeout(searchTime, func() error {
		for i := range rules {
			r := &rules[i]
			if r.State != "STUCK" || formatAny(r.Error) != command.NoSource {
				continue
			}
			if reason := reasons[r.RSEExpression]; reason != nil {
				r.Error = reason
				continue
			}
			if len(reasons) == most {
				continue
			}
			found, err := readAnalysis(p.quiet(), r.ID, 1)
			if err != nil {
				return err
			}
			if len(found.Transfers) > 0 {
				r.Error = &found.Transfers[0].Reason
				reasons[r.RSEExpression] = r.Error
			}
		}
		return nil
	})
}

// ruleGroup holds the rules that are stuck at the same RSEs for the same reason, or the rules that are not stuck.
type ruleGroup struct {
	// Cause is the reason why the rules are stuck; "" for rules that are not.
	Cause string
	Rules []rule
}

// Retry returns the URL of the form that retries all rules of the group.
func (g ruleGroup) Retry() string {
	ids := url.Values{}
	for _, r := range g.Rules {
		ids.Add("rule", r.ID)
	}
	return actionPath("boost-rule") + ids.Encode()
}

// ruleTable is a table of rules on a page.
type ruleTable struct {
	Groups []ruleGroup
	// Acts is set if the table offers actions: the user is an admin, and some rules are stuck or wait for approval.
	Acts bool
	// Whole is set if the table holds the entire list of rules, so there is no previous or next page.
	Whole bool
}

func newRuleTable(rules []rule, admin, whole bool) ruleTable {
	waits := func(r rule) bool { return r.State == "STUCK" || r.State == "WAITING_APPROVAL" }
	return ruleTable{groupRules(rules), admin && slices.ContainsFunc(rules, waits), whole}
}

// Since returns the earliest time at which a rule of the group got stuck, or nil if that is unknown.
func (g ruleGroup) Since() *string {
	var first *string
	var at time.Time
	for _, r := range g.Rules {
		if t, err := time.Parse(time.RFC1123, formatAny(r.StuckAt)); err == nil && (first == nil || t.Before(at)) {
			first, at = r.StuckAt, t
		}
	}
	return first
}

// groupRules puts the stuck rules first, one group for each cause, and then the others, the most urgent first.
func groupRules(rules []rule) (groups []ruleGroup) {
	cause := func(r rule) string {
		if r.State != "STUCK" {
			return ""
		}
		return r.Problem()
	}
	rules = slices.Clone(rules)
	slices.SortStableFunc(rules, func(a, b rule) int {
		if order := cmp.Compare(slices.Index(ruleStates, a.State), slices.Index(ruleStates, b.State)); order != 0 || a.State != "STUCK" {
			return order
		}
		return cmp.Or(cmp.Compare(a.RSEExpression, b.RSEExpression), cmp.Compare(cause(a), cause(b)))
	})
	for _, r := range rules {
		last := len(groups) - 1
		if last < 0 || groups[last].Cause != cause(r) || groups[last].Cause != "" && groups[last].Rules[0].RSEExpression != r.RSEExpression {
			groups = append(groups, ruleGroup{Cause: cause(r)})
			last++
		}
		groups[last].Rules = append(groups[last].Rules, r)
	}
	return groups
}

// readPage reads one page of rules, ordered by the urgency of their state. The API can only order rules by id, so
// readPage queries one state at a time. The page's query parameter "from" names the state in which the previous page
// ended.
func (l *ruleList) readPage(p *page, query url.Values) error {
	states, after := l.selectedStates(), p.Query("after")
	if at := slices.Index(states, p.Query("from")); at > 0 {
		states = states[at:]
	}
	for i, state := range states {
		here := url.Values{"state": {state}, "page_size": {strconv.Itoa(listSize - len(l.Items))}}
		if after != "" {
			here.Set("after", after)
		}
		items, next, err := readList[rule](p.shown(), "/rules", query, here)
		if err != nil {
			return err
		}
		l.Items, after = append(l.Items, items...), ""
		if next == "" && i+1 < len(states) && len(l.Items) == listSize {
			state = states[i+1]
		} else if next == "" {
			continue
		}
		l.Next = "?" + url.Values{"state": {l.State}, "account": {l.Account}, "rse": {l.RSE}, "from": {state}, "after": {next}}.Encode()
		return nil
	}
	return nil
}

// rulePage holds the data of the page about one rule.
type rulePage struct {
	rule
	shownCopies
	// Why explains some of the stuck copies, each reason once.
	Why []stuckCopy
	// Obstacles are messages that explain why no mover has tried the rule's pending copies yet.
	Obstacles []string
	// Completeness counts the files of the rule's DID that lack a good copy. It is set only if the rule's state is OK,
	// because that state ignores damaged replicas.
	Completeness *client.Completeness
}

// analysis explains why copies of a rule are missing.
type analysis struct {
	Transfers []stuckCopy
	Obstacles []string
}

// stuckCopy says why a copy is stuck, since when, and how to fix it.
type stuckCopy struct {
	client.StuckCopy
	// Closed is set if writes to the RSE are off.
	Closed bool `json:"-"`
}

// Closed reports whether one of the rule's stuck copies is for an RSE at which writing is disabled. Retrying the
// rule cannot help then.
func (r rulePage) Closed() bool {
	return slices.ContainsFunc(r.Why, func(s stuckCopy) bool { return s.Closed })
}

// shownStuck is the maximum number of stuck copies that a page explains.
const shownStuck = 3

// shownCopies lists a rule's locks, the missing copies first. More is set if the rule has more locks,
// and Partial if the search for missing copies timed out.
type shownCopies struct {
	Files         []client.Lock
	More, Partial bool
}

// shownLocks is the maximum number of copies that a page shows.
const shownLocks = 200

// showRule shows a rule with its progress and its missing copies.
func showRule(p *page) (err error) {
	id := p.r.PathValue("rule")
	p.Section, p.Command = "rules", dappleCommand("rule", "show", id)
	p.Also = []string{dappleCommand("rule", "locks", id)}
	var page rulePage
	if page.rule, err = getJSON[rule](p.shown(), apiPath("rules", id), nil); err != nil {
		return err
	}
	p.Title = "Rule on " + page.Name
	if err = p.readRuleProgress(&page); p.isHidden(err) {
		return p.renderPage("error", hiddenPart)
	}
	return p.renderUnless(err, "rule", page)
}

// readRuleProgress reads which copies of a rule exist, and why others are missing.
func (p *page) readRuleProgress(page *rulePage) (err error) {
	if page.State == "STUCK" || page.LocksReplicating > 0 {
		found, err := readAnalysis(p.shown(), page.ID, shownStuck)
		if err != nil {
			return err
		}
		page.Why, page.Obstacles = slices.CompactFunc(found.Transfers, func(a, b stuckCopy) bool {
			return a.Reason == b.Reason && a.Help == b.Help
		}), found.Obstacles
	}
	for i, stuck := range page.Why {
		rse, err := p.api().GetRSE(p.ctx(), stuck.RSE)
		if err != nil {
			return err
		}
		page.Why[i].Closed = !rse.Writable
	}
	if page.State == "OK" {
		if page.Completeness, err = p.readCompleteness(page.Scope, page.Name); err != nil {
			return err
		}
	}
	page.shownCopies, err = p.readLocks(&page.rule)
	return err
}

// readLocks returns up to shownLocks of a rule's locks, the missing copies first.
func (p *page) readLocks(r *rule) (c shownCopies, err error) {
	var there []client.Lock
	missing := r.LocksReplicating + r.LocksStuck
	c.Partial, err = p.withTimeout(searchTime, func() error {
		size := 1000
		if missing == 0 {
			size = shownLocks
		}
		for after := ""; ; {
			query := url.Values{"page_size": {strconv.Itoa(size)}}
			if after != "" {
				query.Set("after", after)
			}
			locks, next, err := readList[client.Lock](p.shown(), apiPath("rules", r.ID, "locks"), query)
			if err != nil {
				return err
			}
			for _, l := range locks {
				if l.State != "OK" {
					c.Files = append(c.Files, l)
				} else if len(there) < shownLocks {
					there = append(there, l)
				}
			}
			if after = next; after == "" || int64(len(c.Files)) >= min(missing, shownLocks) {
				return nil
			}
		}
	})
	slices.SortStableFunc(c.Files, func(a, b client.Lock) int { return strings.Compare(b.State, a.State) }) // STUCK before REPLICATING
	c.Files = append(c.Files, there...)
	c.Files = c.Files[:min(len(c.Files), shownLocks)]
	c.More = r.Locks() > int64(len(c.Files))
	return c, err
}
