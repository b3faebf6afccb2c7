package addcmd

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/internal/filetree"
)

// key is a truncated SHA-256 of a text. A million keys take only 16 MB.
type key [16]byte

func keyOf(text string) key {
	sum := sha256.Sum256([]byte(text))
	return key(sum[:len(key{})])
}

// keys is a set of keys. Call sort before has.
type keys []key

func compareKeys(a, b key) int { return bytes.Compare(a[:], b[:]) }

func (k keys) sort() { slices.SortFunc(k, compareKeys) }

func (k keys) has(one key) bool {
	_, found := slices.BinarySearchFunc(k, one, compareKeys)
	return found
}

// stamps is a cache that saves reading unchanged files again. Each stamp is a hash of a file's path, size,
// modification time, MD5 and SHA-256. The catalogue cannot replace this cache: it has no modification times, and
// its clock may differ from that of the disk.
//
// The stamps are stored in a file in the user's cache folder. If that file is lost, damaged or not writable, the
// only effect is that files are read again.
type stamps struct {
	known keys

	mu     sync.Mutex
	file   *os.File // the cache file, or nil if it could not be opened
	buffer *bufio.Writer
}

func openStamps(rseID string) *stamps {
	s, name := &stamps{buffer: bufio.NewWriter(io.Discard)}, keyOf(rseID)
	folder, err := os.UserCacheDir()
	if folder = filepath.Join(folder, "dapple"); err != nil || rseID == "" || os.MkdirAll(folder, 0o700) != nil {
		return s
	}
	file, err := os.OpenFile(filepath.Join(folder, hex.EncodeToString(name[:])+".stamps"), os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return s
	}
	s.file, s.buffer = file, bufio.NewWriter(file)
	if info, err := file.Stat(); err == nil {
		s.known = make(keys, 0, info.Size()/int64(len(key{})))
	}
	one := new(key)
	for from := bufio.NewReader(file); ; s.known = append(s.known, *one) {
		if n, err := io.ReadFull(from, one[:]); err != nil {
			if n > 0 { // drop a partly written last stamp, as a full disk leaves it
				_ = file.Truncate(int64(len(s.known) * len(one)))
			}
			break
		}
	}
	s.known.sort()
	return s
}

func stampOf(path string, f filetree.File) key {
	numbers := binary.AppendVarint(binary.AppendUvarint(nil, f.Bytes), f.Modified.UnixNano())
	return keyOf(string(numbers) + f.MD5 + f.SHA256 + "/" + path)
}

func (s *stamps) has(path string, f filetree.File) bool { return s.known.has(stampOf(path, f)) }

func (s *stamps) add(path string, f filetree.File) {
	if stamp := stampOf(path, f); !s.known.has(stamp) {
		s.mu.Lock()
		defer s.mu.Unlock()
		_, _ = s.buffer.Write(stamp[:])
	}
}

func (s *stamps) flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.buffer.Flush()
}

func (s *stamps) close() {
	if s.flush(); s.file != nil {
		_ = s.file.Close()
	}
}
