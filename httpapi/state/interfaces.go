package state

import (
	"context"
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

// Proposer submits commands to the Raft log and waits for their results. It is safe for concurrent use.
type Proposer interface {
	// Propose returns the result of the state machine. A refusal is a result too, with a code other
	// than CodeOK. An error means that there is no result. It has a command.Error in its chain, whose
	// code says whether the command surely did nothing or its outcome is unknown. The context's
	// deadline bounds the call.
	Propose(ctx context.Context, t command.Type, issuer string, payload []byte) (command.Result, error)
	// Admit returns nil if a command of an account would be accepted now, or else the error that Propose would return.
	// Call it before the body of a request is read. requests and bytes count the admitted request bodies that have not
	// been proposed yet.
	Admit(account string, requests, bytes int) error
}

// View is a consistent view of the catalogue as of one index of the log. Only one goroutine may use
// it. The caller must close it.
type View interface {
	kv.View
	// Index is the log index of the last entry in the view.
	Index() uint64
	// Generation returns a number that changes whenever an account, identity, scope, token or RSE changes, as of
	// the time when the view was opened. 0 means that it is not known.
	Generation() uint64
	// ReleaseIterators frees the memory that the view keeps between scans. Call it before a wait.
	ReleaseIterators() error
	// Close releases the view.
	Close()
}

// ErrStopped is wrapped by the error of Reader.View if the node's store has failed or is closed. Another node can
// serve the request.
var ErrStopped = errors.New("the state of this node has stopped")

// Reader opens views of this node's own copy of the catalogue.
type Reader interface {
	// View opens a view of the current state.
	View() (View, error)
	// AppliedIndex is the index of the last entry that this node has applied. It never falls.
	AppliedIndex() uint64
	// Generation returns a number that changes whenever an account, identity, scope, token or RSE changes. If two
	// calls return the same number, none of them has changed in between. 0 means that the number is not known.
	Generation() uint64
	// WaitApplied returns nil once AppliedIndex is at least index, or the context's error.
	WaitApplied(ctx context.Context, index uint64) error
	// Pace returns the measurements of apply by which the API slows down costly accounts.
	Pace() *share.Pace
}

// Freshness reports how far this node's state and clock can be behind the cluster's. Errors have a command.Error in
// their chain.
type Freshness interface {
	// ReadIndex returns a log index that is at least as high as that of any state that any node has served before the
	// call. A read is linearizable once this node has applied that index. The context's deadline bounds the call.
	ReadIndex(ctx context.Context) (uint64, error)
	// HeardWithin returns no error if this node has heard from a leader within limit, or is the leader and was confirmed
	// by a majority of the voters within limit. The node may serve the read once it has applied the returned index.
	HeardWithin(ctx context.Context, limit time.Duration) (index uint64, err error)
	// LeaderContact returns the time since this node last heard from a leader. On the leader, it returns
	// the time since a majority of the voters confirmed it. It returns false if there was no contact yet.
	LeaderContact() (age time.Duration, known bool)
	// IsSingleServer reports whether this node is the only member, and has applied every acknowledged write. Its reads
	// then need no read index.
	IsSingleServer() bool

	// KnowsLeader reports whether this node knows of a working leader, even one that it cannot catch up with.
	KnowsLeader() bool
	// ReportReads shows in the cluster's status what this node does with default reads: "refused", "fall_back", or ""
	// if it serves them fresh.
	ReportReads(state string)

	// CheckStall returns an error while this node applies nothing because its disk has stalled.
	CheckStall() error
	// AwaitUnlessStalled waits until this node has applied index. It fails as soon as CheckStall would.
	AwaitUnlessStalled(ctx context.Context, index uint64) error

	// CheckTime returns the time that the cluster agrees on, and an error if this node's own clock is wrong. It does
	// not block.
	CheckTime() (time.Time, error)
}
