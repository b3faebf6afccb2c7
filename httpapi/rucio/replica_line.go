package rucio

import (
	"strconv"
	"sync"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// ReplicaEncoder writes files with their replicas as lines of JSON. It avoids encoding/json, because a list may
// have millions of files.
type ReplicaEncoder struct {
	rses map[*rse.RSE]*encodedRSE
	// file numbers the files that the encoder has begun. pfns has an entry for each PFN of the current one.
	file  uint64
	pfns  []encodedPFN
	limit int
	// parents is set if the collections above a file were asked for.
	parents bool
	// versions is set if the output includes each replica's version, the revision of its last change.
	versions bool
	// times is set if the time of each replica's last change was asked for.
	times bool
	// Upgraded is the time at which the cluster reached feature level 11, from kv.Level11Time. Set it if the
	// encoder writes times. It is needed for the field edits_count_from, the time after which a change of a
	// replica's stored file counts as an edit.
	Upgraded int64
}

// NewReplicaEncoder returns an encoder that writes at most limit PFNs per file, or all for -1. The flags add a
// file's parents, and its replicas' versions and update times. Call Close when done.
func NewReplicaEncoder(limit int, parents, versions, times bool) *ReplicaEncoder {
	e := replicaEncoders.Get().(*ReplicaEncoder)
	e.limit, e.parents, e.versions, e.times = limit, parents, versions, times
	return e
}

// replicaEncoders is a pool of closed encoders. Their cached RSE fields stay valid, because a changed RSE is a new object.
var replicaEncoders = sync.Pool{New: func() any { return &ReplicaEncoder{rses: map[*rse.RSE]*encodedRSE{}} }}

// maxKeptRSEs is the maximum number of RSEs that a pooled encoder keeps cached.
const maxKeptRSEs = 256

// Close returns the encoder to a pool. It must not be used afterwards.
func (e *ReplicaEncoder) Close() {
	if len(e.rses) > maxKeptRSEs {
		clear(e.rses)
	}
	replicaEncoders.Put(e)
}

// encodedRSE holds what a ReplicaEncoder knows about an RSE.
type encodedRSE struct {
	// fields are the encoded JSON fields that are the same for all PFNs of the RSE.
	fields []byte
	// file is the number of the last file with a PFN at the RSE, and lastPFN the index of that file's last such PFN.
	file    uint64
	lastPFN int
}

// encodedPFN links the PFNs of a file by RSE, so that grouping them takes linear time.
type encodedPFN struct {
	// from and to are the position of the quoted PFN in the output. A PFN appears under both "pfns" and "rses", so the
	// second occurrence is copied from the first. They are 0 for a PFN that was omitted from "pfns".
	from, to int
	// isFirst is set for the first PFN of an RSE. next is the index of its next PFN, or 0 if it has no more.
	isFirst bool
	next    int
}

// limitPFNs returns the first limit PFNs, or all if limit is negative.
func limitPFNs(pfns []query.ListedPFN, limit int) []query.ListedPFN {
	if limit >= 0 && limit < len(pfns) {
		return pfns[:limit]
	}
	return pfns
}

// AppendFile appends a file with its replicas as one line of JSON.
func (e *ReplicaEncoder) AppendFile(b []byte, f *query.ListedFile) []byte {
	b = AppendJSONString(append(b, `{"scope": `...), f.Scope)
	b = AppendJSONString(append(b, `, "name": `...), f.Name)
	b = strconv.AppendUint(append(b, `, "bytes": `...), f.Bytes, 10)
	b = AppendJSONStringOrNull(append(b, `, "md5": `...), f.MD5)
	b = AppendJSONStringOrNull(append(b, `, "adler32": `...), f.Adler32)
	b = AppendSHA256(b, f.SHA256)
	b = append(b, `, "pfns": {`...)
	b = e.appendPFNs(b, f)
	b = e.appendRSEs(append(b, `}, "rses": {`...), f)
	b = append(b, `}, "states": {`...)
	for i := range f.Replicas {
		r := &f.Replicas[i]
		b = AppendJSONString(AppendComma(b, i), r.RSE.Name)
		b = AppendJSONString(append(b, ": "...), r.State.String())
	}
	b = append(b, '}')
	if len(f.Replicas) > 0 && f.Replicas[0].Verdict != "" {
		b = append(b, `, "verdicts": {`...)
		for i := range f.Replicas {
			b = AppendJSONString(AppendComma(b, i), f.Replicas[i].RSE.Name)
			b = AppendJSONString(append(b, ": "...), string(f.Replicas[i].Verdict))
		}
		b = append(b, '}')
	}
	if e.versions {
		b = appendPerReplica(append(b, `, "versions": {`...), f, func(b []byte, r *query.ListedReplica) []byte {
			return strconv.AppendUint(b, r.Version, 10)
		})
	}
	if e.times {
		b = appendPerReplica(append(b, `, "updated_at": {`...), f, func(b []byte, r *query.ListedReplica) []byte {
			return AppendJSONTime(b, r.Updated)
		})
		b = appendPerReplica(append(b, `, "edits_count_from": {`...), f, func(b []byte, r *query.ListedReplica) []byte {
			return strconv.AppendInt(b, did.EditsCountFrom(r.RSE, r.Written, e.Upgraded), 10)
		})
	}
	if f.Keepers != nil {
		b = appendKeepers(b, f.Keepers)
	}
	if e.parents {
		b = append(b, `, "parents": [`...)
		for i, parent := range f.Parents {
			b = AppendJSONString(AppendComma(b, i), parent.String())
		}
		b = append(b, ']')
	}
	return append(b, '}', '\n')
}

// appendPerReplica appends one member "RSE name": value per replica of a file to an open JSON object, and then the
// closing brace. It skips copies inside archive files, which are not replicas of the file itself.
func appendPerReplica(b []byte, f *query.ListedFile, value func([]byte, *query.ListedReplica) []byte) []byte {
	written := 0
	for i := range f.Replicas {
		r := &f.Replicas[i]
		if r.Version == 0 {
			continue
		}
		b = AppendJSONString(AppendComma(b, written), r.RSE.Name)
		b = value(append(b, ": "...), r)
		written++
	}
	return append(b, '}')
}

// AppendComma appends a comma and a space unless i is 0. Call it before each item of a list.
func AppendComma(b []byte, i int) []byte {
	if i > 0 {
		return append(b, ", "...)
	}
	return b
}

// appendPFNs appends the members of the JSON object "pfns" of a file, up to the encoder's limit on PFNs per file.
// It skips a PFN that another RSE also has, which would be a duplicate key.
func (e *ReplicaEncoder) appendPFNs(b []byte, f *query.ListedFile) []byte {
	e.file++
	e.pfns = e.pfns[:0]
	written := 0
	for i := range f.PFNs {
		p := &f.PFNs[i]
		at := e.encodedRSEOf(p.RSE)
		e.pfns = append(e.pfns, encodedPFN{isFirst: at.file != e.file})
		if at.file == e.file {
			e.pfns[at.lastPFN].next = i
		}
		at.file, at.lastPFN = e.file, i
		if p.Repeated || (e.limit >= 0 && written >= e.limit) {
			continue
		}
		b = AppendComma(b, written)
		e.pfns[i].from = len(b)
		b = AppendJSONString(b, p.PFN)
		e.pfns[i].to = len(b)
		written++
		b = appendPFNFields(append(b, at.fields...), p, written)
	}
	return b
}

func (e *ReplicaEncoder) encodedRSEOf(element *rse.RSE) *encodedRSE {
	encoded := e.rses[element]
	if encoded == nil {
		fields := AppendJSONString([]byte(`: {"rse_id": `), element.UUIDString())
		fields = AppendJSONString(append(fields, `, "rse": `...), element.Name)
		fields = AppendJSONString(append(fields, `, "type": `...), element.Type)
		fields = strconv.AppendBool(append(fields, `, "volatile": `...), element.Volatile)
		encoded = &encodedRSE{fields: append(fields, `, "domain": "`...)}
		e.rses[element] = encoded
	}
	return encoded
}

// appendPFNFields completes the JSON object of a PFN, after the fields of its RSE.
func appendPFNFields(b []byte, p *query.ListedPFN, priority int) []byte {
	b = append(b, p.Domain...)
	b = strconv.AppendInt(append(b, `", "priority": `...), int64(priority), 10)
	b = strconv.AppendBool(append(b, `, "client_extract": `...), p.ClientExtract)
	return append(b, '}')
}

// appendRSEs appends the members of the JSON object "rses" of a file, which maps each RSE to its PFNs. The RSEs are
// in the order in which they first occur in f.PFNs.
func (e *ReplicaEncoder) appendRSEs(b []byte, f *query.ListedFile) []byte {
	written := 0
	for i := range f.PFNs {
		if !e.pfns[i].isFirst {
			continue
		}
		b = AppendJSONString(AppendComma(b, written), f.PFNs[i].RSE.Name)
		b = e.appendQuotedPFN(append(b, ": ["...), f, i)
		written++
		for j := e.pfns[i].next; j != 0; j = e.pfns[j].next {
			b = e.appendQuotedPFN(append(b, ", "...), f, j)
		}
		b = append(b, ']')
	}
	return b
}

// appendQuotedPFN appends a file's PFN number i as a JSON string. It copies the string from the field "pfns", unless
// the PFN was omitted there, as a duplicate or because of the limit on PFNs per file.
func (e *ReplicaEncoder) appendQuotedPFN(b []byte, f *query.ListedFile, i int) []byte {
	if at := e.pfns[i]; at.to > 0 {
		return append(b, b[at.from:at.to]...)
	}
	return AppendJSONString(b, f.PFNs[i].PFN)
}

// AppendReplicaName opens a JSON object and appends the fields that name a replica.
func AppendReplicaName(b []byte, scope, name string, rse *rse.RSE) []byte {
	b = AppendJSONString(append(b, `{"scope": `...), scope)
	b = AppendJSONString(append(b, `, "name": `...), name)
	b = AppendJSONString(append(b, `, "rse": `...), rse.Name)
	return AppendJSONString(append(b, `, "rse_id": `...), rse.UUIDString())
}
