package console

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// badReplica is a replica that was declared bad or suspicious.
type badReplica struct {
	client.Declaration
	UpdatedAt string `json:"updated_at"`
	// ExpiresAt is the time at which the declaration expires, or nil if it never does.
	ExpiresAt *string `json:"expires_at"`
	// Unreadable is set if no replica of the file can be read now.
	Unreadable bool `json:"-"`
}

// badList is the page that lists the replicas declared bad or suspicious, optionally filtered by state and RSE.
type badList struct {
	State, RSE string
	list[badReplica]
}

// States returns the states by which the list can be filtered.
func (badList) States() []string {
	return []string{"BAD", "SUSPICIOUS", "TEMPORARY_UNAVAILABLE", "RECOVERED", "DELETED", "LOST"}
}

// badGroup holds the replicas at one RSE that were declared bad or suspicious for the same reason. Replicas of
// files that have no readable copy form separate groups.
type badGroup struct {
	RSE, Reason string
	Unreadable  bool
	Replicas    []badReplica
}

// Unreadable counts the listed files that cannot be read anywhere.
func (l badList) Unreadable() int {
	files := map[client.DIDName]bool{}
	for _, r := range l.Items {
		if r.Unreadable {
			files[client.DIDName{Scope: r.Scope, Name: r.Name}] = true
		}
	}
	return len(files)
}

// markUnreadable finds the bad replicas whose files cannot be read anywhere, and puts them first.
func (l *badList) markUnreadable(p *page) error {
	var files []client.DIDName
	for _, r := range l.Items {
		if r.State == "BAD" {
			files = append(files, client.DIDName{Scope: r.Scope, Name: r.Name})
		}
	}
	if len(files) == 0 {
		return nil
	}
	readable, err := p.replicasOf(map[string]any{"dids": files})
	if statusOf(err) == http.StatusNotFound || err == nil && len(readable) == 0 {
		return nil // the listed files no longer exist, so mark no file as unreadable
	}
	for i := range l.Items {
		r := &l.Items[i]
		r.Unreadable = r.State == "BAD" && !slices.ContainsFunc(readable, func(f listedReplicas) bool {
			return f.DIDName == client.DIDName{Scope: r.Scope, Name: r.Name} && len(f.States) > 0
		})
	}
	slices.SortStableFunc(l.Items, func(a, b badReplica) int {
		switch {
		case a.Unreadable == b.Unreadable:
			return 0
		case a.Unreadable:
			return -1
		}
		return 1
	})
	return err
}

// Groups returns the listed bad replicas, grouped by RSE and by the reason given for declaring them bad. Replicas
// of files that have no readable copy form separate groups.
func (l badList) Groups() (groups []badGroup) {
	for _, r := range l.Items {
		reason := formatAny(r.Reason)
		at := slices.IndexFunc(groups, func(g badGroup) bool { return g.RSE == r.RSE && g.Reason == reason && g.Unreadable == r.Unreadable })
		if at < 0 {
			at = len(groups)
			groups = append(groups, badGroup{RSE: r.RSE, Reason: reason, Unreadable: r.Unreadable})
		}
		groups[at].Replicas = append(groups[at].Replicas, r)
	}
	return groups
}

func showBadReplicas(p *page) (err error) {
	p.Title, p.Section = "Bad replicas", "bad"
	bad := badList{State: p.Query("state"), RSE: strings.TrimSpace(p.Query("rse"))}
	words := []string{"replica", "list-bad", "--state", cmp.Or(bad.State, "BAD")}
	query := url.Values{"long": {"true"}}
	if bad.State != "" {
		query.Set("state", bad.State[:1]) // the API takes the first letter of the state's name
	}
	if bad.RSE != "" {
		query.Set("rse", bad.RSE)
		words = append(words, "--rse="+bad.RSE)
	}
	p.Command = dappleCommand(words...)
	if bad.list, err = getList[badReplica](p, "/replicas/bad/states", query); statusOf(err) == http.StatusNotFound {
		p.setFilterError(err, "rse")
		return p.renderAs(http.StatusNotFound, "bad", bad)
	}
	if err == nil {
		err = bad.markUnreadable(p)
	}
	return p.renderUnless(err, "bad", bad)
}
