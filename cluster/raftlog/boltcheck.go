package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"slices"
)

// This file verifies the file of a bbolt database before bbolt opens it.
//
// bbolt trusts its pages. If one is torn or corrupt, it panics while it opens the file, on a
// goroutine of its own, so callers cannot recover. If one of the two meta pages is corrupt, it
// silently falls back to the transaction before the last. checkBoltPages reads the file without mapping it
// and returns an error in all of these cases.

// errDamagedBolt is in the chain of Verify's error for a torn or corrupt file.
var errDamagedBolt = errors.New("damaged database file")

// The format of bbolt's files, version 2. Numbers have the byte order of the machine; the file is
// not meant to be moved to one of another order.
const (
	headerBytes  = 16
	elementBytes = 16
	bucketBytes  = 16
	metaBytes    = 64
	sumOffset    = metaBytes - 8
	metaMagic    = 0xED0CDAED
	metaVersion  = 2
	noFreelist   = ^uint64(0)

	branchPage   = 0x01
	leafPage     = 0x02
	metaPage     = 0x04
	freelistPage = 0x10
	bucketEntry  = 0x01

	minPageSize, maxPageSize = 1 << 10, 16 << 20
)

var order = binary.NativeEndian

// checkBoltPages reads every page that the database refers to and checks its place, type, bounds and the order of
// its keys. The file must not be written to. It may have no other buckets than those named: with a damaged name, a
// bucket would seem to be missing, and an empty one would take its place.
func checkBoltPages(path string, buckets ...string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if err := verifyFile(f, info.Size(), buckets...); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func newDamageError(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{errDamagedBolt}, args...)...)
}

type file struct {
	r        io.ReaderAt
	pageSize int64
	pages    uint64 // number of pages in use; every valid page id is lower
	seen     []bool // whether each page has been visited, by page id
	buckets  []string
}

// meta holds the contents of the newer of the two meta pages.
type meta struct {
	pageSize                       uint32
	root, freelist, pages, version uint64 // version is the id of the bbolt transaction that wrote this meta page
}

func verifyFile(r io.ReaderAt, size int64, buckets ...string) error {
	first, err := readMeta(r, 0, 0, size)
	if err != nil {
		return err
	}
	second, err := readMeta(r, 1, int64(first.pageSize), size)
	if err != nil {
		return err
	}
	newest := first
	if second.version > first.version {
		newest = second
	}
	f := &file{r: r, pageSize: int64(first.pageSize), pages: newest.pages, buckets: buckets}
	if second.pageSize != first.pageSize || newest.pages > uint64(size/f.pageSize) {
		return newDamageError("%d pages of %d bytes are in use, the file has %d bytes", newest.pages, f.pageSize, size)
	}
	f.seen = make([]bool, newest.pages)
	if newest.freelist != noFreelist {
		if err := f.verifyFreelist(newest.freelist); err != nil {
			return err
		}
	}
	return f.verifyTree(newest.root, nil, nil)
}

func readMeta(r io.ReaderAt, id uint64, offset, size int64) (meta, error) {
	var b [headerBytes + metaBytes]byte
	if offset+int64(len(b)) > size {
		return meta{}, newDamageError("meta page %d is beyond the end of the file, which has %d bytes", id, size)
	}
	if _, err := r.ReadAt(b[:], offset); err != nil {
		return meta{}, err
	}
	m := b[headerBytes:]
	sum := fnv.New64a()
	_, _ = sum.Write(m[:sumOffset])
	read := meta{
		pageSize: order.Uint32(m[8:]), root: order.Uint64(m[16:]), freelist: order.Uint64(m[32:]),
		pages: order.Uint64(m[40:]), version: order.Uint64(m[48:]),
	}
	switch {
	case order.Uint64(b[:]) != id || order.Uint16(b[8:]) != metaPage:
		return meta{}, newDamageError("page %d is not a meta page", id)
	case order.Uint32(m) != metaMagic || order.Uint32(m[4:]) != metaVersion || order.Uint64(m[sumOffset:]) != sum.Sum64():
		return meta{}, newDamageError("checksum of meta page %d", id)
	case read.pageSize < minPageSize || read.pageSize > maxPageSize || read.pageSize&(read.pageSize-1) != 0:
		return meta{}, newDamageError("meta page %d names a page size of %d", id, read.pageSize)
	}
	return read, nil
}

// readPage reads a bbolt page together with its overflow pages. It returns an error if the page's type is not in
// the bit mask types, or if the page was read before.
func (f *file) readPage(id uint64, types uint16) (content []byte, kind uint16, count int, err error) {
	if id < 2 || id >= f.pages {
		return nil, 0, 0, newDamageError("page %d is out of bounds", id)
	}
	var header [headerBytes]byte
	if _, err := f.r.ReadAt(header[:], int64(id)*f.pageSize); err != nil {
		return nil, 0, 0, err
	}
	kind, count = order.Uint16(header[8:]), int(order.Uint16(header[10:]))
	overflow := uint64(order.Uint32(header[12:]))
	switch {
	case order.Uint64(header[:]) != id:
		return nil, 0, 0, newDamageError("page %d says that it is page %d", id, order.Uint64(header[:]))
	case kind&types == 0 || kind&(kind-1) != 0:
		return nil, 0, 0, newDamageError("page %d has the type %#x", id, kind)
	case overflow >= f.pages-id:
		return nil, 0, 0, newDamageError("page %d ends out of bounds", id)
	}
	for i := id; i <= id+overflow; i++ {
		if f.seen[i] {
			return nil, 0, 0, newDamageError("page %d is referred to twice", i)
		}
		f.seen[i] = true
	}
	content = make([]byte, int64(overflow+1)*f.pageSize)
	_, err = f.r.ReadAt(content, int64(id)*f.pageSize)
	return content, kind, count, err
}

// verifyTree verifies a page and all pages below it. Their keys must be at least low and below high; nil is
// no bound.
func (f *file) verifyTree(id uint64, low, high []byte) error {
	content, kind, count, err := f.readPage(id, branchPage|leafPage)
	if err != nil {
		return err
	}
	return f.verifyElements(id, content, kind, count, low, high)
}

func (f *file) verifyElements(id uint64, content []byte, kind uint16, count int, low, high []byte) error {
	if kind == branchPage && count == 0 {
		return newDamageError("page %d has no branches", id)
	}
	if !hasElements(content, kind, count) {
		return newDamageError("page %d does not have %d elements", id, count)
	}
	keys, values := make([][]byte, count), make([][]byte, count)
	for i := range count {
		var ok bool
		if keys[i], values[i], ok = readElement(content, kind, i); !ok {
			return newDamageError("element %d of page %d is out of bounds", i, id)
		}
		if i > 0 && bytes.Compare(keys[i-1], keys[i]) >= 0 {
			return newDamageError("key %d of page %d is out of order", i, id)
		}
	}
	if count > 0 && (low != nil && bytes.Compare(keys[0], low) < 0 || high != nil && bytes.Compare(keys[count-1], high) >= 0) {
		return newDamageError("the keys of page %d do not belong there", id)
	}
	for i := range count {
		at := headerBytes + i*elementBytes
		var err error
		if kind == branchPage {
			next := high
			if i+1 < count {
				next = keys[i+1]
			}
			err = f.verifyTree(order.Uint64(content[at+8:]), keys[i], next)
		} else if order.Uint32(content[at:])&bucketEntry != 0 {
			err = f.verifyBucket(id, keys[i], values[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// hasElements reports whether a bbolt page really has count elements. The fixed-size element headers come first in
// a page, so the first key must start right after the last of them.
func hasElements(content []byte, kind uint16, count int) bool {
	if len(content) < headerBytes+elementBytes {
		return count == 0
	}
	at := headerBytes
	if kind == leafPage {
		at += 4 // skip the flags field of a leaf element
	}
	return uint64(order.Uint32(content[at:])) == uint64(count)*elementBytes
}

// readElement returns the key and the value of an element, or false if they are not within the page.
func readElement(content []byte, kind uint16, i int) (key, value []byte, ok bool) {
	at := headerBytes + i*elementBytes
	if at+elementBytes > len(content) {
		return nil, nil, false
	}
	b := content[at:]
	var position, keySize, valueSize uint64
	if kind == branchPage {
		position, keySize = uint64(order.Uint32(b)), uint64(order.Uint32(b[4:]))
	} else {
		position, keySize, valueSize = uint64(order.Uint32(b[4:])), uint64(order.Uint32(b[8:])), uint64(order.Uint32(b[12:]))
	}
	if position < elementBytes || position+keySize+valueSize > uint64(len(b)) {
		return nil, nil, false
	}
	return b[position : position+keySize], b[position+keySize : position+keySize+valueSize], true
}

// verifyBucket verifies a bucket that the page id refers to. A small bucket is stored inline, in value.
func (f *file) verifyBucket(id uint64, name, value []byte) error {
	if !slices.Contains(f.buckets, string(name)) {
		return newDamageError("page %d has a bucket named %.20q", id, name)
	}
	if len(value) < bucketBytes {
		return newDamageError("a bucket in page %d is cut off", id)
	}
	if root := order.Uint64(value); root != 0 {
		return f.verifyTree(root, nil, nil)
	}
	inline := value[bucketBytes:]
	if len(inline) < headerBytes || order.Uint16(inline[8:]) != leafPage {
		return newDamageError("a bucket in page %d is not a page", id)
	}
	count := int(order.Uint16(inline[10:]))
	// Reject nested buckets. bbolt never nests one in an inline bucket, and verifying them could double the
	// work at each level.
	for i := range count {
		if at := headerBytes + i*elementBytes; at+elementBytes > len(inline) || order.Uint32(inline[at:])&bucketEntry != 0 {
			return newDamageError("element %d of a bucket in page %d is not a value", i, id)
		}
	}
	return f.verifyElements(id, inline, leafPage, count, nil, nil)
}

// verifyFreelist verifies the list of free pages. A count above 65,534 is stored before the list instead of
// in the header.
func (f *file) verifyFreelist(id uint64) error {
	content, _, count, err := f.readPage(id, freelistPage)
	if err != nil {
		return err
	}
	list, n := content[headerBytes:], uint64(count)
	if n == 0xFFFF {
		n, list = order.Uint64(list), list[8:]
	}
	if n > uint64(len(list)/8) {
		return newDamageError("the list of free pages is cut off")
	}
	for i := range n {
		if free := order.Uint64(list[8*i:]); free < 2 || free >= f.pages {
			return newDamageError("free page %d is out of bounds", free)
		}
	}
	return nil
}
