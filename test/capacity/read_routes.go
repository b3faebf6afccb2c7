package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/testkit/environ"
)

// The reads of --reads are about a few files, whose names come after all others: their cost should be the same at any size.
const (
	smallRSE, vacantRSE = "SMALL", "VACANT"
	smallDataset        = "small"
	smallFiles          = 10
	// notReads matches the routes that log in, wait, or copy the whole state.
	notReads = `^/(auth/|credentials/|cluster/(backup|digest)|dids/new|docs/)`
)

func smallFile(i int) string { return fmt.Sprint("small.", i) }
func smallGUID(i int) string { return fmt.Sprintf("%032x", i+1) }

// addSmall adds an RSE with one small dataset that has a rule, and an RSE without files. It returns the id of the rule.
func addSmall(ctx context.Context, c *client.Client) (rule string, err error) {
	files, names := make([]client.NewFile, smallFiles), make([]client.DIDName, smallFiles)
	for i := range files {
		names[i] = inScope(smallFile(i))
		files[i] = client.NewFile{Scope: scope, Name: smallFile(i), Bytes: 1, Adler32: "0cc737eb", Meta: map[string]any{"guid": smallGUID(i), "part": i}}
	}
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	made := func(_ []string, err error) error { return err }
	for _, err := range []error{
		c.AddRSE(ctx, vacantRSE, client.RSESettings{}),
		c.AddRSE(ctx, smallRSE, client.RSESettings{}),
		c.AddProtocol(ctx, smallRSE, client.Protocol{Scheme: "davs", Hostname: "small.example.org", Port: 443, Prefix: "/p/", Impl: "x", LAN: on, WAN: on}),
		c.SetAccountLimit(ctx, "root", smallRSE, -1),
		c.AddReplicas(ctx, smallRSE, files),
		c.AddDIDs(ctx, []client.NewDID{{Scope: scope, Name: smallDataset, Type: "DATASET", Children: names}}),
		made(c.AddRules(ctx, []client.DIDName{inScope(smallDataset)}, client.NewRule{Copies: 1, RSEExpression: smallRSE, Account: "root"})),
		c.AddSubscription(ctx, "root", "small", client.SubscriptionOptions{
			Filter: json.RawMessage(`{"scope": ["none"]}`), Rules: json.RawMessage(`[{"copies": 1, "rse_expression": "SMALL", "activity": "Debug"}]`),
		}),
	} {
		if err != nil && !errors.Is(err, client.ErrConflict) {
			return "", fmt.Errorf("add the small RSE: %w", err)
		}
	}
	for r, err := range c.RulesOf(ctx, inScope(smallDataset)) {
		return r.ID, err
	}
	return "", errors.New("the small dataset has no rule")
}

// readQueries are the queries to send to a route, if it needs one or if they make a difference.
var readQueries = map[string][]string{
	"/accounts/{account}/permissions/{action}": {"object={account}"},
	"/changes":      {"since=0&follow=false&scope=user.{account}&kind=bad"},
	"/completeness": {"scope={scope}&name={name}"},
	"/dids/{scope}/dids/search": {
		"name={name}", "type=file&name={name}*", "type=file&name=*{name}.1", "type=file&guid={guid}", "type=file&part=1", "project=none",
	},
	"/dumps/replicas":        {"rse_expression={rse}", "rse_expression=" + vacantRSE},
	"/files/{scope}":         {"prefix={name}", "rse={rse}"},
	"/identities/accounts":   {"identity_key={identity}&type={type}"},
	"/locks/{rse}":           {"did_type=dataset"},
	"/locks/{scope}/{name}":  {"did_type=dataset"},
	"/replicas/bad/states":   {"", "rse={rse}"},
	"/replicas/bad/summary":  {"", "rse_expression={rse}"},
	"/replicas/quarantine":   {"rse={rse}"},
	"/replicas/suspicious":   {"", "rse_expression={rse}"},
	"/reports/space":         {"by=project"},
	"/requests/history/list": {"request_states=D&src_rse={rse}&dst_rse={rse}"},
	"/requests/list":         {"request_states=S&src_rse={rse}&dst_rse={rse}"},
	"/rses/{rse}/lfns2pfns":  {"lfn={scope}:{name}"},
	"/rses/{rse}/usage":      {"per_account=true"},
	"/rules":                 {"", "rse={rse}", "state=U", "scope={scope}&name={name}"},
	"/verification":          {"", "rse={rse}", "rse=" + vacantRSE, "scope={scope}&name={name}"},
}

const smallDIDs = `"dids": [{"scope": "{scope}", "name": "{name}"}]`

// otherReads are requests with a body, pages, and commands.
var otherReads = []string{
	"POST /dids/bulkfiles {" + smallDIDs + "}", "POST /dids/bulkmeta {" + smallDIDs + "}", "POST /replicas/list {" + smallDIDs + "}",
	"POST /replicas/datasets_bulk {" + smallDIDs + "}", "POST /locks/bulk_locks_for_dids {" + smallDIDs + "}",
	`POST /replicas/dids {"rse": "{rse}", "pfns": ["davs://small.example.org:443/p/{scope}/00/00/none"]}`,
	"GET /replicas/rse/" + vacantRSE, "GET /ui/rses/{rse}", "GET /ui/rses/" + vacantRSE, "GET /ui/dids/{scope}/{name}", "GET /ui/rules/{rule}",
	"dapple did list {scope}:{name}*", "dapple did list {scope} --where guid={guid}", "dapple did show {scope}:{name}", "dapple did locations {scope}:{name}",
	"dapple did content {scope}:{name}", "dapple did files {scope}:{name}", "dapple did meta {scope}:{name}", "dapple replica list {scope}:{name}",
	"dapple replica list-bad", "dapple replica list-waiting --rse {rse}", "dapple replica history --to {rse}", "dapple rule list --state SUSPENDED",
	"dapple rule show {rule}", "dapple rule locks {rule}", "dapple subscription list", "dapple subscription show small", "dapple rse list",
	"dapple rse show {rse}", "dapple rse show " + vacantRSE, "dapple rse usage {rse}", "dapple rse accounts {rse}", "dapple rse drain {rse} --dry-run",
	"dapple rse quarantined {rse}", "dapple rse export", "dapple scope list", "dapple account list", "dapple account show {account}", "dapple usage",
	"dapple report usage", "dapple report growth", "dapple report moved", "dapple report transfers", "dapple report links", "dapple report datasets",
	"dapple report space --by project", "dapple trash list", "dapple dump - --rse {rse}", "dapple cluster status",
}

// reads returns each GET route that the node describes, and otherReads, with their variables filled in.
func (b *browser) reads(ctx context.Context, rule string) ([]string, error) {
	answer, err := b.reader.ask(ctx, http.MethodGet, b.urls[0]+"/openapi.json", "")
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	var document struct{ Paths map[string]map[string]any }
	if err := json.NewDecoder(answer.Body).Decode(&document); err != nil {
		return nil, err
	}
	all, skipped := slices.Clone(otherReads), regexp.MustCompile(notReads)
	for _, path := range slices.Sorted(maps.Keys(document.Paths)) {
		if document.Paths[path]["get"] == nil || skipped.MatchString(path) {
			continue
		}
		queries := readQueries[path]
		if queries == nil {
			queries = []string{""}
		}
		if strings.HasPrefix(path, "/subscriptions/") {
			path = strings.Replace(path, "{account}", "root", 1)
		} else if strings.HasPrefix(path, "/redirect/") || strings.HasPrefix(path, "/requests/") {
			path = strings.Replace(path, "{name}", smallFile(0), 1)
		}
		for _, query := range queries {
			all = append(all, strings.TrimSuffix("GET "+path+"?"+query, "?"))
		}
	}
	values := map[string]string{
		"scope": scope, "name": smallDataset, "rse": smallRSE, "destination": vacantRSE, "expression": smallRSE, "account": accountName(3), "rule": rule,
		"guid": smallGUID(1), "subscription": "small", "identity": url.PathEscape(user), "type": "userpass", "scheme": "davs", "action": "add_rule",
		"setting": "history",
	}
	variable := regexp.MustCompile(`\{\w+\}`)
	for i := range all {
		all[i] = variable.ReplaceAllStringFunc(all[i], func(name string) string { return cmp.Or(values[name[1:len(name)-1]], "none") })
	}
	return all, nil
}

// read sends a request or runs a command. The status of a command is its exit code.
func (c *pagesCmd) read(ctx context.Context, b *browser, line string) (bytes, status int, err error) {
	method, rest, _ := strings.Cut(line, " ")
	if method == "dapple" {
		cmd := exec.CommandContext(ctx, c.Binary, strings.Fields(rest)...)
		cmd.Env = environ.Dapple("DAPPLE_URL="+b.urls[0], "DAPPLE_USER="+user, "DAPPLE_PASSWORD="+password, "DAPPLE_ACCOUNT=root")
		out, err := cmd.Output()
		if cmd.ProcessState == nil {
			return 0, 0, err
		}
		return len(out), cmd.ProcessState.ExitCode(), nil
	}
	path, body, _ := strings.Cut(rest, " ")
	q, err := http.NewRequestWithContext(ctx, method, b.urls[0]+path, strings.NewReader(body))
	if err != nil {
		return 0, 0, err
	}
	q.Header.Set("X-Rucio-Auth-Token", b.token)
	q.AddCookie(&http.Cookie{Name: "dapple-console", Value: b.token})
	patient := *b.web
	patient.Timeout = 0 // a dump takes as long as it takes
	answer, err := patient.Do(q)
	if err != nil {
		return 0, 0, err
	}
	defer answer.Body.Close()
	n, _ := io.Copy(io.Discard, answer.Body) // the node cuts off a query that takes too long
	return int(n), answer.StatusCode, nil
}

// readAll measures all reads and prints them, the one with the most processor time last. It does not repeat slow ones.
func (c *pagesCmd) readAll(ctx context.Context, b *browser, by *client.Client) (all []pageTimes, err error) {
	rule, err := addSmall(ctx, by)
	if err != nil {
		return nil, err
	}
	lines, err := b.reads(ctx, rule)
	if err != nil {
		return nil, err
	}
	for _, line := range lines {
		if !strings.Contains(line, c.Only) {
			continue
		}
		p, before := pageTimes{Path: line}, b.node.cpu()
		var took []float64
		for len(took) == 0 || len(took) < c.Times && took[0] < 1000 {
			begun := time.Now()
			if p.Bytes, p.Status, err = c.read(ctx, b, line); err != nil {
				return all, fmt.Errorf("%s: %w", line, err)
			}
			took = append(took, milliseconds(time.Since(begun)))
		}
		slices.Sort(took)
		p.Median, p.Worst, p.CPU = took[len(took)/2], took[len(took)-1], milliseconds(b.node.cpu()-before)/float64(len(took))
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b pageTimes) int { return cmp.Compare(a.CPU, b.CPU) })
	fmt.Println("median  worst    cpu    bytes      request or command; times in ms")
	for _, p := range all {
		fmt.Println(p)
	}
	return all, nil
}
