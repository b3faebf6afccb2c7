package edge

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// A long list can be read in pages. A page ends with a cursor, which the client sends with its next
// request. The cursor holds the position as keys of the store, so any node can continue the list,
// and it is valid only for the same request.

const (
	queryAfter    = "after"
	queryPageSize = "page_size"
	queryLimit    = "limit"
	queryPageTime = "page_time"

	// HeaderNext is the response header with the cursor of the next page. The last page has none.
	HeaderNext = "X-Dapple-Next"

	// maxPage is the most lines of a page; one whose lines are long ends after pageBytes and is
	// shorter than asked.
	maxPage   = 10_000
	pageBytes = 8 << 20
)

// page is the part of a list that a request asks for.
type page struct {
	// size is the number of lines, 0 for all.
	size  int
	after listPlace
	// until is the time at which a search ends the page even if it is not full; zero for never.
	until time.Time
	// given is set where the request brings a cursor, print the fingerprint in it.
	given bool
	print [printSize]byte
}

const printSize = 8

// ErrPageFull ends a query when its page has all its lines. It is no failure: pass it to
// Stream.Finish.
var ErrPageFull = errors.New("the page is full")

// errPlaceGone refuses a cursor whose place the list does not have.
var errPlaceGone = command.Errorf(command.CodeInvalidValue, "what '%s' stands after is no longer in the list: begin again", queryAfter)

// listPlace is the position of a list after a line: the current keys of the store's scans, the
// outermost first. For a line that came from no scan, it is a value that identifies the line, and the
// number of times that this value has occurred.
type listPlace struct {
	keys  [][]byte
	line  []byte
	count uint64
}

// same reports whether two lines come from the same keys: a page does not end between them.
func (a listPlace) same(b listPlace) bool {
	return len(a.keys) > 0 && slices.EqualFunc(a.keys, b.keys, bytes.Equal)
}

// ReadPage reads what part of a list the request asks for.
func (req *Request) ReadPage() error {
	p := &page{}
	for _, key := range [...]string{queryPageSize, queryLimit} {
		text, given := req.GetQuery(key)
		if !given || (key == queryLimit && req.Route.ownLimit) {
			continue
		}
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 || n > maxPage {
			return command.Errorf(command.CodeInvalidValue, "'%s' is a number of lines from 1 to %d, not '%.64s'", key, maxPage, text)
		}
		p.size = n
		break
	}
	if text, given := req.GetQuery(queryPageTime); given {
		d, err := time.ParseDuration(text)
		if err != nil || d <= 0 {
			return command.Errorf(command.CodeInvalidValue, "'%s' is a time such as 200ms, not '%.64s'", queryPageTime, text)
		}
		p.until = time.Now().Add(d)
	}
	text, given := req.GetQuery(queryAfter)
	if given {
		if err := p.decode(text); err != nil {
			return err
		}
	}
	if p.size > 0 || given {
		req.wanted = p
	}
	return nil
}

// Filters returns the query parameters without those for paging and consistency, for routes that
// treat every other parameter as a filter.
func (req *Request) Filters() url.Values {
	query := req.Request.URL.Query()
	for _, key := range [...]string{queryAfter, queryPageSize, queryPageTime, queryLimit, QueryLevel, QueryMaxStale} {
		query.Del(key)
	}
	return query
}

// fingerprintOfList is that of a request without what changes from page to page.
func (req *Request) fingerprintOfList() [printSize]byte {
	query := req.Request.URL.Query()
	for _, key := range [...]string{queryAfter, queryPageSize, queryPageTime, QueryLevel, QueryMaxStale} {
		query.Del(key)
	}
	if !req.Route.ownLimit {
		query.Del(queryLimit)
	}
	h := sha256.New()
	_, _ = io.WriteString(h, req.Request.Method+" "+req.Request.URL.EscapedPath()+"?"+query.Encode()+" "+req.GetHeader("Accept")+"\n")
	_, _ = h.Write(req.digest)
	return [printSize]byte(h.Sum(nil))
}

// encode makes the cursor of a place.
func (p *page) encode(at listPlace) string {
	b := append([]byte{}, p.print[:]...)
	b = binary.AppendUvarint(b, uint64(len(at.keys)))
	for _, key := range at.keys {
		b = append(binary.AppendUvarint(b, uint64(len(key))), key...)
	}
	b = binary.AppendUvarint(b, at.count)
	return base64.RawURLEncoding.EncodeToString(append(b, at.line...))
}

func (p *page) decode(text string) error {
	refusal := command.Errorf(command.CodeInvalidValue, "'%s' is no cursor of a list", queryAfter)
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(b) < printSize {
		return refusal
	}
	copy(p.print[:], b)
	b = b[printSize:]
	number := func() uint64 {
		n, k := binary.Uvarint(b)
		if k <= 0 {
			err, b = refusal, nil
			return 0
		}
		b = b[k:]
		return n
	}
	for range min(number(), uint64(len(b))) {
		n := number()
		if n > uint64(len(b)) {
			return refusal
		}
		p.after.keys, b = append(p.after.keys, b[:n]), b[n:]
	}
	p.after.count, p.given = number(), true
	p.after.line = b
	if err != nil || (len(p.after.keys) == 0) != (len(b) > 0) {
		return refusal
	}
	return nil
}

// pagedView follows the scans of a query. When the query resumes after a page, the scans start at
// their last positions, and rows up to there are not shown again.
type pagedView struct {
	state.View
	page  *page
	stack [][]byte // the keys at which the scans stand
	seen  map[string]uint64
	// byItem is set if lines are identified by their content, not by the keys of the scans.
	byItem bool
	// resumed is set when what is shown comes after the last page.
	resumed bool
}

func newPagedView(v state.View, p *page) *pagedView {
	return &pagedView{View: v, page: p, resumed: !p.given, seen: map[string]uint64{}}
}

// PageByItem tells the paging that this list does not follow the order of its keys, for example
// because it removes duplicates. Each page then reads the list from its start.
func (req *Request) PageByItem() { req.byItem = true }

// ReferenceCache returns that of the view underneath.
func (v *pagedView) ReferenceCache() *kv.ReferenceCache { return kv.CacheOf(v.View) }

func (v *pagedView) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	return v.ScanFrom(kv.View.Scan, low, high, visit)
}

// ScanFrom implements the interface of kv.ScanFrom.
func (v *pagedView) ScanFrom(source kv.Source, low, high []byte, visit func(key, value []byte) (bool, error)) error {
	depth := len(v.stack)
	v.stack = append(v.stack, nil)
	defer func() { v.stack = v.stack[:depth] }()
	goal, last := v.goal(depth, low, high)
	switch {
	case last:
		low, v.resumed = append(bytes.Clone(goal), 0), true
	case goal != nil:
		low = goal
	}
	err := source(v.View, low, high, func(key, value []byte) (bool, error) {
		if goal != nil && !last && !bytes.Equal(key, goal) {
			v.resumed = true // what was gone into there is no more, or done
		}
		v.stack[depth] = append(v.stack[depth][:0], key...)
		return visit(key, value)
	})
	if goal != nil {
		v.resumed = true
	}
	return err
}

// goal returns the key to which a scan has to skip, or nil; last reports whether the list continues
// after it.
func (v *pagedView) goal(depth int, low, high []byte) (goal []byte, last bool) {
	keys := v.page.after.keys
	if v.resumed || v.byItem || depth >= len(keys) {
		return nil, false
	}
	for i := range depth {
		if !bytes.Equal(v.stack[i], inTableOf(v.stack[i], keys[i])) {
			return nil, false
		}
	}
	goal = inTableOf(low, keys[depth])
	if bytes.Compare(goal, low) < 0 || (high != nil && bytes.Compare(goal, high) >= 0) {
		return nil, false
	}
	return goal, depth == len(keys)-1
}

// inTableOf returns the key of a cursor in the table that a scan reads. A search reads collections from
// their index once that is complete, which may be between two pages, and later on some nodes than on
// others. The keys there are those of the DIDs except for the table.
func inTableOf(read, key []byte) []byte {
	isDID := func(k []byte) bool { return len(k) > 0 && (k[0] == kv.TableDID || k[0] == kv.TableCollection) }
	if !isDID(read) || !isDID(key) || read[0] == key[0] {
		return key
	}
	return append([]byte{read[0]}, key[1:]...)
}

// shows reports whether a line is to be shown, and where the list stands then. id tells the line
// from others of its list.
func (v *pagedView) shows(id []byte) (bool, listPlace) {
	if len(v.stack) > 0 && !v.byItem {
		keys := make([][]byte, len(v.stack))
		for i := range v.stack {
			keys[i] = bytes.Clone(v.stack[i])
		}
		return v.resumed, listPlace{keys: keys}
	}
	digest := sha256.Sum256(id)
	short := digest[:12]
	v.seen[string(short)]++
	at := listPlace{line: short, count: v.seen[string(short)]}
	if !v.resumed {
		v.resumed = bytes.Equal(short, v.page.after.line) && at.count == v.page.after.count
		return false, at
	}
	return true, at
}

// PageFilter picks the lines of one page out of a list.
type PageFilter struct {
	page  *page
	view  *pagedView
	lines int
	at    listPlace // after the last line
}

// openPage is Paged for a request that asks for a part of its list.
func (req *Request) openPage(v state.View) (state.View, *PageFilter, error) {
	p, own := req.wanted, req.fingerprintOfList()
	if p.given && p.print != own {
		return nil, nil, command.Errorf(command.CodeInvalidValue, "'%s' belongs to another request", queryAfter)
	}
	p.print = own
	paged := newPagedView(v, p)
	paged.byItem = req.byItem
	return paged, &PageFilter{page: p, view: paged}, nil
}

// take decides on a line of so many bytes in all: whether it is shown. ErrPageFull ends the query.
func (g *PageFilter) take(id []byte, gathered int) (bool, error) {
	show, at := g.view.shows(id)
	if !show {
		return false, nil
	}
	full := g.lines >= g.page.size || (g.lines > 0 && gathered > pageBytes)
	if g.page.size > 0 && full && !at.same(g.at) {
		return false, ErrPageFull
	}
	g.lines++
	g.at = at
	return true, nil
}

// end maps a query's error to the error of the page. If the page is full, it puts the next page's cursor in the header.
func (g *PageFilter) end(req *Request, err error) error {
	switch {
	case errors.Is(err, ErrPageFull):
		g.next(req)
		return nil
	case err == nil && !g.view.resumed:
		return errPlaceGone
	}
	return err
}

func (g *PageFilter) next(req *Request) {
	cursor := g.page.encode(g.at)
	req.Header(HeaderNext, cursor)
	if req.Request.Method != http.MethodGet {
		return
	}
	query := req.Request.URL.Query()
	query.Set(queryAfter, cursor)
	target := url.URL{Path: req.Request.URL.Path, RawPath: req.Request.URL.RawPath, RawQuery: query.Encode()}
	req.Header("Link", "<"+target.String()+`>; rel="next"`)
}

// ofList returns the page of a list that is one JSON value; any other value is left as it is.
func (g *PageFilter) ofList(req *Request, value any) (any, error) {
	items := reflect.ValueOf(value)
	if items.Kind() != reflect.Slice {
		return value, nil
	}
	shown, gathered := []json.RawMessage{}, 0
	var err error
	for i := 0; i < items.Len() && err == nil; i++ {
		var item []byte
		if item, err = json.Marshal(items.Index(i).Interface()); err != nil {
			break
		}
		var show bool
		if show, err = g.take(item, gathered); show {
			shown, gathered = append(shown, item), gathered+len(item)
		}
	}
	return shown, g.end(req, err)
}
