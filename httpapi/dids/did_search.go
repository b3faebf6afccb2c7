package dids

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func searchRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/dids/new", listNewDIDs),
		edge.Get("/dids/:scope/dids/search", searchDIDs).OwnLimit().Long(),
	}
}

// searchDIDs serves GET /dids/<scope>/dids/search. The parameter filters is a Python or JSON list of dictionaries. A
// DID must match at least one of them, and also all other query parameters.
func searchDIDs(req *edge.Request) {
	search, form, err := newSearch(req)
	if err != nil {
		req.Fail(err)
		return
	}
	if recursive, _ := req.QueryBool("recursive"); recursive || search.Counts() {
		// A recursive search removes duplicates, and a search with a limit or offset counts its results. Both need
		// all earlier results, so a later page cannot resume at a store key: it repeats the search and skips the
		// lines already sent.
		req.PageByItem()
	}
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		proceed := func() error {
			if st.PageIsDue() {
				return st.EndPage()
			}
			return nil
		}
		refusal := checkFileListOptions(req)
		for found, err := range search.DIDs(v, proceed) {
			refusal = nil
			if err != nil {
				return err
			}
			b := st.Open()
			switch form {
			case nameForm:
				b = rucio.AppendJSONString(b, found.Name)
			case currentForm:
				b, err = appendCurrent(b, v, found)
			default:
				b = appendFound(b, found, search.ByOwnKeys())
			}
			if err != nil {
				return err
			}
			if err := st.Line(b); err != nil {
				return err
			}
		}
		return refusal
	})
}

// appendFound appends a search result as JSON in Rucio's long format. If nameOnly is set, as in searches by
// user-defined metadata keys, the type and the sizes are null.
func appendFound(b []byte, d did.Named, nameOnly bool) []byte {
	b = rucio.AppendDIDName(append(b, '{'), "", d.Scope, d.Name)
	if nameOnly {
		return append(b, `, "did_type": null, "bytes": null, "length": null}`...)
	}
	b = append(append(append(b, `, "did_type": "`...), d.Type.String()...), '"')
	size, length := "null", "null"
	if n, known := d.KnownSize(); known {
		size = strconv.FormatUint(n, 10)
	}
	if n, known := d.KnownLength(); known {
		length = strconv.FormatUint(n, 10)
	}
	return append(append(append(append(append(b, `, "bytes": `...), size...), `, "length": `...), length...), '}')
}

// appendCurrent appends one search result as JSON for a search with the parameter long=current. The result has the
// DID's creation and access times, and a dataset's current size. A container has its size as of its last close.
func appendCurrent(b []byte, v state.View, d did.Named) ([]byte, error) {
	now := *d.DID
	if now.Type == command.TypeDataset {
		now.ClosedAt, now.ClosedLength, now.ClosedSize = 1, now.Length, now.Size
	}
	b = appendFound(b, did.Named{FullName: d.FullName, DID: &now}, false)
	meta, err := did.MetadataOf(v, d.Scope, d.Name, d.DID)
	if err != nil {
		return b, err
	}
	accessed, _ := did.FindShown(did.MetaAccessedAt)
	text, _ := accessed.Value(d.DID, meta)
	micros, _ := strconv.ParseInt(text, 10, 64) // 0 if the DID has no recorded access time
	b = rucio.AppendJSONTime(append(b[:len(b)-1], `, "accessed_at": `...), micros)
	return append(rucio.AppendJSONTime(append(b, `, "created_at": `...), d.Created), '}'), nil
}

// foundForm is the format in which a search lists its results.
type foundForm byte

const (
	nameForm    foundForm = iota
	longForm              // Rucio's long format
	currentForm           // Rucio's long format, with each dataset's current size and the DID's times
)

func parseForm(req *edge.Request) (foundForm, error) {
	if req.Query("long") == "current" {
		return currentForm, nil
	}
	long, err := req.QueryBool("long")
	if long {
		return longForm, err
	}
	return nameForm, err
}

// queryMixedKeys is the query parameter that lets a search combine built-in and user-defined metadata keys. The dot
// in its name keeps it from being read as a condition on a metadata key.
const queryMixedKeys = "keys.mixed"

func newSearch(req *edge.Request) (search *query.Search, form foundForm, err error) {
	options := query.SearchOptions{Type: req.Query("type")}
	if form, err = parseForm(req); err != nil {
		return nil, form, err
	}
	if options.Recursive, err = req.QueryBool("recursive"); err != nil {
		return nil, form, err
	}
	if options.MixedKeys, err = req.QueryBool(queryMixedKeys); err != nil {
		return nil, form, err
	}
	if options.Limit, err = req.QueryCount("limit", 0); err != nil {
		return nil, form, err
	}
	if options.Offset, err = req.QueryCount("offset", 0); err != nil {
		return nil, form, err
	}
	groups, err := searchConditions(req)
	if err != nil {
		return nil, form, err
	}
	if search, err = query.NewSearch(req.Param("scope"), groups, options); err == nil {
		req.WarnOfBounds(withoutTypedDigits(slices.Concat(groups...), req.Query("filters")))
	}
	return search, form, err
}

// fileListOption matches the options of GET /files that a search would take for metadata, and then find nothing.
var fileListOption = regexp.MustCompile(`^(sort=-?(bytes|created_at|updated_at)|with=(,?(pfns|meta|times))+)$`)

// checkFileListOptions returns the error for a search that finds nothing, if an option of GET /files is the likely cause.
func checkFileListOptions(req *edge.Request) error {
	given := req.Request.URL.Query()
	for _, key := range []string{"sort", "with"} {
		if value := given.Get(key); fileListOption.MatchString(key+"="+value) && !given.Has("after") && !given.Has("offset") {
			return command.Errorf(command.CodeInvalidValue, "%s=%.64s is an option of GET /files/SCOPE, which a search does not have: "+
				"to search for metadata with the key '%s', put it into 'filters'", key, value, key)
		}
	}
	return nil
}

// searchConditions parses the conditions of a search into groups, of which one must match. Identical
// query parameters count once.
func searchConditions(req *edge.Request) ([][]query.Condition, error) {
	var all []query.Condition
	for _, key := range slices.Sorted(maps.Keys(req.Filters())) {
		switch key {
		case "filters", "type", "limit", "offset", "long", "recursive", queryMixedKeys:
		default:
			for _, value := range slices.Compact(slices.Sorted(slices.Values(req.QueryArray(key)))) {
				all = append(all, query.Condition{Key: key, Value: value})
			}
		}
	}
	filters, given := req.GetQuery("filters")
	if !given {
		return [][]query.Condition{all}, nil
	}
	groups, err := rucio.ParseFilters(filters)
	if len(groups) == 0 {
		groups = [][]query.Condition{nil}
	}
	for i := range groups {
		groups[i] = addPlainConditions(req, groups[i], all)
	}
	if err == nil {
		err = checkGroups(groups)
	}
	return groups, err
}

// addPlainConditions adds the conditions of plain query parameters to a group of the parameter filters. If both
// have a key, the group's condition counts, as in Rucio: its JupyterLab extension sends the name in both places.
func addPlainConditions(req *edge.Request, group, plain []query.Condition) []query.Condition {
	own := map[string]string{}
	for _, c := range group {
		own[c.Key] = c.Value
	}
	for _, c := range plain {
		switch value, repeated := own[c.Key]; {
		case !repeated, c.Key == "scope", c.Key == "did_type": // a search may repeat these two keys
			group = append(group, c)
		case value != c.Value:
			req.IgnoreQuery(c.Key)
		}
	}
	return group
}

// Limits on a search, which may compare every DID of a scope with every condition.
const (
	// maxGroups is the maximum number of dictionaries in the `filters` of a search.
	maxGroups = 100
	// maxConditions is the maximum number of conditions in a search.
	maxConditions = 1000
)

// checkGroups refuses a search with too many conditions.
func checkGroups(groups [][]query.Condition) error {
	conditions := 0
	for _, g := range groups {
		conditions += len(g)
	}
	if len(groups) > maxGroups || conditions > maxConditions {
		return command.Errorf(command.CodeInvalidFilter,
			"%d groups with %d conditions are more than %d groups or %d conditions: search in turns",
			len(groups), conditions, maxGroups, maxConditions)
	}
	return nil
}

// listNewDIDs refuses GET /dids/new, Rucio's list of the latest DIDs. With a trailing slash, the path
// lists the scope called "new" instead.
func listNewDIDs(req *edge.Request) {
	if !strings.HasSuffix(req.Request.URL.Path, "/") {
		req.Fail(req.NotServed())
		return
	}
	req.Params = append(req.Params, gin.Param{Key: "scope", Value: "new"})
	listScope(req)
}

// typedDigits matches a value of eight digits that the parameter filters gives as a number, without quotation marks.
var typedDigits = regexp.MustCompile(`:\s*(\d{8})\s*[,}]`)

// withoutTypedDigits removes the conditions whose eight digits are clearly a number. Parsed conditions have no types.
func withoutTypedDigits(conditions []query.Condition, filters string) []query.Condition {
	numbers := map[string]bool{}
	for _, match := range typedDigits.FindAllStringSubmatch(filters, -1) {
		numbers[match[1]] = true
	}
	return slices.DeleteFunc(conditions, func(c query.Condition) bool { return numbers[c.Value] })
}
