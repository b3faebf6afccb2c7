package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

type ruleAddCmd struct {
	Session     `embed:""`
	Owner       string   `env:"-" help:"Account whose rule it is, and whose limits it uses; by default yours." placeholder:"ACCOUNT" predictor:"account"`
	Lifetime    Duration `env:"-" help:"How long to keep the copies; by default until the rule is deleted." placeholder:"30d"`
	Grouping    upper    `env:"-" placeholder:"GROUPING" enum:"ALL,DATASET,NONE," default:"" help:"What must be together at the same RSEs: ALL, DATASET or NONE."`
	Activity    string   `env:"-" help:"What the copies are for; it decides on their priority." placeholder:"NAME"`
	Comment     string   `env:"-" help:"Why the rule is needed." placeholder:"TEXT"`
	AskApproval bool     `env:"-" help:"Let the rule wait until an admin approves it."`
	Notify      upper    `env:"-" placeholder:"Y" enum:"Y,C,P,N," default:"" help:"Tell the owner when all copies are there: Y, or C for once the dataset is closed too."`
	DID         didName  `arg:"" name:"scope:name" help:"The file, dataset or container."`
	Copies      copies   `arg:"" help:"Number of copies of each file."`
	Expression  string   `arg:"" help:"RSE expression of where the copies may be." predictor:"rse"`
}

// Run adds the rule and prints its id.
func (a *ruleAddCmd) Run(ctx context.Context, s *Streams) error {
	return a.Do(s, func(api *client.Client) error {
		ids, err := api.AddRules(ctx, []client.DIDName{client.DIDName(a.DID)}, client.NewRule{
			Copies: int(a.Copies), RSEExpression: a.Expression, Account: a.Owner, Lifetime: time.Duration(a.Lifetime), Grouping: string(a.Grouping),
			Activity: a.Activity, Comment: a.Comment, AskApproval: a.AskApproval, Notify: string(a.Notify),
		})
		for _, id := range ids {
			fmt.Fprintln(s.Out, id)
		}
		if err != nil || !isTerminal(s.Err) {
			return a.explain(ctx, api, err)
		}
		for _, id := range ids {
			if made, err := api.GetRule(ctx, id); err == nil {
				_ = s.done(nil, "added the rule: %d files in place, %d to copy", made.LocksOK, made.LocksReplicating+made.LocksStuck)
			}
		}
		return nil
	})
}

type ruleUpdateCmd struct {
	ruleSession `embed:""`
	Lifetime    *Duration `env:"-" xor:"end" help:"How long to keep the copies from now on." placeholder:"30d"`
	Endless     bool      `env:"-" xor:"end" help:"Keep the copies until the rule is deleted."`
	Comment     *string   `env:"-" help:"Why the rule is needed." placeholder:"TEXT"`
	Locked      *bool     `env:"-" negatable:"" help:"Protect the rule from being deleted."`
	Retry       bool      `env:"-" help:"Try the copies of a stuck rule again now."`
}

// Run changes what the flags name.
func (u *ruleUpdateCmd) Run(ctx context.Context, s *Streams) error {
	update := client.RuleUpdate{Lifetime: (*time.Duration)(u.Lifetime), Endless: u.Endless, Comment: u.Comment, Locked: u.Locked, Boost: u.Retry}
	if update == (client.RuleUpdate{}) {
		return usageError("nothing to change: give --lifetime, --endless, --comment, --locked or --retry")
	}
	return u.doRule(ctx, s, func(api *client.Client, id string) error {
		return s.done(api.UpdateRule(ctx, id, update), "changed the rule %s", u.ID)
	})
}

type ruleMoveCmd struct {
	Result      `embed:""`
	ruleSession `embed:""`
	Expression  string `arg:"" help:"RSE expression of where the copies are to be." predictor:"rse"`
}

// Run prints the id of the rule that replaces the old one once its copies are there.
func (m *ruleMoveCmd) Run(ctx context.Context, s *Streams) error {
	s = m.Text(s)
	return m.doRule(ctx, s, func(api *client.Client, id string) error {
		successor, err := api.MoveRule(ctx, id, m.Expression)
		if err == nil {
			fmt.Fprintln(s.Out, successor)
		}
		return m.Print(noRSEMatches(err, m.Expression), map[string]any{"id": successor})
	})
}

type ruleApproveCmd struct {
	ruleSession `embed:""`
}

// Run approves it.
func (a *ruleApproveCmd) Run(ctx context.Context, s *Streams) error {
	return a.doRule(ctx, s, func(api *client.Client, id string) error {
		return s.done(api.JudgeRule(ctx, id, true, ""), "approved the rule %s", a.ID)
	})
}

type ruleDenyCmd struct {
	ruleSession `embed:""`
	Reason      string `env:"-" help:"Why; the rule's history keeps it." placeholder:"TEXT"`
}

// Run denies it.
func (d *ruleDenyCmd) Run(ctx context.Context, s *Streams) error {
	return d.doRule(ctx, s, func(api *client.Client, id string) error {
		return s.done(api.JudgeRule(ctx, id, false, d.Reason), "denied the rule %s", d.ID)
	})
}

type ruleDeleteCmd struct {
	ruleSession `embed:""`
	Purge       bool `env:"-" help:"Let replicas that no other rule locks be deleted at once."`
}

// Run deletes it, and says when it ends. Programs read the output, so that is no part of it.
func (d *ruleDeleteCmd) Run(ctx context.Context, s *Streams) error {
	return d.doRule(ctx, s, func(api *client.Client, id string) error {
		err := api.DeleteRule(ctx, id, d.Purge)
		if err == nil {
			fmt.Fprintf(s.Err, "the rule ends within the hour, and works until then. To end it now: dapple rule update %s --lifetime 1s\n", d.ID)
		}
		return err
	})
}
