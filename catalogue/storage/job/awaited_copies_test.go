package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// newAwaitingStore returns a store whose RSE HERE lacks the space of some files, of which THERE has copies.
func newAwaitingStore(t *testing.T, level uint64, files, lacking int) *store {
	s := newTrashStore(t)
	kv.PutFeatureLevel(s.tx, level)
	all := make([]string, files)
	for i := range all {
		all[i] = fmt.Sprintf("f%03d", i)
	}
	for _, element := range []string{"HERE", "THERE"} {
		s.mark(element, rse.AttributeKeepLastCopies, "true")
		s.cache(element, all...)
	}

	s.limit("MaxSpaceAvailable", int64(10*files))
	s.limit("MinFreeSpace", int64(10*lacking))
	return s
}

// evictAndKeep runs a mover of HERE that cannot read THERE, and returns the files that it has evicted.
func (s *store) evictAndKeep() []string {
	s.t.Helper()
	s.reportTrash(s.leaseAsKeeper(1000), command.JobFailed)
	jobs := s.doomed(&command.LeaseDeletions{RseExpression: "HERE", Limit: 1000, Seconds: 3600, KeepsLastCopies: true})
	for _, deletion := range jobs {
		s.discard(deletion)
	}

	s.reportTrash(s.leaseAsKeeper(1000), command.JobFailed)
	return names(jobs)
}

func TestSiteThatNeverVerifiesCostsOnlyTheShortfall(t *testing.T) {
	s := newAwaitingStore(t, kv.Level20, 4, 1)
	require.Equal(t, []string{"f000"}, s.evictAndKeep())

	for range 10 {
		s.now += day
		require.Empty(t, s.evictAndKeep())
	}

	s.limit("MinFreeSpace", 20)
	require.Equal(t, []string{"f001"}, s.evictAndKeep())
}

func TestOverdueEntryDelaysNoEvictionThatReliesOnAnotherSite(t *testing.T) {
	s := newAwaitingStore(t, kv.Level20, 3, 1)
	done(s, rse.Add, &command.AddRSE{Name: "THIRD", Uuid: txtest.UUID(3)})
	s.mark("THIRD", rse.AttributeKeepLastCopies, "true")
	s.cache("THIRD", "f002")
	require.Equal(t, []string{"f000"}, s.evictAndKeep())
	s.now += day
	require.Empty(t, s.evictAndKeep())

	s.now += day + second
	require.Equal(t, []string{"f002"}, s.evictAndKeep())
	require.Empty(t, s.evictAndKeep())
}

func TestKeptEntriesCountAsFreedFromLevel20(t *testing.T) {
	s := newAwaitingStore(t, kv.Level19, 4, 1)
	require.Equal(t, []string{"f000"}, s.evictAndKeep())
	require.Equal(t, []string{"f001"}, s.evictAndKeep())
	require.Zero(t, s.trashSize().AwaitsMover)

	kv.PutFeatureLevel(s.tx, kv.Level20)
	require.Empty(t, s.evictAndKeep())
	require.EqualValues(t, 20, s.trashSize().AwaitsMover)
}

func TestAwaitedCopiesComeInPages(t *testing.T) {
	s := newAwaitingStore(t, kv.Level20, 211, 210)
	evicted := s.evictAndKeep()
	require.Len(t, evicted, 210)
	list := func(expression string) (all []string, pages int) {
		at, err := rse.ResolveExpression(s.tx, expression)
		require.NoError(t, err)
		for cursor := []byte(nil); pages == 0 || cursor != nil; pages++ {
			var copies []job.AwaitedCopy
			copies, cursor, err = job.AwaitedCopies(s.timedView(), at, cursor)
			require.NoError(t, err)
			for _, c := range copies {
				all = append(all, c.Name)
			}
		}
		return all, pages
	}

	listed, pages := list("THERE")
	require.ElementsMatch(t, evicted, listed)
	require.Equal(t, 2, pages)
	listed, _ = list("HERE")
	require.Empty(t, listed)
}
