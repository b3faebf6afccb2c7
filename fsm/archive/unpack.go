package archive

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"

	"github.com/dapple-catalogue/dapple/fsm/disk"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Unpacker extracts the files of a state snapshot into a folder, as the bytes of the snapshot's stream arrive.
type Unpacker struct {
	fs    vfs.FS
	dir   string
	head  []byte // the bytes of the header or a checksum received so far
	list  int    // length in bytes of the stream's list of files; -1 until the header has been read
	files []streamFile
	known bool // the list of files has been parsed

	buffer []byte
	file   vfs.File
	left   int64
	sum    hash.Hash32
	err    error
}

// Write implements io.Writer. After an error, every later call returns the same error.
func (u *Unpacker) Write(b []byte) (int, error) {
	total := len(b)
	for len(b) > 0 && u.err == nil {
		b = u.consumeNext(b)
	}
	return total - len(b), u.err
}

// consumeNext processes the bytes at the start of b that belong to the current section of the snapshot stream: the
// header, the list of files, a file's content or its checksum. It returns the rest of b.
func (u *Unpacker) consumeNext(b []byte) []byte {
	switch {
	case u.list < 0:
		b = u.fillHead(b, streamHead)
		if len(u.head) == streamHead {
			u.parseHeader()
		}
	case !u.known:
		b = u.fillHead(b, u.list+checksumBytes)
		if len(u.head) == u.list+checksumBytes {
			u.readList()
		}
	case u.file == nil:
		u.err = fmt.Errorf("%w: bytes after the end", ErrMalformed)
	case u.left > 0:
		part := b[:min(int64(len(b)), u.left, streamBuffer)]
		u.sum.Write(part)
		u.buffer = append(u.buffer[:0], part...) // copied, because a vfs.File may modify its argument and an io.Writer must not
		n, err := u.file.Write(u.buffer)
		u.left -= int64(n)
		b, u.err = b[n:], err
	default:
		b = u.fillHead(b, checksumBytes)
		if len(u.head) == checksumBytes {
			u.finishFile()
		}
	}
	return b
}

// fillHead collects a header or checksum that may arrive in pieces. It moves bytes from b to the buffer u.head until
// that has n bytes, and returns the rest of b.
func (u *Unpacker) fillHead(b []byte, n int) []byte {
	part := min(len(b), n-len(u.head))
	u.head = append(u.head, b[:part]...)
	return b[part:]
}

func (u *Unpacker) parseHeader() {
	rest := u.head[len(streamMagic):]
	length := binary.BigEndian.Uint32(rest[4:])
	switch {
	case string(u.head[:len(streamMagic)]) != streamMagic:
		u.err = fmt.Errorf("%w: it is something else", ErrMalformed)
	case binary.BigEndian.Uint32(rest) != streamVersion:
		u.err = fmt.Errorf("%w: version %d, this program reads %d", ErrMalformed, binary.BigEndian.Uint32(rest), streamVersion)
	case length > maxStreamList:
		u.err = fmt.Errorf("%w: list of %d bytes", ErrMalformed, length)
	default:
		u.list, u.head = int(length), nil
	}
}

func (u *Unpacker) readList() {
	list, sum := u.head[:u.list], u.head[u.list:]
	if crc32.Checksum(list, castagnoli) != binary.BigEndian.Uint32(sum) {
		u.err = fmt.Errorf("%w: checksum of the list", ErrMalformed)
		return
	}
	if u.files, u.err = parseStreamList(list); u.err != nil {
		return
	}
	u.known, u.head = true, nil
	if u.err = u.checkSpace(); u.err == nil {
		u.openFile()
	}
}

// checkSpace refuses a snapshot that does not fit on the disk, before it writes any file.
func (u *Unpacker) checkSpace() error {
	var total uint64
	for _, f := range u.files {
		total += uint64(f.size)
	}
	usage, err := u.fs.GetDiskUsage(u.dir)
	switch {
	case errors.Is(err, vfs.ErrUnsupported):
		return nil
	case err != nil:
		return err
	case total > usage.AvailBytes:
		return fmt.Errorf("snapshot of %d bytes, the disk has %d left", total, usage.AvailBytes)
	}
	return nil
}

func (u *Unpacker) openFile() {
	u.file = nil
	if len(u.files) == 0 {
		return
	}
	u.left, u.sum, u.head = u.files[0].size, crc32.New(castagnoli), u.head[:0]
	u.file, u.err = u.fs.Create(u.fs.PathJoin(u.dir, u.files[0].name), vfs.WriteCategoryUnspecified)
}

func (u *Unpacker) finishFile() {
	name := u.files[0].name
	if binary.BigEndian.Uint32(u.head) != u.sum.Sum32() {
		u.err = fmt.Errorf("%w: checksum of %s", ErrMalformed, name)
		return
	}
	file := u.file
	u.file = nil
	if err := errors.Join(file.Sync(), file.Close()); err != nil {
		u.err = err
		return
	}
	u.files = u.files[1:]
	u.openFile()
}

// Finish makes the folder durable. It returns an error if the stream was not complete.
func (u *Unpacker) Finish() error {
	if u.err == nil && (!u.known || u.file != nil) {
		u.err = fmt.Errorf("%w: it ends early", ErrMalformed)
	}
	if u.err != nil {
		return errors.Join(u.err, u.Abandon())
	}
	return disk.SyncDir(u.fs, u.dir)
}

// Abandon closes the file that was being written.
func (u *Unpacker) Abandon() error {
	if u.file == nil {
		return nil
	}
	file := u.file
	u.file = nil
	return file.Close()
}

// NewUnpacker creates a folder and returns an Unpacker that writes into it.
func NewUnpacker(fs vfs.FS, dir string) (*Unpacker, error) {
	if err := fs.MkdirAll(dir, disk.FolderMode); err != nil {
		return nil, err
	}
	return &Unpacker{fs: fs, dir: dir, list: -1}, nil
}
