package cataloguecmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// replicaRestoreCmd undoes deletions of replicas. It reads them from the change feed (deletionHistory), compares them
// with the catalogue (restorePlan), and registers and attaches the missing ones (restorer). It keeps no state, so a
// second run completes an interrupted one.
type replicaRestoreCmd struct {
	cli.Caller `embed:""`
	cli.Format `embed:""`
	Since      pastTime      `required:"" env:"-" help:"Undo the deletions since this time, such as 2026-01-31T06:00:00Z, or within this duration, such as 2h." placeholder:"TIME"`
	By         string        `env:"-" help:"Only replicas that this account has deleted." placeholder:"ACCOUNT" predictor:"account"`
	Scope      string        `env:"-" help:"Only files in this scope."`
	RSE        string        `name:"rse" env:"-" help:"Only replicas at the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
	Yes        bool          `env:"-" help:"Do not ask. Without this flag and without a terminal, the command only lists the replicas."`
	Files      []cli.DIDName `arg:"" optional:"" name:"scope:name" help:"Only these files. A * at the end matches any text."`
}

// Run lists the replicas that it would restore, and restores them after a confirmation.
func (c *replicaRestoreCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		me, err := api.Whoami(ctx)
		if err != nil {
			return err
		}
		history, err := c.newHistory(ctx, api)
		if err != nil {
			return err
		}

		plan, err := planRestore(ctx, api, history)
		if err != nil {
			return err
		}
		if err := c.refuseAmbiguous(history); err != nil {
			return err
		}
		if err := c.show(s, plan, &me); err != nil {
			return err
		}
		if plan.selected == 0 {
			return cli.WithCode(cli.ExitNotFound, errors.New("no plain deletion of a replica matches the selection"))
		}

		shown := plan.problems
		if plan.hasWork() && !c.Yes {
			if err := cli.Confirm(ctx, s, "Are the stored files still there?", "nothing was restored", "restore these replicas"); err != nil {
				return err
			}
			// The catalogue may have changed while the question was open.
			if plan, err = planRestore(ctx, api, history); err != nil {
				return err
			}
		}

		r := restorer{api: api, plan: plan, problems: slices.Clone(plan.problems)}
		err = r.run(ctx)
		printProblems(s, r.problems, shown)
		if err != nil {
			return fmt.Errorf("the restore is incomplete, so run the command again: %w", cli.ExplainError(err))
		}
		return c.conclude(s, &r)
	})
}

// newHistory returns an empty history for the selected deletions.
func (c *replicaRestoreCmd) newHistory(ctx context.Context, api *client.Client) (*deletionHistory, error) {
	h := newDeletionHistory(time.Time(c.Since), c.selects)
	if c.RSE == "" {
		return h, nil
	}

	h.rses = map[string]bool{}
	for rse, err := range cli.ExplainExpressionErrors(api.ListRSEs(ctx, c.RSE), c.RSE) {
		if err != nil {
			return nil, err
		}
		h.rses[rse.RSE] = true
	}
	return h, nil
}

// selects reports whether the deletion of a replica matches the account, the scope and the names.
func (c *replicaRestoreCmd) selects(e *client.Change) bool {
	if (c.By != "" && e.Account != c.By) || (c.Scope != "" && e.Scope != c.Scope) {
		return false
	}

	return len(c.Files) == 0 || slices.ContainsFunc(c.Files, func(file cli.DIDName) bool {
		prefix, isPattern := strings.CutSuffix(file.Name, "*")
		return e.Scope == file.Scope && (e.Name == file.Name || (isPattern && strings.HasPrefix(e.Name, prefix)))
	})
}

// refuseAmbiguous returns an error if an argument is the exact name of a deleted file, and has also selected another
// file as a pattern. Such a name can come from xargs, and the other file's stored copy may be gone.
func (c *replicaRestoreCmd) refuseAmbiguous(h *deletionHistory) error {
	for _, file := range c.Files {
		prefix, isPattern := strings.CutSuffix(file.Name, "*")
		if !isPattern || h.files[client.DIDName(file)] == nil {
			continue
		}

		for _, other := range h.inOrder {
			matches := other.name.Scope == file.Scope && strings.HasPrefix(other.name.Name, prefix)
			if matches && !slices.Contains(c.Files, cli.DIDName(other.name)) {
				return cli.WithCode(cli.ExitUsage, fmt.Errorf("%q is the name of a file, and as a pattern it also selects %q; nothing was restored: "+
					"give %q for the names that begin with it, or name the other files too", file, cli.DIDName(other.name), file.String()+"*"))
			}
		}
	}
	return nil
}

// restoreRow is a replica that the command would restore.
type restoreRow struct {
	client.DIDName
	RSE       string    `json:"rse"`
	State     string    `json:"state"`
	DeletedAt time.Time `json:"deleted_at"`
	DeletedBy string    `json:"deleted_by"`
}

// show prints the replicas of a plan, and everything else that the user must know before the confirmation.
func (c *replicaRestoreCmd) show(s *cli.Streams, p *restorePlan, me *client.Account) error {
	rows := make([]restoreRow, len(p.replicas))
	for i, r := range p.replicas {
		rows[i] = restoreRow{r.file.name, r.site.name, r.state, r.time, r.account}
	}
	c.IfEmpty("no replica to restore")
	err := cli.PrintList(s, &c.Format, cli.Each(rows),
		cli.Col("NAME", func(r *restoreRow) string { return cli.DIDName(r.DIDName).String() }),
		cli.Col("RSE", func(r *restoreRow) string { return r.RSE }),
		cli.Col("STATE", func(r *restoreRow) string { return r.State }),
		cli.Col("DELETED", func(r *restoreRow) string { return r.DeletedAt.Local().Format(time.DateTime) }),
		cli.Col("BY", func(r *restoreRow) string { return r.DeletedBy }),
	)
	if err != nil {
		return err
	}

	printProblems(s, p.problems, nil)
	for _, note := range restoreNotes(p, me) {
		fmt.Fprintln(s.Err, cli.EscapeControls(note))
	}
	return nil
}

func restoreNotes(p *restorePlan, me *client.Account) (notes []string) {
	add := func(count int, noun, format string, args ...any) {
		if count > 0 {
			notes = append(notes, fmt.Sprintf(format, append([]any{english.Plural(count, noun, "")}, args...)...))
		}
	}

	add(p.unstored, "replica", "skipping %s whose stored file was deleted, moved or replaced; look for the content with: dapple trash list")
	add(p.deletedAgain, "replica", "skipping %s with a later deletion that is not selected")
	add(p.present, "replica", "skipping %s that the catalogue has again")
	add(p.registeredAgain, "file", "keeping the present metadata of %s that the catalogue has again")

	for _, owner := range slices.Sorted(maps.Keys(p.owners)) {
		if owner != me.Account {
			add(p.owners[owner], "file", "%s of %s will belong to %s; to keep the owner, run the command as %[2]s, but only an admin's restore keeps created_at", owner, me.Account)
		}
	}
	for _, d := range p.datasets {
		if !d.isDeleted {
			add(len(d.files), "file", "attaching %s to %s", cli.DIDName(d.name))
		}
	}
	if me.Type == client.AccountConfined && len(p.owners) > 0 {
		notes = append(notes, "your account is confined: if datasets of scopes that it cannot read had these files, an admin must run the command too")
	}

	add(len(p.replicas), "replica", "registering %s, without lifetimes and tombstones that have passed. Like any registration, this does not look at the storage")
	return notes
}

// printProblems prints the problems that are not among those already shown.
func printProblems(s *cli.Streams, problems, shown []restoreProblem) {
	isShown := map[restoreProblem]bool{}
	for _, p := range shown {
		isShown[p] = true
	}

	for _, p := range problems {
		if !isShown[p] {
			fmt.Fprintln(s.Err, cli.EscapeControls("not restored: "+p.item+": "+p.reason))
		}
	}
}

// conclude reports the result, and fails if anything is left.
func (c *replicaRestoreCmd) conclude(s *cli.Streams, r *restorer) error {
	done := "restored " + english.Plural(r.registered, "replica", "") + " and " + english.Plural(r.attached, "attachment", "")
	if len(r.problems) == 0 {
		fmt.Fprintln(s.Err, done)
		return nil
	}

	message := done + ", but the restore is incomplete: see the lines above"
	if !slices.ContainsFunc(r.problems, func(p restoreProblem) bool { return p.isDenied }) {
		return cli.WithCode(cli.ExitConflict, errors.New(message))
	}
	return cli.WithCode(cli.ExitDenied, errors.New(message+". An admin can restore what you may not: "+c.commandLine()))
}

// commandLine returns a command that selects the same deletions at a later time.
func (c *replicaRestoreCmd) commandLine() string {
	var words []string
	for _, flag := range [][2]string{{"--by", c.By}, {"--scope", c.Scope}, {"--rse", c.RSE}} {
		if flag[1] != "" {
			words = append(words, flag[:]...)
		}
	}
	for _, file := range c.Files {
		words = append(words, file.String())
	}

	return shell.Command("dapple replica restore --since %s %s", time.Time(c.Since).UTC().Format(time.RFC3339Nano), words)
}
