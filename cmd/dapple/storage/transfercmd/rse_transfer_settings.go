package transfercmd

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// Distance is the command dapple rse distance.
type Distance struct {
	cli.Viewer  `embed:""`
	cli.Format  `embed:""`
	Both        bool   `env:"-" help:"Also change the distance in the opposite direction."`
	Delete      bool   `env:"-" help:"Delete the distance."`
	Source      string `arg:"" help:"Source RSE." predictor:"rse"`
	Destination string `arg:"" optional:"" help:"Destination RSE. Without it, the command shows all distances from the source." predictor:"rse"`
	Distance    *uint  `arg:"" optional:"" help:"The new distance; without it, the distance is shown."`
}

// Run shows distances, or changes one.
func (d *Distance) Run(ctx context.Context, s *cli.Streams) error {
	changes := d.Delete || d.Distance != nil
	switch {
	case d.Delete && (d.Destination == "" || d.Distance != nil):
		return cli.UsageError("--delete needs the source and the destination, and no distance")
	case d.Both && !changes:
		return cli.UsageError("--both changes the way back too: give a distance or --delete")
	}
	return d.ViewOrChange(ctx, s, changes, func(api *client.Client) error {
		if !changes {
			return cli.PrintList(s, &d.Format, d.listDistances(ctx, api),
				cli.Col("FROM", func(d *client.Distance) string { return d.Source }),
				cli.Col("TO", func(d *client.Distance) string { return d.Destination }),
				cli.Col("DISTANCE", func(d *client.Distance) string { return strconv.Itoa(d.Distance) }),
			)
		}
		err := d.changeDistance(ctx, api, d.Source, d.Destination)
		if err == nil && d.Both {
			err = d.changeDistance(ctx, api, d.Destination, d.Source)
		}
		return s.ConfirmSuccess(err, "changed the distance from %s to %s", d.Source, d.Destination)
	})
}

func (d *Distance) changeDistance(ctx context.Context, api *client.Client, source, destination string) error {
	if d.Delete {
		return api.DeleteDistance(ctx, source, destination)
	}
	return api.SetDistance(ctx, client.Distance{Source: source, Destination: destination, Distance: int(*d.Distance)})
}

// listDistances yields the distances that are set. The API returns one distance per request.
func (d *Distance) listDistances(ctx context.Context, api *client.Client) iter.Seq2[client.Distance, error] {
	destinations := cli.Each([]client.RSE{{RSE: d.Destination}})
	if d.Destination == "" {
		destinations = api.ListRSEs(ctx, "")
	}
	return func(yield func(client.Distance, error) bool) {
		for to, err := range destinations {
			var distance client.Distance
			known := false
			if err == nil {
				distance, known, err = api.GetDistance(ctx, d.Source, to.RSE)
			}
			if (err != nil || known) && !yield(distance, err) || err != nil {
				return
			}
		}
	}
}

// Limits is the command dapple rse transfers.
type Limits struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Max        *int64        `env:"-" help:"Maximum number of concurrent copies at each of these RSEs, or on each link. --max=-1 means unlimited." placeholder:"COPIES"`
	Speed      *cli.ByteSize `env:"-" help:"Maximum average speed in bytes per second, such as 200MB. 0 means unlimited." placeholder:"BYTES"`
	Activity   string        `env:"-" help:"Limit only the copies of this activity."`
	From       bool          `env:"-" help:"Limit copies from these RSEs; by default, copies to them are limited."`
	Source     string        `env:"-" help:"Limit each link separately. A link leads from one RSE of this expression to one RSE of the argument." placeholder:"EXPRESSION" predictor:"rse"`
	Delete     bool          `env:"-" help:"Delete the limit."`
	Expression string        `arg:"" optional:"" help:"RSE expression of the RSEs to limit. Without it, the command shows all limits." predictor:"rse"`
}

// Run shows the limits on transfers to or from RSEs, or changes one.
func (t *Limits) Run(ctx context.Context, s *cli.Streams) error {
	sets := t.Max != nil || t.Speed != nil
	changes := sets || t.Delete
	switch {
	case t.Delete && sets:
		return cli.UsageError("--delete deletes the limit: leave out --max and --speed")
	case t.Expression == "" && changes:
		return cli.UsageError("name the RSEs of the limit")
	case t.From && t.Source != "":
		return cli.UsageError("--source limits the copies from there to the RSEs of the limit: leave out --from")
	}
	limit := client.TransferLimit{RSEExpression: t.Expression, SourceRSEExpression: t.Source, Activity: t.Activity, MaxTransfers: t.Max, BytesPerSecond: (*uint64)(t.Speed)}
	if t.From {
		limit.Direction = "SOURCE"
	}
	return t.ViewOrChange(ctx, s, changes, func(api *client.Client) error {
		switch {
		case t.Delete:
			return s.ConfirmSuccess(api.DeleteTransferLimit(ctx, limit), "deleted the limit of %s", t.Expression)
		case sets:
			speed := ""
			if t.Speed != nil && *t.Speed > 0 {
				speed = ": " + t.Speed.String() + " per second"
			}
			return s.ConfirmSuccess(api.SetTransferLimit(ctx, limit), "set the limit of %s%s", t.Expression, speed)
		}
		return cli.PrintList(s, &t.Format, t.listLimits(ctx, api),
			cli.Col("RSES", func(l *client.TransferLimit) string {
				if l.SourceRSEExpression != "" {
					return l.SourceRSEExpression + " to " + l.RSEExpression
				}
				return l.RSEExpression
			}),
			cli.Col("DIRECTION", func(l *client.TransferLimit) string {
				if l.SourceRSEExpression != "" {
					return "LINK"
				}
				return l.Direction
			}),
			cli.Col("ACTIVITY", func(l *client.TransferLimit) string {
				if l.Activity == "all_activities" {
					return "all"
				}
				return l.Activity
			}),
			cli.Col("MAX", func(l *client.TransferLimit) string {
				if l.MaxTransfers == nil {
					return "any"
				}
				return strconv.FormatInt(*l.MaxTransfers, 10)
			}),
			cli.Col("SPEED", func(l *client.TransferLimit) string {
				if l.BytesPerSecond == nil || *l.BytesPerSecond == 0 {
					return "any"
				}
				return humanize.Bytes(*l.BytesPerSecond) + "/s"
			}),
			cli.Col("RUNNING", func(l *client.TransferLimit) string { return strconv.FormatUint(l.Transfers, 10) }),
			cli.Col("WAITING", func(l *client.TransferLimit) string { return strconv.FormatUint(l.Waitings, 10) }),
		)
	})
}

// listLimits yields the transfer limits that match the arguments and flags.
func (t *Limits) listLimits(ctx context.Context, api *client.Client) iter.Seq2[client.TransferLimit, error] {
	return func(yield func(client.TransferLimit, error) bool) {
		for l, err := range api.ListTransferLimits(ctx) {
			named := (t.Expression == "" || l.RSEExpression == t.Expression) && (t.Activity == "" || l.Activity == t.Activity) &&
				(!t.From || l.Direction == "SOURCE") && (t.Source == "" || l.SourceRSEExpression == t.Source)
			if (err != nil || named) && !yield(l, err) {
				return
			}
		}
	}
}

// Shares is the command dapple rse shares.
type Shares struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Delete     []string      `env:"-" help:"Activities whose share to delete." placeholder:"ACTIVITY"`
	Set        []cli.Setting `arg:"" optional:"" name:"activity=share" help:"Shares to set, from 1 to 1000, such as Production=60. If you give neither this nor --delete, the command shows the shares."`
}

type activityShare struct {
	Activity string `json:"activity"`
	Share    string `json:"share"`
}

// Run changes or shows the share of transfers that each activity gets.
func (a *Shares) Run(ctx context.Context, s *cli.Streams) error {
	return a.ViewOrChange(ctx, s, len(a.Set)+len(a.Delete) > 0, func(api *client.Client) error {
		for _, share := range a.Set {
			if err := api.SetActivityShare(ctx, share.Key, fmt.Sprint(share.Value)); err != nil {
				return err
			}
		}
		for _, activity := range a.Delete {
			if err := api.SetActivityShare(ctx, activity, ""); err != nil {
				return err
			}
		}
		if len(a.Set)+len(a.Delete) > 0 {
			return s.ConfirmSuccess(nil, "changed the shares")
		}
		known, err := api.ActivityShares(ctx)
		if err != nil {
			return err
		}
		var shares []activityShare
		for _, activity := range slices.Sorted(maps.Keys(known)) {
			shares = append(shares, activityShare{activity, known[activity]})
		}
		return cli.PrintList(s, &a.Format, cli.Each(shares),
			cli.Col("ACTIVITY", func(a *activityShare) string { return a.Activity }),
			cli.Col("SHARE", func(a *activityShare) string { return a.Share }),
		)
	})
}
