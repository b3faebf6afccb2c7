package subscription_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/command"
)

// modelDataset holds the metadata of a dataset in the model, and its state at the last comparison.
type modelDataset struct {
	project, campaign string
	before            [2]bool // which subscriptions matched
	marked            bool
	rules             [2]bool
}

// matches says which of the model's subscriptions select the dataset.
func (d *modelDataset) matches() [2]bool {
	return [2]bool{d.project == "a", (d.project == "a" || d.project == "b") && d.campaign == ""}
}

func (d *modelDataset) compare() {
	for i, now := range d.matches() {
		d.rules[i] = d.rules[i] || now && (!d.before[i] || d.marked)
	}
	d.before, d.marked = d.matches(), false
}

// Datasets have the rules that a model without queues and feature levels gives them, whatever the order of
// subscriptions, new datasets, edits and marks.
func TestSubscriptionsFollowTheModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore(t)
		datasets, names, subscribed := map[string]*modelDataset{}, []string{}, false
		settle := func() {
			s.settle()
			s.at.Time = (s.at.Time/4_000_000 + 1) * 4_000_000 // so that the next edits are compared together
		}
		settle()
		value := rapid.SampledFrom([]string{"", "a", "b", "c"})
		set := func(text string) string {
			if text == "" {
				return "null"
			}
			return fmt.Sprintf("%q", text)
		}
		for step := range rapid.IntRange(1, 25).Draw(t, "steps") {
			switch action := rapid.SampledFrom([]string{"add", "edit", "edit", "mark", "wait", "subscribe"}).Draw(t, "action"); {
			case action == "subscribe" && !subscribed:
				settle() // what was edited before does not count
				s.subscribe("one", `{"project": ["a$"]}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
				s.subscribe("two", `{"project": ["[ab]$"], "campaign": [null]}`, &command.RuleOptions{RseExpression: "TWO", Copies: 1})
				subscribed = true
				for _, d := range datasets {
					d.before, d.marked = d.matches(), false
				}
			case action == "add":
				name := fmt.Sprint("d", step)
				d := &modelDataset{project: value.Draw(t, "project")}
				s.make("s", name, map[string]string{"project": set(d.project)})
				if subscribed {
					d.compare()
				}
				datasets[name], names = d, append(names, name)
			case action == "wait":
				settle()
				for _, d := range datasets {
					if subscribed {
						d.compare()
					}
				}
			case len(names) > 0:
				name := rapid.SampledFrom(names).Draw(t, "name")
				d := datasets[name]
				if action == "mark" {
					d.marked = true
					s.edit(name, map[string]string{"is_new": "true"})
					break
				}
				d.project, d.campaign = value.Draw(t, "project"), rapid.SampledFrom([]string{"", "x"}).Draw(t, "campaign")
				s.edit(name, map[string]string{"project": set(d.project), "campaign": set(d.campaign)})
			}
		}
		s.settle()
		for name, d := range datasets {
			if subscribed {
				d.compare()
			}
			var want []string
			for i, rse := range []string{"ONE", "TWO"} {
				if d.rules[i] {
					want = append(want, rse)
				}
			}
			require.ElementsMatch(t, want, s.rules(name), "%s: %+v", name, *d)
		}
	})
}
