package console

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

const (
	// maxName is the maximum length in bytes of a DID's scope and name, and maxPFN that of a PFN.
	maxName, maxPFN = 1100, 4096
	// maxAddress is the maximum length in bytes of a request's path and query. A page repeats them in its
	// links, so a long URL would inflate the page.
	maxAddress = 16 << 10
	// slotWait is the maximum time that a request waits if too many pages are being built.
	slotWait = 5 * time.Second
)

// newPageSlots returns the limiter on the number of console pages rendered at once, because each holds API responses
// in memory. longReads is the API's limit on concurrent long-running reads. The limiter admits a quarter as many
// pages, and one account may have a quarter of those pages.
func newPageSlots(longReads int) *limits.Pool {
	total := int64(max(cmp.Or(longReads, 128)/4, 2))
	return &limits.Pool{Total: total, Share: max(total/4, 1)}
}

// awaitBody reads the whole request body. Call it before takeSlot, so that a slow client does not count against
// the limit on concurrent pages. It also drains a body that is not a form, because the HTTP server would
// otherwise wait for that body when it sends the page.
func (p *page) awaitBody() error {
	if p.r.Method == http.MethodPost {
		if err := p.readForm(); err != nil {
			return err
		}
	}
	_, err := io.Copy(io.Discard, p.r.Body)
	return formError(err)
}

// takeSlot waits until the limit on concurrent pages admits this one, and returns the function that frees its slot.
// A backup needs no slot, because it is streamed.
func (p *page) takeSlot() (free func(), err error) {
	if p.r.URL.Path == Root+"backup" {
		return func() {}, nil
	}
	ctx, cancel := context.WithTimeout(p.ctx(), slotWait)
	defer cancel()
	slot, err := p.console.slots.Take(ctx, p.Account, 1)
	if err != nil {
		p.w.Header().Set("Retry-After", "1")
		return nil, refuse(http.StatusTooManyRequests, "too many pages are in progress: the limit is a quarter of "+
			"--max-long-reads (%d), and a quarter of that for one account (%d). A small memory limit lowers both; try again later",
			p.console.slots.Total, p.console.slots.Share)
	}
	return slot.Release, nil
}

// takeSearchPermit waits until the account has no other search running. The caller must call free when its search
// is done, so that the account's next search can start.
func (p *page) takeSearchPermit() (free func(), err error) {
	ctx, cancel := context.WithTimeout(p.ctx(), slotWait)
	defer cancel()
	permit, err := p.console.searches.Take(ctx, p.Account, 1)
	if err != nil {
		p.w.Header().Set("Retry-After", "1")
		return nil, refuse(http.StatusTooManyRequests, "other searches of this account are in progress, and the limit is one at a time; try again later")
	}
	return permit.Release, nil
}

// checkSearched refuses a search text that is longer than any name or PFN.
func checkSearched(text string) error {
	most := maxName
	if strings.Contains(text, "://") {
		most = maxPFN
	}
	if len(text) <= most {
		return nil
	}
	return refuse(http.StatusBadRequest, "the text has %d bytes, and the limit of a search is %d", len(text), most)
}
