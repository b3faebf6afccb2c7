package client

import (
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// Change is an event of the change feed. Fields that do not apply to its kind are empty.
type Change struct {
	Revision   uint64          `json:"revision"`
	Index      uint64          `json:"index"`
	Time       time.Time       `json:"time"`
	Kind       string          `json:"kind"`
	Scope      string          `json:"scope,omitzero"`
	Name       string          `json:"name,omitzero"`
	RSE        string          `json:"rse,omitzero"`
	Old        string          `json:"old,omitzero"`
	New        string          `json:"new,omitzero"`
	Account    string          `json:"account,omitzero"`
	Type       string          `json:"type,omitzero"`
	ChildScope string          `json:"child_scope,omitzero"`
	ChildName  string          `json:"child_name,omitzero"`
	Owner      string          `json:"owner,omitzero"`
	Bytes      uint64          `json:"bytes,omitzero"`
	Adler32    string          `json:"adler32,omitzero"`
	MD5        string          `json:"md5,omitzero"`
	SHA256     string          `json:"sha256,omitzero"`
	Monotonic  bool            `json:"monotonic,omitzero"`
	Path       string          `json:"path,omitzero"`
	Tombstone  time.Time       `json:"tombstone,omitzero"`
	Key        string          `json:"key,omitzero"`
	Value      json.RawMessage `json:"value,omitzero"`
	Reason     string          `json:"reason,omitzero"`

	// Cause says why a record was deleted, such as CauseRequest. It and the following fields need DeletionEventsLevel.
	Cause string `json:"cause,omitzero"`
	// CreatedAt is the creation time of a deleted file.
	CreatedAt time.Time `json:"created_at,omitzero"`
	// Meta is the metadata of a deleted file, as a JSON object.
	Meta json.RawMessage `json:"meta,omitzero"`
	// Doubted is set if a deleted replica was suspect, changed or not vouched for.
	Doubted bool `json:"doubted,omitzero"`
	// Emptied is set if a closed dataset has lost its last file, and expires.
	Emptied bool `json:"emptied,omitzero"`
	// Incomplete is set if a deletion was so large that the event lacks its Path or Meta.
	Incomplete bool `json:"incomplete,omitzero"`
}

// DeletionEventsLevel is the feature level from which the events of a deletion have its cause and the deleted record.
const DeletionEventsLevel = 20

// CauseRequest is the Cause of a replica whose record was deleted, while its stored file stayed.
const CauseRequest = "request"

// KindHeartbeat is the kind of a Change that only reports the reader's position in the feed.
const KindHeartbeat = "heartbeat"

// ChangeQuery selects the changes to read.
type ChangeQuery struct {
	// Since is the revision of the last event that the reader has seen, or 0 for all retained
	// events.
	Since uint64
	// SinceTime, unless it is zero, starts with the events at or after that time if Since is 0. If such events may have
	// been trimmed, the list ends with ErrChangesGone.
	SinceTime time.Time
	// OnlyNew skips all existing events if Since and SinceTime are zero.
	OnlyNew bool
	// Scope is a prefix of scopes, Kinds a comma-separated list of event kinds, and RSEs an RSE
	// expression. An empty value selects all events.
	Scope, Kinds, RSEs string
	// Present ends the list at the current state instead of waiting for new events.
	Present bool
	// Heartbeats also yields heartbeats, so that a reader of rare events can resume from a recent
	// revision.
	Heartbeats bool
}

const (
	// feedHeartbeat is the interval at which Changes asks a node to send heartbeats.
	feedHeartbeat = 2 * time.Second
	// feedSilence is how long Changes waits for data before it leaves a node. On a link that is too slow to deliver a
	// first line in that time, the wait grows up to longestFeedSilence.
	feedSilence        = 3 * feedHeartbeat
	longestFeedSilence = time.Minute
)

// Changes yields the events of the change feed in order, each exactly once. If the connection breaks or stalls, it
// reconnects to the next node and resumes after the last revision received. The list ends with an error if ctx
// ends, or if a retry cannot help, as with ErrChangesGone when the feed has been trimmed beyond the reader's
// position. It also ends with an error if no node responds to the first request, or to any request if q.Present is
// set, which reads only up to the current state.
func (c *Client) Changes(ctx context.Context, q ChangeQuery) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		f := &changeFeed{client: c, query: q, yield: yield, silence: feedSilence}
		for attempt := 0; ; attempt++ {
			before := f.query.Since
			done, err := f.readConnection(ctx)
			switch {
			case done:
				return
			case ctx.Err() != nil:
				yield(Change{}, ctx.Err())
				return
			case err != nil && (answeredForGood(err) || !f.answered && (q.Present || !f.began)):
				yield(Change{}, err)
				return
			}
			c.next.Add(1) // retry at the next node
			c.Close()     // and at a new connection, in case a balancer chooses the node
			if f.query.Since != before {
				attempt = 0
			}
			if !waitBeforeRetry(ctx, attempt, err) {
				yield(Change{}, ctx.Err())
				return
			}
		}
	}
}

// answeredForGood reports whether a node has responded with an error that a retry would not fix.
func answeredForGood(err error) bool {
	answered, ok := errors.AsType[*Error](err)
	return ok && answered.Status < http.StatusInternalServerError
}

// changeFeed holds the state that a reader of the change feed (Client.Changes) keeps when it reconnects.
type changeFeed struct {
	client *Client
	query  ChangeQuery
	yield  func(Change, error) bool
	// answered is set if a node has responded to the latest request. began is set if a node has responded to any request.
	answered, began bool
	// silence is how long the reader waits for data.
	silence time.Duration
}

// readConnection yields the events of one connection until it breaks. done is true if the caller has stopped, or the list is complete.
func (f *changeFeed) readConnection(ctx context.Context) (done bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	response, err := f.client.sendWithRetries(ctx, request{method: http.MethodGet, path: "/changes", query: f.queryParams()})
	f.answered = err == nil
	f.began = f.began || f.answered
	if err != nil {
		return false, err
	}
	defer response.Body.Close()

	// json.Decoder would parse each event twice. The options admit all metadata that the catalogue may have stored.
	decoder := jsontext.NewDecoder(f.watchSilence(ctx, response.Body, cancel), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	var change Change
	for {
		change = Change{}
		if err := jsonv2.UnmarshalDecode(decoder, &change); err != nil {
			if ctx.Err() != nil && decoder.InputOffset() == 0 {
				f.silence = min(2*f.silence, longestFeedSilence)
			}
			return f.query.Present && errors.Is(err, io.EOF), err
		}
		if change.Revision <= f.query.Since && change.Kind != KindHeartbeat {
			continue // skip an event that was already yielded, in case a node repeats it
		}
		f.query.Since = max(f.query.Since, change.Revision)
		if (change.Kind != KindHeartbeat || f.query.Heartbeats) && !f.yield(change, nil) {
			return true, nil
		}
	}
}

// watchSilence returns a body that calls leave if the node has stopped. A caller that gets the heartbeats may pace its
// work by them, so they keep the node's own interval, and probes take their place as signs of life.
func (f *changeFeed) watchSilence(ctx context.Context, body io.ReadCloser, leave func()) io.Reader {
	if !f.query.Heartbeats {
		return watchBody(ctx, body, f.silence, leave)
	}
	node, half := f.client.Node(), f.silence/2
	probed := watchBody(ctx, body, half, func() {
		if !f.client.isAlive(ctx, node, half) {
			leave()
		}
	})
	return watchBody(ctx, probed, longestFeedSilence, leave) // a balancer may send the probes to another node
}

func (f *changeFeed) queryParams() url.Values {
	q := url.Values{}
	if !f.query.Heartbeats {
		q.Set("heartbeat", feedHeartbeat.String())
	}
	switch {
	case f.query.Since == 0 && !f.query.SinceTime.IsZero():
		q.Set("since", f.query.SinceTime.UTC().Format(time.RFC3339Nano))
	case f.query.Since > 0 || !f.query.OnlyNew:
		q.Set("since", strconv.FormatUint(f.query.Since, 10))
	}
	for key, value := range map[string]string{"scope": f.query.Scope, "kind": f.query.Kinds, "rse_expression": f.query.RSEs} {
		if value != "" {
			q.Set(key, value)
		}
	}
	if f.query.Present {
		q.Set("follow", "false")
	}
	return q
}
