package replication

import (
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"
)

// Raft reads a snapshot on its main goroutine, without a deadline. If the leader froze or lost its network in the middle,
// this server would neither vote nor follow the next one.

// silentLooks is how many looks in a row, a second apart, may find neither bytes nor heartbeats. They are counted, so
// that a pause of this process does not count.
const silentLooks = 5

var errSilent = errors.New("the leader has fallen silent while it sent a snapshot")

// watchSnapshot makes the stream of a request end with errSilent if its leader falls silent.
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
