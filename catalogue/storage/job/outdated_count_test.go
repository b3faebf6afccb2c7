package job_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

const thereID = 2

// addDarkEntries puts n quarantined files into the trash of THERE.
func (s *store) addDarkEntries(n int) {
	for range n {
		s.revision += 1_000_000
		path := fmt.Sprint("dark/", s.revision)
		require.NoError(s.t, trash.Put(s.tx, &trash.Entry{
			ID: s.revision, RSE: thereID, Path: path, TrashPath: path, Deleted: s.now, Release: did.Release{Cause: command.DeletedAsDark},
		}))
	}
}

func (s *store) searchesOutdated() bool {
	may, err := trash.MayHaveOutdated(s.tx, thereID)
	require.NoError(s.t, err)
	return may
}

// Apply at feature level 13 writes the records of release 0.6.0. If a later registration missed the outdated copy's
// entry, a mover would purge the new file at its path.
func TestRegistrationFindsOutdatedCopyOfTheLastRelease(t *testing.T) {
	const others = 250 // more than two registrations count
	for _, before := range []int{0, 99, 100, others} {
		for registrations := range 5 {
			s := newApplicationStore(t)
			kv.PutFeatureLevel(s.tx, kv.Level13)
			s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5})
			s.addDarkEntries(before)
			s.mustRegister("HERE", s.newContent(10, newMD5))
			s.addDarkEntries(others - before)
			s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "old", Bytes: 1})
			size, _, err := s.tx.Get(kv.IDKey(kv.TableTrashSize, thereID))
			require.NoError(t, err)
			require.Equal(t, []byte{1, 0xfb, 1, 10, 0}, size, "the record of 0.6.0 for 251 files with 10 bytes")

			kv.PutFeatureLevel(s.tx, kv.Level14)
			for i := range registrations {
				s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: fmt.Sprint("new", i), Bytes: 1})
			}
			s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: newMD5})
			require.Len(t, s.allEntries(), others)
			require.False(t, slices.ContainsFunc(s.allEntries(), (*trash.Entry).IsOutdatedAtPath))
			require.Equal(t, registrations < 2, s.searchesOutdated())
		}
	}
}

func TestOnlyAnOutdatedCopyMakesRegistrationsSearch(t *testing.T) {
	s := newApplicationStore(t)
	s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5})
	s.addDarkEntries(1)
	require.False(t, s.searchesOutdated())
	s.mustRegister("HERE", s.newContent(10, newMD5))
	require.True(t, s.searchesOutdated())
	s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: newMD5})
	require.False(t, s.searchesOutdated())
}

// Entries come, move and go on both sides of the counted part, before and after the upgrade.
func TestCountOfOutdatedCopiesMissesNone(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := &store{t: t, tx: txtest.New()}
		kv.PutFeatureLevel(s.tx, kv.Level13)
		var entries []*trash.Entry
		hasOutdated := func() bool {
			return slices.ContainsFunc(entries, func(e *trash.Entry) bool { return e.TrashPath == "outdated" })
		}
		for step := range uint64(60) {
			if step == seed%30 {
				kv.PutFeatureLevel(s.tx, kv.Level14)
			}
			switch action, i := random.IntN(6), random.IntN(max(len(entries), 1)); {
			case action == 0:
				require.NoError(t, trash.CountOutdated(s.tx, thereID, 1+random.IntN(2)))
			case action < 3 || len(entries) == 0:
				e := &trash.Entry{ID: step + 1, RSE: thereID, Path: "dark", TrashPath: "dark", Release: did.Release{Cause: command.DeletedAsDark}}
				if action == 1 {
					e.Path, e.TrashPath, e.Release.Cause = "outdated", "outdated", command.DeletedAsOutdated
				}
				entries = append(entries, e)
				require.NoError(t, trash.Put(s.tx, e))
			case action < 5: // a mover moves the file into the trash folder, or back
				e := entries[i]
				e.TrashPath = []string{"moved", e.Path}[action-3]
				require.NoError(t, trash.Put(s.tx, e))
			default:
				require.NoError(t, trash.Delete(s.tx, entries[i]))
				entries = slices.Delete(entries, i, i+1)
			}
			require.True(t, s.searchesOutdated() || !hasOutdated(), "seed %d, step %d", seed, step)
		}
		require.NoError(t, trash.CountOutdated(s.tx, thereID, len(entries)))
		require.Equal(t, hasOutdated(), s.searchesOutdated(), "seed %d", seed)
	}
}
