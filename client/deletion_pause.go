package client

import (
	"context"
	"net/http"
)

// PauseAdvice tells a person that deletions are paused, and when and how to resume them.
const PauseAdvice = "deletions are paused, and so are repairs; a restored cluster must stay paused while its original runs, because both share the storage; " +
	"otherwise, once the catalogue agrees with the storage, run: dapple cluster setting --reset pause-deletions"

// DeletionsPaused reports whether the cluster gives movers nothing to delete, replace or purge, as after a
// restore or a recovery. It returns false with an error if the settings cannot be read.
func (c *Client) DeletionsPaused(ctx context.Context) (bool, error) {
	var settings map[string]string
	err := c.callJSON(ctx, request{method: http.MethodGet, path: "/cluster/settings"}, &settings)
	return settings["pause-deletions"] == "true", err
}
