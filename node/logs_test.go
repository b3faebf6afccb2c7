package node_test

import (
	"log/slog"
	"net/http"
	"testing"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// blockedWriter accepts nothing until the channel is closed.
type blockedWriter chan struct{}

func (b blockedWriter) Write(p []byte) (int, error) {
	<-b
	return len(p), nil
}

// A node starts, elects itself, accepts writes and stops although its logger never returns.
func TestBlockedLoggerStopsNothing(t *testing.T) {
	blocked := make(blockedWriter)
	defer close(blocked)
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) {
		cfg.Logger = slog.New(slog.NewTextHandler(blocked, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	c.must(http.MethodPost, "/rses/ONE", map[string]any{})
	cluster.StopNode(0)
}
