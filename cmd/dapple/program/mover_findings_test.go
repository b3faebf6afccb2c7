package program

import (
	"context"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyASingleScrubFailsForFindings(t *testing.T) {
	l := newLaboratory(t, map[string]string{"gone": "1", "stays": "2"})
	l.prints("add data lab:all")
	require.NoError(t, os.Remove("data/gone"))
	const scrub = "mover --named-folders --scrub-every 1ms"

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan int, 1)
	go func() { ended <- run(ctx, strings.Fields(scrub), io.Discard, io.Discard) }()
	isReported := func() bool { return strings.Contains(l.prints("replica list-bad --state SUSPICIOUS"), "lab:gone") }
	require.Eventually(t, isReported, time.Minute, 20*time.Millisecond)
	require.Empty(t, ended, "the mover has exited")
	stop()
	require.Zero(t, <-ended)

	l.fails(exitFindings, "", scrub+" --once")
	l.prints(scrub + " --once --no-fail-on-findings")
	l.fails(exitFindings, "stay so", "mover --named-folders --once")
	l.prints("mover --named-folders --once --no-fail-on-findings")
	l.fails(exitUsage, "goes with --once", scrub+" --fail-on-findings")
}
