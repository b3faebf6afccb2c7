package core

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// An election that takes several terms is no reason to ask earlier; a leader that is found ends the
// wait.
func TestLacksLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Config{})
		defer c.End()
		start := time.Now()
		time.AfterFunc(time.Second, func() { c.Leadership.updateView(c.Ctx, View{Term: 2}) })
		require.True(t, c.LacksLeader(5*time.Second))
		require.Equal(t, 5*time.Second, time.Since(start))
		time.AfterFunc(time.Second, func() { c.Leadership.updateView(c.Ctx, View{Term: 3, LeaderID: "a@1", LeaderAddr: "a:1"}) })
		require.False(t, c.LacksLeader(5*time.Second))
		require.Equal(t, 6*time.Second, time.Since(start))
	})
}
