package replication

import (
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// declineSnapshot answers the request itself, and returns true, if this server has the last entry of the snapshot, or a
// later leader. Such a snapshot has come late. Raft would go back to its membership and index, or wait for its end.
func (q *requests) declineSnapshot(rpc raft.RPC, asked *raft.InstallSnapshotRequest) bool {
	q.probe(asked) // skip sees an earlier snapshot only once Raft has finished with it
	answer := q.probe(asked)
	if answer == nil || !answer.Success && answer.Term <= asked.Term {
		return false
	}
	go func() { // it ends with the connection
		_, err := io.Copy(io.Discard, rpc.Reader)
		rpc.Respond(&raft.InstallSnapshotResponse{RPCHeader: answer.RPCHeader, Term: answer.Term, Success: answer.Success}, err)
	}()
	return true
}

// probe returns Raft's answer to an empty append behind a snapshot, or nil. The append also makes a follower of a candidate.
// Raft v1.7.3 leaves one that installs a snapshot as it is, but with a leader, for whose sake it then refuses all votes.
func (q *requests) probe(asked *raft.InstallSnapshotRequest) *raft.AppendEntriesResponse {
	return q.call(&raft.AppendEntriesRequest{
		RPCHeader: asked.RPCHeader, Term: asked.Term, PrevLogEntry: asked.LastLogIndex, PrevLogTerm: asked.LastLogTerm,
	})
}

// silentLooks is the number of consecutive checks, one second apart, that may find neither bytes nor
// heartbeats. Checks are counted instead of time, so that a pause of this process is not mistaken for silence.
const silentLooks = 5

var errSilent = errors.New("the leader has fallen silent while it sent a snapshot")

// watchSnapshot makes the stream of a request end with errSilent if its leader falls silent. Raft reads it on its main
// goroutine, without a deadline: this server would neither vote nor follow the next leader.
func (q *requests) watchSnapshot(rpc *raft.RPC) {
	stream, respond := rpc.Reader, rpc.RespChan
	reader, writer := io.Pipe()
	answer, ended := make(chan raft.RPCResponse, 1), make(chan struct{})
	rpc.Reader, rpc.RespChan = reader, answer
	go func() { writer.CloseWithError(q.awaitSilence(ended)) }()
	go func() { // it ends with the connection, whose owner reads on once it has the answer
		_, err := io.Copy(heardWriter{writer, q}, stream)
		writer.CloseWithError(err)
		close(ended)
		_, _ = io.Copy(io.Discard, stream)
		select {
		case a := <-answer:
			respond <- a
		case <-q.done:
		}
	}()
}

// awaitSilence returns errSilent if nothing is heard of the leader for too long, before a stream has ended.
func (q *requests) awaitSilence(ended <-chan struct{}) error {
	looks := time.NewTicker(time.Second)
	defer looks.Stop()
	for silent := 0; silent < silentLooks; silent++ {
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

// heardWriter notes that the leader sends something.
type heardWriter struct {
	io.Writer
	requests *requests
}

func (w heardWriter) Write(b []byte) (int, error) {
	w.requests.heard.Store(true)
	return w.Writer.Write(b)
}
