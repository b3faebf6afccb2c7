package client

import (
	"context"
	"net/http"
	"time"
)

// ModifiedReplica is a replica whose file may have been edited.
type ModifiedReplica struct {
	// DamagedReplica names the replica, and says how its file differs from the catalogue.
	DamagedReplica
	// Modified is the modification time of the file, and Clock the current time, both by the clock of the storage.
	Modified, Clock time.Time
}

// ReportChanged marks a replica as changed if its file was modified after it was registered or
// copied, and reports whether it was. A changed replica is not repaired, and does not count as a good
// copy. ReportChanged requires the permission of a mover.
func (c *Client) ReportChanged(ctx context.Context, r ModifiedReplica) (changed bool, err error) {
	body := struct {
		DamagedReplica
		Modified int64 `json:"modified_us"`
		Clock    int64 `json:"clock_us"`
	}{r.DamagedReplica, r.Modified.UnixMicro(), r.Clock.UnixMicro()}
	var answer struct {
		Changed bool `json:"changed"`
	}
	err = c.callJSON(ctx, request{method: http.MethodPost, path: "/replicas/changed", body: body}, &answer)
	return answer.Changed, err
}
