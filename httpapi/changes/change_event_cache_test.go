package changes

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// The window is read once per index, stays within its bounds, and always has every event after its start.
func TestWindowIsSharedAndBounded(t *testing.T) {
	ts := apitest.NewFixture(t)
	ts.Command(command.TypeGenesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel, ClusterId: apitest.ClusterID[:],
		RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
	})
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "s", Account: "root"})
	ts.Command(command.TypeAddRSE, &command.AddRSE{Name: "ONE", Uuid: make([]byte, 16), Settings: &command.RSESettings{}})
	register := func(prefix string, count int) {
		add := &command.AddReplicas{Rse: "ONE"}
		for i := range count {
			add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: fmt.Sprintf("%s%06d", prefix, i), Bytes: 7, Adler32: "0cc737eb"})
		}
		ts.Command(command.TypeAddReplicas, add)
	}

	var shared sharedWindow
	current := func() eventWindow {
		w, err := shared.windowAt(ts.Store, ts.Store.AppliedIndex())
		require.NoError(t, err)
		require.LessOrEqual(t, w.bytes, windowBytes)
		require.LessOrEqual(t, len(w.events), WindowEvents)
		require.Len(t, w.events, int(w.through-w.from))
		return w
	}
	start := current()
	register("one", 1)
	require.Len(t, current().events, 2)
	require.Same(t, current().events[0].Event, current().events[0].Event)
	for _, prefix := range []string{"a", "b", "c"} {
		register(prefix, WindowEvents/4)
		require.NotEmpty(t, current().events)
	}
	require.Greater(t, current().from, start.from)
	register(strings.Repeat("long", 50), WindowEvents/2)
	require.Empty(t, current().events, "one step has more bytes than the window")
	require.Zero(t, ts.Store.Open.Load())
}
