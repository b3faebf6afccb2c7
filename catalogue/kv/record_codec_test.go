package kv

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"
)

// A value that no appender writes is a failure, after which a reader returns only zeros.
func TestRecordReaderRefusesImpossibleValues(t *testing.T) {
	for name, c := range map[string]struct {
		value []byte
		read  func(r *RecordReader) any
	}{
		"boolean 2":               {[]byte{2}, func(r *RecordReader) any { return r.Bool() }},
		"33 bits":                 {binary.AppendUvarint(nil, 1<<32), func(r *RecordReader) any { return r.Uint32() != 0 }},
		"unfinished number":       {[]byte{0x80}, func(r *RecordReader) any { return r.Varint() != 0 }},
		"text beyond the end":     {[]byte{5, 'a'}, func(r *RecordReader) any { return r.Text() != "" }},
		"float of seven bytes":    {make([]byte, 7), func(r *RecordReader) any { return r.Float() != nil }},
		"more items than fit":     {[]byte{200, 1, 0, 0}, func(r *RecordReader) any { return r.Count(2) != 0 }},
		"a byte that is not read": {[]byte{0}, func(*RecordReader) any { return false }},
	} {
		r := NewRecordReader(append([]byte{1}, c.value...), 1)
		require.Equal(t, false, c.read(r), name)
		require.ErrorIs(t, r.Done(), ErrRecord, name)
		require.Zero(t, r.Byte(), name)
		require.Zero(t, len(r.Rest), name)
	}
	for _, format := range []byte{0, 3} {
		require.ErrorIs(t, NewRecordReader([]byte{format}, 2).Err(), ErrRecord, "format %d", format)
	}
}

func TestChecksums(t *testing.T) {
	for _, c := range []struct {
		text      string
		canonical bool
		size      int // of the encoding
	}{{"0cc737eb", true, 4}, {"0CC737EB", false, 9}, {"0cc7", false, 5}, {"", false, 0}} {
		var sum [4]byte
		canonical := ParseHex(sum[:], c.text)
		require.Equal(t, c.canonical, canonical, c.text)
		b := AppendChecksum([]byte{1}, sum[:], canonical, c.text)
		require.Len(t, b, 1+c.size, c.text)
		r := NewRecordReader(b, 1)
		require.Equal(t, c.text, r.Checksum(canonical, !canonical && c.text != "", 4))
		require.NoError(t, r.Done())
	}
}

// The texts of an arena stay as they are while it grows.
func TestTextArena(t *testing.T) {
	var a TextArena
	var texts, want []string
	for i := range 3000 {
		part := string(rune('a' + i%26))
		texts = append(texts, a.Join(part, "/", part), a.Copy([]byte(part)))
		want = append(want, part+"/"+part, part)
	}
	require.Equal(t, want, texts)
	require.Empty(t, a.Join("", ""))
	require.Empty(t, a.Copy(nil))
	large := make([]byte, 2*maxChunk)
	require.Len(t, a.Copy(large), len(large))
}

// A visit may delete keys that are still to come: they are left out.
func TestMemStoreScansWhatIsLeft(t *testing.T) {
	s := NewMemStore()
	for _, key := range []string{"c", "a", "b"} {
		s.Put([]byte(key), nil)
	}
	var seen string
	require.NoError(t, s.Scan(nil, nil, func(key, _ []byte) (bool, error) {
		seen += string(key)
		s.Delete([]byte("b"))
		s.Put([]byte("d"), nil)
		return true, nil
	}))
	require.Equal(t, "ac", seen)
}
