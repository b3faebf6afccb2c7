package archive

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm/disk"
)

// A snapshot travels as a header and the files of a checkpoint, one after the other:
//
//	"DAPPLESN", version (4 bytes), length of the list (4), the list, CRC-32C of the list (4)
//	for each file: its bytes, their CRC-32C (4)
//
// The list is the number of files and, for each, name and size. All numbers of fixed size are
// big-endian, the others unsigned varints. The list comes first so that the size of the whole is
// known before anything is sent.
const (
	streamMagic   = "DAPPLESN"
	streamVersion = 1
	streamHead    = len(streamMagic) + 4 + 4
	checksumBytes = 4
	// Limits on data from another node, checked before anything is allocated or written.
	maxStreamList = 16 << 20
	maxFileName   = 128
	maxFileBytes  = 1 << 40
	streamBuffer  = 256 << 10
)

// ErrMalformed is wrapped by every error about an invalid stream.
var ErrMalformed = errors.New("malformed snapshot stream")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

type streamFile struct {
	name string
	size int64
}

func appendStreamHead(b []byte, files []streamFile) []byte {
	list := binary.AppendUvarint(nil, uint64(len(files)))
	for _, f := range files {
		list = command.AppendBytes(list, f.name)
		list = binary.AppendUvarint(list, uint64(f.size))
	}
	b = append(b, streamMagic...)
	b = binary.BigEndian.AppendUint32(b, streamVersion)
	b = binary.BigEndian.AppendUint32(b, uint32(len(list)))
	b = append(b, list...)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(list, castagnoli))
}

// parseStreamList parses and validates the list of files. Each name must be a unique, plain file name.
func parseStreamList(list []byte) ([]streamFile, error) {
	r := &command.FieldReader{Rest: list}
	count := r.Count(2)
	files := make([]streamFile, 0, count)
	seen := make(map[string]bool, count)
	for range count {
		f := streamFile{name: string(r.Bytes()), size: int64(min(r.Uvarint(), maxFileBytes+1))}
		if r.Bad || !plainName(f.name) || seen[f.name] || f.size > maxFileBytes {
			return nil, fmt.Errorf("%w: file %d of %d in the list", ErrMalformed, len(files), count)
		}
		seen[f.name] = true
		files = append(files, f)
	}
	if r.Bad || len(r.Rest) != 0 {
		return nil, fmt.Errorf("%w: list of files", ErrMalformed)
	}
	return files, nil
}

// plainName reports whether a file name from a snapshot is safe to create: it cannot lead out of the destination
// folder, and is not the name of the store's lock file.
func plainName(name string) bool {
	if name == "" || len(name) > maxFileName || name[0] == '.' || name == disk.LockFile {
		return false
	}
	for _, c := range []byte(name) {
		switch {
		case '0' <= c && c <= '9', 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', c == '.', c == '-', c == '_':
		default:
			return false
		}
	}
	return true
}
