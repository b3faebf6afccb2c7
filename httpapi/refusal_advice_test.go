package httpapi

import (
	"cmp"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// The advice depends on the words of apply. The last request of each case is refused. VERSION stands for the present
// version of team:f at ONE, and ENTRY for the first entry of the trash.
func TestAdviceFollowsTheRefusalsOfApply(t *testing.T) {
	replace := fileRequest("POST", "ONE", `"bytes": 6, "adler32": "00000006", "replace": true, "if_version": VERSION`)
	atTwo, keep := fileRequest("POST", "TWO", `"bytes": 5`), "POST /rules "+teamRule("team:f", "TWO")
	postpone := `PUT /replicas/tombstone {"replicas": [{"scope": "team", "name": "f", "rse": "TWO", "tombstone": null}]}`
	tombstone := `POST /replicas/tombstone {"replicas": [{"scope": "team", "name": "f", "rse": "TWO"}]}`
	bare := fileRequest("POST", "ONE", `"bytes": 6, "replace": true, "if_version": VERSION`)
	for advice, c := range map[string]struct {
		by       string
		requests []string
	}{
		"Read the replica's version":     {"", []string{fileRequest("POST", "ONE", `"bytes": 6, "adler32": "00000006", "replace": true`)}},
		"differs from the old content":   {"", []string{bare}},
		"Choose another scope or folder": {"", []string{attributeRequest("ND", "application_folder.joe", "team")}},
		"has the present content":        {"", []string{replace, fileRequest("POST", "TWO", `"bytes": 6`)}},
		"Write the present content there": {"", []string{
			fileRequest("DELETE", "ONE", `"bytes": 5`), fileRequest("POST", "ONE", `"bytes": 5`), atTwo, keep, bare, fileRequest("PUT", "TWO", `"state": "A"`),
		}},
		"The mover may still change":     {"", []string{keep, `POST /transfers/lease {"limit": 1}`, replace}},
		"Unless a mover has begun":       {"", []string{atTwo, fileRequest("PUT", "TWO", `"state": "B"`), postpone}},
		"add a rule for it":              {"team", []string{atTwo, tombstone, postpone}},
		"Ask that account":               {"team", []string{keep, replace}},
		"To get the old content":         {"", []string{atTwo, replace, `POST /trash/restore {"ids": [ENTRY]}`}},
		"Change the file in that folder": {"", []string{atTwo, attributeRequest("TWO", "in_place", "true"), replace}},
		"could not go to the trash":      {"", []string{atTwo, attributeRequest("TWO", "trash_days", "0"), replace}},
		"Unlock the rule first":          {"", []string{strings.Replace(keep, `"copies"`, `"locked": true, "copies"`, 1), replace}},
		"finish first":                   {"", []string{`POST /dids/team/f/meta/availability {"value": "WITHDRAWN"}`, replace}},
		"A program that has overwritten": {"", []string{fileRequest("POST", "TWO", `"bytes": 6`)}},
		"If the stored file is right":    {"", []string{fileRequest("PUT", "ONE", `"state": "A", "bytes": 6`)}},
		"To change the URL": {"", []string{
			"POST /replicas " + teamReplica("team:f", "team/f"), fileRequest("PUT", "ND", `"state": "A", "pfn": "davs://nd.example:443/dav/team/other"`),
		}},
	} {
		t.Run(advice, func(t *testing.T) {
			ts, last := newTeamServer(t), len(c.requests)-1
			for _, request := range c.requests[:last] {
				ts.sendAll(t, ts.fillIn(request))
			}
			parts := strings.SplitN(ts.fillIn(c.requests[last]), " ", 3)
			require.Contains(t, ts.Do(parts[0], parts[1], parts[2], apitest.As(cmp.Or(c.by, "root"))).Body.String(), advice)
		})
	}
}

// fillIn replaces VERSION and ENTRY in a request.
func (ts teamServer) fillIn(request string) string {
	state := ts.Do("GET", "/replicas/team/f?versions=true", "").Body.String() + ts.Do("GET", "/trash", "").Body.String()
	for word, pattern := range map[string]string{"VERSION": `"ONE": ?(\d+)`, "ENTRY": `"id": ?(\d+)`} {
		if found := regexp.MustCompile(pattern).FindStringSubmatch(state); found != nil {
			request = strings.Replace(request, word, found[1], 1)
		}
	}
	return request
}
