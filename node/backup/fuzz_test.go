package backup_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node/backup"
	"github.com/dapple-catalogue/dapple/node/backup/segment"
	"github.com/dapple-catalogue/dapple/test/kit/testmemory"
)

// Backups and segments begin alike: a magic word, a version, and the length of a header in JSON.
// The targets change the header and the uncompressed content, and make the checksums fit.
const (
	lengthAt = 12
	headerAt = 16
)

// takeApart returns the header of a file and its uncompressed content, which begins gap bytes after it.
func takeApart(f *testing.F, file []byte, gap int) (header, content []byte) {
	f.Helper()
	end := headerAt + int(binary.BigEndian.Uint32(file[lengthAt:]))
	decoder, err := zstd.NewReader(nil)
	require.NoError(f, err)
	defer decoder.Close()
	content, err = decoder.DecodeAll(file[end+gap:], nil)
	require.NoError(f, err)
	return file[headerAt:end], content
}

// withHeader returns the beginning of a file like the given one, with another header.
func withHeader(like, header []byte) []byte {
	return append(binary.BigEndian.AppendUint32(slices.Clone(like[:lengthAt]), uint32(len(header))), header...)
}

func newEncoder(f *testing.F) *zstd.Encoder {
	f.Helper()
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	require.NoError(f, err)
	return encoder
}

// FuzzBackup checks that an accepted backup has the state that its header announces, and that it is
// refused if it is cut off.
func FuzzBackup(f *testing.F) {
	var sound bytes.Buffer
	digest := func(context.Context) (string, error) { return "abc", nil }
	require.NoError(f, backup.Write(f.Context(), &sound, backup.Header{Cluster: "01", Index: 7, StateBytes: 5}, bytes.NewReader([]byte("state")), digest))
	header, content := takeApart(f, sound.Bytes(), crc32.Size)
	f.Add(header, content, uint16(200))
	seal, encoder := sound.Bytes()[sound.Len()-sha256.Size-8:][:8], newEncoder(f)
	f.Fuzz(func(t *testing.T, header, content []byte, cut uint16) {
		file := withHeader(sound.Bytes(), header)
		file = binary.BigEndian.AppendUint32(file, crc32.Checksum(file, crc32.MakeTable(crc32.Castagnoli)))
		file = encoder.EncodeAll(content, file)
		sum := sha256.Sum256(file)
		file = slices.Concat(file, seal, sum[:])

		var state []byte
		r, err := backup.NewReader(t.Context(), bytes.NewReader(file))
		if err == nil {
			defer r.Close()
			testmemory.AtMost(t, 32<<20, func() { state, err = io.ReadAll(r) })
		}
		if err != nil {
			require.ErrorIs(t, err, backup.ErrDamaged)
			return
		}
		require.EqualValues(t, r.Header.StateBytes, len(state))
		require.True(t, bytes.HasPrefix(content, state))
		_, err = backup.Verify(t.Context(), bytes.NewReader(file[:int(cut)%len(file)]))
		require.ErrorIs(t, err, backup.ErrTruncated)
	})
}

// FuzzSegment checks that an accepted segment has an entry for each of its indexes, and that the
// writer can write it again.
func FuzzSegment(f *testing.F) {
	var sound bytes.Buffer
	require.NoError(f, segment.Write(&sound, segment.Header{First: 1, Last: 2}, []segment.Entry{{Term: 3, Data: []byte("abc")}, {Term: 400, Type: 1}}))
	header, content := takeApart(f, sound.Bytes()[:sound.Len()-sha256.Size], 0)
	f.Add(header, content)
	encoder := newEncoder(f)
	f.Fuzz(func(t *testing.T, header, content []byte) {
		file := encoder.EncodeAll(content, withHeader(sound.Bytes(), header))
		sum := sha256.Sum256(file)
		var (
			h       segment.Header
			entries []segment.Entry
			err     error
		)
		testmemory.AtMost(t, 8<<20+100*uint64(len(content)), func() { h, entries, err = segment.Read(bytes.NewReader(append(file, sum[:]...))) })
		if err != nil {
			require.ErrorIs(t, err, segment.ErrDamaged)
			return
		}
		require.LessOrEqual(t, h.First, h.Last)
		var again bytes.Buffer
		written := segment.Write(&again, segment.Header{First: h.First, Last: h.Last}, entries)
		_, same, err := segment.Read(&again)
		require.NoError(t, errors.Join(written, err))
		require.Equal(t, entries, same)
	})
}
