package raftlog

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/stretchr/testify/require"
)

var journalSeeds = flag.Uint64("journal-seeds", 2, "how many seeds TestPowerCutsAtEverySync runs")

// content describes a log: the term, and the data of each entry.
type content struct {
	term    uint64
	entries map[uint64]string
}

func (c content) clone() content { return content{c.term, maps.Clone(c.entries)} }

func (c content) equal(other content) bool {
	return c.term == other.term && maps.Equal(c.entries, other.entries)
}

func (c content) ends() (first, last uint64) {
	for index := range c.entries {
		if first == 0 || index < first {
			first = index
		}
		last = max(last, index)
	}
	return first, last
}

func contentOf(t *testing.T, s interface {
	raft.LogStore
	raft.StableStore
},
) content {
	t.Helper()
	term, errTerm := s.GetUint64([]byte("CurrentTerm"))
	first, errFirst := s.FirstIndex()
	last, errLast := s.LastIndex()
	require.NoError(t, errors.Join(errTerm, errFirst, errLast))
	c := content{term, map[uint64]string{}}
	for index := first; index <= last; index++ {
		var l raft.Log
		if err := s.GetLog(index, &l); !errors.Is(err, raft.ErrLogNotFound) {
			require.NoError(t, err)
			c.entries[index] = fmt.Sprint(l.Term, " ") + string(l.Data)
		}
	}
	return c
}

// crashes drives a store, and cuts the power before each sync and after each operation.
type crashes struct {
	t             *testing.T
	rand          *rand.Rand
	dir, scratch  string
	store         *Store
	durable       []byte // the journal at its last sync
	before, after content
	enabled       bool
	failSync      bool
	torn          int
}

func (c *crashes) open() {
	c.store = testStore(c.t, c.dir)
	c.durable, _ = os.ReadFile(filepath.Join(c.dir, JournalName))
	c.store.MayJournal, c.store.BeforeSync = func() bool { return c.enabled }, c.cutPower
	c.store.sync = func(f *os.File) (err error) {
		if c.failSync {
			c.failSync = false
			return syscall.ENOSPC
		}
		c.durable, err = os.ReadFile(f.Name())
		return err
	}
}

// image writes what the disk may have after a power cut: each sector of the journal is old or new.
func (c *crashes) image(dir string) {
	db, err := os.ReadFile(filepath.Join(c.dir, FileName))
	require.NoError(c.t, err)
	require.NoError(c.t, os.WriteFile(filepath.Join(dir, FileName), db, 0o600))
	b, err := os.ReadFile(filepath.Join(c.dir, JournalName))
	if err != nil {
		c.durable = nil
		require.NoError(c.t, os.RemoveAll(filepath.Join(dir, JournalName)))
		return
	}
	lost := []float64{0, 0.1, 0.5, 1}[c.rand.IntN(4)]
	for at := 0; at < len(b); at += 512 {
		old := make([]byte, 512)
		if at < len(c.durable) {
			old = c.durable[at : at+512]
		}
		if !bytes.Equal(old, b[at:at+512]) && c.rand.Float64() < lost {
			copy(b[at:], old)
			c.torn++
		}
	}
	require.NoError(c.t, os.WriteFile(filepath.Join(dir, JournalName), b, 0o600))
}

func (c *crashes) cutPower() {
	c.image(c.scratch)
	s, err := OpenStopped(c.scratch)
	require.NoError(c.t, err)
	found := contentOf(c.t, s)
	require.NoError(c.t, s.Close())
	require.True(c.t, found.equal(c.before) || found.equal(c.after), "the log has neither its old nor its new content")

	// An earlier release knows only bbolt. It must find everything, or be unable to read the term.
	old, err := raftboltdb.NewBoltStore(filepath.Join(c.scratch, FileName))
	require.NoError(c.t, err)
	if term, _ := old.Get([]byte("CurrentTerm")); len(term) >= 8 {
		require.True(c.t, contentOf(c.t, old).equal(found), "an earlier release would miss entries")
	}
	require.NoError(c.t, old.Close())
}

func (c *crashes) append(from uint64) error {
	var logs []*raft.Log
	size := []int{0, 300, 3000, 15000, 15000, 20000}[c.rand.IntN(6)]
	for i := range uint64(1 + c.rand.IntN(3)) {
		data := bytes.Repeat([]byte{byte(c.rand.Uint32()), byte(c.rand.Uint32()), byte(i)}, size/3)
		logs = append(logs, &raft.Log{Index: from + i, Term: c.after.term, Data: data})
		c.after.entries[from+i] = fmt.Sprint(c.after.term, " ") + string(data)
	}
	return c.store.StoreLogs(logs)
}

func (c *crashes) remove(low, high uint64) error {
	maps.DeleteFunc(c.after.entries, func(index uint64, _ string) bool { return low <= index && index <= high })
	return c.store.DeleteRange(low, high)
}

func (c *crashes) operate() error {
	first, last := c.before.ends()
	switch n := c.rand.IntN(100); {
	case last == 0:
		return c.append(1 + c.rand.Uint64N(1000))
	case len(c.before.entries) > 25 || n < 2:
		return c.remove(first, last-c.rand.Uint64N(min(last-first+1, 12)))
	case n < 10:
		return c.remove(last-c.rand.Uint64N(min(last-first+1, 6)), last)
	case n < 16:
		c.after.term++
		return c.store.SetUint64([]byte("CurrentTerm"), c.after.term)
	case n < 18:
		return c.append(last + 3) // behind a snapshot
	case n < 20:
		return c.append(last) // as SkipEntry does
	case n < 23:
		c.enabled = false
	case n < 26:
		c.failSync = true
	case n < 28:
		require.NoError(c.t, c.store.Close())
		require.NoFileExists(c.t, filepath.Join(c.dir, JournalName))
		c.open()
		return nil
	case n < 34: // go on with what a power cut has left
		dir := c.t.TempDir()
		c.image(dir)
		c.store.BeforeSync = nil
		require.NoError(c.t, c.store.Close())
		c.dir = dir
		c.open()
		return nil
	}
	return c.append(last + 1)
}

func TestPowerCutsAtEverySync(t *testing.T) {
	for seed := range *journalSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			c := &crashes{t: t, rand: rand.New(rand.NewPCG(seed, 1)), dir: t.TempDir(), scratch: t.TempDir(), after: content{1, map[uint64]string{}}}
			s := testStore(t, c.dir)
			require.NoError(t, errors.Join(s.SetUint64([]byte("CurrentTerm"), 1), s.Close()))
			c.before = c.after.clone()
			c.open()
			for range 80 {
				c.enabled, c.store.journalFailed = true, time.Time{}
				require.NoError(t, c.operate())
				c.before = c.after.clone()
				require.True(t, contentOf(t, c.store).equal(c.after), "the running store")
				c.cutPower()
			}
			require.NoError(t, c.store.Close())
			require.Positive(t, c.torn)
		})
	}
}
