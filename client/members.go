package client

import (
	"context"
	"net/http"
	"net/url"
	"time"
)

// MemberChange are the conditions of a change of the membership. The zero value has none.
type MemberChange struct {
	// Membership is that of ClusterStatus. If it has changed since, the change is refused.
	Membership string `json:"membership,omitempty"`
	// Force makes the change even if the next loss of a voter would then stop all writes.
	Force bool `json:"force,omitempty"`
}

// RemoveMember removes a node from the cluster; for root and admins. It returns ErrConflict, with
// the numbers, if writes would stop.
func (c *Client) RemoveMember(ctx context.Context, name string, change MemberChange) error {
	return c.write(ctx, http.MethodDelete, "/cluster/members/"+url.PathEscape(name), change)
}

// SetMemberRole makes a node a "voter" or a "learner"; for root and admins.
func (c *Client) SetMemberRole(ctx context.Context, name, role string, change MemberChange) error {
	return c.write(ctx, http.MethodPut, "/cluster/members/"+url.PathEscape(name), struct {
		Role string `json:"role"`
		MemberChange
	}{role, change})
}

// TransferLeader makes another node lead; "" is the follower that has the most. For root and admins.
func (c *Client) TransferLeader(ctx context.Context, name string) error {
	return c.write(ctx, http.MethodPut, "/cluster/leader", map[string]string{"member": name})
}

// ConfirmTime tells a single voter that its clock is right after a jump, so that expiry resumes; for root and
// admins. now is the present time. The node refuses if its clock is more than a minute from it.
func (c *Client) ConfirmTime(ctx context.Context, now time.Time) error {
	return c.write(ctx, http.MethodPut, "/cluster/time", map[string]string{"time": now.UTC().Format(time.RFC3339)})
}
