package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"strconv"
)

// PastCopy is a finished attempt to copy a file.
type PastCopy struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	// Source is the nearest RSE from which the file could be read, or nil if there was none.
	Source *string `json:"source_rse"`
	RSE    string  `json:"dest_rse"`
	// State is DONE or FAILED. A failure has an Error and a Cause, one of the constants such as CauseRefused.
	State   string  `json:"state"`
	Error   *string `json:"err_msg"`
	Cause   string  `json:"cause,omitempty"`
	Bytes   uint64  `json:"bytes"`
	RuleID  *string `json:"rule_id"`
	EndedAt string  `json:"updated_at"`
}

// CopyHistoryQuery selects past attempts to copy files. From and To are RSE expressions for the source and the
// destination; "" selects all.
type CopyHistoryQuery struct {
	From, To string
	// Failed selects only failures.
	Failed bool
	// Limit is the maximum number of attempts, up to 1,000. Zero means 1,000.
	Limit int
}

// CopyHistory lists attempts to copy files, the latest first. The catalogue keeps the last 5,000 copies and failures
// per RSE.
func (c *Client) CopyHistory(ctx context.Context, q CopyHistoryQuery) iter.Seq2[PastCopy, error] {
	query := url.Values{"src_rse": {"*"}, "dst_rse": {"*"}, "request_states": {"D,F"}, "latest": {"true"}, "limit": {strconv.Itoa(q.Limit)}}
	if q.From != "" {
		query.Set("src_rse", q.From)
	}
	if q.To != "" {
		query.Set("dst_rse", q.To)
	}
	if q.Failed {
		query.Set("request_states", "F")
	}
	return streamLines[PastCopy](ctx, c, request{method: http.MethodGet, path: "/requests/history/list", query: query})
}

// LastCopy returns the last attempt to copy a file to an RSE. It returns ErrNotFound if none is
// known.
func (c *Client) LastCopy(ctx context.Context, file DIDName, rse string) (last PastCopy, err error) {
	return last, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("requests", "history", file.Scope, file.Name, rse)}, &last)
}
