package operate

import (
	"context"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// confirmTimeCmd confirms the clock of a single voter after it has jumped, so that the node accepts
// writes again.
type confirmTimeCmd struct {
	cli.Result `embed:""`
	cli.Caller `embed:""`
	Time       time.Time `help:"The present time, such as 2026-03-01T09:12:00Z; by default, the clock of this host. The node's clock must agree within a minute." placeholder:"TIME"`
}

// Run tells the node the correct time, by default that of this host, so that the node accepts writes again after a
// jump of its clock. It prints the confirmed time.
func (c *confirmTimeCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = c.Text(s)
	return c.DoAtAnyLevel(s, func(api *client.Client) error {
		now := c.Time
		if now.IsZero() {
			now = time.Now()
		}
		if err := api.ConfirmTime(ctx, now); err != nil {
			return err
		}
		_, err := fmt.Fprintf(s.Out, "confirmed: the time is %s\n", now.UTC().Format(time.RFC3339))
		return c.Print(err, map[string]any{"time": now.UTC()})
	})
}
