package archive

import (
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"slices"

	"github.com/dapple-catalogue/dapple/fsm/disk"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Packer reads a folder as a stream.
type Packer struct {
	fs    vfs.FS
	dir   string
	files []streamFile // files that are not opened yet
	// Size is the length of the whole stream in bytes.
	Size int64
	// Verify, if set, is called with the path of each file after its last byte is read. If it returns an error,
	// the stream ends with that error before the file's checksum.
	Verify func(path string) error

	err  error  // the error that Verify returned for a file, which ends the stream
	path string // path of the open file
	next []byte // pending bytes of a header or checksum, which Read returns before more file data
	file vfs.File
	left int64
	sum  hash.Hash32
	sent func(bytes int) // called with the byte count of each read from a file; may be nil
}

// Read implements io.Reader.
func (p *Packer) Read(b []byte) (int, error) {
	for {
		switch {
		case p.err != nil:
			return 0, p.err
		case len(p.next) > 0:
			n := copy(b, p.next)
			p.next = p.next[n:]
			return n, nil
		case p.file == nil && len(p.files) == 0:
			return 0, io.EOF
		case p.file == nil:
			p.path = p.fs.PathJoin(p.dir, p.files[0].name)
			file, err := p.fs.Open(p.path, vfs.SequentialReadsOption)
			if err != nil {
				return 0, err
			}
			p.file, p.left, p.sum = file, p.files[0].size, crc32.New(castagnoli)
			p.files = p.files[1:]
		case p.left == 0:
			if p.Verify != nil {
				if err := p.Verify(p.path); err != nil {
					p.err = fmt.Errorf("%s: %w", p.fs.PathBase(p.path), err)
				}
			}
			p.next = p.sum.Sum(nil)
			if err := p.Close(); err != nil {
				return 0, err
			}
		case len(b) == 0:
			return 0, nil
		default:
			n, err := p.file.Read(b[:min(int64(len(b)), p.left)])
			p.sum.Write(b[:n])
			p.left -= int64(n)
			if p.sent != nil {
				p.sent(n)
			}
			if n == 0 && errors.Is(err, io.EOF) {
				err = io.ErrUnexpectedEOF // the file has shrunk since it was listed
			}
			if n > 0 && errors.Is(err, io.EOF) {
				err = nil
			}
			return n, err
		}
	}
}

// Close closes the file that is being read. Further calls do nothing.
func (p *Packer) Close() error {
	if p.file == nil {
		return nil
	}
	file := p.file
	p.file = nil
	return file.Close()
}

// NewPacker returns a stream of a folder, which must not change afterwards. sent, if not nil, is called with
// the byte count of each read from a file.
func NewPacker(fs vfs.FS, dir string, sent func(bytes int)) (*Packer, error) {
	names, err := fs.List(dir)
	if err != nil {
		return nil, err
	}
	slices.Sort(names)
	p := &Packer{fs: fs, dir: dir, sent: sent}
	for _, name := range names {
		if name == disk.LockFile {
			continue
		}
		info, err := fs.Stat(fs.PathJoin(dir, name))
		if err != nil {
			return nil, err
		}
		p.files = append(p.files, streamFile{name, info.Size()})
		p.Size += info.Size() + checksumBytes
	}
	p.next = appendStreamHead(nil, p.files)
	p.Size += int64(len(p.next))
	return p, nil
}
