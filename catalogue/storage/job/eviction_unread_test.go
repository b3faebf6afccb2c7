package job_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// newScratchStore is newOpenStore with an RSE that holds 100 bytes, and is to keep 50 free.
func newScratchStore(t *testing.T) *store {
	s := newOpenStore(t, true).scratch(openRSE)
	done(s, rse.SetLimit, &command.SetRSELimit{Rse: openRSE, Name: rse.LimitTotal, Value: 100})
	done(s, rse.SetLimit, &command.SetRSELimit{Rse: openRSE, Name: rse.LimitMinFree, Value: 50})
	return s
}

func TestUploadsOfAnOrdinaryAccountAreEvicted(t *testing.T) {
	s := newScratchStore(t)
	for i := range 20 {
		require.NoError(t, s.registerAs("joe", "j", fmt.Sprint(i), "", s.now))
		jobs := s.doomed(&command.LeaseDeletions{})
		if i < 5 {
			require.Empty(t, jobs)
			continue
		}
		require.Equal(t, []string{fmt.Sprint(i - 5)}, names(jobs))
		s.reportDeleted(command.JobDone, jobs...)
	}
}

func TestUnreadReplicasAreEvictedFirst(t *testing.T) {
	s := newScratchStore(t)
	s.cache(openRSE, "a", "b", "c", "d", "e")
	require.NoError(t, s.registerAs("joe", "j", "phantom", "", s.now))
	require.Equal(t, []string{"phantom"}, s.room())
	require.Empty(t, s.room())
}

func TestUnreadReplicaEvictsNoCache(t *testing.T) {
	s := newScratchStore(t)
	s.cache(openRSE, "a", "b", "c", "d", "e")
	require.NoError(t, s.registerAs("joe", "j", "lasting", "", 0))
	require.NoError(t, s.registerAs("joe", "j", "fresh", "", s.now+day))
	require.Empty(t, s.room())
	element, err := rse.Get(s.tx, openRSE)
	require.NoError(t, err)
	space, err := rse.SpaceOf(s.tx, element.ID, s.now)
	require.NoError(t, err)
	lack, _ := space.Lack()
	require.EqualValues(t, 20, lack, "operators see all used space")

	done(s, rse.SetUsage, &command.SetRSEUsage{Rse: openRSE, Source: rse.UsageSourceStorage, Free: new(uint64(40))})
	require.Equal(t, []string{"a"}, s.room(), "the storage confirms one of the files")
}

func TestSearchForUnreadReplicasSpansCommands(t *testing.T) {
	s := newOpenStore(t, true).scratch(openRSE)
	cached := &command.AddReplicas{Rse: openRSE}
	for i := range 2500 {
		cached.Files = append(cached.Files, &command.NewFile{Scope: "s", Name: fmt.Sprint(i), Bytes: 10, Tombstone: s.now})
	}
	require.NoError(t, s.registerAs("joe", "j", "phantom", "", s.now+1))
	done(s, rse.SetLimit, &command.SetRSELimit{Rse: openRSE, Name: rse.LimitTotal, Value: 25_050})
	done(s, rse.SetLimit, &command.SetRSELimit{Rse: openRSE, Name: rse.LimitMinFree, Value: 50})
	done(s, catalogue.AddReplicas, cached)
	require.Empty(t, s.room())
	require.Equal(t, []string{"phantom"}, s.room())
}

// Every account can register a file that does not exist at a scratch RSE.
func TestUnreadReplicaGetsNoTrashPurged(t *testing.T) {
	s := newScratchStore(t)
	s.cache(openRSE, "a", "b", "c", "d", "mistake")
	s.obsolete(openRSE, "mistake")
	id := s.discard(s.doomed(&command.LeaseDeletions{})[0])
	s.now += 2 * day
	require.NoError(t, s.registerAs("joe", "j", "phantom", "", 0))
	require.Empty(t, s.leaseTrash(s.now).Ids)

	require.NoError(t, s.registerAs("root", "s", "real", "", 0))
	require.Equal(t, []uint64{id}, s.leaseTrash(s.now).Ids)
}
