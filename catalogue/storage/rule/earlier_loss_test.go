package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/indexes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
)

// If the counts of a dataset may lack lost files, dapple get searches the whole scope. For a dataset from before the
// upgrade, that is needed only until the backfill has ended, or while a file that it has found lost is still lost.
func TestOldDatasetsLackOnlyLossesFromBeforeTheUpgrade(t *testing.T) {
	for _, lostBefore := range []bool{false, true} {
		s := newStoreAt(t, kv.Level10)
		s.files("ONE", "a", "b", "c")
		s.dataset("d", "a", "b")
		s.dataset("other", "c")
		count := func(dataset string) query.Completeness {
			c, err := query.CountMissing(s.tx, did.FullName{Scope: "s", Name: dataset}, 100)
			require.NoError(t, err)
			return c
		}
		lose := func(file string) {
			s.bad(file, "ONE")
			s.carryOut(day)
			require.True(t, s.file(file).Lost)
		}
		if lostBefore {
			lose("a")
		}
		done(s, catalogue.RaiseFeatures, &command.RaiseFeatures{Level: kv.Level11})
		require.True(t, count("d").MayLackLost, "before the backfill")
		require.NoError(t, tryAs(s, "", indexes.BackfillAll, &command.IndexLifetimes{Limit: 1000}))
		require.Equal(t, lostBefore, count("d").MayLackLost)

		lose("c")
		require.Equal(t, "c", count("other").Lost.Name)
		require.Empty(t, count("d").Lost.Name)
		require.Equal(t, lostBefore, count("d").MayLackLost, "a later loss concerns only its own dataset")
		s.files("TWO", "a")
		require.False(t, count("d").MayLackLost, "the file has been found")
	}
}
