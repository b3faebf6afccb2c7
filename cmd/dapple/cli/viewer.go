package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
)

// Viewer is the Caller of a command that shows or exports data. Only such a command can be told to read old data.
type Viewer struct {
	Caller      `embed:""`
	Consistency client.Level `env:"-" default:"linearizable" enum:"linearizable,local" rare:"" help:"linearizable sees every acknowledged write. local reads the node's own data, which may be old, and needs no majority." placeholder:"LEVEL"`
}

// ReadsOldData reports whether the user has asked for data that may be old.
func (v *Viewer) ReadsOldData() bool { return v.Consistency == client.Local }

// View is like Do, but reads at the level of --consistency. work must change nothing because of what it reads.
func (v *Viewer) View(ctx context.Context, s *Streams, work func(*client.Client) error) error {
	return v.ViewAtAnyLevel(s, func(api *client.Client) error {
		if err := apicheck.RequireLevel(ctx, api); err != nil {
			return err
		}
		return work(api)
	})
}

// ViewAtAnyLevel is View without the check of the feature level.
func (v *Viewer) ViewAtAnyLevel(s *Streams, work func(*client.Client) error) error {
	err := v.DoAtAnyLevel(s, func(api *client.Client) error {
		if v.ReadsOldData() {
			return work(api.Reading(client.Reads{Level: client.Local}))
		}
		return work(Fresh(api))
	})

	if !v.ReadsOldData() && isRefusedForNow(err) {
		return fmt.Errorf("%w; to use the node's data although it may be old, add --consistency local", err)
	}
	return err
}

// ViewOrChange is View for a command whose arguments decide whether it shows or changes. A change uses Do.
func (v *Viewer) ViewOrChange(ctx context.Context, s *Streams, changes bool, work func(*client.Client) error) error {
	if !changes {
		return v.View(ctx, s, work)
	}
	if v.ReadsOldData() {
		return ErrChangeByOldData
	}
	return v.Do(ctx, s, work)
}

// ErrChangeByOldData refuses --consistency local together with arguments that change something.
var ErrChangeByOldData = UsageError("a change must not rest on old data: leave out --consistency local")

// isRefusedForNow reports whether a node has responded with a 503 that can pass.
func isRefusedForNow(err error) bool {
	answered, ok := errors.AsType[*client.Error](err)
	return ok && answered.Status == http.StatusServiceUnavailable && answered.Node != "" && answered.RetryAfter > 0
}
