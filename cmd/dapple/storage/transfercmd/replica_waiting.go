package transfercmd

import (
	"context"
	"errors"
	"iter"
	"strconv"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// ListWaiting is the command dapple replica list-waiting.
type ListWaiting struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	RSE        string `name:"rse" env:"-" help:"Only copies to this RSE." predictor:"rse"`
	Limit      int    `env:"-" help:"Maximum number of lines." placeholder:"N"`
}

// waitingCopy is a copy that a rule waits for.
type waitingCopy struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	client.CopyRequest
}

// Run lists the copies that rules are waiting for, grouped by rule.
func (l *ListWaiting) Run(ctx context.Context, s *cli.Streams) error {
	return l.View(ctx, s, func(api *client.Client) error {
		return cli.PrintList(s, &l.Format, cli.AtMost(l.listCopies(ctx, api), l.Limit),
			cli.Col("NAME", func(w *waitingCopy) string { return w.Scope + ":" + w.Name }),
			cli.Col("RSE", func(w *waitingCopy) string { return w.RSE }),
			cli.Col("STATE", func(w *waitingCopy) string { return w.State }),
			cli.Col("FAILED", func(w *waitingCopy) string { return strconv.Itoa(w.Attempts) }),
			cli.IDCol("RULE", func(w *waitingCopy) string { return w.RuleID }),
			cli.Col("ERROR", func(w *waitingCopy) string { return cli.TextOrEmpty(w.Error) }),
		)
	})
}

// listCopies yields the copies that unfinished rules wait for, the stuck ones first. If several rules want the same
// copy, it is listed only under the rule that its copy request names.
func (l *ListWaiting) listCopies(ctx context.Context, api *client.Client) iter.Seq2[waitingCopy, error] {
	return func(yield func(waitingCopy, error) bool) {
		for _, state := range []string{"STUCK", "REPLICATING"} {
			for rule, err := range l.listRules(ctx, api, state) {
				if err != nil {
					yield(waitingCopy{}, err)
					return
				}
				missing := cli.FilterItems(api.LocksOf(ctx, rule.ID), func(k *client.Lock) bool { return k.State != "OK" && (l.RSE == "" || k.RSE == l.RSE) })
				for lock, err := range missing {
					var w *waitingCopy
					if err == nil {
						w, err = copyOf(ctx, api, &rule, &lock)
					}
					if err != nil {
						yield(waitingCopy{}, err)
						return
					}
					if w != nil && !yield(*w, nil) {
						return
					}
				}
			}
		}
	}
}

// listRules yields the rules in the given state. If l.RSE is set, it asks the node for only those that may wait for
// copies to that RSE. If the node refuses, because it does not know that filter or the RSE, listRules yields all
// rules in the state.
func (l *ListWaiting) listRules(ctx context.Context, api *client.Client, state string) iter.Seq2[client.Rule, error] {
	all := api.ListRules(ctx, map[string]string{"state": state})
	if l.RSE == "" {
		return all
	}
	return func(yield func(client.Rule, error) bool) {
		begun := false
		for rule, err := range api.ListRules(ctx, map[string]string{"state": state, "rse": l.RSE}) {
			if err != nil && !begun {
				all(yield)
				return
			}
			if begun = true; !yield(rule, err) {
				return
			}
		}
	}
}

// copyOf returns the copy that a lock waits for, or nil if the copy has arrived or was requested for another rule.
// A stuck lock may have no copy request; the result then has the rule's error.
func copyOf(ctx context.Context, api *client.Client, rule *client.Rule, lock *client.Lock) (*waitingCopy, error) {
	w := &waitingCopy{Scope: lock.Scope, Name: lock.Name}
	var err error
	w.CopyRequest, err = api.GetCopyRequest(ctx, client.DIDName{Scope: lock.Scope, Name: lock.Name}, lock.RSE)
	switch {
	case errors.Is(err, client.ErrNotFound) && lock.State == "STUCK":
		w.CopyRequest = client.CopyRequest{RSE: lock.RSE, RuleID: rule.ID, Activity: rule.Activity, State: lock.State, Error: rule.Error}
		return w, nil
	case errors.Is(err, client.ErrNotFound), err == nil && w.RuleID != rule.ID:
		return nil, nil
	}
	return w, err
}
