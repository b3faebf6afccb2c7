package client

import (
	"context"
	"net/http"
)

// DamagedReplica is a replica whose stored file does not match the catalogue.
type DamagedReplica struct {
	RSE   string `json:"rse"`
	Scope string `json:"scope"`
	Name  string `json:"name"`
	// IfVersion is the version that the replica had when it was read, or 0 for any version. A
	// mismatch causes ErrVersion.
	IfVersion uint64 `json:"if_version,omitempty"`
	// Reason describes the damage in up to 255 characters.
	Reason string `json:"reason"`
}

// DeclareDamaged declares a replica bad after it was read and found damaged. It requires root or an
// admin. If the replica is the file's only readable copy, it is kept and declared SUSPICIOUS
// instead. The returned state reports which happened. DeclareDamaged returns ErrBlocked if too many
// replicas at the RSE were declared recently.
func (c *Client) DeclareDamaged(ctx context.Context, r DamagedReplica) (state string, err error) {
	var answer struct {
		State string `json:"state"`
	}
	err = c.call(ctx, request{method: http.MethodPost, path: "/replicas/damaged", body: r}, &answer)
	return answer.State, err
}
