package httpapi

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

const (
	// chunkBytes and chunkEvents bound what is read from one view: a view keeps old data from being
	// removed.
	chunkBytes  = 256 << 10
	chunkEvents = 20_000
)

// feedReader is one request that reads the change feed.
type feedReader struct {
	feeds *feeds
	req   *edge.Request
	ctx   context.Context // of the request, ended by the server's end too
	// since is the position: the revision up to which the reader has seen everything. Metrics read
	// it.
	since     atomic.Uint64
	until     uint64 // the revision to end with, or 0
	index     uint64 // of the last view
	fromNow   bool   // the position is yet to be taken from a view
	oldest    bool   // the reader starts with the oldest event that is kept
	follow    bool
	events    bool // Server-Sent Events instead of lines
	heartbeat time.Duration
	filter    changeFilter

	readsQuarantine bool
}

// chunk appends the next events; tail is set where there are no more for now. It holds a view only
// until it returns. The readers of one account take turns, so together they use one processor at most.
func (f *feedReader) chunk(b []byte) (_ []byte, tail bool, err error) {
	free, err := f.feeds.turns.Take(f.ctx, f.req.Issuer())
	if err != nil {
		return b, false, err
	}
	defer free()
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
	if err := f.check(v); err != nil {
		return b, false, err
	}
	if f.filter.stale {
		if err := f.filter.resolve(v); err != nil {
			return b, false, err
		}
	}
	b, tail, err = f.appendEvents(b, v)
	if tail && err == nil {
		f.since.Store(max(f.since.Load(), f.last(newest)))
	}
	return b, tail, err
}

// last returns the revision to end with, which is the newest one if the request names none.
func (f *feedReader) last(newest uint64) uint64 {
	if f.until == 0 {
		return newest
	}
	return min(f.until, newest)
}

// appendEvents appends events until there are no more in the view, tail, or the chunk is full.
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
		if f.filter.takes(e) {
			b = f.end(appendEventJSON(f.begin(b, e.Revision), f.shown(e)))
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

// aboutRSE reports whether an event may change what an expression stands for.
func aboutRSE(e *changes.Event) bool {
	return e.Kind == changes.RSEAdded || e.Kind == changes.RSEChanged || e.Kind == changes.RSEDeleted
}

// check returns CodeChangesGone where events after the position have been trimmed. A reader that has seen
// nothing begins with the oldest that is kept.
func (f *feedReader) check(v state.View) error {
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
	index, found, err := changes.FeedOldest(v)
	if err != nil {
		return err
	}
	if !found {
		index = v.Index()
	}
	return &goneError{since: f.since.Load(), oldest: feed.Through, index: index}
}

// goneError says that a position is older than what is kept.
type goneError struct{ since, oldest, index uint64 }

func (e *goneError) Error() string {
	return "the changes after revision " + strconv.FormatUint(e.since, 10) + " are gone; the oldest revision to go on from is " +
		strconv.FormatUint(e.oldest, 10)
}

// Unwrap returns an error with the code.
func (e *goneError) Unwrap() error { return &command.Error{Code: command.CodeChangesGone} }

func (e *goneError) AppendFields(b []byte) []byte {
	b = strconv.AppendUint(append(b, `, "oldest": `...), e.oldest, 10)
	return strconv.AppendUint(append(b, `, "index": `...), e.index, 10)
}

// feedTimeLayout keeps the order of times, to the microsecond.
const feedTimeLayout = "2006-01-02T15:04:05.000000Z"

func appendFeedTime(b []byte, t time.Time) []byte {
	return append(t.UTC().AppendFormat(append(b, '"'), feedTimeLayout), '"')
}

// begin and end are what surrounds an event.
func (f *feedReader) begin(b []byte, revision uint64) []byte {
	if !f.events {
		return b
	}
	b = strconv.AppendUint(append(b, "id: "...), revision, 10)
	return append(b, "\ndata: "...)
}

func (f *feedReader) end(b []byte) []byte {
	if f.events {
		b = append(b, '\n')
	}
	return append(b, '\n')
}

// appendHeartbeat appends where the reader stands.
func (f *feedReader) appendHeartbeat(b []byte, now time.Time) []byte {
	since := f.since.Load()
	b = strconv.AppendUint(append(f.begin(b, since), `{"kind":"heartbeat","revision":`...), since, 10)
	b = strconv.AppendUint(append(b, `,"index":`...), f.index, 10)
	b = appendFeedTime(append(b, `,"time":`...), now)
	return f.end(append(b, '}'))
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
	for _, field := range [...]struct{ key, value string }{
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
		{`,"path":`, e.Path},
		{`,"key":`, e.Key},
	} {
		if field.value != "" {
			b = rucio.AppendJSONString(append(b, field.key...), field.value)
		}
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

// appendChangedValue appends the value of a key, null where it has been taken away, or the reason
// of a declaration.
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
