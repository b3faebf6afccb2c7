package console

import (
	"context"
	"time"
)

// searchTime is the time limit for the slow searches of a page. It is a variable so that tests can raise it on
// busy machines.
var searchTime = 150 * time.Millisecond

const (
	// fullSearchTime is the time limit for a page's slow searches if the user asks for the complete result.
	fullSearchTime = 15 * time.Second
	// queryWhole is the query parameter by which the user asks for the complete result of a slow search, which
	// then gets a longer time limit.
	queryWhole = "whole"
)

// searchTimeout returns the time limit for this page's slow searches.
func (p *page) searchTimeout() time.Duration {
	if p.Query(queryWhole) != "" {
		return fullSearchTime
	}
	return searchTime
}

// Whole returns the URL that reloads this page with the longer search time limit, or "" if the page already uses it.
func (p *page) Whole() string {
	if p.Query(queryWhole) != "" {
		return ""
	}
	query := p.r.URL.Query()
	query.Set(queryWhole, "true")
	return p.r.URL.EscapedPath() + "?" + query.Encode()
}

// withTimeout runs search with a time limit on its API calls. partial is true if the time ran out.
func (p *page) withTimeout(limit time.Duration, search func() error) (partial bool, err error) {
	whole := p.r
	ctx, cancel := context.WithTimeout(whole.Context(), limit)
	defer cancel()
	p.r = whole.WithContext(ctx)
	defer func() { p.r = whole }()
	err = search()
	if err != nil && ctx.Err() != nil && whole.Context().Err() == nil {
		return true, nil
	}
	return false, err
}
