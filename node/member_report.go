package node

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

// reporter returns the function that makes this node's reports for 'dapple cluster top' and 'dapple cluster debug'.
// It reads cfg when it is called, and so sees the limits that the node has lowered during its start.
func (n *Node) reporter(cfg *Config) func(context.Context, diagnosis.Topic) ([]byte, error) {
	return func(ctx context.Context, topic diagnosis.Topic) ([]byte, error) {
		switch topic {
		case diagnosis.TopicLoad:
			return json.Marshal(n.server.RecentLoad())
		case diagnosis.TopicDebug:
			return json.Marshal(n.debugFiles(ctx, cfg))
		}
		return nil, fmt.Errorf("this version has no report %.32q", topic)
	}
}
