package trashcmd

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestOnlyAPostponedPurgeShowsThatAnEntryIsDue(t *testing.T) {
	nextWeek := time.Now().UTC().AddDate(0, 0, 7).Format(time.RFC1123)
	for failure, isDue := range map[string]bool{
		"": false,
		"the file in the trash has 2 bytes, not 8893": false,
		"not purged: the file is still wanted":        true,
	} {
		require.Equal(t, isDue, mayBeDue(&client.TrashEntry{ExpiresAt: nextWeek, Error: failure}), failure)
	}
}
