package node

import (
	"context"
	"errors"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm"
)

// digestStates makes every node digest its state. The members compare the digests when the leader polls
// them.
func (n *Node) digestStates(ctx context.Context) error {
	return n.proposeOwn(ctx, command.TypeDigest, &command.Digest{})
}

// awaitDigest returns this node's digest of the state at a log index, for a client of the API.
func (n *Node) awaitDigest(ctx context.Context, index uint64) (string, error) {
	digest, err := n.machine.WaitDigest(ctx, index)
	if errors.Is(err, fsm.ErrNoDigest) {
		return "", command.Errorf(command.CodeInvalidValue,
			"this node has no digest for index %d: ask without 'index' for a new digest, and then use the index in that response", index)
	}
	return digest, err
}
