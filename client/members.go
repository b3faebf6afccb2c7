package client

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// MemberChange holds the conditions for a change of the membership. The zero value has no
// conditions.
type MemberChange struct {
	// Membership identifies the members and roles that the caller last saw (ClusterStatus.Membership). If they have
	// changed since, the change is refused.
	Membership string `json:"membership,omitempty"`
	// Force makes the change even if the next loss of a voter would then stop all writes.
	Force bool `json:"force,omitempty"`
}

// RemoveMember removes a node from the cluster. It requires root or an admin. If the removal would
// stop writes, it returns ErrConflict with the voter counts.
func (c *Client) RemoveMember(ctx context.Context, name string, change MemberChange) error {
	return c.sendWrite(ctx, http.MethodDelete, "/cluster/members/"+url.PathEscape(name), change)
}

// SetMemberRole makes a node a "voter" or a "learner". It requires root or an admin.
func (c *Client) SetMemberRole(ctx context.Context, name, role string, change MemberChange) error {
	return c.sendWrite(ctx, http.MethodPut, "/cluster/members/"+url.PathEscape(name), struct {
		Role string `json:"role"`
		MemberChange
	}{role, change})
}

// TransferLeader makes the named node the leader. If name is empty, the most up-to-date follower
// takes over. It requires root or an admin.
func (c *Client) TransferLeader(ctx context.Context, name string) error {
	return c.sendWrite(ctx, http.MethodPut, "/cluster/leader", map[string]string{"member": name})
}

// ConfirmTime confirms that the clock is right in a cluster with one voter, which refuses writes after its clock
// has jumped. It requires root or an admin. The node refuses if its clock differs from now by more than a minute.
func (c *Client) ConfirmTime(ctx context.Context, now time.Time) error {
	return c.sendWrite(ctx, http.MethodPut, "/cluster/time", map[string]string{"time": now.UTC().Format(time.RFC3339)})
}
