package cluster

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/testlog"
)

// A node repeats the notice of its start while a member is away. If it fails meanwhile, it gives
// up, and does not repeat it without a pause.
func TestFailedNodeGivesUpItsNotice(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b")
	f.startAll()
	f.voters(2)
	f.stop("a")
	f.stop("b")
	var log testlog.Buffer
	f.tweak = func(c *Config) {
		c.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	attempts := func() int { return strings.Count(log.String(), "was not told of this node's start") }
	a := f.start("a")
	eventually(t, func() bool { return attempts() > 0 }, "the node does not announce its start")
	a.core.Fail(errors.New("broken"))
	before := attempts()
	never(t, func() bool { return attempts() > before+1 }, 300*time.Millisecond, 20*time.Millisecond)
}
