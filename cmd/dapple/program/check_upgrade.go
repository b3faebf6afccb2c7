//go:build !windows

package program

import (
	"context"
	"fmt"
	"net/http"
	"strconv"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/catalogue/upgrade"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// checkUpgradeCmd is `dapple cluster check-upgrade`. It lists which data the cluster will start to delete or declare bad
// after an upgrade.
type checkUpgradeCmd struct {
	cli.Caller `embed:""`
	cli.Format `embed:""`
	Folder     string `arg:"" optional:"" name:"data-dir" help:"The data folder of a stopped node. Without it, the command asks a node that already runs this version."`
}

// Run prints the effects that the upgrade will have on stored data. It changes nothing.
func (c *checkUpgradeCmd) Run(ctx context.Context, s *cli.Streams) error {
	read := c.askNodes
	if c.Folder != "" {
		read = func(ctx context.Context, _ *cli.Streams) (upgrade.Plan, error) { return planOfFolder(ctx, c.Folder) }
	}
	plan, err := read(ctx, s)
	if err != nil {
		return err
	}

	defer c.printAdvice(s, plan.ScratchSpace) // below the list
	if !c.ForPrograms() && len(plan.Effects) == 0 {
		_, err := fmt.Fprintln(s.Out, describeEmptyPlan(plan))
		return err
	}
	return cli.PrintList(s, &c.Format, cli.Each(plan.Effects),
		cli.Col("RSE", func(e *upgrade.Effect) string { return e.RSE }),
		cli.Col("SETTING", func(e *upgrade.Effect) string { return e.Setting }),
		cli.Col("FILES", func(e *upgrade.Effect) string { return formatCount(e, e.Files, strconv.FormatUint(e.Files, 10)) }),
		cli.Col("SIZE", func(e *upgrade.Effect) string { return formatCount(e, e.Files, humanize.Bytes(e.Bytes)) }),
		cli.Col("RECORDS", func(e *upgrade.Effect) string { return formatCount(e, e.Records, strconv.FormatUint(e.Records, 10)) }),
		cli.Col("WHAT WILL HAPPEN", func(e *upgrade.Effect) string { return e.Action }),
	)
}

// printAdvice prints the RSEs that probably should not keep last copies. A program gets them on standard error, because it
// takes each item of the list for a danger.
func (c *checkUpgradeCmd) printAdvice(s *cli.Streams, all []upgrade.ScratchSpace) {
	w := s.Out
	if c.ForPrograms() {
		w = s.Err
	}

	for _, scratch := range all {
		fmt.Fprintln(w, "hint:", scratch.Advice)
	}
}

func describeEmptyPlan(plan upgrade.Plan) string {
	if plan.From == plan.To {
		return fmt.Sprintf("The feature level is %d already.", plan.From)
	}
	return fmt.Sprintf("No stored setting starts to delete or declare anything when the feature level rises from %d to %d.", plan.From, plan.To)
}

// formatCount formats a cell of the table that dapple cluster check-upgrade prints. The row e describes a stored
// setting that takes effect with the upgrade, n is the number of files, bytes or records that it affects, and text
// is n already formatted. formatCount appends + if counting stopped at its limit, so that n is a lower bound. It
// returns "" if n is 0 while another count in the row is not.
func formatCount(e *upgrade.Effect, n uint64, text string) string {
	switch {
	case n == 0 && e.Files+e.Records > 0:
		return ""
	case e.AtLeast:
		return text + "+"
	}
	return text
}

// askNodes requests the upgrade plan from the first node that responds.
func (c *checkUpgradeCmd) askNodes(ctx context.Context, s *cli.Streams) (plan upgrade.Plan, err error) {
	cfg, err := c.ClientConfig(s, c.Account)
	if err != nil {
		return plan, err
	}
	api, err := client.New(cfg)
	if err != nil {
		return plan, c.Explain(&cfg, cli.WithCode(cli.ExitUsage, err))
	}
	defer api.Close()
	if err = cli.Fresh(api).Call(ctx, http.MethodGet, []string{"cluster", "upgrade"}, nil, &plan); err != nil {
		return plan, c.Explain(&cfg, err)
	}
	return plan, nil
}
