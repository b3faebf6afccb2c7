package node

import (
	"context"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// trimChanges drops the oldest events of the change feed that exceed its limits. The command names the last
// event to drop, so all nodes drop the same ones.
func (n *Node) trimChanges(ctx context.Context, keep *LeaderWork) error {
	through, err := n.readState(func(v kv.View) (uint64, error) {
		return changes.FindTrim(v, n.cluster.Now().Add(-keep.ChangesMaxAge).UnixMicro(), uint64(keep.ChangesMaxBytes))
	})
	if err != nil || through == 0 {
		return err
	}
	return n.proposeOwn(ctx, command.TypeTrimChanges, &command.TrimChanges{Through: through})
}
