package changes

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// mayReadQuarantine reports whether the account of a request may list the quarantined files of every RSE.
func mayReadQuarantine(req *edge.Request) bool {
	return req.May(account.ActionReleaseQuarantined, "") == nil
}

// redactEvent removes the path from an event about a quarantined file, unless the reader may list such files.
func (f *feedReader) redactEvent(e *changes.Event) *changes.Event {
	if f.readsQuarantine || e.Kind != changes.QuarantineAdded && e.Kind != changes.QuarantineRemoved {
		return e
	}
	pathless := *e
	pathless.Path = ""
	return &pathless
}
