package replication

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// No virtual time passes between a commit and its arrival at the followers, so no timer is involved.
func TestFollowersLearnOfACommitAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := startWires(t, nil, nil, "a", "b", "c")
		leader := w.leader(w.names...)
		time.Sleep(time.Second)
		for i := range 200 {
			require.NoError(t, leader.raft.Apply([]byte("x"), 0).Error())
			leader.trans.Notify() // as the node's state machine does
			synctest.Wait()
			for name, n := range w.nodes {
				require.Len(t, n.has(), i+1, name)
			}
			time.Sleep(time.Duration(i%30) * time.Millisecond)
		}
	})
}
