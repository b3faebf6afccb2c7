package httpapi

import (
	"encoding/hex"
	"maps"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func fileListRoutes() []edge.Route {
	return []edge.Route{edge.Get("/files/:scope", listFilesOfScope).Long()}
}

// listFilesOfScope serves GET /files/<scope>, which lists files and folders in the order of their names.
func listFilesOfScope(req *edge.Request) {
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		q, err := readFolderQuery(req, v)
		if err != nil {
			return err
		}
		lines := folderLines{v: v, q: q}
		return q.List(v, func(entry *query.FolderEntry) error {
			if entry != nil {
				b, err := lines.appendEntry(st.Open(), entry)
				if err == nil {
					err = st.Line(b)
				}
				if err != nil {
					return err
				}
			}
			if st.PageIsDue() {
				return st.EndPage()
			}
			return nil
		})
	})
}

// readFolderQuery reads the parameters of GET /files/<scope>. Unlike Rucio's routes, it refuses a parameter that
// would have no effect, because a misspelt filter must not select all files.
func readFolderQuery(req *edge.Request, v kv.View) (*query.FolderQuery, error) {
	q := &query.FolderQuery{Scope: req.Param("scope")}
	parameters := req.Filters()
	for _, key := range slices.Sorted(maps.Keys(parameters)) {
		if len(parameters[key]) > 1 {
			return nil, command.Errorf(command.CodeInvalidValue, "the parameter '%.64s' occurs more than once", key)
		}
		if err := setFolderParameter(req, v, q, key); err != nil {
			return nil, err
		}
	}
	if q.Totals && !q.Folders {
		return nil, command.Errorf(command.CodeInvalidValue, "'totals' needs delimiter=/, because only folders have totals")
	}
	return q, nil
}

func setFolderParameter(req *edge.Request, v kv.View, q *query.FolderQuery, key string) (err error) {
	switch value := req.Query(key); key {
	case "prefix":
		if q.Prefix = value; len(value) > names.MaxNameBytes {
			return command.Errorf(command.CodeInvalidValue, "'prefix' has %d bytes, but a name has at most %d", len(value), names.MaxNameBytes)
		}
	case "delimiter":
		if q.Folders = value == "/"; !q.Folders {
			return badParameter(key, value, "/")
		}
	case "totals":
		q.Totals, err = req.QueryBool(key)
	case "fewer_copies_than":
		if q.Filter.FewerCopiesThan, err = strconv.Atoi(value); err != nil || q.Filter.FewerCopiesThan < 1 {
			return badParameter(key, value, "a whole number of at least 1")
		}
	case "rse":
		q.Filter.RSE, err = findFilterRSE(v, value)
	case "created_after":
		q.Filter.CreatedAfter = new(int64)
		*q.Filter.CreatedAfter, err = rucio.ParseTime(key, value)
	case "created_before":
		q.Filter.CreatedBefore = new(int64)
		*q.Filter.CreatedBefore, err = rucio.ParseTime(key, value)
	case "md5":
		q.Filter.MD5, err = parseChecksumParameter(key, value, 32)
	case "sha256":
		q.Filter.SHA256, err = parseChecksumParameter(key, value, 64)
	default:
		return command.Errorf(command.CodeInvalidValue, "unknown parameter '%.64s': this route has prefix, delimiter, totals, "+
			"fewer_copies_than, rse, created_after, created_before, sha256 and md5, and those for pages and read levels", key)
	}
	return err
}

func badParameter(key, value, wanted string) error {
	return command.Errorf(command.CodeInvalidValue, "'%s' must be %s, not '%.80s'", key, wanted, value)
}

func findFilterRSE(v kv.View, name string) (uint32, error) {
	element, err := rse.Get(v, name)
	switch {
	case command.CodeOf(err) == command.CodeRSENotFound:
		return 0, badParameter("rse", name, "the name of an existing RSE")
	case err != nil:
		return 0, err
	}
	return element.ID, nil
}

func parseChecksumParameter(key, value string, digits int) ([]byte, error) {
	sum, err := hex.DecodeString(value)
	if err != nil || len(value) != digits {
		return nil, badParameter(key, value, strconv.Itoa(digits)+" hexadecimal digits")
	}
	return sum, nil
}

// folderLines encodes the lines of a list of files. It avoids encoding/json, because a list can have millions.
type folderLines struct {
	v    kv.View
	q    *query.FolderQuery
	rses []string
}

func (l *folderLines) appendEntry(b []byte, entry *query.FolderEntry) ([]byte, error) {
	file := entry.File
	if file == nil {
		b = rucio.AppendDIDName(append(b, `{"type": "FOLDER", `...), "", l.q.Scope, entry.Name)
		if l.q.Totals {
			b = strconv.AppendUint(append(b, `, "files": `...), entry.Files, 10)
			b = strconv.AppendUint(append(b, `, "bytes": `...), entry.Bytes, 10)
		}
		return append(b, '}'), nil
	}
	l.rses = l.rses[:0]
	for i := range file.Replicas {
		if r := &file.Replicas[i]; r.State == command.StateAvailable {
			element, err := rse.SharedByID(l.v, r.RSE)
			if err != nil {
				return b, err
			}
			l.rses = append(l.rses, element.Name)
		}
	}
	slices.Sort(l.rses)
	b = rucio.AppendDIDName(append(b, `{"type": "FILE", `...), "", l.q.Scope, entry.Name)
	b = strconv.AppendUint(append(b, `, "bytes": `...), file.Bytes, 10)
	b = rucio.AppendJSONStringOrNull(append(b, `, "adler32": `...), file.Adler32)
	b = rucio.AppendJSONStringOrNull(append(b, `, "md5": `...), file.MD5)
	b = rucio.AppendJSONStringOrNull(append(b, `, "sha256": `...), file.SHA256)
	b = rucio.AppendJSONTime(append(b, `, "created_at": `...), file.Created)
	b = append(b, `, "rses": [`...)
	for i, name := range l.rses {
		if i > 0 {
			b = append(b, ", "...)
		}
		b = rucio.AppendJSONString(b, name)
	}
	return append(b, "]}"...), nil
}
