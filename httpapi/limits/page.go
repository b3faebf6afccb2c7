package limits

const (
	// PageLines is the maximum number of lines per page.
	PageLines = 10_000
	// PageBytes is the size at which a page ends early.
	PageBytes = 8 << 20
	// lineBytes is the memory that a page reserves per line, about ten times a usual line. A higher value admits fewer
	// pages at once, and refuses fewer pages for outgrowing their reservation.
	lineBytes = 4 << 10
)

// pageClass has the memory for pages of up to a number of lines, so that small pages never wait behind large ones.
type pageClass struct {
	Pool
	lines int
}

func newPageClasses(bodiesInFlight int64) []*pageClass {
	class := func(lines int, bytes int64) *pageClass {
		half := max(bytes/2, 2*estimatePage(lines)) // one slow client must not stop the other pages of its account
		return &pageClass{Total: 2 * half, Share: half, lines: lines}
	}
	return []*pageClass{class(100, bodiesInFlight/4), class(1000, bodiesInFlight/2), class(PageLines, bodiesInFlight)}
}

func estimatePage(lines int) int64 { return min(FirstBuffer+int64(lines)*lineBytes, PageBytes) }

func pageRefusal(cause error) error {
	return refuse(cause, limitPages, limitPages, 0, "too many pages of lists are in flight; try again later, or lower 'page_size' "+
		"(--max-bodies-in-flight sets their memory, and one account may have half of it)")
}

// reservePage waits for the memory of a page, unless the request has it already.
func (t *Ticket) reservePage(lines int) error {
	held := &t.read
	if held.pageBytes > 0 {
		return nil
	}

	held.classes = t.Gate.Pages
	for lines > held.classes[0].lines {
		held.classes = held.classes[1:]
	}
	hold, err := t.take(&held.classes[0].Pool, t.Request.Issuer(), estimatePage(lines), patience)
	held.page, held.pageBytes = []Hold{hold}, hold.units
	return err
}

// GrowPage extends the memory of a page whose lines are unusually long. It refuses instead of waiting, because pages that
// wait while they hold memory could block each other.
func (t *Ticket) GrowPage(bytes int64) (err error) {
	held := &t.read
	if held.pageBytes == 0 || held.pageBytes >= min(bytes, PageBytes) {
		return nil
	}

	more := min(2*bytes, PageBytes) - held.pageBytes
	if t.HasTurn() {
		if err := held.turn.TryGrowTo(held.turn.units + more); err != nil {
			return pageRefusal(err)
		}
	}

	for _, class := range held.classes {
		var hold Hold
		if hold, err = class.TryTake(t.Request.Issuer(), more); err == nil {
			held.page = append(held.page, hold)
			held.pageBytes += more
			return nil
		}
	}
	return pageRefusal(err)
}

// ShrinkPage releases the page's memory beyond the given bytes.
func (t *Ticket) ShrinkPage(bytes int64) {
	held := &t.read
	for i := len(held.page) - 1; i >= 0 && held.pageBytes > bytes; i-- {
		spare := min(held.page[i].units, held.pageBytes-bytes)
		held.page[i].ShrinkTo(held.page[i].units - spare)
		held.pageBytes -= spare
	}
}
