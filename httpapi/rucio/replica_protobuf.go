package rucio

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/dapple-catalogue/dapple/catalogue/query"
)

// The numbers of the fields in the messages of docs/reference/replicas.proto.
const (
	fileScope, fileName, fileBytes, fileAdler32, fileMD5, fileReplica, filePFN, fileParent, fileSHA256 = 1, 2, 3, 4, 5, 6, 7, 8, 9
	replicaRSE, replicaState, replicaVersion, replicaUpdated, replicaVerdict                           = 1, 2, 3, 4, 5
	pfnURL, pfnRSE, pfnDomain, pfnPriority, pfnExtract                                                 = 1, 2, 3, 4, 5
)

// ProtobufEncoder writes files with their replicas as length-prefixed Protocol Buffers messages.
type ProtobufEncoder struct {
	// Limit is the number of a file's PFNs that are ranked by preference with priorities from 1, or -1 for all. The
	// other PFNs get priority 0.
	Limit int
	// Versions adds each replica's version, the revision of the change feed at which it last changed. Times adds
	// the time of that change.
	Versions, Times bool
	file, part      []byte
}

// AppendFile appends to b the length-prefixed Protocol Buffers message that describes a file and its replicas.
func (e *ProtobufEncoder) AppendFile(b []byte, f *query.ListedFile) []byte {
	m := appendText(appendText(e.file[:0], fileScope, f.Scope), fileName, f.Name)
	m = appendText(appendText(appendNumber(m, fileBytes, f.Bytes), fileAdler32, f.Adler32), fileMD5, f.MD5)
	for i := range f.Replicas {
		m = appendText(m, fileReplica, e.encodeReplica(&f.Replicas[i]))
	}
	ranked := 0
	for i := range f.PFNs {
		priority := 0
		if !f.PFNs[i].Repeated && (e.Limit < 0 || ranked < e.Limit) {
			ranked++
			priority = ranked
		}
		m = appendText(m, filePFN, e.encodePFN(&f.PFNs[i], priority))
	}
	for _, parent := range f.Parents {
		m = appendText(m, fileParent, parent.String())
	}
	m = appendText(m, fileSHA256, f.SHA256)
	if f.Keepers != nil {
		m = encodeKeepers(m, f.Keepers)
	}
	e.file = m
	return protowire.AppendBytes(b, m)
}

func (e *ProtobufEncoder) encodeReplica(r *query.ListedReplica) []byte {
	e.part = appendText(appendText(e.part[:0], replicaRSE, r.RSE.Name), replicaState, r.State.String())
	if e.Versions {
		e.part = appendNumber(e.part, replicaVersion, r.Version)
	}
	if e.Times && r.Version != 0 {
		e.part = appendNumber(e.part, replicaUpdated, uint64(max(r.Updated, 0)))
	}
	e.part = appendText(e.part, replicaVerdict, string(r.Verdict))
	return e.part
}

func (e *ProtobufEncoder) encodePFN(p *query.ListedPFN, priority int) []byte {
	e.part = appendText(appendText(appendText(e.part[:0], pfnURL, p.PFN), pfnRSE, p.RSE.Name), pfnDomain, p.Domain)
	e.part = appendNumber(e.part, pfnPriority, uint64(max(priority, 0)))
	e.part = appendNumber(e.part, pfnExtract, protowire.EncodeBool(p.ClientExtract))
	return e.part
}

// appendText appends a field with a text or a message, unless that is empty.
func appendText[T string | []byte](b []byte, field protowire.Number, text T) []byte {
	if len(text) == 0 {
		return b
	}
	return append(protowire.AppendVarint(protowire.AppendTag(b, field, protowire.BytesType), uint64(len(text))), text...)
}

// appendNumber appends a field with a number, unless that is 0.
func appendNumber(b []byte, field protowire.Number, n uint64) []byte {
	if n == 0 {
		return b
	}
	return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.VarintType), n)
}
