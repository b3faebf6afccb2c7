package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// A drained RSE is closed for writing, and its storage may be switched off while the catalogue still lists its copies.
func TestLastingFileDoesNotRelyOnADrainedRSE(t *testing.T) {
	for drained, open := range map[string]string{"HERE": "THERE", "THERE": "HERE"} {
		h := &history{store: newCopiedStore(t)}
		h.issuer = "root"
		h.mustSetAvailability("f", did.Withdrawn)
		h.obsolete("HERE", "f")
		h.evict()
		h.mustSetAvailability("f", "AVAILABLE")
		done(h.store, rule.CarryOut, &command.CarryOutRules{Limit: 100})
		h.finishCopies()
		h.end(txtest.UUID(1))
		require.NotZero(t, h.replica("f", drained).Tombstone)
		require.NotZero(t, h.replica("f", open).Tombstone)

		done(h.store, rse.Update, &command.UpdateRSE{Name: drained, Settings: &command.RSESettings{AvailabilityWrite: new(false)}})
		require.Empty(t, h.doomed(&command.LeaseDeletions{RseExpression: open, Greedy: true}))

		h.evict()
		require.True(t, h.replica("f", open).IsSource())
		require.Nil(t, h.replica("f", drained), "the file needs only one copy")
	}
}
