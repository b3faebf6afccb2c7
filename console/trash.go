package console

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// trashList is one page of trash entries, with the trash sizes and alarms of all RSEs.
type trashList struct {
	list[client.TrashEntry]
	Usages []client.TrashUsage
	// writes reports whether the account can change a scope.
	writes func(scope string) bool
}

// Restorable returns the ids of the trash entries on this page that hold a deleted replica which can still be
// restored.
func (l trashList) Restorable() (ids []string) {
	for _, e := range l.Items {
		if e.Replica && e.State == client.TrashKept && l.writes(e.Scope) {
			ids = append(ids, strconv.FormatUint(e.ID, 10))
		}
	}
	return ids
}

// Restore returns the URL of the form that restores the listed replicas.
func (l trashList) Restore() string {
	return actionPath("restore-trash", "entries", strings.Join(l.Restorable(), " "))
}

// Stays reports whether an entry outlasts its expiry time, because its file is withdrawn, or because it may be a last
// copy and its RSE keeps those.
func (l trashList) Stays(e client.TrashEntry) bool {
	if e.Withdrawn {
		return e.State == client.TrashKept
	}
	return e.LastCopy && e.NeedsOtherCopy && e.State == client.TrashKept
}

// showTrash lists the deleted files that can be restored.
func showTrash(p *page) (err error) {
	p.Title, p.Section = "Trash", "trash"
	l := trashList{writes: p.Writes}
	query, words := url.Values{}, []string{"trash", "list"}
	if rse := strings.TrimSpace(p.Query("rse")); rse != "" {
		query.Set("rse_expression", rse)
		words = append(words, "--rse="+rse)
	}
	if scope, name, _ := strings.Cut(strings.TrimSpace(p.Query("file")), ":"); scope != "" || name != "" {
		query["scope"], query["name"] = []string{scope}, []string{name}

		// The command cannot select a name that has a *, so it lists the names that begin alike.
		if prefix, _, hasStar := strings.Cut(name, "*"); hasStar || name == "" {
			name = prefix + "*"
		}
		words = append(words, scope+":"+name)
	}
	p.Command = dappleCommand(words...)
	l.list, err = getList[client.TrashEntry](p, "/trash", query)
	if status := statusOf(err); status == http.StatusNotFound || status == http.StatusBadRequest {
		p.setFilterError(err, "rse", "file")
		return p.renderAs(status, "trash", l)
	}
	if err == nil && !p.Confined { // the totals include all scopes
		l.Usages, err = p.api().TrashUsages(p.ctx())
	}
	return p.renderUnless(err, "trash", l)
}
