package console

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// queryLevel is the parameter of a page's URL with which the user asks for this node's own data.
const queryLevel = "consistency"

// mayShowOldData reports whether the user may ask for old data on this page. A form may not, because it leads to a change.
func (p *page) mayShowOldData() bool {
	return p.token != "" && p.r.Method == http.MethodGet && !p.showsCluster() && !strings.HasPrefix(p.r.URL.Path, Root+"actions/")
}

// ShowsOldData reports whether the page reads this node's own data, which may lack recent changes.
func (p *page) ShowsOldData() bool { return p.wantsOldData && p.mayShowOldData() }

// wantsOldData reports whether the user has asked for old data. The parts that a page's JavaScript loads follow their page.
func wantsOldData(r *http.Request) bool {
	if asksForOldData(r.URL) {
		return true
	}

	opener, err := url.Parse(r.Header.Get(headerPage))
	return err == nil && asksForOldData(opener) && !strings.HasPrefix(opener.Path, Root+"actions/")
}

func asksForOldData(address *url.URL) bool {
	return address.Query().Get(queryLevel) == string(client.Local)
}

// offerOfOldData returns the URL of this page with old data, or "" if that would not avoid err.
func (p *page) offerOfOldData(err error) string {
	refusal := refusalOf(err)
	isRefusedByAPI := refusal.Status == http.StatusServiceUnavailable && refusal.RetryAfter > 0
	if !isRefusedByAPI || !p.mayShowOldData() || p.ShowsOldData() {
		return ""
	}

	query := p.r.URL.Query()
	query.Set(queryLevel, string(client.Local))
	return p.hereWith(query)
}

// CurrentDataURL returns the URL of this page without the request for old data.
func (p *page) CurrentDataURL() string {
	query := p.r.URL.Query()
	query.Del(queryLevel)
	return p.hereWith(query)
}

// hereWith returns the path of this page with another query.
func (p *page) hereWith(query url.Values) string {
	address := *p.r.URL
	address.RawQuery = query.Encode()
	return address.RequestURI()
}
