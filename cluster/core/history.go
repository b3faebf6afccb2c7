package core

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

// HandleHistory responds with this node's History.
func (c *Core) HandleHistory(context.Context, []byte) (command.Code, []byte) {
	return command.CodeOK, c.Config.Machine.History()
}

// sameHistoryLayer opens Raft connections only to members that share this node's history. Nodes with different
// histories therefore exchange no votes, terms, entries or snapshots.
type sameHistoryLayer struct {
	*transport.RaftLayer
	core *Core
}

// errOtherHistory refuses a connection. It does not say which of the two nodes has the cluster's history.
var errOtherHistory = errors.New("that member and this node have applied different entries")

// comparisonLife is the longest dial on a LAN for which a comparison from its start counts. With a higher value, a
// new leader can apply more entries that the comparison has not seen.
const comparisonLife = 20 * time.Millisecond

// Dial implements raft.StreamLayer. It compares the histories during the dial, so that a failover takes no longer.
func (l sameHistoryLayer) Dial(target raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	id, address, _ := strings.Cut(string(target), "/")
	ctx, cancel := context.WithTimeout(l.core.Ctx, timeout)
	defer cancel()
	began, compared := time.Now(), make(chan error, 1)
	go func() { compared <- l.core.compareHistory(ctx, id, address) }()
	conn, err := l.RaftLayer.Dial(target, timeout)
	if err != nil {
		return nil, err
	}
	// The dial may have waited for the member to start, or the call may have used a connection to its last process.
	outdated := time.Since(began) > comparisonLife+callTrips*l.core.RoundTrip(id)
	if failed := <-compared != nil; failed || outdated {
		err = l.core.compareHistory(ctx, id, address)
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

// compareHistory returns an error if a member has another history, or does not report its history.
func (c *Core) compareHistory(ctx context.Context, id, address string) error {
	ctx, cancel := context.WithTimeout(ctx, c.TimeFor(id, AskTime))
	defer cancel()
	code, history, err := c.Transport.CallServer(ctx, id, address, MethodHistory, nil)
	switch {
	case err != nil:
		return err
	case code != command.CodeOK:
		return command.Errorf(code, "that member does not report its history: %s", history)
	}
	if index, found := c.Config.Machine.ForkFrom(history); found {
		return fmt.Errorf("%w from index %d on", errOtherHistory, index)
	}
	return nil
}
