package watch

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

// BrokenLinks returns the links between responsive voters on which no new connection can be opened. Only the leader
// knows them. They may be a minute old, so they are for reports, and for a stalled leader, which has no
// time for a survey.
func (w *Watcher) BrokenLinks() []voters.BrokenLink {
	if links := w.broken.Load(); links != nil {
		return *links
	}
	return nil
}

// checkLinks updates the broken links and their alarms from the voters' latest reports.
func (w *Watcher) checkLinks() {
	var broken []voters.BrokenLink
	all := w.Members()
	for _, from := range all {
		links := w.brokenLinksFrom(from, all)
		if len(links) == 0 {
			w.Alarms.Clear(alarm.LinkBroken, from.ID)
			continue
		}
		targets := make([]string, len(links))
		for i, l := range links {
			targets[i] = fmt.Sprintf("%s at %s (%s)", core.NameOf(l.To), w.AddressOf(l.To), l.Cause)
		}
		w.Alarms.Raise(alarm.LinkBroken, from.ID, fmt.Sprintf(
			"%s cannot open a new connection to %s, so an election may fail: check firewalls, DNS and certificates before you stop a node",
			from.Name, strings.Join(targets, " or ")))
		broken = append(broken, links...)
	}
	w.broken.Store(&broken)
}

// brokenLinksFrom returns the broken links that one member reports. A link counts as broken from when two checks have
// failed while both ends responded to the leader. A voter that was merely down therefore causes no alarm.
func (w *Watcher) brokenLinksFrom(from voters.Server, all []voters.Server) (links []voters.BrokenLink) {
	report := w.Peer(from.ID).links
	if from.ID == w.ServerID() {
		report = w.links.report()
	}
	if report == nil || !from.Voter || w.isMissing(from.ID) {
		return nil
	}
	for _, to := range all {
		failure, failed := report.Failed[to.ID]
		if !failed || !to.Voter || w.isMissing(to.ID) {
			continue
		}
		known := slices.ContainsFunc(w.BrokenLinks(), func(l voters.BrokenLink) bool { return l.From == from.ID && l.To == to.ID })
		if known || w.hasRespondedFor(from, failure.Age) && w.hasRespondedFor(to, failure.Age) {
			links = append(links, voters.BrokenLink{From: from.ID, To: to.ID, Cause: failure.Cause})
		}
	}
	return links
}

// hasRespondedFor reports whether a member has responded to all of this node's calls during the last d.
func (w *Watcher) hasRespondedFor(s voters.Server, d time.Duration) bool {
	p := w.Peer(s.ID)
	return s.Answers() && time.Since(p.Again) > d && time.Since(p.Back) > d
}
