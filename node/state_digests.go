package node

import (
	"context"

	"github.com/dapple-catalogue/dapple/command"
)

// digestStates makes every node digest its state. The members compare the digests when the leader polls
// them.
func (n *Node) digestStates(ctx context.Context) error {
	return n.proposeOwn(ctx, command.TypeDigest, &command.Digest{})
}
