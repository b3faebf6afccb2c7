package client

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"

	"google.golang.org/protobuf/encoding/protowire"
)

const (
	// typeReplicas is the content type of a list of replicas in Protocol Buffers (docs/reference/formats.md).
	// Servers that lack it respond with JSON.
	typeReplicas   = "application/vnd.dapple.replicas+protobuf"
	acceptReplicas = typeReplicas + ", application/x-json-stream;q=0.9"
	// maxMessage is the maximum size in bytes of the protobuf message that lists one file's replicas. Real messages
	// are far smaller.
	maxMessage = 64 << 20
)

var errMessage = errors.New("malformed message")

// replicaReader decodes a list of replicas in Protocol Buffers.
type replicaReader struct {
	from   *bufio.Reader
	query  *ReplicaQuery
	buffer []byte
	// text is the current message as a string. All strings of a decoded file are substrings of it, to save allocations.
	text string
}

// next decodes the next file. It returns io.EOF only at the end of a complete list.
func (r *replicaReader) next(f *Replicas) error {
	length, err := binary.ReadUvarint(r.from)
	if err != nil {
		return err
	}
	if length > maxMessage {
		return errMessage
	}
	r.buffer = append(r.buffer[:0], make([]byte, length)...)
	if _, err := io.ReadFull(r.from, r.buffer); errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	} else if err != nil {
		return err
	}
	r.text = string(r.buffer)
	*f = Replicas{PFNs: map[string]PFN{}, RSEs: map[string][]string{}, States: map[string]string{}}
	if r.query.Versions {
		f.Versions = map[string]uint64{}
	}
	if r.query.Verdicts {
		f.Verdicts = map[string]Verdict{}
	}
	if r.query.Parents {
		f.Parents = []string{}
	}
	return r.decodeFile(f)
}

func (r *replicaReader) decodeFile(f *Replicas) error {
	all := fields{reader: r, to: len(r.buffer)}
	for all.next() {
		switch all.number {
		case 1:
			f.Scope = all.text
		case 2:
			f.Name = all.text
		case 3:
			f.Bytes = all.value
		case 4:
			f.Adler32 = all.text
		case 5:
			f.MD5 = all.text
		case 6:
			all.err = f.addReplica(all.nestedFields())
		case 7:
			all.err = f.addPFN(all.nestedFields())
		case 8:
			f.Parents = append(f.Parents, all.text)
		case 9:
			f.SHA256 = all.text
		case 10:
			f.Keepers = &Keepers{}
			all.err = f.Keepers.decode(all.nestedFields())
		}
	}
	return all.err
}

func (f *Replicas) addReplica(all fields) error {
	var rse, state, verdict string
	var version uint64
	for all.next() {
		switch all.number {
		case 1:
			rse = all.text
		case 2:
			state = all.text
		case 3:
			version = all.value
		case 5:
			verdict = all.text
		}
	}
	f.States[rse] = state
	if verdict != "" && f.Verdicts != nil {
		f.Verdicts[rse] = Verdict(verdict)
	}
	if version != 0 && f.Versions != nil {
		f.Versions[rse] = version
	}
	return all.err
}

func (f *Replicas) addPFN(all fields) error {
	var url string
	var p PFN
	for all.next() {
		switch all.number {
		case 1:
			url = all.text
		case 2:
			p.RSE = all.text
		case 3:
			p.Domain = all.text
		case 4:
			p.Priority = int(min(all.value, maxMessage))
		}
	}
	f.RSEs[p.RSE] = append(f.RSEs[p.RSE], url)
	if p.Priority > 0 {
		f.PFNs[url] = p
	}
	return all.err
}

// fields iterates over the protobuf fields of the message between the offsets from and to in the reader's buffer.
type fields struct {
	reader   *replicaReader
	from, to int
	err      error
	// number is the current field's number. value holds a varint and text a length-delimited field; other types set neither.
	number protowire.Number
	value  uint64
	text   string
}

func (f *fields) next() bool {
	if f.err != nil || f.from == f.to {
		return false
	}
	number, kind, tag := protowire.ConsumeTag(f.reader.buffer[f.from:f.to])
	rest, n := f.reader.buffer[f.from+max(tag, 0):f.to], tag
	var content []byte
	f.value = 0
	switch {
	case tag < 0:
	case kind == protowire.VarintType:
		f.value, n = protowire.ConsumeVarint(rest)
	case kind == protowire.BytesType:
		content, n = protowire.ConsumeBytes(rest)
	default:
		n = protowire.ConsumeFieldValue(number, kind, rest)
	}
	if n < 0 {
		f.err = errMessage
		return false
	}
	f.from += tag + n
	f.number, f.text = number, f.reader.text[f.from-len(content):f.from]
	return true
}

// nestedFields returns an iterator over the nested message in the current field.
func (f *fields) nestedFields() fields {
	return fields{reader: f.reader, from: f.from - len(f.text), to: f.from}
}
