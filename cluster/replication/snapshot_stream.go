package replication

import (
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// declineSnapshot responds to an obsolete snapshot without passing it to Raft, and reports whether it did so.
// A snapshot is obsolete if this server already has its last entry, or knows a later term. Raft would
// otherwise roll its membership and index back to the snapshot's, or block until the stream ends.
func (q *requests) declineSnapshot(rpc raft.RPC, asked *raft.InstallSnapshotRequest) bool {
	// Ask Raft twice whether it has the snapshot's last entry. The first probe only waits until Raft has installed
	// any earlier snapshot. Hooks.Skip, which adjusts a request to the entries that this server already has, then
	// takes that snapshot into account for the second probe.
	q.probeSnapshotEnd(asked)
	response := q.probeSnapshotEnd(asked)
	if response == nil || !response.Success && response.Term <= asked.Term {
		return false
	}
	go func() { // drain the stream; the goroutine exits at the latest when the connection closes
		_, err := io.Copy(io.Discard, rpc.Reader)
		rpc.Respond(&raft.InstallSnapshotResponse{RPCHeader: response.RPCHeader, Term: response.Term, Success: response.Success}, err)
	}()
	return true
}

// probeSnapshotEnd tests whether this server already has a snapshot's last entry: it passes Raft an empty
// AppendEntries request that follows that entry, and returns the response, or nil after close. The request also
// turns a candidate into a follower. Without that, Raft v1.7.3 would let a candidate install the snapshot and
// record the leader, and then refuse all votes.
func (q *requests) probeSnapshotEnd(asked *raft.InstallSnapshotRequest) *raft.AppendEntriesResponse {
	return q.injectAppend(&raft.AppendEntriesRequest{
		RPCHeader: asked.RPCHeader, Term: asked.Term, PrevLogEntry: asked.LastLogIndex, PrevLogTerm: asked.LastLogTerm,
	})
}

// silentChecks is the number of consecutive checks, one second apart, that may find neither snapshot bytes nor
// heartbeats from the leader before this node aborts receiving a snapshot. Checks are counted instead of time, so
// that a pause of this process is not mistaken for a silent leader.
const silentChecks = 5

var errSilent = errors.New("the leader has fallen silent while it sent a snapshot")

// watchSnapshot makes reading an incoming snapshot fail with errSilent if the leader stops sending. Raft reads the
// snapshot on its main goroutine, without a deadline. While that read blocks, this server can neither vote nor
// follow the next leader.
func (q *requests) watchSnapshot(rpc *raft.RPC) {
	stream, respond := rpc.Reader, rpc.RespChan
	reader, writer := io.Pipe()
	response, ended := make(chan raft.RPCResponse, 1), make(chan struct{})
	rpc.Reader, rpc.RespChan = reader, response
	go func() { writer.CloseWithError(q.awaitSilence(ended)) }()
	// Respond only after the stream is drained, because the transport then reads its next request from the
	// same connection. The goroutine exits at the latest when the connection closes.
	go func() {
		_, err := io.Copy(heardWriter{writer, q}, stream)
		writer.CloseWithError(err)
		close(ended)
		_, _ = io.Copy(io.Discard, stream)
		select {
		case a := <-response:
			respond <- a
		case <-q.done:
		}
	}()
}

// awaitSilence returns errSilent if the leader sends neither bytes nor heartbeats for too long, and nil once
// the stream has ended.
func (q *requests) awaitSilence(ended <-chan struct{}) error {
	looks := time.NewTicker(time.Second)
	defer looks.Stop()
	for silent := 0; silent < silentChecks; silent++ {
		select {
		case <-looks.C:
		case <-ended:
			return nil
		case <-q.done:
			return raft.ErrTransportShutdown
		}
		if q.heard.Swap(false) {
			silent = -1
		}
	}
	return errSilent
}

// heardWriter passes on the bytes of a snapshot that the Raft leader is sending, and counts each write as a sign
// that the leader is still alive.
type heardWriter struct {
	io.Writer
	requests *requests
}

func (w heardWriter) Write(b []byte) (int, error) {
	w.requests.heard.Store(true)
	return w.Writer.Write(b)
}
