package edge

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
)

const (
	// lineBytes is the memory that a page reserves per line, about ten times a usual line. A higher value admits fewer
	// pages at once, and refuses fewer pages for outgrowing their reservation.
	lineBytes = 4 << 10
	// pageWait is how long a read waits for the memory of its page. It is below the usual timeout of clients, 30 s.
	pageWait = 20 * time.Second
)

// estimatePage returns the bytes that a page of so many lines reserves.
func estimatePage(lines int) int64 { return min(streamBuffer+int64(lines)*lineBytes, pageBytes) }

// pageBudget bounds the memory of all pages in flight. It is divided into classes by page size, the smallest first,
// so that small pages never wait behind large ones.
type pageBudget []*pageClass

func newPageBudget(bodiesInFlight int64) pageBudget {
	return pageBudget{newPageClass(100, bodiesInFlight/4), newPageClass(1000, bodiesInFlight/2), newPageClass(maxPage, bodiesInFlight)}
}

// pageClass is the part of the budget for pages of up to a number of lines. It is safe for concurrent use.
type pageClass struct {
	lines int
	all   *semaphore.Weighted
	// accounts maps the name of an account to its semaphore of accountBytes, which is half of the class.
	accounts     sync.Map
	accountBytes int64
}

func newPageClass(lines int, bytes int64) *pageClass {
	half := max(bytes/2, 2*estimatePage(lines)) // one slow client must not stop the other pages of its account
	return &pageClass{lines: lines, all: semaphore.NewWeighted(2 * half), accountBytes: half}
}

// newPart returns a part of the class for an account. The part is not acquired yet.
func (c *pageClass) newPart(account string, bytes int64) pagePart {
	own, found := c.accounts.Load(account)
	if !found {
		own, _ = c.accounts.LoadOrStore(account, semaphore.NewWeighted(c.accountBytes))
	}
	return pagePart{own: own.(*semaphore.Weighted), all: c.all, bytes: bytes}
}

// pagePart is a number of bytes that count against a class, and against an account's half of that class.
type pagePart struct {
	own, all *semaphore.Weighted
	bytes    int64
}

// tryAcquire acquires the part without waiting, or returns errOwnPages or errAllPages.
func (p pagePart) tryAcquire() error {
	if !p.own.TryAcquire(p.bytes) {
		return errOwnPages
	}
	if !p.all.TryAcquire(p.bytes) {
		p.own.Release(p.bytes)
		return errAllPages
	}
	return nil
}

// acquire waits behind the account's other pages first, so that one account cannot fill the queue of all. If ctx
// ends, it returns errOwnPages or errAllPages.
func (p pagePart) acquire(ctx context.Context) error {
	if p.own.Acquire(ctx, p.bytes) != nil {
		return errOwnPages
	}
	if p.all.Acquire(ctx, p.bytes) != nil {
		p.own.Release(p.bytes)
		return errAllPages
	}
	return nil
}

// release gives some of the part's bytes back.
func (p *pagePart) release(bytes int64) {
	if bytes > 0 {
		p.all.Release(bytes)
		p.own.Release(bytes)
		p.bytes -= bytes
	}
}

// pageMemory is the reservation of one page. Its zero value holds nothing.
type pageMemory struct {
	account string
	classes pageBudget // the page's own class, and the larger ones
	parts   []pagePart
	bytes   int64 // the sum of the parts
	used    int64 // the size of the page so far
}

// reservePage waits for the memory of the page that a read asks for, unless the read has that memory already. After
// pageWait, it returns a LimitError.
func (req *Request) reservePage() error {
	size := req.PageSize()
	if size == 0 || !req.Route.Reads() || req.wanted.memory.bytes > 0 {
		return nil
	}
	classes := req.Shared.pages
	for size > classes[0].lines {
		classes = classes[1:]
	}
	part := classes[0].newPart(req.Issuer(), estimatePage(size))
	if part.tryAcquire() != nil {
		if err := req.awaitPage(part); err != nil {
			return err
		}
	}
	req.wanted.memory = pageMemory{account: req.Issuer(), classes: classes, parts: []pagePart{part}, bytes: part.bytes}
	return nil
}

// awaitPage acquires a part. The wait does not count against the parameter page_time.
func (req *Request) awaitPage(part pagePart) error {
	if !req.Shared.waits.Take(req.Issuer(), 1) {
		return errOwnPages
	}
	defer req.Shared.waits.Release(req.Issuer(), 1)

	req.ReleaseViewPermit()
	began := time.Now()
	waiting, cancel := context.WithTimeout(req.Context(), pageWait)
	defer cancel()
	if refusal := part.acquire(waiting); refusal != nil {
		if err := req.Context().Err(); err != nil {
			return err // the client has left
		}
		return refusal
	}
	if p := req.wanted; !p.until.IsZero() {
		p.until = p.until.Add(time.Since(began))
	}
	return nil
}

const tooManyPages = "too many pages of lists are in flight; try again later, or lower '" + queryPageSize + "' " +
	"(--max-bodies-in-flight sets their memory, and one account may have half of it)"

// The refusals of a page that exceeds its account's half of a class, or the whole class.
var (
	errOwnPages = OverShare(limitPages, 0, tooManyPages)
	errAllPages = OverLimit(limitPages, 0, tooManyPages)
)

// growTo extends the reservation of a page whose lines are unusually long. It returns a LimitError instead of waiting,
// because pages that wait while they hold memory could block each other.
func (m *pageMemory) growTo(bytes int64) error {
	m.used = bytes
	if m.bytes == 0 || m.bytes >= min(bytes, pageBytes) {
		return nil
	}
	more := min(2*bytes, pageBytes) - m.bytes

	var refusal error
	for _, class := range m.classes {
		part := class.newPart(m.account, more)
		if refusal = part.tryAcquire(); refusal == nil {
			m.parts, m.bytes = append(m.parts, part), m.bytes+more
			return nil
		}
	}
	return refusal
}

// shrinkTo releases the memory beyond the given bytes.
func (m *pageMemory) shrinkTo(bytes int64) {
	for i := len(m.parts) - 1; i >= 0 && m.bytes > bytes; i-- {
		part := &m.parts[i]
		spare := min(part.bytes, m.bytes-bytes)
		part.release(spare)
		m.bytes -= spare
	}
}

// ReleasePage releases the memory of the request's page, and the permit and the compressor that a panic has left with it.
// Call it once the handler has ended.
func (req *Request) ReleasePage() {
	req.ReleaseViewPermit()
	req.releaseEncoder()
	if req.wanted != nil {
		req.wanted.memory.shrinkTo(0)
	}
}
