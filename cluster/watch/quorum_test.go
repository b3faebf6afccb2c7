package watch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDescribe(t *testing.T) {
	now := time.Now()
	require.Equal(t, "3 of 3 voters reachable", describeReach(3, nil))
	require.Equal(t, "2 of 5 voters reachable (b, d unreachable for at least 1m0s; c unreachable for at least 5s)",
		describeReach(5, map[string]time.Time{"d": now.Add(-time.Minute), "c": now.Add(-5 * time.Second), "b": now.Add(-time.Minute)}))
}
