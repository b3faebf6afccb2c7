package dumps

import (
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// sendFiles sends every file with its replicas and datasets, as package importer reads them. If onlyScopes is not
// nil, it sends only the files of those scopes.
func sendFiles(v state.View, st *edge.Stream, onlyScopes []string) error {
	lines := &fileLines{rses: map[uint32]*fileRSE{}, pathScopes: map[string]bool{}}
	for r, err := range rse.All(v) { // shared RSEs would stay in the own cache of each confined account
		if err != nil {
			return err
		}
		lines.rses[r.ID] = newFileRSE(r)
	}

	for scope, err := range account.AllScopes(v) {
		if err != nil {
			return err
		}
		if scope.PathNames {
			lines.pathScopes[scope.Name] = true
		}
	}
	files := query.AllFilesInDatasets(v)
	if onlyScopes != nil {
		files = query.FilesInDatasetsOf(v, onlyScopes)
	}
	for f, err := range files {
		if err != nil {
			return err
		}
		if err := st.Put(lines.appendFile(st.Open(), f)); err != nil {
			return err
		}
	}
	return nil
}

// fileRSE is all that a file dump keeps of an RSE, because each running dump keeps it for all RSEs.
type fileRSE struct {
	name string
	// pfns is nil at a deterministic RSE, and at one without a protocol.
	pfns *rse.PFNBuilder
}

func newFileRSE(r *rse.RSE) *fileRSE {
	if r.Deterministic {
		return &fileRSE{name: r.Name}
	}
	return &fileRSE{name: r.Name, pfns: pfnBuilderOf(r)}
}

// fileLines encodes the lines of a file dump. It avoids encoding/json, because a dump has millions of lines.
type fileLines struct {
	rses  map[uint32]*fileRSE
	texts kv.TextArena
	// pathScopes is the set of scopes that accept any file path as a DID name.
	pathScopes map[string]bool
}

func (l *fileLines) appendFile(b []byte, f *query.FileInDatasets) []byte {
	b = l.appendName(append(b, '{'), f.FullName)
	b = strconv.AppendUint(append(b, `,"bytes":`...), f.Bytes, 10)
	if f.Adler32 != "" {
		b = rucio.AppendJSONString(append(b, `,"adler32":`...), f.Adler32)
	}
	if f.MD5 != "" {
		b = rucio.AppendJSONString(append(b, `,"md5":`...), f.MD5)
	}
	if f.SHA256 != "" {
		b = rucio.AppendJSONString(append(b, `,"sha256":`...), f.SHA256)
	}
	b = append(b, `,"replicas":[`...)
	for i := range f.Replicas {
		b = l.appendReplica(appendComma(b, i), &f.Replicas[i])
	}
	if len(f.Datasets) > 0 {
		b = append(b, `],"datasets":[`...)
		for i, dataset := range f.Datasets {
			b = append(l.appendName(append(appendComma(b, i), '{'), dataset), '}')
		}
	}
	return append(b, "]}\n"...)
}

func (l *fileLines) appendName(b []byte, name did.FullName) []byte {
	b = rucio.AppendJSONString(append(b, `"scope":`...), name.Scope)
	b = rucio.AppendJSONString(append(b, `,"name":`...), name.Name)
	// Flag a scope that accepts file paths as DID names, so that an import of the dump creates it with that
	// setting.
	if l.pathScopes[name.Scope] {
		b = append(b, `,"path_names":true`...)
	}
	return b
}

// appendReplica appends a replica to a line of the dump, as JSON. It includes the PFN only at a non-deterministic
// RSE, because elsewhere an import of the dump can compute the path.
func (l *fileLines) appendReplica(b []byte, r *did.Replica) []byte {
	at := l.rses[r.RSE]
	b = rucio.AppendJSONString(append(b, `{"rse":`...), at.name)
	b = rucio.AppendJSONString(append(b, `,"state":`...), r.State.String())
	if at.pfns != nil {
		b = rucio.AppendJSONString(append(b, `,"pfn":`...), at.pfns.PFN(&l.texts, r.Path))
	}
	return append(b, '}')
}

func appendComma(b []byte, i int) []byte {
	if i > 0 {
		return append(b, ',')
	}
	return b
}
