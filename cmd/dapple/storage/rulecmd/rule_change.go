package rulecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

type ruleAddCmd struct {
	cli.Caller  `embed:""`
	Owner       string       `env:"-" help:"Account that owns the rule, and whose quota the rule uses; by default yours." placeholder:"ACCOUNT" predictor:"account"`
	Lifetime    cli.Duration `env:"-" help:"How long to keep the copies; by default until the rule is deleted." placeholder:"30d"`
	Grouping    cli.Upper    `env:"-" placeholder:"GROUPING" enum:"ALL,DATASET,NONE," default:"" help:"Which files must stay together at the same RSEs: ALL, those of each DATASET, or NONE."`
	Activity    string       `env:"-" help:"The purpose of the copies. Movers share their transfers between activities." placeholder:"NAME"`
	Comment     string       `env:"-" help:"Why the rule is needed." placeholder:"TEXT"`
	AskApproval bool         `env:"-" help:"Let the rule wait until an admin approves it."`
	Notify      cli.Upper    `env:"-" placeholder:"Y" enum:"Y,C,P,N," default:"" help:"Y notifies the owner when all copies exist. C also waits until the dataset is closed. P is like C, and adds a progress message at 100 %. N, the default, does not notify."`
	Wait        bool         `env:"-" help:"Show progress until the copies exist. The command itself makes the copies in your local folders."`
	Waiting     waitFlags    `embed:""`
	DID         cli.DIDName  `arg:"" name:"scope:name" help:"The file, dataset or container."`
	Copies      cli.Copies   `arg:"" help:"Number of copies of each file."`
	Expression  string       `arg:"" help:"RSE expression that selects the RSEs for the copies." predictor:"rse"`
}

// Run adds the rule and prints its id.
func (a *ruleAddCmd) Run(ctx context.Context, s *cli.Streams) error {
	if !a.Wait && len(a.Waiting.Folder) > 0 {
		return cli.UsageError("--folder goes with --wait")
	}
	wait, err := localcopies.Config{}, error(nil)
	if a.Wait {
		if wait, err = a.Waiting.buildConfig(s); err != nil {
			return err
		}
	}
	return a.Do(ctx, s, func(api *client.Client) error {
		rule := client.NewRule{
			Copies: int(a.Copies), RSEExpression: a.Expression, Account: a.Owner, Lifetime: time.Duration(a.Lifetime), Grouping: string(a.Grouping),
			Activity: a.Activity, Comment: a.Comment, AskApproval: a.AskApproval, Notify: string(a.Notify),
		}
		ids, err := api.AddRules(ctx, []client.DIDName{client.DIDName(a.DID)}, rule)
		if a.Wait && errors.Is(err, client.ErrConflict) { // wait for the identical existing rule, so an interrupted command can be rerun
			ids, err = localcopies.SameRule(ctx, api, client.DIDName(a.DID), rule, err)
			if err == nil {
				fmt.Fprintln(s.Err, "the rule exists already")
			}
		}
		if err != nil {
			return a.explainRefusal(ctx, api, err)
		}
		if !a.Waiting.JSON {
			fmt.Fprintln(s.Out, strings.Join(ids, "\n"))
		}
		if a.Wait {
			return a.Waiting.waitForRules(ctx, s, api, wait, ids)
		}
		return a.printRules(ctx, s, api, ids)
	})
}

// printRules prints the new rules as JSON, or a summary of each on a terminal.
func (a *ruleAddCmd) printRules(ctx context.Context, s *cli.Streams, api *client.Client, ids []string) error {
	for _, id := range ids {
		if a.Waiting.JSON {
			made, err := api.GetRule(ctx, id)
			if err == nil {
				err = cli.PrintItem(s, &cli.Format{JSON: true}, made)
			}
			if err != nil {
				return fmt.Errorf("the rule %s was added: %w", id, err)
			}
		} else if cli.IsTerminal(s.Err) {
			if made, err := api.GetRule(ctx, id); err == nil {
				_ = s.ConfirmSuccess(nil, "added the rule: %d files in place, %d to copy", made.LocksOK, made.LocksReplicating+made.LocksStuck)
			}
		}
	}
	return nil
}

// waitFlags has the flags of the commands that wait for rules.
type waitFlags struct {
	JSON    bool               `name:"json" env:"-" help:"Print the rule as JSON."`
	Folder  []string           `env:"-" sep:"none" help:"Local folder to allow for copies, besides those that you named with dapple add or rse add." placeholder:"PATH"`
	Storage storageflags.Flags `embed:"" prefix:"storage-"`
}

func (w *waitFlags) buildConfig(s *cli.Streams) (localcopies.Config, error) {
	web, err := w.Storage.OpenForUser(cli.ReadSecret)
	if err != nil {
		err = cli.WithCode(cli.ExitUsage, err)
	}
	return localcopies.Config{Folders: w.Folder, Web: web, Hosts: w.Storage.Hosts, Err: s.Err}, err
}

func (w *waitFlags) waitForRules(ctx context.Context, s *cli.Streams, api *client.Client, cfg localcopies.Config, ids []string) error {
	cfg.Client = api
	rules, err := localcopies.Wait(ctx, cfg, ids)
	for i := range rules {
		if w.JSON {
			err = cmp.Or(err, cli.PrintItem(s, &cli.Format{JSON: true}, rules[i]))
		} else if err == nil {
			fmt.Fprintf(s.Err, "all %d copies of the rule exist\n", rules[i].LocksOK)
		}
	}
	return err
}

type ruleWaitCmd struct {
	cli.Caller `embed:""`
	Waiting    waitFlags `embed:""`
	Rule       string    `arg:"" help:"Id of the rule or its first digits, or SCOPE:NAME for all rules of a DID." predictor:"rule"`
}

// Run waits until the rules are OK.
func (c *ruleWaitCmd) Run(ctx context.Context, s *cli.Streams) error {
	wait, err := c.Waiting.buildConfig(s)
	if err != nil {
		return err
	}
	return c.Do(ctx, s, func(api *client.Client) (err error) {
		ids := []string{""}
		if scope, name, isDID := strings.Cut(c.Rule, ":"); !isDID {
			ids[0], err = expandRuleID(ctx, api, c.Rule)
		} else if ids, err = localcopies.RulesOf(ctx, api, client.DIDName{Scope: scope, Name: name}); err == nil && len(ids) == 0 {
			err = cli.WithCode(cli.ExitNotFound, fmt.Errorf("%s has no rule: add one with dapple rule add", c.Rule))
		}
		if err != nil {
			return err
		}
		return c.Waiting.waitForRules(ctx, s, api, wait, ids)
	})
}

type ruleUpdateCmd struct {
	ruleCaller `embed:""`
	Lifetime   *cli.Duration `env:"-" xor:"end" help:"How long to keep the copies from now on." placeholder:"30d"`
	Endless    bool          `env:"-" xor:"end" help:"Keep the copies until the rule is deleted."`
	Comment    *string       `env:"-" help:"Why the rule is needed." placeholder:"TEXT"`
	Locked     *bool         `env:"-" negatable:"" help:"Protect the rule from being deleted."`
	Retry      bool          `env:"-" help:"Try the copies of a stuck rule again now."`
}

// Run updates the rule's options that the flags set.
func (u *ruleUpdateCmd) Run(ctx context.Context, s *cli.Streams) error {
	update := client.RuleUpdate{Lifetime: (*time.Duration)(u.Lifetime), Endless: u.Endless, Comment: u.Comment, Locked: u.Locked, Boost: u.Retry}
	if update == (client.RuleUpdate{}) {
		return cli.UsageError("nothing to change: give --lifetime, --endless, --comment, --locked or --retry")
	}
	return u.doRule(ctx, s, func(api *client.Client, id string) error {
		if undoes, err := u.undoesPurge(ctx, api, id); err != nil {
			return err
		} else if undoes {
			update.PurgeReplicas = new(false)
		}
		if u.bringsEnd(ctx, api, id) {
			removal.Host{API: api, Err: s.Err}.WarnOfRuleEnd(ctx, id, false)
		}
		return s.ConfirmSuccess(api.UpdateRule(ctx, id, update), "changed the rule %s", u.ID)
	})
}

// bringsEnd reports whether the update gives a rule its first end, or ends it as soon as `rule delete` would.
func (u *ruleUpdateCmd) bringsEnd(ctx context.Context, api *client.Client, id string) bool {
	if u.Lifetime == nil {
		return false
	}
	r, err := api.GetRule(ctx, id)
	return err != nil || r.ExpiresAt == nil || time.Duration(*u.Lifetime) <= time.Hour
}

// undoesPurge reports whether the update extends the life of a rule that `rule delete --purge` has set to expire
// within an hour.
func (u *ruleUpdateCmd) undoesPurge(ctx context.Context, api *client.Client, id string) (bool, error) {
	if !u.Endless && (u.Lifetime == nil || time.Duration(*u.Lifetime) <= time.Hour) {
		return false, nil
	}
	r, err := api.GetRule(ctx, id)
	if err != nil || !r.PurgeReplicas || r.ExpiresAt == nil {
		return false, err
	}
	end, err := time.Parse(time.RFC1123, *r.ExpiresAt)
	const clockError = 5 * time.Minute
	return time.Until(end) <= time.Hour+clockError, err
}

type ruleMoveCmd struct {
	cli.Result `embed:""`
	ruleCaller `embed:""`
	Expression string `arg:"" help:"RSE expression that selects the destination RSEs." predictor:"rse"`
}

// Run prints the id of the rule that replaces the old one once its copies are there.
func (m *ruleMoveCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = m.Text(s)
	return m.doRule(ctx, s, func(api *client.Client, id string) error {
		from := findRuleRSEs(ctx, api, id) // the rule may be gone right after the move
		successor, err := api.MoveRule(ctx, id, m.Expression)
		if err == nil {
			fmt.Fprintln(s.Out, successor)
			warning, _ := keeping.MoveWarning(ctx, api, from, m.Expression) // the rule has moved, so the command must succeed
			if warning != "" {
				s.PrintWarnings([]string{warning})
			}
		}
		return m.Print(cli.NoRSEMatches(err, m.Expression), map[string]any{"id": successor})
	})
}

// findRuleRSEs returns the RSEs at which a rule has copies, for a warning. It returns none if the request fails.
func findRuleRSEs(ctx context.Context, api *client.Client, id string) (rses []string) {
	neighbours, _ := api.RuleNeighbours(ctx, id)
	for _, n := range neighbours {
		if n.RuleID == id {
			rses = append(rses, n.RSE)
		}
	}
	return rses
}

type ruleApproveCmd struct {
	ruleCaller `embed:""`
}

// Run approves the rule.
func (a *ruleApproveCmd) Run(ctx context.Context, s *cli.Streams) error {
	return a.doRule(ctx, s, func(api *client.Client, id string) error {
		return s.ConfirmSuccess(api.JudgeRule(ctx, id, true, ""), "approved the rule %s", a.ID)
	})
}

type ruleDenyCmd struct {
	ruleCaller `embed:""`
	Reason     string `env:"-" help:"Reason for the denial, which is kept in the rule's history." placeholder:"TEXT"`
}

// Run denies the rule.
func (d *ruleDenyCmd) Run(ctx context.Context, s *cli.Streams) error {
	return d.doRule(ctx, s, func(api *client.Client, id string) error {
		return s.ConfirmSuccess(api.JudgeRule(ctx, id, false, d.Reason), "denied the rule %s", d.ID)
	})
}

type ruleDeleteCmd struct {
	ruleCaller `embed:""`
	Purge      bool `env:"-" help:"Let replicas that no other rule locks be deleted at once."`
}

// Run deletes the rule, and prints when that takes effect. The notice goes to standard error, because
// scripts parse standard output.
func (d *ruleDeleteCmd) Run(ctx context.Context, s *cli.Streams) error {
	return d.doRule(ctx, s, func(api *client.Client, id string) error {
		removal.Host{API: api, Err: s.Err}.WarnOfRuleEnd(ctx, id, d.Purge)
		err := api.DeleteRule(ctx, id, d.Purge)
		if err == nil {
			fmt.Fprintf(s.Err, "the rule ends within the hour, and works until then. To end it now: %s\n",
				shell.Command("dapple rule update %s --lifetime 1s", d.ID))
		}
		return err
	})
}
