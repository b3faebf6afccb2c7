package rulecmd

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// Rules groups the commands for replication rules.
type Rules struct {
	List    ruleListCmd    `cmd:"" help:"List rules."`
	Show    ruleShowCmd    `cmd:"" help:"Show a rule, and why it is stuck."`
	Locks   ruleLocksCmd   `cmd:"" help:"List the replicas that a rule locks or waits for."`
	Add     ruleAddCmd     `cmd:"" help:"Add a rule that keeps copies of a file, dataset or container."`
	Wait    ruleWaitCmd    `cmd:"" help:"Show progress until the copies of a rule exist, and make any that belong in your local folders."`
	Update  ruleUpdateCmd  `cmd:"" help:"Change a rule."`
	Move    ruleMoveCmd    `cmd:"" help:"Move the copies of a rule to other RSEs."`
	Approve ruleApproveCmd `cmd:"" help:"Approve a rule that is waiting for approval."`
	Deny    ruleDenyCmd    `cmd:"" help:"Deny a rule that waits for approval, which deletes it."`
	Delete  ruleDeleteCmd  `cmd:"" help:"Delete a rule. It expires within an hour, so that you can undo a mistake."`
}

type ruleListCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Owner      string       `env:"-" help:"Only rules of this account." placeholder:"ACCOUNT" predictor:"account"`
	DID        *cli.DIDName `name:"did" env:"-" xor:"did" help:"Only rules on this DID." placeholder:"SCOPE:NAME"`
	Keeps      *cli.DIDName `env:"-" xor:"did" help:"Only rules that lock this file, including the rules of its datasets." placeholder:"SCOPE:NAME"`
	RSE        string       `name:"rse" env:"-" help:"Only rules whose copies may be at an RSE of this expression." placeholder:"EXPRESSION" predictor:"rse"`
	State      cli.Upper    `env:"-" placeholder:"STATE" enum:"OK,REPLICATING,STUCK,SUSPENDED,WAITING_APPROVAL,INJECT," default:"" help:"Only rules in this state: OK, REPLICATING, STUCK, SUSPENDED, WAITING_APPROVAL or INJECT."`
	Why        bool         `env:"-" help:"Add a column that says why rules are stuck. On a terminal, --state STUCK also adds this column."`
	Limit      int          `env:"-" help:"Maximum number of lines." placeholder:"N"`
}

// Run lists the rules that match all filters. Scripts depend on the columns, and on the exit code
// for an unknown account, so extra columns and hints appear by default only on a terminal.
func (l *ruleListCmd) Run(ctx context.Context, s *cli.Streams) error {
	l.IfEmpty("no rules match")
	filters := map[string]string{}
	if l.Owner != "" {
		filters["account"] = l.Owner
	}
	if l.State != "" {
		filters["state"] = string(l.State)
	}
	if l.DID != nil {
		filters["scope"], filters["name"] = l.DID.Scope, l.DID.Name
	}
	return l.View(ctx, s, func(api *client.Client) error {
		if l.Owner != "" && cli.IsTerminal(s.Err) {
			if _, err := api.GetAccount(ctx, l.Owner); errors.Is(err, client.ErrNotFound) {
				fmt.Fprintf(s.Err, "dapple: %v\n", cli.ExplainError(cli.WithNearest(api, err)))
				return nil
			}
		}
		if l.RSE != "" {
			filters["may_use"] = l.RSE
		}
		rules := api.ListRules(ctx, filters)
		if l.Keeps != nil {
			rules = cli.FilterItems(api.RulesKeeping(ctx, client.DIDName(*l.Keeps)), func(r *client.Rule) bool {
				return (l.Owner == "" || r.Account == l.Owner) && (l.State == "" || r.State == string(l.State))
			})
		}
		if l.RSE != "" {
			var err error
			if rules, err = rulesAt(ctx, api, rules, l.RSE); err != nil {
				return cli.NoRSEMatches(err, l.RSE)
			}
		}
		columns := []cli.Column[client.Rule]{
			cli.IDCol("ID", func(r *client.Rule) string { return r.ID }),
			cli.Col("ACCOUNT", func(r *client.Rule) string { return r.Account }),
			cli.Col("DID", func(r *client.Rule) string { return r.Scope + ":" + r.Name }),
			cli.Col("STATE", func(r *client.Rule) string { return r.State }),
			cli.Col("LOCKS", func(r *client.Rule) string {
				return fmt.Sprintf("%d/%d", r.LocksOK, r.LocksOK+r.LocksReplicating+r.LocksStuck)
			}),
			cli.Col("COPIES", func(r *client.Rule) string { return strconv.Itoa(r.Copies) }),
			cli.Col("RSES", func(r *client.Rule) string { return r.RSEExpression }),
		}
		if l.Why || (l.State == "STUCK" && cli.IsTerminal(s.Out)) {
			columns = append(columns, cli.Col("REASON", stuckReasons(ctx, api)))
		}
		if err := cli.PrintList(s, &l.Format, cli.AtMost(rules, l.Limit), columns...); err != nil {
			return err
		}
		if l.Keeps != nil {
			noteOtherKeepers(ctx, api, s, client.DIDName(*l.Keeps))
		}
		return nil
	})
}

// noteOtherKeepers says on standard error if a file outlives its rules. It also counts the rules that lock the file and
// that a confined account may not see.
func noteOtherKeepers(ctx context.Context, api *client.Client, s *cli.Streams, file client.DIDName) {
	if record, err := api.GetDID(ctx, file); err == nil && record.Type != "FILE" { // do not list a collection's files
		return
	}
	hidden := 0
	for f, err := range locations.ListWithKeepers(ctx, api, client.ReplicaQuery{DIDs: []client.DIDName{file}, AllStates: true, IgnoreAvailability: true}) {
		if errors.Is(err, client.ErrNotFound) {
			return
		}
		if err != nil {
			fmt.Fprintln(s.Err, "warning: hidden rules could not be counted:", err)
			return
		}

		if f.Keepers.OutlivesRules {
			fmt.Fprintln(s.Err, "the file outlives its rules: movers keep its last good copy until you delete the file or set a tombstone")
		}
		for _, rule := range f.Keepers.Rules {
			if rule.ID == "" {
				hidden++
			}
		}
	}
	if hidden > 0 {
		fmt.Fprintf(s.Err, "rules that lock the file, and that this account may not see: %d; an administrator can list them\n", hidden)
	}
}

// explainedRules is the maximum number of stuck rules for which a list queries the detailed reason.
const explainedRules = 100

// stuckReasons returns a function that gives the reason why a rule is stuck: the error of its last transfer
// attempt, or else the explanation that it requests from the server. The function returns "" for a rule that is not
// stuck.
func stuckReasons(ctx context.Context, api *client.Client) func(*client.Rule) string {
	left := explainedRules
	return func(r *client.Rule) string {
		if r.State != "STUCK" {
			return ""
		}
		failed := cli.TextOrEmpty(r.Error)
		namesCause := failed != "" && failed != command.NoSource
		if namesCause || left == 0 {
			return failed
		}
		left--
		if why, err := api.WhyStuck(ctx, r.ID, 1); err == nil && len(why) > 0 {
			return why[0].Reason
		}
		return cli.TextOrEmpty(r.Error)
	}
}

// rulesAt keeps only the rules whose RSE expression shares an RSE with expression. It resolves each
// distinct expression once.
func rulesAt(ctx context.Context, api *client.Client, rules iter.Seq2[client.Rule, error], expression string) (iter.Seq2[client.Rule, error], error) {
	wanted, err := cli.RSEsOf(ctx, api, expression)
	if err != nil {
		return nil, err
	}
	possible := map[string]bool{}
	return func(yield func(client.Rule, error) bool) {
		for r, err := range rules {
			at, known := possible[r.RSEExpression]
			if err == nil && !known {
				var all []string
				// ErrInvalid means that the rule's expression matches no RSE any more.
				if all, err = cli.RSEsOf(ctx, api, r.RSEExpression); errors.Is(err, client.ErrInvalid) {
					err = nil
				}
				at = slices.ContainsFunc(all, func(rse string) bool { return slices.Contains(wanted, rse) })
				possible[r.RSEExpression] = at
			}
			if (err != nil || at) && !yield(r, err) || err != nil {
				return
			}
		}
	}, nil
}

type ruleShowCmd struct {
	ruleViewer `embed:""`
	cli.Format `embed:""`
}

// Run shows the rule.
func (c *ruleShowCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.showRule(ctx, s, func(api *client.Client, id string) error {
		r, err := api.GetRule(ctx, id)
		if err != nil {
			return err
		}
		var why []client.StuckCopy
		if r.State == "STUCK" && !c.ForPrograms() {
			if why, err = api.WhyStuck(ctx, r.ID, shownStuck); err != nil {
				return err
			}
		}
		if len(why) > 0 && cli.TextOrEmpty(r.Error) == command.NoSource {
			r.Error = &why[0].Reason
		}
		var waiting []string
		if r.LocksReplicating > 0 && !c.ForPrograms() {
			if waiting, err = api.RuleObstacles(ctx, r.ID); err != nil {
				return err
			}
		}
		locks := fmt.Sprintf("%d OK, %d replicating, %d stuck", r.LocksOK, r.LocksReplicating, r.LocksStuck)
		err = cli.PrintItem(s, &c.Format, r,
			cli.NewField("id", r.ID), cli.NewField("account", r.Account), cli.NewField("did", r.Scope+":"+r.Name),
			cli.NewField("state", r.State), cli.NewField("error", cli.TextOrEmpty(r.Error)), cli.NewField("waits", strings.Join(waiting, "; ")),
			cli.NewField("locks", locks),
			cli.NewField("copies", strconv.Itoa(r.Copies)), cli.NewField("rses", r.RSEExpression), cli.NewField("grouping", r.Grouping),
			cli.NewField("activity", r.Activity), cli.NewField("comment", cli.TextOrEmpty(r.Comment)), cli.NewField("locked", cli.YesNo(r.Locked)),
			cli.NewField("expires", cli.Moment(r.ExpiresAt)), cli.NewField("moves to", cli.TextOrEmpty(r.ChildID)))
		for _, stuck := range why {
			fmt.Fprintf(s.Out, "\n%s\n  is missing at %s since %s\n  %s\n  %s\n",
				cli.EscapeControls(stuck.Scope+":"+stuck.Name), stuck.RSE, cli.Moment(&stuck.Since), cli.EscapeControls(stuck.Reason), cli.EscapeControls(stuck.Help))
		}
		return err
	})
}

// shownStuck is the maximum number of stuck copies that the description of a rule explains.
const shownStuck = 3

type ruleLocksCmd struct {
	ruleViewer `embed:""`
	cli.Format `embed:""`
	State      cli.Upper `env:"-" placeholder:"STATE" enum:"OK,REPLICATING,STUCK," default:"" help:"Only locks in this state: OK, REPLICATING or STUCK."`
	Limit      int       `env:"-" help:"Maximum number of lines." placeholder:"N"`
}

// Run lists the replica locks of a rule, each with its file, RSE and state.
func (l *ruleLocksCmd) Run(ctx context.Context, s *cli.Streams) error {
	return l.showRule(ctx, s, func(api *client.Client, id string) error {
		inState := cli.FilterItems(api.LocksOf(ctx, id), func(k *client.Lock) bool { return l.State == "" || k.State == string(l.State) })
		return cli.PrintList(s, &l.Format, cli.AtMost(inState, l.Limit),
			cli.Col("FILE", func(k *client.Lock) string { return k.Scope + ":" + k.Name }),
			cli.Col("RSE", func(k *client.Lock) string { return k.RSE }),
			cli.Col("STATE", func(k *client.Lock) string { return k.State }),
		)
	})
}
