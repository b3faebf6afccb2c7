package replicas

import (
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// maxSortedPage is the maximum number of lines per page of a sorted list, whose names the node keeps in memory.
const maxSortedPage = 1000

// listFilesOfScope serves GET /files/<scope>, which lists files and folders.
func (r *replicaLists) listFilesOfScope(req *edge.Request) {
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		count, err := wantsCount(req)
		if err != nil {
			return err
		}
		q, err := readFolderQuery(req, v)
		if err != nil {
			return err
		}
		if count {
			return writeFileCounts(req, v, q, st)
		}
		lines, err := newFolderLines(req, v, q, r.places)
		if err != nil {
			return err
		}
		defer lines.replicas.Close()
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
	if q.Dataset != "" && q.Folders {
		return nil, command.Errorf(command.CodeInvalidValue, "'dataset' cannot be combined with 'delimiter', because its files can be in several scopes")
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
	case "dataset":
		if q.Dataset = value; value == "" || len(value) > names.MaxNameBytes {
			return badParameter(key, value, "the name of a dataset or container")
		}
	case "where":
		if q.Filter.Where, err = query.ParseFileConditions(value); err == nil {
			req.WarnOfBounds(textConditions(value))
		}
	case "sort":
		q.Sort, err = readFileSort(req, value)
	case "with", "count", "group_by": // they select the form of the response
	default:
		return setFileFilter(v, &q.Filter, key, value)
	}
	return err
}

func setFileFilter(v kv.View, filter *query.FileFilter, key, value string) (err error) {
	switch key {
	case "fewer_copies_than":
		filter.FewerCopiesThan, err = parseCopiesParameter(key, value)
	case "rse":
		filter.RSE, err = findFilterRSE(v, key, value)
	case "not_rse":
		filter.NotRSE, err = findFilterRSE(v, key, value)
	case "created_after":
		filter.CreatedAfter, err = parseTimeParameter(key, value)
	case "created_before":
		filter.CreatedBefore, err = parseTimeParameter(key, value)
	case "updated_after":
		filter.UpdatedAfter, err = parseTimeParameter(key, value)
	case "md5":
		filter.MD5, err = parseChecksumParameter(key, value, 32)
	case "sha256":
		filter.SHA256, err = parseChecksumParameter(key, value, 64)
	default:
		return command.Errorf(command.CodeInvalidValue, "unknown parameter '%.64s': this route has prefix, delimiter, totals, sort, with, "+
			"where, dataset, count, group_by, "+
			"fewer_copies_than, rse, not_rse, created_after, created_before, updated_after, sha256 and md5, and those for pages and read levels", key)
	}
	return err
}

// readFileSort reads the value of the parameter sort.
func readFileSort(req *edge.Request, value string) (order query.FileSort, err error) {
	field, descending := strings.CutPrefix(value, "-")
	switch field {
	case "bytes":
		order.By = query.ByBytes
	case "created_at":
		order.By = query.ByCreated
	case "updated_at":
		order.By = query.ByUpdated
	default:
		return order, command.Errorf(command.CodeInvalidValue,
			"'sort' must be bytes, created_at or updated_at, with a leading - to reverse, not '%.80s': omit it to sort by name", value)
	}
	size := req.PageSize()
	if size == 0 || size > maxSortedPage {
		return order, command.Errorf(command.CodeInvalidValue, "'sort' needs a page_size from 1 to %d", maxSortedPage)
	}
	req.IgnorePageTime()
	// One more file than the page holds shows whether another page follows.
	order.Descending, order.Limit = descending, size+1
	return order, nil
}

func badParameter(key, value, wanted string) error {
	return command.Errorf(command.CodeInvalidValue, "'%s' must be %s, not '%.80s'", key, wanted, value)
}

func parseCopiesParameter(key, value string) (int, error) {
	if n, err := strconv.Atoi(value); err == nil && n >= 1 {
		return n, nil
	}
	return 0, badParameter(key, value, "a whole number of at least 1")
}

func parseTimeParameter(key, value string) (*int64, error) {
	if micros, ok := rangetime.Parse(value); ok {
		return &micros, nil
	}
	micros, err := rucio.ParseTime(key, value)
	return &micros, err
}

func findFilterRSE(v kv.View, key, name string) (uint32, error) {
	element, err := rse.Get(v, name)
	switch {
	case command.CodeOf(err) == command.CodeRSENotFound:
		return 0, badParameter(key, name, "the name of an existing RSE")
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

// textConditions returns the conditions of a valid parameter where whose operands are texts.
func textConditions(where string) (conditions []query.Condition) {
	var texts map[string]string
	_ = json.Unmarshal([]byte(where), &texts) // it leaves other operands empty
	for _, key := range slices.Sorted(maps.Keys(texts)) {
		conditions = append(conditions, query.Condition{Key: key, Value: texts[key]})
	}
	return conditions
}
