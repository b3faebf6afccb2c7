package console

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/client"
)

// timeline holds the events of a DID, the latest first.
type timeline struct {
	Events []change
	// Searched is the number of recent changes in the change feed that were searched for this DID's events. It is 0
	// if the whole feed was searched.
	Searched int64
}

const (
	// timelineEvents is the maximum number of events that a timeline shows. It shows the latest ones.
	timelineEvents = 50
	// timelinePart is the number of change feed revisions that one request searches for a DID's events. The search
	// goes back from the present.
	timelinePart = 50_000
)

// showTimeline shows the events of a DID that the change feed still has, within the page's time limit.
func showTimeline(p *page) error {
	did := client.DIDName{Scope: p.r.PathValue("scope"), Name: p.r.PathValue("name")}
	// Without parameters, this request returns no events, only the current revision of the change feed.
	now, err := p.readChanges(url.Values{})
	if err != nil {
		return err
	}
	t, end := timeline{}, now.Since
	partial, err := p.withTimeout(p.searchTimeout(), func() (err error) {
		for end > 0 && len(t.Events) < timelineEvents && err == nil {
			since := end - min(end, timelinePart)
			var some []change
			if some, err = p.changesOf(did, since, end); statusOf(err) == http.StatusGone {
				// The change feed has already dropped the start of this range, so read from its oldest remaining
				// event.
				since = 0
				some, err = p.changesOf(did, since, end)
			}
			if err == nil {
				t.Events, end = append(t.Events, some...), since
			}
		}
		return err
	})
	if err != nil {
		return err
	}
	if partial {
		t.Searched = int64(now.Since - end)
		if err := t.addLastChanges(p, did, end); err != nil {
			return err
		}
	}
	t.Events = t.Events[:min(len(t.Events), timelineEvents)]
	return p.renderPage("timeline.part", t)
}

// addLastChanges adds the latest event of each replica of a file to the file's timeline, if it is missing there.
// The timeline has only the change feed's events with a revision above searched. Older ones need no search, because
// each replica records the revision of its last change.
func (t *timeline) addLastChanges(p *page, file client.DIDName, searched uint64) error {
	did, err := p.quietAPI().GetDID(p.ctx(), file)
	if err != nil {
		return err
	}
	if did.Type != "FILE" {
		return nil
	}

	listed, err := p.listReplicas(map[string]any{"dids": []client.DIDName{file}, "all_states": true, "ignore_availability": true, "resolve_archives": false, "versions": true}, false)
	if err != nil {
		return err
	}
	first := len(t.Events)
	for _, last := range listed.Versions {
		if last > searched {
			continue
		}
		events, err := p.changesOf(file, last-1, last)
		if statusOf(err) == http.StatusGone {
			continue
		}
		if err != nil {
			return err
		}
		t.Events = append(t.Events, events...)
	}
	slices.SortFunc(t.Events[first:], func(a, b change) int { return cmp.Compare(b.Revision, a.Revision) })
	return nil
}

// changesOf returns the latest events of a DID after one revision and up to another, the latest first.
func (p *page) changesOf(did client.DIDName, since, until uint64) ([]change, error) {
	query := url.Values{"since": {strconv.FormatUint(since, 10)}, "until": {strconv.FormatUint(until, 10)}, "name": {did.Name}}
	events, _, err := readList[change](&apiTransport{page: p, tail: 2 * timelineEvents}, "/changes", query)
	events = slices.DeleteFunc(events, func(e change) bool {
		return e.Kind == client.KindHeartbeat || (client.DIDName{Scope: e.Scope, Name: e.Name}) != did && (client.DIDName{Scope: e.ChildScope, Name: e.ChildName}) != did
	})
	slices.Reverse(events)
	return events, err
}
