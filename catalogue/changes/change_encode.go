package changes

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// changeNames remembers the names in the earlier events of a feed record. Later events are encoded as
// differences from them, to save space.
type changeNames struct {
	ref, child kv.Ref
	path       string
	rses       []string
	rse        int // index in rses of the previous event's RSE, or -1 if no event has named an RSE yet
	keys       keyTable
	format     byte // of the record

	// These are the last values that a Deletion had.
	deleted        Content
	deletedPath    string
	deletedCreated int64
}

// reset begins a record of a format.
func (n *changeNames) reset(format byte) { *n = changeNames{rses: n.rses[:0], rse: -1, format: format} }

// The flags of an encoded event say which fields follow, in this order. The first seven flags fit into one byte.
const (
	changeSame    = 1 << iota // flag without data: the event has the same DID as the previous event
	changeRef                 // the DID's name: length of the prefix shared with the previous name, then the rest
	changeScope               // the scope's number, if it differs from that of the previous event
	changeSameRSE             // flag without data: the event has the same RSE as the previous event
	changeRSE                 // the RSE's index among those named in this feed record, then its name on first use
	changeOld
	changeNew
	changeType
	changeBytes
	changeAdler32
	changeAdler32Text
	changeMD5
	changeMD5Text
	changeMonotonic
	changeChild // the attached or detached DID: its scope number, then its name, prefix-compressed against the previous one
	changeWhat
	changeKeyed
	changeValue
	changePath // the path: length of the prefix shared with the previous path, then the rest
	changeTombstone
	changeOwner
	changeSHA256 // since feature level 13
	changeSHA256Text
)

// appendChange appends an event without its Deletion.
func (n *changeNames) appendChange(b []byte, c *Change) []byte {
	if n.isShort(c) {
		return n.appendShort(b, c.Key, c.Value)
	}

	var adler, md5 [16]byte
	var sha [32]byte
	flags := n.flagsOf(c)
	hasAdler, hasMD5, hasSHA := kv.ParseHex(adler[:4], c.Adler32), kv.ParseHex(md5[:], c.MD5), kv.ParseHex(sha[:], c.SHA256)
	flags |= checksumFlag(c.Adler32, hasAdler, changeAdler32, changeAdler32Text)
	flags |= checksumFlag(c.MD5, hasMD5, changeMD5, changeMD5Text)
	flags |= checksumFlag(c.SHA256, hasSHA, changeSHA256, changeSHA256Text)
	b = binary.AppendUvarint(append(b, byte(c.Kind)), flags)
	if flags&changeScope != 0 {
		b = binary.AppendUvarint(b, uint64(c.Ref.Scope))
	}
	if flags&changeRef != 0 {
		b = appendShared(b, n.ref.Name, c.Ref.Name)
		n.ref = c.Ref
	}
	if flags&changeRSE != 0 {
		b = n.appendRSE(b, c.RSE)
	}
	b = kv.AppendTexts(b, c.Old, c.New)
	if flags&changeType != 0 {
		b = append(b, byte(c.DID))
	}
	if flags&changeBytes != 0 {
		b = binary.AppendUvarint(b, c.Bytes)
	}
	b = kv.AppendChecksum(b, adler[:4], hasAdler, c.Adler32)
	b = kv.AppendChecksum(b, md5[:], hasMD5, c.MD5)
	if flags&changeChild != 0 {
		b = binary.AppendUvarint(b, uint64(c.child.Scope))
		b = appendShared(b, n.child.Name, c.child.Name)
		n.child = c.child
	}
	b = kv.AppendTexts(b, c.Type)
	if flags&changeKeyed != 0 {
		b = n.appendKey(b, c)
	}
	b = kv.AppendTexts(b, c.Value)
	if flags&changePath != 0 {
		b = appendShared(b, n.path, c.Path)
		n.path = c.Path
	}
	if flags&changeTombstone != 0 {
		b = binary.AppendVarint(b, c.Tombstone)
	}
	if flags&changeOwner != 0 {
		b = binary.AppendUvarint(b, uint64(c.OwnerID))
	}
	return kv.AppendChecksum(b, sha[:], hasSHA, c.SHA256)
}

// flagsOf returns the bit flags that say which fields the encoding of a change feed event has, except the flags for
// checksums.
func (n *changeNames) flagsOf(c *Change) (flags uint64) {
	switch {
	case c.Ref == kv.Ref{}:
	case c.Ref == n.ref:
		flags = changeSame
	case c.Ref.Scope == n.ref.Scope:
		flags = changeRef
	default:
		flags = changeRef | changeScope
	}
	switch {
	case c.RSE == "":
	case n.rse >= 0 && n.rses[n.rse] == c.RSE:
		flags |= changeSameRSE
	default:
		flags |= changeRSE
	}

	return flags |
		flagIf(c.Old != "", changeOld) |
		flagIf(c.New != "", changeNew) |
		flagIf(c.DID != 0, changeType) |
		flagIf(c.Bytes != 0, changeBytes) |
		flagIf(c.Monotonic, changeMonotonic) |
		flagIf(c.child != kv.Ref{}, changeChild) |
		flagIf(c.Type != "", changeWhat) |
		flagIf(c.Key != "", changeKeyed) |
		flagIf(c.Value != "", changeValue) |
		flagIf(c.Path != "", changePath) |
		flagIf(c.Tombstone != 0, changeTombstone) |
		flagIf(c.OwnerID != 0, changeOwner)
}

func flagIf(isGiven bool, flag uint64) uint64 {
	if isGiven {
		return flag
	}
	return 0
}

func checksumFlag(text string, canonical bool, asBytes, asText uint64) uint64 {
	switch {
	case canonical:
		return asBytes
	case text != "":
		return asText
	default:
		return 0
	}
}

// appendRSE encodes an RSE as its index in the list of RSEs that the current change feed record has named. If the
// record has not named the RSE yet, the name follows the index.
func (n *changeNames) appendRSE(b []byte, name string) []byte {
	for i, known := range n.rses {
		if known == name {
			n.rse = i
			return binary.AppendUvarint(b, uint64(i))
		}
	}
	n.rse = len(n.rses)
	n.rses = append(n.rses, name)
	return kv.AppendString(binary.AppendUvarint(b, uint64(n.rse)), name)
}

// appendShared appends text with prefix compression: the length of the prefix that it shares with before, then
// the remaining bytes.
func appendShared(b []byte, before, text string) []byte {
	shared := 0
	for shared < len(before) && shared < len(text) && before[shared] == text[shared] {
		shared++
	}
	b = binary.AppendUvarint(b, uint64(shared))
	return kv.AppendString(b, text[shared:])
}
