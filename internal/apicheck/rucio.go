package apicheck

import (
	"context"
	"errors"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
)

// IsRucio reports whether the server lacks the route of the feature level, and does not name itself as a Dapple node.
// It returns false after any other error, and for a node that is too old for that route.
func IsRucio(ctx context.Context, api *client.Client) bool {
	err := api.Call(ctx, http.MethodGet, []string{"cluster", "feature-level"}, nil, nil)
	response, ok := errors.AsType[*client.Error](err)
	return ok && response.Status == http.StatusNotFound && response.Node == ""
}
