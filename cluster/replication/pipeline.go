package replication

import (
	"sync"

	"github.com/hashicorp/raft"
)

// pipeline is a raft.AppendPipeline that closes itself at the first failed request.
//
// Raft stops taking responses from a pipeline at that point, but its sender may already be inside
// AppendEntries, or go there once more. The pipeline of raft.NetworkTransport then waits for room
// that only further responses would make, and replication to this peer stands still until the leader
// changes. Closing the pipeline ends that wait.
type pipeline struct {
	raft.AppendPipeline // the wrapped pipeline, which raft.NetworkTransport has created

	responses chan raft.AppendFuture
	answered  func(f raft.AppendFuture) // called with each response of the follower before Raft sees it
	closed    func(p *pipeline)         // called once, when Raft closes the pipeline
	done      chan struct{}
	once      sync.Once
	wg        sync.WaitGroup
}

var _ raft.AppendPipeline = (*pipeline)(nil)

func newPipeline(inner raft.AppendPipeline, answered func(f raft.AppendFuture), closed func(p *pipeline)) *pipeline {
	p := &pipeline{
		AppendPipeline: inner, responses: make(chan raft.AppendFuture), answered: answered, closed: closed, done: make(chan struct{}),
	}
	p.wg.Go(p.passResponses)
	return p
}

// passResponses passes responses to Raft until the pipeline is closed or a request has failed.
func (p *pipeline) passResponses() {
	for {
		select {
		case f := <-p.AppendPipeline.Consumer():
			p.answered(f)
			select {
			case p.responses <- f:
			case <-p.done:
				return
			}
			if !wasAccepted(f) {
				_ = p.cut()
				return
			}
		case <-p.done:
			return
		}
	}
}

// wasAccepted reports whether a peer has accepted the entries of a completed request. A failed request has an
// empty response, which Raft also treats as a refusal.
func wasAccepted(f raft.AppendFuture) bool {
	r := f.Response()
	return r.Success && r.Term <= f.Request().Term
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.responses }

// cut unblocks the callers of AppendEntries, and makes further calls fail. Raft then closes the pipeline.
func (p *pipeline) cut() error { return p.AppendPipeline.Close() }

func (p *pipeline) Close() error {
	err := p.cut()
	p.once.Do(func() {
		close(p.done)
		p.closed(p)
	})
	p.wg.Wait()
	return err
}
