package changes

import (
	"sort"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

const (
	// SharingReaders is the minimum number of live feed readers at which they share one cache of the newest encoded
	// events. The cache encodes every event, so a few readers with filters cost less without it.
	SharingReaders = 8
	// WindowEvents and windowBytes bound the cache of the newest events that feed readers share. A reader that is
	// further behind reads from the store.
	WindowEvents = 16 << 10
	windowBytes  = 4 << 20
	// sendBytes is the maximum number of bytes that a feed reader copies from the shared event cache per send. A
	// larger value would outgrow the pooled buffers of response streams.
	sendBytes = 64 << 10
	// gatherPerReader batches events for feed readers that have caught up. The minimum interval between two sends
	// to one reader is gatherPerReader times the number of readers, capped at maxGather. Below that cap, all
	// readers together get at most 50,000 sends per second.
	gatherPerReader = 20 * time.Microsecond
	maxGather       = 100 * time.Millisecond
	// compressedReaders is the number of feed readers above which a new live reader gets an uncompressed feed. Each
	// compressor takes about a megabyte, and compresses the same events as the others.
	compressedReaders = 64
)

// eventWindow caches the change feed's events in the revision range (from, through]. index is the log index at
// which the window was last updated, and through was then the newest revision. Events are only appended, so a copy
// of a window stays valid. The zero value is a window that has never been filled.
type eventWindow struct {
	from, through, index uint64
	events               []encodedEvent
	bytes                int
}

// encodedEvent is an event with its JSON. It must not be modified.
type encodedEvent struct {
	*changes.Event
	json []byte
}

// sharedWindow reads and encodes the newest events once for all live feed readers. It is safe for concurrent use.
type sharedWindow struct {
	mu     sync.Mutex
	window eventWindow
}

// windowAt returns the cached range of the newest change events, first updating it if it is older than the log
// index.
func (s *sharedWindow) windowAt(reader state.Reader, index uint64) (eventWindow, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.window.index >= index {
		return s.window, nil
	}
	v, err := reader.View()
	if err != nil {
		return eventWindow{}, err
	}
	defer v.Close()
	s.window, err = s.window.extendWindow(v)
	return s.window, err
}

// dropWindow empties the shared cache of the newest change events, to free its memory.
func (s *sharedWindow) dropWindow() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.window = eventWindow{}
}

// extendWindow returns w, a cached range of change events, extended by the newer events in v. If those do not fit,
// or some have already been trimmed from the feed, it returns an empty window at the newest revision. After an
// error, it returns the zero window.
func (w eventWindow) extendWindow(v state.View) (eventWindow, error) {
	newest, _, err := kv.Clock(v)
	if err != nil {
		return eventWindow{}, err
	}
	feed, err := changes.GetFeed(v)
	if err != nil {
		return eventWindow{}, err
	}
	empty := eventWindow{from: newest, through: newest, index: v.Index()}
	if w.index == 0 || w.through < feed.Through || newest-w.through > WindowEvents {
		return empty, nil
	}
	for e, err := range changes.After(v, w.through) {
		if err != nil {
			return eventWindow{}, err
		}
		kept := *e // copy the event, because the iterator reuses e
		json := appendEventJSON(nil, e)
		w.events, w.bytes = append(w.events, encodedEvent{&kept, json}), w.bytes+len(json)
		for len(w.events) > WindowEvents || w.bytes > windowBytes {
			w.from, w.bytes, w.events = w.events[0].Revision, w.bytes-len(w.events[0].json), w.events[1:]
		}
		if w.from > w.through {
			return empty, nil
		}
	}
	w.through, w.index = newest, v.Index()
	return w, nil
}

// appendNext appends the reader's next change events to b, from the cache that readers share if it has them, and
// otherwise from the store. tail is true if there are no more for now.
func (f *feedReader) appendNext(b []byte) (_ []byte, tail bool, err error) {
	if !f.follow || f.req.Confined || f.filter.stale || f.feeds.readers.Load() < SharingReaders {
		return f.readChunk(b)
	}
	w, err := f.feeds.recent.windowAt(f.feeds.reader, max(f.index, f.feeds.reader.AppliedIndex()))
	if err != nil {
		return b, false, err
	}
	if f.since.Load() < w.from || w.index < f.index {
		return f.readChunk(b)
	}
	b, tail = f.appendWindow(b, w)
	return b, tail, f.ctx.Err()
}

// appendWindow appends the cached events that match the reader's filter to b, and advances the reader. The window
// must have all events after the reader's position. tail is true if the reader has reached the window's end.
func (f *feedReader) appendWindow(b []byte, w eventWindow) (_ []byte, tail bool) {
	since, limit, sent := f.since.Load(), len(b)+sendBytes, 0
	defer func() {
		f.since.Store(since)
		f.feeds.sent.Add(float64(sent))
	}()
	f.index = w.index
	first := sort.Search(len(w.events), func(i int) bool { return w.events[i].Revision > since })
	for _, e := range w.events[first:] {
		since, f.oldest = e.Revision, false
		if shown := f.filter.selectEvent(e.Event); shown != nil {
			if shown = f.redactEvent(shown); shown != e.Event {
				e.json = appendEventJSON(nil, shown)
			}
			b = f.appendEventSuffix(append(f.appendEventPrefix(b, e.Revision), e.json...))
			sent++
		}
		f.filter.stale = f.filter.isOutdatedBy(e.Event)
		if len(b) >= limit || f.filter.stale {
			return b, false
		}
	}
	since = max(since, w.through)
	return b, true
}

// delaySend waits until the reader's next send is due, counted from its last one. Events that arrive
// meanwhile are sent together.
func (f *feedReader) delaySend(last time.Time) {
	readers := f.feeds.readers.Load()
	if readers < SharingReaders {
		return
	}
	_ = timing.Sleep(f.ctx, min(time.Duration(readers)*gatherPerReader, maxGather)-time.Since(last))
}
