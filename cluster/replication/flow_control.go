package replication

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	// requestBytes is the size at which an AppendEntries request gets no further log entries. A higher value lets
	// a distant member catch up faster, but on a slow link the leader waits longer for each acknowledgement.
	requestBytes = 1 << 20
	// entryOverhead is the approximate size of an entry without its data.
	entryOverhead = 128
	// RaftEntries is the value for raft.Config.MaxAppendEntries. Raft holds that many entries of up to
	// 2 MiB in memory in several places, so it stays low, and the transport sizes requests by bytes.
	RaftEntries = 16

	// windowBytes is the limit on the total size of the AppendEntries requests in flight to a peer.
	windowBytes = 16 << 20
	// MostInFlight is the maximum number of requests in flight to a peer, and the value for
	// raft.NetworkTransportConfig.MaxRPCsInFlight.
	MostInFlight = 64
	// leastInFlight is the minimum limit on AppendEntries requests in flight to a peer, which applies on a LAN:
	// the peer stores one request while the next one waits.
	leastInFlight = 2
	// leastService is the minimum time that a peer is assumed to need to store one request. A lower value sends more
	// and smaller requests to distant peers.
	leastService = 4 * time.Millisecond
)

func sizeOf(entries ...*raft.Log) (bytes int) {
	for _, e := range entries {
		bytes += len(e.Data) + entryOverhead
	}
	return bytes
}

// resizeRequest truncates an AppendEntries request to requestBytes, or extends it to that size with further log
// entries. That is safe because hashicorp/raft v1.7.3 inspects the request after sending it, and continues after
// its last entry. The caller must check afterwards that this server is still the leader.
func (t *Transport) resizeRequest(peer raft.ServerID, q *raft.AppendEntriesRequest) {
	bytes := 0
	for i, e := range q.Entries {
		if bytes += sizeOf(e); bytes >= requestBytes {
			q.Entries = slices.Clone(q.Entries[:i+1]) // frees the other entries
			return
		}
	}
	r := t.requests.owner.Load()
	// Do not enlarge a request before the peer has accepted one in this term. Until then, Raft is still
	// searching backwards for the index at which the logs match.
	if len(q.Entries) < RaftEntries || r == nil || t.log == nil || t.progress.Get(peer).Match.Term != q.Term {
		return
	}
	for last := r.LastIndex(); bytes < requestBytes && lastIndex(q) < last; {
		e := &raft.Log{}
		if t.log.GetLog(lastIndex(q)+1, e) != nil {
			return // send the request without more entries; Raft will get the same read error when it builds the next one
		}
		q.Entries, bytes = append(q.Entries, e), bytes+sizeOf(e)
	}
}

// window is a Raft replication pipeline that keeps as many AppendEntries requests in flight as the peer can store
// during one round trip. Fewer would leave the peer idle. More would queue at its disk and each need an fsync,
// whereas entries that wait at the leader are sent together in one request.
type window struct {
	raft.AppendPipeline
	roundTrip func() time.Duration
	responses chan raft.AppendFuture
	freed     chan struct{} // signals that a request has completed, so another may be sent
	done      chan struct{}
	once      sync.Once

	mu       sync.Mutex
	requests int
	bytes    int
	answered time.Time     // time of the last response
	service  time.Duration // average time that the peer needs to store a request, without the round trip; 0 until measured
}

func newWindow(inner raft.AppendPipeline, roundTrip func() time.Duration) *window {
	w := &window{
		AppendPipeline: inner, roundTrip: roundTrip,
		responses: make(chan raft.AppendFuture), freed: make(chan struct{}, 1), done: make(chan struct{}),
	}
	go w.passResponses()
	return w
}

// AppendEntries implements raft.AppendPipeline. It returns when the window has space for another
// request, so that Raft builds that one from all entries that have arrived by then.
func (w *window) AppendEntries(q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	w.mu.Lock()
	w.requests, w.bytes = w.requests+1, w.bytes+sizeOf(q.Entries...)
	w.mu.Unlock()
	f, err := w.AppendPipeline.AppendEntries(q, r)
	for err == nil && w.isFull() {
		select {
		case <-w.freed:
		case <-w.done:
			return nil, raft.ErrPipelineShutdown
		}
	}
	return f, err
}

func (w *window) isFull() bool {
	roundTrip := w.roundTrip()
	w.mu.Lock()
	defer w.mu.Unlock()
	size := leastInFlight
	if w.service > 0 {
		size += int(roundTrip / w.service)
	}
	return w.requests >= min(size, MostInFlight) || w.bytes >= windowBytes
}

// passResponses forwards the peer's AppendEntries responses to Raft until the pipeline is closed. Each response
// frees its request's slot in the window.
func (w *window) passResponses() {
	for {
		select {
		case f := <-w.AppendPipeline.Consumer():
			w.releaseRequest(f)
			select {
			case w.responses <- f:
			case <-w.done:
				return
			}
		case <-w.done:
			return
		}
	}
}

// releaseRequest stops counting a completed AppendEntries request as in flight, and updates the estimate of how
// long the peer needs to store one request.
func (w *window) releaseRequest(f raft.AppendFuture) {
	now, roundTrip, entries := time.Now(), w.roundTrip(), f.Request().Entries
	w.mu.Lock()
	w.requests, w.bytes = w.requests-1, w.bytes-sizeOf(entries...)
	if len(entries) > 0 {
		took := max(min(now.Sub(f.Start())-roundTrip, now.Sub(w.answered)), leastService)
		if w.service == 0 {
			w.service = took
		}
		w.service += (took - w.service) / 4
	}
	w.answered = now
	w.mu.Unlock()
	select {
	case w.freed <- struct{}{}:
	default:
	}
}

// Consumer implements raft.AppendPipeline.
func (w *window) Consumer() <-chan raft.AppendFuture { return w.responses }

// Close implements raft.AppendPipeline. It may be called several times.
func (w *window) Close() error {
	w.once.Do(func() { close(w.done) })
	return w.AppendPipeline.Close()
}
