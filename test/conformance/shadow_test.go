package conformance

import (
	"context"
	"log/slog"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrucio"
	"github.com/dapple-catalogue/dapple/tools/shadow"
)

// TestShadowOfRucio plays the stories through a shadow in front of a real Rucio server. Rucio must answer as
// without it, and only known differences may be found.
func TestShadowOfRucio(t *testing.T) {
	if os.Getenv("RUCIO_SOURCE") == "" {
		t.Skip("RUCIO_SOURCE names no tree of Rucio's source")
	}
	rucio := testrucio.Start(t, 1).URL
	dapple := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.RootUser, cfg.RootPassword = testrucio.User, testrucio.Password })
	between, err := shadow.New(shadow.Config{Upstream: rucio, Targets: dapple.URLs(), Differences: t.Output(), Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	proxy := httptest.NewServer(between)
	defer proxy.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		between.Run(ctx)
	}()

	known, err := LoadDifferences("testdata/rucio/differences.json")
	require.NoError(t, err)
	player := NewPlayer([]string{proxy.URL}, testrucio.User, testrucio.Password)
	player.ExpectRucio(known)
	playAll(t, player, stories(t))
	between.Stop()
	<-ended
	summary := between.Report().Summary()
	t.Log(summary.Requests)
	require.Greater(t, summary.Requests[shadow.Same], int64(recordedSteps/2))
	for _, difference := range summary.Differences {
		if difference.Known == "" {
			t.Errorf("%+v", difference)
		} else if testing.Verbose() {
			t.Logf("%+v", difference)
		}
	}
}
