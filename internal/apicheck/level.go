// Package apicheck has the two checks that commands and tools share as callers of the API: whether a cluster is new
// enough for them, and whether an error is a final refusal.
package apicheck

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
)

// The oldest cluster that commands and tools work with is one of the previous release, at that release's level.
const (
	// MinLevel is the feature level of the previous release.
	MinLevel = 20
	// minRelease is the first release that has MinLevel.
	minRelease = "0.13.0"
)

// RequireLevel returns nil only if the cluster says that it has MinLevel or a higher level. An older node ignores the
// parameters that it does not know, so it could delete a file that a request tells it to keep.
//
// If the server responds, but not with such a level, the error matches client.ErrNeedsUpgrade and says what to do.
// Other errors are those of the client. Every account may ask, and a node responds even if it knows no leader.
func RequireLevel(ctx context.Context, api *client.Client) error {
	// The level never falls, so a node's own state is enough to accept it.
	err := askLevel(ctx, api.Reading(client.Reads{Level: client.Local}))

	// But a node that lags may not know of a raise yet, or of the key behind a valid token. After a wrong password, the
	// client has no token.
	isTokenRefused := errors.Is(err, client.ErrUnauthenticated) && api.Token() != ""
	if isTokenRefused || errors.Is(err, client.ErrNeedsUpgrade) {
		return askLevel(ctx, api)
	}
	return err
}

// askLevel is RequireLevel at the consistency level of api.
func askLevel(ctx context.Context, api *client.Client) error {
	var response struct {
		Level *uint64 `json:"feature_level"`
	}
	err := api.Call(ctx, http.MethodGet, []string{"cluster", "feature-level"}, nil, &response)

	switch {
	case errors.Is(err, client.ErrNotFound):
		return tooOld(fmt.Sprintf("%s tells no feature level (%v), so it is an old node or not Dapple", api.Node(), err))
	case err != nil:
		return err
	case response.Level == nil:
		return tooOld(fmt.Sprintf("%s tells no feature level, so it is an old node or not Dapple", api.Node()))
	case *response.Level < MinLevel:
		return tooOld(fmt.Sprintf("the cluster has feature level %d", *response.Level))
	}
	return nil
}

// tooOld returns the error for a cluster that has not shown MinLevel. finding says what it has shown.
func tooOld(finding string) error {
	return fmt.Errorf("%s, but this program needs level %d (release %s): %w, or use the dapple program of the cluster's own release; "+
		"if the nodes are upgraded, 'dapple health' says why the level has not risen yet; see docs/operate/upgrading.md",
		finding, MinLevel, minRelease, client.ErrNeedsUpgrade)
}
