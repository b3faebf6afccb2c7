package replication

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// recorded is a pipeline that keeps what it is asked to send.
type recorded struct {
	raft.AppendPipeline
	requests []*raft.AppendEntriesRequest
	early    bool // the entries went out before
}

func (p *recorded) AppendEntries(q *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	p.requests = append(p.requests, q)
	if p.early {
		return nil, nil //nolint:nilnil // as earlyPipeline does
	}
	return struct{ raft.AppendFuture }{}, nil
}

func TestIdlePipelineSendsOnlyNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner := &recorded{}
		p := &idlePipeline{AppendPipeline: inner, peer: "b", news: &notifier{}}
		last := uint64(7)
		send := func(commit uint64, entries ...*raft.Log) (sent bool) {
			t.Helper()
			before := len(inner.requests)
			_, err := p.AppendEntries(&raft.AppendEntriesRequest{PrevLogEntry: last, Entries: entries, LeaderCommitIndex: commit}, &raft.AppendEntriesResponse{})
			require.NoError(t, err)
			last += uint64(len(entries))
			return len(inner.requests) > before
		}
		require.True(t, send(7), "the first request shows whether the peer answers")
		require.False(t, send(7))
		p.news.notify()
		require.True(t, send(7, &raft.Log{Index: 8}))
		require.True(t, send(7, &raft.Log{Index: 9}))
		require.True(t, send(9), "the peer may apply them now")
		require.False(t, send(9))
		time.Sleep(keepAlive)
		require.True(t, send(9), "the connection may be dead")
		p.news.recordFailure("c")
		require.False(t, send(9), "that is another peer")
		p.news.recordFailure("b")
		require.True(t, send(9), "the peer may have restarted")
		require.False(t, send(9))

		inner.early = true
		require.True(t, send(10, &raft.Log{Index: 10}))
		inner.early = false
		require.True(t, send(10), "the peer does not know yet that the entry is committed")

		send(11) // the other voters have committed an entry while Raft built this request
		inner.early = true
		send(11, &raft.Log{Index: 11})
		inner.early = false
		require.True(t, send(11), "the peer ignored a commit index beyond the entries of the request")
	})
}

// An idle pipeline holds its caller until there is something to send. News that come while the caller
// makes the next request count too.
func TestIdlePipelineWaitsForNews(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &idlePipeline{AppendPipeline: &recorded{}, news: &notifier{}}
		idle := func() time.Duration {
			began := time.Now()
			_, err := p.AppendEntries(&raft.AppendEntriesRequest{LeaderCommitIndex: 7}, &raft.AppendEntriesResponse{})
			require.NoError(t, err)
			return time.Since(began)
		}
		require.Zero(t, idle(), "the first one is sent")
		time.AfterFunc(30*time.Millisecond, p.news.notify)
		require.Equal(t, 30*time.Millisecond, idle())
		require.Zero(t, idle(), "the news are to be looked at")
		require.Equal(t, keepAlive-30*time.Millisecond, idle(), "without news until the next keepalive")
		require.Zero(t, idle())
		p.news.notify() // while Raft makes the request
		require.Zero(t, idle())
		hurried := make(chan func(), 1)
		time.AfterFunc(time.Millisecond, func() { hurried <- p.news.shortenPauses() })
		require.Equal(t, time.Millisecond, idle(), "the leadership changes hands")
		require.Zero(t, idle())
		require.Equal(t, hurryPause, idle(), "Raft asks without a pause whether it may go on")
		require.Equal(t, hurryPause, idle())
		(<-hurried)()
		require.Zero(t, idle())
		p.news.recordStored(1) // Raft does not count it yet
		require.Zero(t, idle())
		require.Zero(t, idle(), "until it is sent")
	})
}
