package client

import (
	"context"
	"iter"
	"net/http"
	"strings"
)

// TransferLimit limits the concurrent copies at each RSE of an expression, or on each link from one RSE to another.
type TransferLimit struct {
	RSEExpression string `json:"rse_expression"`
	// SourceRSEExpression makes the limit apply to each link from one of these RSEs to an RSE of
	// RSEExpression.
	SourceRSEExpression string `json:"source_rse_expression,omitempty"`
	// Activity is the activity that the limit applies to. "all_activities", the default, limits all
	// activities together.
	Activity string `json:"activity,omitempty"`
	// Direction is SOURCE or DESTINATION. The default is DESTINATION.
	Direction string `json:"direction,omitempty"`
	// MaxTransfers is the maximum number of concurrent copies. Set -1 for unlimited, which lists
	// return as nil.
	MaxTransfers *int64 `json:"max_transfers"`
	// BytesPerSecond limits the average speed of the copies, or is 0 for unlimited.
	BytesPerSecond *uint64 `json:"bytes_per_second,omitempty"`
	// Transfers and Waitings are the numbers of running and waiting copies at these RSEs or links.
	// The server sets them.
	Transfers uint64 `json:"transfers,omitempty"`
	Waitings  uint64 `json:"waitings,omitempty"`
}

const transferLimitsPath = "/requests/transfer_limits"

// ListTransferLimits lists the limits on concurrent copies and on their speed.
func (c *Client) ListTransferLimits(ctx context.Context) iter.Seq2[TransferLimit, error] {
	return streamLines[TransferLimit](ctx, c, request{method: http.MethodGet, path: transferLimitsPath})
}

// SetTransferLimit adds a limit, or changes the limit with the same expressions, activity and
// direction. Nil fields are left unchanged. A new limit with only BytesPerSecond allows any number
// of copies.
func (c *Client) SetTransferLimit(ctx context.Context, l TransferLimit) error {
	l.Transfers, l.Waitings = 0, 0 // only the server counts them
	return c.sendWrite(ctx, http.MethodPut, transferLimitsPath, l)
}

// DeleteTransferLimit deletes the limit with these expressions, activity and direction, if there is one.
func (c *Client) DeleteTransferLimit(ctx context.Context, l TransferLimit) error {
	return c.sendWrite(ctx, http.MethodDelete, transferLimitsPath, struct {
		RSEs      string `json:"rse_expression"`
		Sources   string `json:"source_rse_expression,omitempty"`
		Activity  string `json:"activity,omitempty"`
		Direction string `json:"direction,omitempty"`
	}{l.RSEExpression, l.SourceRSEExpression, l.Activity, l.Direction})
}

const shareSetting = "activity-share/"

// ActivityShares returns the scheduling weight of each activity (a category of transfers, such as "User
// Subscriptions"). Transfers are divided between activities in proportion to these weights.
func (c *Client) ActivityShares(ctx context.Context) (map[string]string, error) {
	var settings map[string]string
	if err := c.callJSON(ctx, request{method: http.MethodGet, path: "/cluster/settings"}, &settings); err != nil {
		return nil, err
	}
	shares := map[string]string{}
	for name, value := range settings {
		if activity, is := strings.CutPrefix(name, shareSetting); is {
			shares[activity] = value
		}
	}
	return shares, nil
}

// SetActivityShare sets the weight, from 1 to 1000, by which copies of an activity are scheduled against those of
// other activities. An empty share deletes the weight.
func (c *Client) SetActivityShare(ctx context.Context, activity, share string) error {
	at := escapePath("cluster", "settings", "activity-share", activity)
	if share == "" {
		return c.sendWrite(ctx, http.MethodDelete, at, nil)
	}
	return c.sendWrite(ctx, http.MethodPut, at, map[string]string{"value": share})
}
