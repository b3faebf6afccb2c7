package changes

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/confine"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

const (
	// chunkBytes and chunkEvents bound the events read from one view (a snapshot of the store), because an open view
	// keeps the store from removing old data.
	chunkBytes  = 256 << 10
	chunkEvents = 20_000
)

// feedReader is one request that reads the change feed.
type feedReader struct {
	feeds *Feeds
	req   *edge.Request
	ctx   context.Context // ends with the request, or when the server shuts down
	// since is the reader's position: it has seen all events up to this revision. The metrics read it concurrently.
	since     atomic.Uint64
	until     uint64 // the last revision to send, or 0 for no limit
	index     uint64 // log index of the store snapshot that was read last
	fromNow   bool   // skip past events, and send only those that occur after the request began
	oldest    bool   // the reader starts with the oldest event that is kept
	fromTime  bool   // the reader starts at the log time notBefore
	notBefore int64
	follow    bool
	events    bool // the response uses Server-Sent Events instead of one JSON object per line
	heartbeat time.Duration
	filter    changeFilter

	readsQuarantine bool
}

// readChunk appends the next events from the store to b. tail is true if the reader has caught up. Only one reader
// per account runs it at a time, so an account uses at most one processor. It closes its view of the store before
// it returns.
func (f *feedReader) readChunk(b []byte) (_ []byte, tail bool, err error) {
	permit, _ := f.feeds.permits.Take(f.ctx, f.req.Issuer(), 1) // it fails only if the context ends
	defer permit.Release()
	if err := f.ctx.Err(); err != nil {
		return b, false, err
	}

	v, err := f.feeds.reader.View()
	if err != nil {
		return b, false, err
	}
	defer v.Close()
	f.index = v.Index()
	newest, _, err := kv.Clock(v)
	if err != nil {
		return b, false, err
	}
	if err := f.checkRetained(v); err != nil {
		return b, false, err
	}
	if f.req.Confined {
		if f.filter.access, err = confine.AccessOf(v, f.req.Issuer()); err != nil {
			return b, false, err
		}
	}
	if f.filter.stale {
		if err := f.filter.resolveRSEs(v); err != nil {
			return b, false, err
		}
	}
	b, tail, err = f.appendEvents(b, v)
	if tail && err == nil {
		f.since.Store(max(f.since.Load(), f.lastRevision(newest)))
	}
	return b, tail, err
}

// lastRevision returns the last revision to send: newest, or the request's until if that is lower.
func (f *feedReader) lastRevision(newest uint64) uint64 {
	if f.until == 0 {
		return newest
	}
	return min(f.until, newest)
}

// appendEvents appends the change feed's next events to b, up to the size limit of one chunk of the response. tail
// is true if no more events are left to send from the store snapshot v.
func (f *feedReader) appendEvents(b []byte, v state.View) (_ []byte, tail bool, err error) {
	limit, seen, sent := len(b)+chunkBytes, 0, 0
	defer func() { f.feeds.sent.Add(float64(sent)) }()
	for e, err := range changes.After(v, f.since.Load()) {
		if err != nil {
			return b, false, err
		}
		if f.until != 0 && e.Revision > f.until {
			return b, true, nil
		}
		f.since.Store(e.Revision)
		f.oldest = false
		if shown := f.filter.selectEvent(e); shown != nil {
			b = f.appendEventSuffix(appendEventJSON(f.appendEventPrefix(b, e.Revision), f.redactEvent(shown)))
			sent++
		}
		seen++
		f.filter.stale = f.filter.isOutdatedBy(e)
		if err := f.ctx.Err(); err != nil {
			return b, false, err
		}
		if len(b) >= limit || seen >= chunkEvents || f.filter.stale {
			return b, false, nil
		}
	}
	return b, true, nil
}

// aboutRSE reports whether an event may change the set of RSEs that an expression matches.
func aboutRSE(e *changes.Event) bool {
	return e.Kind == changes.RSEAdded || e.Kind == changes.RSEChanged || e.Kind == changes.RSEDeleted
}

// checkRetained returns CodeChangesGone if events after the reader's position have been trimmed. A
// reader at revision 0 starts with the oldest retained event instead.
func (f *feedReader) checkRetained(v state.View) error {
	feed, err := changes.GetFeed(v)
	if err == nil && f.since.Load() == 0 {
		f.since.Store(feed.Through)
	}
	if err != nil || f.since.Load() >= feed.Through {
		return err
	}
	if f.oldest {
		f.since.Store(feed.Through)
		return nil
	}
	return f.gone(v, feed.Through)
}

// gone returns the goneError for the reader's position. oldest is the oldest revision from which a reader can resume.
func (f *feedReader) gone(v state.View, oldest uint64) error {
	gone, err := f.newGoneError(v, oldest)
	if err != nil {
		return err
	}
	return gone
}

func (f *feedReader) newGoneError(v state.View, oldest uint64) (*goneError, error) {
	index, found, err := changes.FeedOldest(v)
	if err != nil {
		return nil, err
	}
	if !found {
		index = v.Index()
	}
	return &goneError{since: f.since.Load(), oldest: oldest, index: index}, nil
}

// goneError reports that the events after a reader's position have been trimmed, or that the position is unknown.
type goneError struct {
	since, oldest, index uint64
	// completeFrom is set if the reader has asked for an earlier time.
	completeFrom time.Time
}

func (e *goneError) Error() string {
	if !e.completeFrom.IsZero() {
		return "the changes before " + e.completeFrom.UTC().Format(feedTimeLayout) + " are gone; ask for that time or a later one"
	}
	if e.since > e.oldest {
		return "this cluster has not reached revision " + strconv.FormatUint(e.since, 10) + ", which may be from before a restore; " +
			"the oldest revision to go on from is " + strconv.FormatUint(e.oldest, 10)
	}
	return "the changes after revision " + strconv.FormatUint(e.since, 10) + " are gone; the oldest revision to go on from is " +
		strconv.FormatUint(e.oldest, 10)
}

// Unwrap returns an error with CodeChangesGone.
func (e *goneError) Unwrap() error { return &command.Error{Code: command.CodeChangesGone} }

func (e *goneError) AppendFields(b []byte) []byte {
	b = strconv.AppendUint(append(b, `, "oldest": `...), e.oldest, 10)
	return strconv.AppendUint(append(b, `, "index": `...), e.index, 10)
}

// feedTimeLayout is the format of timestamps in the change feed. It has microseconds and a fixed width, so that
// times sort as text.
const feedTimeLayout = "2006-01-02T15:04:05.000000Z"

func appendFeedTime(b []byte, t time.Time) []byte {
	return append(t.UTC().AppendFormat(append(b, '"'), feedTimeLayout), '"')
}

// appendEventPrefix appends the id and data prefix of a Server-Sent Event, and nothing for JSON lines.
func (f *feedReader) appendEventPrefix(b []byte, revision uint64) []byte {
	if !f.events {
		return b
	}
	b = strconv.AppendUint(append(b, "id: "...), revision, 10)
	return append(b, "\ndata: "...)
}

func (f *feedReader) appendEventSuffix(b []byte) []byte {
	if f.events {
		b = append(b, '\n')
	}
	return append(b, '\n')
}

// appendHeartbeat appends a heartbeat event with the reader's position.
func (f *feedReader) appendHeartbeat(b []byte, now time.Time) []byte {
	since := f.since.Load()
	b = strconv.AppendUint(append(f.appendEventPrefix(b, since), `{"kind":"heartbeat","revision":`...), since, 10)
	b = strconv.AppendUint(append(b, `,"index":`...), f.index, 10)
	b = appendFeedTime(append(b, `,"time":`...), now)
	return f.appendEventSuffix(append(b, '}'))
}

// appendEventJSON appends an event. Fields that do not apply to its kind are omitted.
func appendEventJSON(b []byte, e *changes.Event) []byte {
	b = strconv.AppendUint(append(b, `{"revision":`...), e.Revision, 10)
	b = strconv.AppendUint(append(b, `,"index":`...), e.Index, 10)
	b = appendFeedTime(append(b, `,"time":`...), time.UnixMicro(e.Time))
	b = rucio.AppendJSONString(append(b, `,"kind":`...), e.Kind.String())
	kind := e.Type
	if e.DID != 0 {
		kind = e.DID.String()
	}
	b = appendTexts(b, []textField{
		{`,"scope":`, e.Scope},
		{`,"name":`, e.Name},
		{`,"rse":`, e.RSE},
		{`,"old":`, e.StateName(e.Old)},
		{`,"new":`, e.StateName(e.New)},
		{`,"account":`, e.Account},
		{`,"type":`, kind},
		{`,"child_scope":`, e.ChildScope},
		{`,"child_name":`, e.ChildName},
		{`,"owner":`, e.Owner},
		{`,"adler32":`, e.Adler32},
		{`,"md5":`, e.MD5},
		{`,"sha256":`, e.SHA256},
		{`,"path":`, e.Path},
		{`,"key":`, e.Key},
	})
	if e.Deletion != nil {
		b = appendDeletion(b, e)
	}
	if e.Bytes != 0 || e.Kind == changes.DIDAdded && e.DID == command.TypeFile {
		b = strconv.AppendUint(append(b, `,"bytes":`...), e.Bytes, 10)
	}
	if e.Monotonic {
		b = append(b, `,"monotonic":true`...)
	}
	if e.Tombstone != 0 {
		b = appendFeedTime(append(b, `,"tombstone":`...), time.UnixMicro(e.Tombstone))
	}
	return append(appendChangedValue(b, e), '}')
}

// textField is the value of a field, and the JSON that precedes it.
type textField struct{ key, value string }

// appendTexts appends the fields that have a value.
func appendTexts(b []byte, fields []textField) []byte {
	for _, field := range fields {
		if field.value != "" {
			b = rucio.AppendJSONString(append(b, field.key...), field.value)
		}
	}
	return b
}

// appendChangedValue appends the value field of a change event as JSON. For a change of a key, such as a metadata
// key, that is "value", which is null if the key was deleted. For a declaration of a bad replica, it is "reason".
func appendChangedValue(b []byte, e *changes.Event) []byte {
	switch {
	case e.Value != "" && e.Key == "":
		return append(append(b, `,"reason":`...), e.Value...)
	case e.Value != "":
		return append(append(b, `,"value":`...), e.Value...)
	case e.Cleared():
		return append(b, `,"value":null`...)
	default:
		return b
	}
}
