package main

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

// mostJobs is the body of the largest lease.
const mostJobs = `{"limit":1000,"seconds":3600,"greedy":true,"keeps_last_copies":true}`

// lease waits for jobs, and keeps their names.
func (t *trial) lease(ctx context.Context, route string) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return poll(ctx, func() (bool, error) {
		text, err := t.call(ctx, route, mostJobs)
		if err != nil {
			return false, err
		}
		var leased struct {
			Jobs []struct {
				Name, RSE string
				Lease     uint64
			}
		}
		err, t.jobs = json.Unmarshal([]byte(text), &leased), nil
		for _, job := range leased.Jobs {
			t.jobs = append(t.jobs, fmt.Sprintf(`{"scope":"lab","name":%q,"rse":%q,"lease":%d`, job.Name, job.RSE, job.Lease))
		}
		return len(t.jobs) > 0, err
	})
}

// jobList returns a body with the leased jobs under a key, each with further fields.
func (t *trial) jobList(key, fields string) func(int) string {
	return func(int) string { return `{"` + key + `":[` + strings.Join(t.jobs, fields+"},") + fields + "}]}" }
}

// ruleSteps returns the requests for rules, and for the transfers that they cause.
func (t *trial) ruleSteps() []trialStep {
	var id string
	// newRule gives the next step a rule on a dataset.
	newRule := func(dataset, expression string, copies int) func(context.Context) error {
		return func(ctx context.Context) error {
			text, err := t.call(ctx, "POST /rules", fmt.Sprintf(`{"dids":[%s],"account":"root","copies":%d,"rse_expression":%q}`, inLab(dataset), copies, expression))
			id = strings.Trim(text, "[]\"\n")
			return err
		}
	}
	ofRule := func(rest string) func(int) string { return func(int) string { return "/rules/" + id + rest } }
	return using("long sets", []trialStep{
		{
			name: "rules on files", route: "POST /rules", want: 201,
			body: someOf(1000, `{"dids":*,"account":"ann","copies":1,"rse_expression":"A\\k=#"}`, inLab(longName)),
		},
		{name: "change a rule", route: "PUT /rules/{rule}", want: 200, prepare: newRule("long", "B", 1), target: ofRule(""), body: always(`{"options":{"priority":4}}`)},
		{
			name: "lease transfers", route: "POST /transfers/lease", want: 200, body: always(mostJobs),
			prepare: func(ctx context.Context) error { return t.lease(ctx, "POST /transfers/lease") },
		},
		{name: "renew transfers", route: "POST /transfers/renew", want: 200, body: t.jobList("jobs", "")},
		{name: "report transfers", route: "POST /transfers/report", want: 200, body: t.jobList("reports", `,"outcome":"done"`)},
		{name: "locks of a rule", route: "GET /rules/{rule}/locks", want: 200, target: ofRule("/locks?page_size=2000")},
		{name: "analysis of a rule", route: "GET /rules/{rule}/analysis", want: 200, target: ofRule("/analysis")},
		{name: "delete a rule", route: "DELETE /rules/{rule}", want: 200, once: true, prepare: newRule("long", "A", 1), target: ofRule(""), body: always(`{}`)},
		{
			name: "move a rule", route: "POST /rules/{rule}/move", want: 201, once: true, prepare: newRule("set1", "A", 1),
			target: ofRule("/move"), body: always(`{"rse_expression":"B"}`),
		},
		{
			name: "reduce a rule", route: "POST /rules/{rule}/reduce", want: 201, once: true, target: ofRule("/reduce"), body: always(`{"copies":1}`),
			prepare: func(ctx context.Context) error {
				if err := t.callAll(ctx, `POST /replicas {"rse":"C","files":`+listOf(0, 4000, inLab("set2.%d", fileFields))+`}`); err != nil {
					return err
				}
				if err := newRule("set2", "A|C", 2)(ctx); err != nil {
					return err
				}
				return t.awaitRule(ctx, id)
			},
		},
	})
}

func (t *trial) awaitRule(ctx context.Context, id string) error {
	return poll(ctx, func() (bool, error) {
		text, err := t.call(ctx, "GET /rules/"+id, "")
		return strings.Contains(text, `"state": "OK"`), err
	})
}

// trashSteps returns the requests with which the files with the largest metadata are deleted and restored.
func (t *trial) trashSteps() []trialStep {
	var reports []string
	ids := func(int) string { return `{"ids":[` + strings.Join(t.ids, ",") + `]}` }
	allDone := func(int) string { return `{"reports":[` + strings.Join(reports, ",") + `]}` }
	// noteEntries keeps the reports for the entries in the response to a request.
	noteEntries := func(ctx context.Context, route, body string) error {
		text, err := t.call(ctx, route, body)
		for _, found := range entryID.FindAllStringSubmatch(text, -1) {
			t.ids, reports = append(t.ids, found[1]), append(reports, `{"outcome":"done",`+found[0]+","+entryLease.FindString(text)+"}")
		}
		return err
	}
	const leaseTrash = `{"limit":1000,"seconds":3600,"mover_time":1}`
	return using("largest", []trialStep{
		{name: "lease deletions", route: "POST /deletions/lease", want: 200, body: always(mostJobs), prepare: func(ctx context.Context) error {
			if err := t.callAll(ctx, `POST /replicas/tombstone {"replicas":`+listOf(0, 1000, inLab("largest%d", `"rse":"A"`))+`}`); err != nil {
				return err
			}
			return t.lease(ctx, "POST /deletions/lease")
		}},
		{name: "report trashed files", route: "POST /trash/report", want: 200, body: allDone, prepare: func(ctx context.Context) error {
			for _, job := range t.jobs {
				if err := noteEntries(ctx, "POST /trash/add", job+`,"bytes":1,"mover_time":1}`); err != nil {
					return err
				}
			}
			return nil
		}},
		{name: "report deletions", route: "POST /deletions/report", want: 200, body: t.jobList("reports", `,"outcome":"done"`)},
		{name: "list the trash", route: "GET /trash", want: 200},
		{name: "restore", route: "POST /trash/restore", want: 200, once: true, body: ids},
		{name: "lease the trash", route: "POST /trash/lease", want: 200, body: always(leaseTrash), prepare: func(ctx context.Context) error {
			reports = nil
			return noteEntries(ctx, "POST /trash/lease", leaseTrash)
		}},
		{name: "report restored files", route: "POST /trash/report", want: 200, body: allDone},
	})
}

var entryID, entryLease = regexp.MustCompile(`"id": ?(\d+)`), regexp.MustCompile(`"lease": ?\d+`)
