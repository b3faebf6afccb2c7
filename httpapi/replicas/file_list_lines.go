package replicas

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/geo"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// folderLines encodes the lines of a list of files. It avoids encoding/json, because a list can have millions.
type folderLines struct {
	v kv.View
	q *query.FolderQuery
	// meta and times are set if the parameter "with" asks for them. replicas and sorter are nil unless it asks for PFNs.
	meta, times bool
	replicas    *query.ReplicaList
	sorter      *geo.Sorter
	texts       []string
	scopes      kv.ScopeNames
}

// newFolderLines returns an encoder for the fields that the parameter "with" asks for.
func newFolderLines(req *edge.Request, v kv.View, q *query.FolderQuery, places *geo.Places) (l *folderLines, err error) {
	l = &folderLines{v: v, q: q, scopes: kv.ScopeNames{}}
	with, given := req.GetQuery("with")
	if !given {
		return l, nil
	}
	pfns := false
	for part := range strings.SplitSeq(with, ",") {
		switch part {
		case "pfns":
			pfns = true
		case "meta":
			l.meta = true
		case "times":
			l.times = true
		default:
			return nil, badParameter("with", with, "one or more of pfns, meta and times, separated by commas")
		}
	}
	if !pfns {
		return l, nil
	}
	if l.sorter, err = places.NewSorter(sortingContext(req, places), v, geo.ByPlace, geo.Client{Address: req.ClaimedAddress()}, false); err != nil {
		return nil, err
	}
	l.replicas, err = query.NewReplicaList(v, query.ReplicaQuery{Domain: rse.DomainWAN, IgnoreAvailability: true, Verdicts: true})
	return l, err
}

func (l *folderLines) appendEntry(b []byte, entry *query.FolderEntry) (_ []byte, err error) {
	file := entry.File
	if file == nil {
		b = rucio.AppendDIDName(append(b, `{"type": "FOLDER", `...), "", l.q.Scope, entry.Name)
		if l.q.Totals {
			b = strconv.AppendUint(append(b, `, "files": `...), entry.Files, 10)
			b = strconv.AppendUint(append(b, `, "bytes": `...), entry.Bytes, 10)
		}
		return append(b, '}'), nil
	}
	scope := l.q.Scope
	if l.q.Dataset != "" {
		if scope, err = l.scopes.Name(l.v, entry.Ref.Scope); err != nil {
			return b, err
		}
	}
	b = rucio.AppendDIDName(append(b, `{"type": "FILE", `...), "", scope, entry.Name)
	b = strconv.AppendUint(append(b, `, "bytes": `...), file.Bytes, 10)
	b = rucio.AppendJSONStringOrNull(append(b, `, "adler32": `...), file.Adler32)
	b = rucio.AppendJSONStringOrNull(append(b, `, "md5": `...), file.MD5)
	b = rucio.AppendJSONStringOrNull(append(b, `, "sha256": `...), file.SHA256)
	b = rucio.AppendJSONTime(append(b, `, "created_at": `...), file.Created)
	b, err = l.appendRSEs(b, file)
	if err == nil && l.replicas != nil {
		b, err = l.appendPFNs(b, entry)
	}
	if err == nil && (l.meta || l.times) {
		b, err = l.appendMetadata(b, entry)
	}
	return append(b, '}'), err
}

func (l *folderLines) appendRSEs(b []byte, file *did.DID) ([]byte, error) {
	l.texts = l.texts[:0]
	for i := range file.Replicas {
		if r := &file.Replicas[i]; r.State == command.StateAvailable {
			element, err := rse.SharedByID(l.v, r.RSE)
			if err != nil {
				return b, err
			}
			l.texts = append(l.texts, element.Name)
		}
	}
	slices.Sort(l.texts)
	return appendTexts(append(b, `, "rses": `...), l.texts), nil
}

func (l *folderLines) appendPFNs(b []byte, entry *query.FolderEntry) ([]byte, error) {
	pfns, err := l.replicas.PFNsOf(entry.Ref, entry.File)
	if err != nil {
		return b, err
	}
	if err := l.sorter.Sort(pfns); err != nil {
		return b, err
	}
	query.SortBestFirst(pfns)
	l.texts = l.texts[:0]
	for i := range pfns {
		if !pfns[i].Repeated {
			l.texts = append(l.texts, pfns[i].PFN)
		}
	}
	return appendTexts(append(b, `, "pfns": `...), l.texts), nil
}

// appendMetadata appends the times and the metadata. The time of the last read can be a part of the metadata.
func (l *folderLines) appendMetadata(b []byte, entry *query.FolderEntry) ([]byte, error) {
	meta, err := did.LoadMetadata(l.v, entry.Ref, entry.File)
	if err != nil {
		return b, err
	}
	if l.times {
		lastRead, _ := did.FindShown(did.MetaAccessedAt)
		text, _ := rucio.ShownValue(lastRead, entry.File, meta).(string)
		b = rucio.AppendJSONTime(append(b, `, "updated_at": `...), entry.File.Updated)
		b = rucio.AppendJSONStringOrNull(append(b, `, "accessed_at": `...), text)
	}
	if !l.meta {
		return b, nil
	}
	values := make(map[string]any, len(meta))
	for _, e := range meta {
		if field, builtIn := did.FindShown(e.Key); builtIn {
			values[e.Key] = rucio.ShownValue(field, entry.File, meta)
		} else if !did.IsFixedMetadata(e.Key) {
			values[e.Key] = json.RawMessage(e.Value)
		}
	}
	encoded, err := json.Marshal(values)
	return rucio.AppendSpaced(append(b, `, "meta": `...), encoded), err
}

func appendTexts(b []byte, texts []string) []byte {
	b = append(b, '[')
	for i, text := range texts {
		b = rucio.AppendJSONString(rucio.AppendComma(b, i), text)
	}
	return append(b, ']')
}
