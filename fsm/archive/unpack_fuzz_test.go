package archive

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"testing"

	"github.com/dapple-catalogue/dapple/test/kit/testmemory"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// FuzzUnpacker gives any list of files the right checksums. If the Unpacker accepts the stream, the
// folder has exactly those files. It refuses the same stream cut off, extended, or with a changed bit.
func FuzzUnpacker(f *testing.F) {
	for _, files := range [][]streamFile{nil, {{"000004.sst", 5}, {"MANIFEST-000001", 2}, {"marker", 0}}} {
		head := appendStreamHead(nil, files)
		f.Add(head[streamHead:len(head)-checksumBytes], []byte("content"), uint16(20))
	}
	f.Fuzz(func(t *testing.T, list, content []byte, place uint16) {
		stream, want := streamOf(list, content)
		at := int(place) % len(stream)
		var (
			got map[string]string
			err error
		)
		testmemory.AtMost(t, 8<<20+1000*uint64(len(stream)), func() { got, err = unpacked(t, stream[:at], stream[at:]) })
		if err != nil {
			require.ErrorIs(t, err, ErrMalformed)
			require.Nil(t, want, "a sound stream is refused: %v", err)
			return
		}
		require.Equal(t, want, got)
		flipped := slices.Clone(stream)
		flipped[at] ^= 1 << (place % 8)
		for _, damaged := range [][]byte{stream[:at], append(stream, 0), flipped} {
			_, err := unpacked(t, damaged)
			require.ErrorIs(t, err, ErrMalformed)
		}
	})
}

// streamOf returns a stream with the list, whose files take their bytes from content in turn.
// files is nil if the list is malformed or content is too short.
func streamOf(list, content []byte) (stream []byte, files map[string]string) {
	add := func(part []byte) {
		stream = binary.BigEndian.AppendUint32(append(stream, part...), crc32.Checksum(part, castagnoli))
	}
	stream = binary.BigEndian.AppendUint32([]byte(streamMagic), streamVersion)
	stream = binary.BigEndian.AppendUint32(stream, uint32(len(list)))
	add(list)
	listed, err := parseStreamList(list)
	if err != nil {
		return stream, nil
	}
	files = map[string]string{}
	for _, file := range listed {
		if file.size > int64(len(content)) {
			return append(stream, content...), nil
		}
		add(content[:file.size])
		files[file.name], content = string(content[:file.size]), content[file.size:]
	}
	return stream, files
}

// unpacked returns the files that the pieces of a stream make. None may be outside of the folder.
func unpacked(t *testing.T, pieces ...[]byte) (map[string]string, error) {
	fs := vfs.NewMem()
	u, err := NewUnpacker(fs, "in")
	require.NoError(t, err)
	for _, piece := range pieces {
		_, _ = u.Write(piece) // Finish returns the error
	}
	failed := u.Finish()
	top, err := fs.List("")
	require.NoError(t, err)
	require.Equal(t, []string{"in"}, top)
	names, err := fs.List("in")
	require.NoError(t, err)
	files := map[string]string{}
	for _, name := range names {
		file, err := fs.Open(fs.PathJoin("in", name))
		require.NoError(t, err)
		content, err := io.ReadAll(file)
		require.NoError(t, errors.Join(err, file.Close()))
		files[name] = string(content)
	}
	return files, failed
}
