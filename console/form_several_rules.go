package console

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/internal/shell"
)

// chooseRules collects in a.IDs the ids of the rules that the user selected in the form. For more than one rule, it
// switches the page to the action's plural title and explanation (a.Several), or fails if the action has none.
func (a *actionPage) chooseRules() error {
	for _, id := range a.Values["rule"] {
		if id != "" && !slices.Contains(a.IDs, id) {
			a.IDs = append(a.IDs, id)
		}
		if len(a.IDs) > listSize {
			return refuse(http.StatusBadRequest, "choose at most %d rules at a time", listSize)
		}
	}
	if len(a.IDs) < 2 {
		return nil
	}
	if a.Several == nil {
		return refuse(http.StatusBadRequest, "this action accepts one rule at a time")
	}
	a.Title, a.Text = fmt.Sprintf(a.Several.Title, len(a.IDs)), a.Several.Explain
	a.Button = a.Title
	return nil
}

// rulesWith returns the rules with these ids, and omits rules that cannot be read.
func (p *page) rulesWith(ids []string) (rules []rule) {
	for _, id := range ids {
		if r, err := getJSON[rule](p.quiet(), apiPath("rules", id), nil); err == nil {
			rules = append(rules, r)
		}
	}
	return rules
}

// valuesPerRule returns the form values for each request of the action: one request per selected rule.
func (a *actionPage) valuesPerRule(values url.Values) (all []url.Values) {
	if len(a.IDs) < 2 {
		return []url.Values{values}
	}
	for _, id := range a.IDs {
		one := url.Values{}
		for _, f := range a.Fields { // copy only the action's fields: the browser may have sent thousands of others
			one.Set(f.Name, values.Get(f.Name))
		}
		one.Set("rule", id)
		all = append(all, one)
	}
	return all
}

// shellLoop returns a shell loop that runs a command for every selected rule. last is the command for the last
// selected rule, whose id shellLoop replaces with the loop variable.
func (a *actionPage) shellLoop(last string) string {
	ids := make([]string, len(a.IDs))
	for i, id := range a.IDs {
		ids[i] = shell.Quote(id)
	}
	return fmt.Sprintf("for id in %s; do %s; done", strings.Join(ids, " "), strings.Replace(last, " "+ids[len(ids)-1], ` "$id"`, 1))
}

// severalTime is the time after which an action skips its remaining rules. It leaves time to respond
// within pageTimeout.
const severalTime = pageTimeout / 2

var errOutOfTime = refuse(http.StatusServiceUnavailable, "there was no time for the other rules; try them again")

// submitAll submits the change for each rule, even after one was refused. It stops if the cluster fails
// or is too slow, since each further rule would wait as long. It returns an error if nothing has
// changed.
func (a *actionPage) submitAll(p *page) (notice, error) {
	if len(a.IDs) < 2 {
		return a.submitRequest(p, a.Values)
	}
	var said notice
	var first error
	var failed []string
	var stopped error
	until := time.Now().Add(severalTime)
	for _, values := range a.valuesPerRule(a.Values) {
		if stopped == nil && time.Now().After(until) {
			stopped = errOutOfTime
		}
		one, err := said, stopped
		if stopped == nil {
			one, err = a.submitRequest(p, values)
		}
		if err == nil {
			said = one
			continue
		}
		first, failed = cmp.Or(first, err), append(failed, shortID(values.Get("rule")))
		if statusOf(err) >= http.StatusInternalServerError {
			stopped = err
		}
	}
	done := len(a.IDs) - len(failed)
	if done == 0 {
		return said, first
	}
	if done > 1 {
		said.Text = fmt.Sprintf(a.Several.Said, done)
	}
	if first != nil {
		said.Partial = true
		said.More = fmt.Sprintf("%d of %d did not change: %s. The first error was: %.300s", len(failed), len(a.IDs), strings.Join(failed, ", "), messageOf(first))
	}
	return said, nil
}

// shortID returns the first 8 characters of an id, for display.
func shortID(id string) string { return id[:min(8, len(id))] }
