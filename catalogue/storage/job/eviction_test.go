package job_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// newCacheStore returns a store whose RSE HERE is scratch space, and so evicts last copies too.
func newCacheStore(t *testing.T, files ...string) *store {
	return newStore(t, files...).scratch("HERE")
}

// cache registers replicas of 10 bytes that no rule locks, the first one read longest ago.
func (s *store) cache(element string, names ...string) {
	s.t.Helper()
	c := &command.AddReplicas{Rse: element}
	for i, name := range names {
		c.Files = append(c.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 10, Tombstone: s.now - 1000 + int64(i)})
	}
	done(s, catalogue.AddReplicas, c)
}

func (s *store) limit(name string, value int64) {
	s.t.Helper()
	done(s, rse.SetLimit, &command.SetRSELimit{Rse: "HERE", Name: name, Value: value})
}

// say reports the space of HERE as its storage does.
func (s *store) say(used, free uint64) {
	s.t.Helper()
	done(s, rse.SetUsage, &command.SetRSEUsage{Rse: "HERE", Source: "storage", Used: &used, Free: &free})
}

func (s *store) read(names ...string) {
	s.t.Helper()
	c := &command.NoteAccess{}
	for _, name := range names {
		c.Accesses = append(c.Accesses, &command.Access{Scope: "s", Name: name, Rse: "HERE"})
	}
	s.issuer = ""
	done(s, catalogue.NoteAccess, c)
	s.issuer = "root"
}

// room returns what is leased to make room.
func (s *store) room() []string {
	s.t.Helper()
	return names(s.doomed(&command.LeaseDeletions{Limit: 100}))
}

func TestLeastRecentlyReadGoFirst(t *testing.T) {
	s := newCacheStore(t, "locked", "registered")
	s.cache("HERE", "a", "b", "c", "d", "e", "f")
	s.cache("THERE", "x")
	s.limit("MinFreeSpace", 100)
	require.Empty(t, s.room(), "it is unknown how much is free")
	s.read("a", "c")
	s.say(900, 75)
	require.Equal(t, []string{"b", "d", "e"}, s.room(), "25 bytes are missing")
	require.Empty(t, s.room(), "they count as free")
	s.cache("HERE", "new")
	require.Equal(t, []string{"f"}, s.room(), "what has come since counts as used")
	s.say(850, 100)
	require.Empty(t, s.room())
	s.say(900, 50)
	require.Equal(t, []string{"new"}, s.room(), "those that are being deleted count as free")
	s.say(900, 0)
	require.Equal(t, []string{"a", "c"}, s.room(), "the others have no tombstone")
}

func TestWhatWasDeletedCountsAsFree(t *testing.T) {
	s := newCacheStore(t)
	s.cache("HERE", "a", "b", "c", "d", "e", "f", "g", "h")
	s.limit("MinFreeSpace", 100)
	s.say(900, 80)
	jobs := s.doomed(&command.LeaseDeletions{Limit: 100})
	require.Equal(t, []string{"a", "b"}, names(jobs))
	s.reportDeleted(command.JobDone, jobs...)
	require.Empty(t, s.room(), "the last report is older")

	// The storage shows nothing of it: it may have a trash can.
	s.now += 60 * second
	s.say(900, 80)
	require.Empty(t, s.room())
	s.now += 60 * second
	s.say(910, 70)
	require.Equal(t, []string{"c"}, s.room(), "others have taken 10 bytes")
	for range 13 {
		s.now += 300 * second
		s.say(910, 70)
	}
	require.Equal(t, []string{"c", "d", "e"}, s.room(), "after an hour, others must have taken the rest; the reaper of c has died")
}

// The storage was asked before some files were deleted, and says so later.
func TestReportOfAnEarlierTime(t *testing.T) {
	s := newCacheStore(t)
	s.cache("HERE", "a", "b", "c", "d", "e")
	s.limit("MinFreeSpace", 100)
	s.say(900, 80)
	before := uint64(50)
	s.reportDeleted(command.JobDone, s.doomed(&command.LeaseDeletions{Limit: 100})...)
	used, free := uint64(900), uint64(80)
	done(s, rse.SetUsage, &command.SetRSEUsage{Rse: "HERE", Source: "storage", Used: &used, Free: &free, Stored: &before})
	require.Empty(t, s.room())
}

// Figures that cannot be true delete nothing.
func TestNonsenseDeletesNothing(t *testing.T) {
	s := newCacheStore(t)
	s.cache("HERE", "a", "b", "c", "d", "e")
	s.limit("MinFreeSpace", 100)
	report := func(source string, free *uint64) {
		done(s, rse.SetUsage, &command.SetRSEUsage{Rse: "HERE", Source: source, Free: free})
	}
	for _, nonsense := range []struct {
		name string
		say  func()
	}{
		{"nothing", func() { report("storage", nil) }},
		{"0 of 0", func() { s.say(0, 0) }},
		{"0", func() { report("storage", new(uint64(0))) }},
		{"of another source", func() { report("site", new(uint64(1))) }},
		{"of another disk", func() { s.say(20, 10) }},
		{"of a disk that is too small", func() { s.say(50, 45) }},
		{"old", func() { s.say(900, 1); s.now += 601 * second }},
		{"a limit that is none", func() { s.limit("MaxSpaceAvailable", -1) }},
		{"a limit that is too small", func() { s.limit("MaxSpaceAvailable", 60) }},
	} {
		nonsense.say()
		require.Empty(t, s.room(), nonsense.name)
	}
	s.limit("MaxSpaceAvailable", 135)
	require.Equal(t, []string{"a", "b"}, s.room(), "the limit leaves 85 bytes")
}

func TestGreedyDeletionKeepsNoCache(t *testing.T) {
	s := newCacheStore(t, "registered")
	s.cache("HERE", "a", "b")
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "HERE", Key: "greedyDeletion", Value: "True"})
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "HERE", Key: "tombstone_delay", Value: "60"})
	require.Empty(t, s.room(), "they came just now")
	s.now += 60 * second
	require.Equal(t, []string{"a", "b"}, s.room())
	s.cache("HERE", "c")
	require.Equal(t, []string{"c"}, names(s.doomed(&command.LeaseDeletions{Greedy: true})), "a greedy mover knows no grace")
}

func TestEarlierLevelsKeepNoSpaceFree(t *testing.T) {
	s := newCacheStore(t)
	s.cache("HERE", "a")
	kv.PutFeatureLevel(s.tx, kv.Level8)
	s.limit("MinFreeSpace", 100)
	s.say(900, 75)
	require.Empty(t, s.room())
}

// Many files of many sizes, some read before and after they were released: those go that an independent computation names.
func TestRoomIsMadeInOrder(t *testing.T) {
	type file struct {
		name  string
		bytes uint64
		used  int64
	}
	const count = 600
	s, chance := newCacheStore(t), rand.New(rand.NewPCG(1, 2))
	all, add := []file{}, &command.AddReplicas{Rse: "HERE"}
	for i := range count {
		f := file{fmt.Sprintf("f%04d", i), 1 + chance.Uint64N(100), s.now - 100_000 + chance.Int64N(200)}
		all = append(all, f)
		add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: f.name, Bytes: f.bytes, Tombstone: f.used})
	}
	done(s, catalogue.AddReplicas, add)
	for range 10 {
		var now []string
		for range 20 {
			f := &all[chance.IntN(count)]
			if f.used < s.now-100 {
				f.used = s.now + 1
				now = append(now, f.name)
			}
		}
		s.read(now...)
	}
	slices.SortFunc(all, func(a, b file) int { return cmp.Or(cmp.Compare(a.used, b.used), cmp.Compare(a.name, b.name)) })
	const missing = 22_000
	var want []string
	for i, freed := 0, uint64(0); freed < missing; i++ {
		want, freed = append(want, all[i].name), freed+all[i].bytes
	}

	s.limit("MinFreeSpace", missing+5)
	s.say(1_000_000, 5)
	var got []string
	for {
		jobs := s.doomed(&command.LeaseDeletions{Limit: 1 + chance.Uint32N(60)})
		if len(jobs) == 0 {
			break
		}
		got = append(got, names(jobs)...)
		s.reportDeleted(command.JobDone, jobs...)
	}
	require.Equal(t, want, got)
}

// Replicas in their grace time do not hold up the others, however many they are.
func TestGraceDoesNotDelayOthers(t *testing.T) {
	s := newCacheStore(t)
	s.cache("HERE", "old")
	s.now += 100 * second
	files := make([]string, 2100)
	for i := range files {
		files[i] = fmt.Sprintf("f%04d", i)
	}
	early := &command.AddReplicas{Rse: "HERE"}
	for _, name := range files {
		early.Files = append(early.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 10, Tombstone: 5})
	}
	done(s, catalogue.AddReplicas, early)
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "HERE", Key: "tombstone_delay", Value: "60"})
	s.limit("MinFreeSpace", 100)
	s.say(900_000, 95)
	require.Empty(t, s.room())
	require.Equal(t, []string{"old"}, s.room())
}
