package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/fnv"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
	"github.com/dapple-catalogue/dapple/test/kit/testmemory"
)

const smallPage = 1024

// openSmall opens a store that has small pages, never waits for the disk, and lays out its file the
// same way in every run.
func openSmall(path string) (*Store, error) {
	s, err := openStore(pinned.Unchecked(filepath.Dir(path)), func(*pinned.Folder) (bolt *raftboltdb.BoltStore, err error) {
		err = catchFaults(func() error {
			options := &bbolt.Options{PageSize: smallPage, NoFreelistSync: true, NoGrowSync: true, NoSync: true}
			bolt, err = raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: options, NoSync: true})
			return err
		})
		return bolt, classifyOpenError(err)
	}, (*Store).takeJournal)
	if err == nil {
		s.seconds = prometheus.ObserverFunc(func(float64) {})
	}
	return s, err
}

// smallStore returns the file of a store with a branch, leaves, an overflow page and an inline bucket.
func smallStore(f *testing.F, path string) (file []byte, entries []*raft.Log) {
	f.Helper()
	s, err := openSmall(path)
	require.NoError(f, err)
	for i, size := range []int{0, 10, 300, 300, 10, smallPage, 10, 10} {
		entries = append(entries, &raft.Log{Index: uint64(i + 1), Term: 3, Data: bytes.Repeat([]byte{'x'}, size+1)})
	}
	require.NoError(f, errors.Join(s.SetUint64([]byte("CurrentTerm"), 3), s.StoreLogs(entries), s.Close()))
	file, err = os.ReadFile(path)
	require.NoError(f, errors.Join(err, os.Remove(path)))
	return file, entries
}

// sealMetaPages makes the checksums of bbolt's two meta pages fit.
func sealMetaPages(file []byte) {
	const begin, end = 16, 72
	for _, page := range [][]byte{file, file[smallPage:]} {
		sum := fnv.New64a()
		sum.Write(page[begin:end])
		binary.NativeEndian.PutUint64(page[end:], sum.Sum64())
	}
}

// FuzzStoreFile overwrites a part of a store's file. If the store opens, bbolt must not crash
// the process, and each entry is as it was written, missing, or reported as damaged.
func FuzzStoreFile(f *testing.F) {
	path := filepath.Join(f.TempDir(), FileName)
	sound, entries := smallStore(f, path)
	for page := 0; page < len(sound); page += smallPage {
		for _, at := range []int{10, 24, 100} { // the number of elements, the first one, and data
			f.Add(uint16(page+at), []byte{1})
		}
	}
	f.Fuzz(func(t *testing.T, at uint16, patch []byte) {
		file := slices.Clone(sound)
		copy(file[int(at)%len(file):], patch)
		sealMetaPages(file)
		require.NoError(t, os.WriteFile(path, file, 0o600))
		defer os.Remove(path)
		testmemory.AtMost(t, 32<<20, func() {
			s, err := openSmall(path)
			if err != nil {
				require.ErrorIs(t, err, halt.ErrLogDamaged)
				require.NotEqual(t, sound, file)
				return
			}
			defer s.Close()
			checkEntries(t, s, entries, len(patch))
		})
	})
}

// checkEntries compares the entries of a store in which some bytes were overwritten with those written.
func checkEntries(t *testing.T, s *Store, entries []*raft.Log, overwritten int) {
	for _, want := range entries {
		var got raft.Log
		switch err := s.GetLog(want.Index, &got); {
		case errors.Is(err, raft.ErrLogNotFound):
		case err != nil:
			require.ErrorIs(t, err, halt.ErrLogDamaged)
		case hasChecksum(&got) || overwritten == 1: // more bytes can also remove the checksum, which old entries lack
			require.Equal(t, Checksum(want), Checksum(&got), "entry %d has become %+v", want.Index, got)
		}
	}
}
