package console

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/internal/attention"
)

// concern is a problem that the overview lists for an operator's attention.
type concern struct {
	// Tone is the colour: red for an urgent problem, and amber for one that can wait for a day.
	Tone string
	// Where names the affected object. Label sums up the problem in two or three words, and Text completes
	// a sentence that begins with Where.
	Label, Where, Text string
	// Why is the reason, and Since the time at which the problem began. Both may be empty.
	Why   string
	Since any
	// Path links to a page that helps to fix the problem, or is "". Link is the link's text.
	Path, Link string
}

// shownConcerns is the maximum number of RSEs that the overview names per kind of problem, the worst first.
const shownConcerns = 5

// lateBackup is the age at which the last backup needs attention if the cluster makes scheduled backups. It is just
// over a day, so it means that a daily backup has failed.
const lateBackup = 26 * time.Hour

// limitConcerns truncates a list of problems to the number that the overview page shows. If it drops any, it sets
// o.More, so that the page says that there are more.
func limitConcerns[T any](o *overview, all []T) []T {
	o.More = o.More || len(all) > shownConcerns
	return all[:min(len(all), shownConcerns)]
}

// findConcerns fills o.Concerns, the most urgent first.
func (o *overview) findConcerns() {
	o.Concerns = slices.Concat(o.clusterConcerns(), o.pausedDeletions(), o.lostFiles(), o.badReplicas(), o.stuckRules(), o.awayRSEs(), o.crowdedRSEs(), o.failedCopies(), o.lateCopies(), o.overdueMaintenance(), o.endingKeys())
	o.Concerns = append(o.Concerns, limitConcerns(o, withdrawnConcerns(o.Withdrawn, time.Now()))...)
	slices.SortStableFunc(o.Concerns, func(a, b concern) int { return cmp.Compare(b.Tone, a.Tone) })
}

// clusterConcerns returns a concern per problem in the cluster's status.
func (o *overview) clusterConcerns() (found []concern) {
	if o.Cluster == nil {
		return nil
	}

	for _, p := range attention.List(*o.Cluster) {
		c := concern{Tone: toneNow, Where: p.Member, Why: p.Message}
		if p.Since != "" {
			c.Since = p.Since
		}

		switch p.Kind {
		case attention.WritesRefused, attention.VoterDown:
			continue // the headline and a banner show these
		case attention.CannotWrite:
			c.Label, c.Text = "Cannot write", p.Text
		case attention.StaleReads:
			c.Label, c.Text = "Behind", p.Text
		case attention.Alarm:
			c.Label = stateLabel(p.Reason)
		case attention.Warning:
			c.Label, c.Tone = stateLabel(p.Reason), toneSoon
		}
		found = append(found, c)
	}
	return found
}

// endingKeys returns a concern per API key that expires soon.
func (o *overview) endingKeys() (found []concern) {
	if o.Cluster == nil || o.Cluster.EndingAPIKeys == nil {
		return nil
	}

	keys := o.Cluster.EndingAPIKeys
	o.More = o.More || keys.Count > len(keys.First)
	for _, k := range keys.First {
		found = append(found, concern{
			Tone: toneSoon, Label: "Key ends", Where: k.Account, Text: "needs a successor for its API key " + k.Name,
			Why: "The key expires on " + k.Expires + ". Rotate it, or revoke it.", Path: accountPath(k.Account), Link: "Show keys",
		})
	}
	return found
}

// pausedDeletions returns one concern while deletions are paused, because a forgotten pause fills the storage.
func (o *overview) pausedDeletions() []concern {
	if !o.Paused {
		return nil
	}
	return []concern{{
		Tone: toneSoon, Label: "Deletions paused", Where: "pause-deletions", Text: "keeps Dapple from deleting and repairing stored files",
		Why: "A restored cluster must stay paused while its original runs, because both share the storage. " +
			"Otherwise, resume once the catalogue agrees with the storage.",
		Path: Root + "settings", Link: "Show settings",
	}}
}

// lostFiles returns one problem for the overview page if any dataset is incomplete because a file is lost, or was
// withdrawn so that its content can be replaced. The state of the dataset's rules does not reveal this.
func (o *overview) lostFiles() []concern {
	scope, name, found := strings.Cut(o.Lost, ":")
	if !found {
		return nil
	}
	return []concern{{
		Tone: toneNow, Label: "File missing", Where: o.Lost, Text: "is lost or withdrawn, so its datasets are incomplete",
		Why: "Other files may be missing too.", Path: didPath(scope, name), Link: "Show file",
	}}
}

// badReplicas returns a concern per RSE that has bad or suspicious replicas.
func (o *overview) badReplicas() (found []concern) {
	list := "bad?state=BAD&rse="
	if len(o.Suspects) > 0 {
		list = "bad?rse="
	}
	more := " "
	if o.MoreBad {
		more, o.More = " or more ", true
	}
	for _, rse := range limitConcerns(o, o.Bad) {
		label, text := "bad", "has bad replicas"
		if suspects := o.Suspects[rse.RSE]; suspects == rse.Value {
			label, text = "suspicious", "has suspicious replicas"
		} else if suspects > 0 {
			label, text = "in doubt", "has bad and suspicious replicas"
		}
		found = append(found, concern{
			Tone: toneNow, Label: formatCount(rse.Value) + more + label, Where: rse.RSE, Text: text,
			Path: Root + list + url.QueryEscape(rse.RSE), Link: "Show files",
		})
	}
	return found
}

// stuckRules returns a concern per group of rules that are stuck at the same RSEs for the same reason.
func (o *overview) stuckRules() (found []concern) {
	groups := groupRules(o.Stuck)
	slices.SortStableFunc(groups, func(a, b ruleGroup) int { return cmp.Compare(len(b.Rules), len(a.Rules)) })
	for _, g := range limitConcerns(o, groups) {
		first, n := g.Rules[0], len(g.Rules)
		c := concern{
			Tone: toneNow, Label: "Rule stuck", Where: first.Scope + ":" + first.Name, Text: "cannot get all its copies at " + first.RSEExpression,
			Why: g.Cause, Since: g.Since(), Path: rulePath(first.ID), Link: "Show rule",
		}
		if n > 1 {
			c.Label, c.Where, c.Text = fmt.Sprintf("%d rules stuck", n), first.RSEExpression, "cannot get all copies"
			if len(o.Stuck) == countedRules {
				c.Label = fmt.Sprintf("%d or more rules stuck", n)
			}
			c.Path, c.Link = Root+"rules?state=STUCK", "Show rules"
		}
		found = append(found, c)
	}
	return found
}

// awayRSEs returns a concern per RSE whose storage lacks its marker file, which usually means that a disk is unmounted.
func (o *overview) awayRSEs() (found []concern) {
	for _, rse := range limitConcerns(o, o.Metrics.byRSE("dapple_catalogue_storage_away")) {
		found = append(found, concern{
			Tone: toneNow, Label: "Away", Where: rse.RSE, Text: "lacks its marker: mount its disk", Path: rsePath(rse.RSE), Link: "Show RSE",
		})
	}
	return found
}

// crowdedRSEs returns a concern per RSE that lacks free space.
func (o *overview) crowdedRSEs() (found []concern) {
	for _, rse := range limitConcerns(o, o.Metrics.byRSE("dapple_catalogue_missing_space_bytes")) {
		found = append(found, concern{
			Tone: toneNow, Label: "Too full", Where: rse.RSE, Text: "must free " + formatBytes(rse.Value),
			Path: rsePath(rse.RSE), Link: "Show RSE",
		})
	}
	return found
}

// failedCopies returns a concern per RSE that has copies whose last attempt failed.
func (o *overview) failedCopies() (found []concern) {
	for _, rse := range limitConcerns(o, o.Metrics.byRSE("dapple_transfer_requests", "state", "failed")) {
		found = append(found, concern{
			Tone: toneSoon, Label: formatCount(rse.Value) + " failed", Where: rse.RSE, Text: "has copies that failed and will be retried",
			Path: Root + "copies?state=FAILED&to=" + url.QueryEscape(rse.RSE), Link: "Show attempts",
		})
	}
	return found
}

// lateCopies returns a concern per RSE for which a copy has waited longer than lateCopy.
func (o *overview) lateCopies() (found []concern) {
	waiting := o.Metrics.byRSE("dapple_transfer_oldest_waiting_seconds")
	late := slices.DeleteFunc(waiting, func(rse rseValue) bool { return rse.Value <= lateCopy.Seconds() })
	for _, rse := range limitConcerns(o, late) {
		found = append(found, concern{
			Tone: toneSoon, Label: "Copies wait", Where: rse.RSE, Text: "gets copies late",
			Why:  fmt.Sprintf("The oldest has waited for a mover for %s.", formatAge(time.Duration(rse.Value)*time.Second)),
			Path: Root + "requests", Link: "Show transfers",
		})
	}
	return found
}

// overdueMaintenance returns the concerns about overdue maintenance: an expiring certificate of this node, unless
// the cluster's status already warns of it, and a late backup.
func (o *overview) overdueMaintenance() (found []concern) {
	if o.CertificateEnds() && !o.hasWarning(o.Node, warningCertificate) {
		found = append(found, concern{
			Tone: toneSoon, Label: "Certificate", Where: o.Node, Text: "needs a new certificate",
			Why: "Its current certificate expires on " + o.Certificate.UTC().Format("2 January, 15:04") + ".",
		})
	}
	if age := time.Since(o.Backup); o.Metrics[metricBackup] != nil && !o.Backup.IsZero() && age > lateBackup {
		late := concern{Tone: toneSoon, Label: "Backup late", Text: "The last backup is " + formatAge(age) + " old"}
		if o.Cluster != nil {
			late.Path, late.Link = Root+"backup", "Take one now"
		}
		found = append(found, late)
	}
	return found
}
