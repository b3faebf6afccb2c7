package watch

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Transfers that have to be repeated become rare, and a calm time ends that.
func TestTransferBackoff(t *testing.T) {
	var b transferBackoff
	var pauses []int
	now := time.Now()
	for range 9 {
		b = b.afterTransfer(now, time.Second, time.Hour)
		pauses = append(pauses, int(b.until.Sub(now).Seconds()))
		now = b.until.Add(time.Minute)
	}
	require.Equal(t, []int{1, 2, 4, 8, 16, 32, 64, 64, 64}, pauses)
	now = now.Add(time.Hour)
	require.Equal(t, now.Add(time.Second), b.afterTransfer(now, time.Second, time.Hour).until)
}
