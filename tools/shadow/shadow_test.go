package shadow

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

// fill makes an RSE, two files, a dataset and a rule, and returns the id of the rule.
func (s *site) fill() string {
	s.t.Helper()
	s.do("POST", "/scopes/root/tour", "")
	s.do("POST", "/rses/DISK", `{"deterministic":true}`)
	s.do("POST", "/accounts/root/limits/local/DISK", `{"bytes":1000000}`)
	s.do("POST", "/rses/DISK/protocols/davs", `{"scheme":"davs","hostname":"disk.example.org","port":443,"prefix":"/d/","impl":"x","domains":{"lan":{"read":1},"wan":{"read":1}}}`)
	s.do("POST", "/replicas", `{"rse":"DISK","files":[{"scope":"tour","name":"a","bytes":1,"adler32":"00000001"},{"scope":"tour","name":"b/c","bytes":2,"adler32":"00000002"}]}`)
	s.do("POST", "/dids/tour/set", `{"type":"DATASET"}`)
	s.do("POST", "/dids/tour/set/dids", `{"dids":[{"scope":"tour","name":"a"},{"scope":"tour","name":"b/c"}]}`)
	var ids []string
	text := s.do("POST", "/rules", `{"dids":[{"scope":"tour","name":"set"}],"account":"root","copies":1,"rse_expression":"DISK"}`)
	require.NoError(s.t, json.Unmarshal([]byte(text), &ids), text)
	require.Len(s.t, ids, 1)
	return ids[0]
}

// The Go client prefers a format that Rucio does not have.
func TestComparesWhatRucioCanAnswer(t *testing.T) {
	rucio, dapple := testcluster.Start(t, 1), testcluster.Start(t, 1)
	behind, err := url.Parse(rucio.URLs()[0])
	require.NoError(t, err)
	onlyJSON := answering(t, func(w http.ResponseWriter, r *http.Request) {
		r.Header.Del("Accept")
		testproxy.To(behind).ServeHTTP(w, r)
	})
	s := newSite(t, Config{Upstream: onlyJSON, Targets: dapple.URLs()})
	s.logIn()
	s.fill()
	accept := map[string]string{"Accept": "application/vnd.dapple.replicas+protobuf, application/x-json-stream;q=0.9"}
	require.Contains(t, string(s.send("GET", "/replicas/tour/set", "", accept).body), `"name": "b/c"`)
	require.Empty(t, s.end().Differences)
}

// The copy follows the writes, so that reads are the same, also those by an id that each server chose itself.
func TestFollows(t *testing.T) {
	rucio, dapple := testcluster.Start(t, 1), testcluster.Start(t, 1)
	s := newSite(t, Config{Upstream: rucio.URLs()[0], Targets: dapple.URLs()})
	s.logIn()
	rule := s.fill()
	for _, path := range []string{
		"/rules/" + rule, "/dids/tour/set/rules", "/dids/tour/set/files", "/replicas/tour/b/c", "/rses/DISK", "/accounts/root/limits", "/auth/validate",
	} {
		s.send("GET", path, "", nil)
	}
	s.do("POST", "/replicas/list", `{"dids":[{"scope":"tour","name":"set"}]}`)
	require.Equal(t, 404, s.send("GET", "/dids/tour/missing", "", nil).status)
	s.do("PUT", "/rules/"+rule, `{"options":{"comment":"longer"}}`)
	s.do("GET", "/rules/"+rule, "")
	s.do("DELETE", "/rules/"+rule, `{}`)

	summary := s.end()
	require.Empty(t, summary.Differences)
	require.Equal(t, map[Outcome]int64{Same: 21}, summary.Requests)
	require.NotContains(t, s.log.String(), s.token)
}

func TestFindsDifferences(t *testing.T) {
	rucio, dapple := testcluster.Start(t, 1), testcluster.Start(t, 1)
	upstream := changed(t, rucio.URLs()[0], func(path string, body []byte) []byte {
		if strings.HasPrefix(path, "/dids/tour/set") {
			return bytes.ReplaceAll(body, []byte(`"DATASET"`), []byte(`"CONTAINER"`))
		}
		return body
	})
	var file bytes.Buffer
	s := newSite(t, Config{Upstream: upstream, Targets: dapple.URLs(), Differences: &file})
	s.logIn()
	s.fill()
	require.Contains(t, s.do("GET", "/dids/tour/set", ""), "CONTAINER", "clients get the answer of the upstream")
	s.do("GET", "/dids/tour/set", "")

	summary := s.end()
	require.Equal(t, []Difference{{Route: "GET /dids/{scope}/{name}", What: "$.type", Count: 2, Example: "/dids/tour/set"}}, summary.Differences)
	require.EqualValues(t, 2, summary.Requests[Different])
	require.Equal(t, 1, strings.Count(s.log.String(), "answers differ"), "only the first of a kind is logged")
	lines := strings.Split(strings.TrimSpace(file.String()), "\n")
	require.Len(t, lines, 2)
	var line record
	require.NoError(t, json.Unmarshal([]byte(lines[0]), &line))
	require.Equal(t, []string{"$.type"}, line.What)
	require.Contains(t, line.Rucio.Body, "CONTAINER")
	require.Contains(t, line.Dapple.Body, "DATASET")
	require.NotContains(t, file.String()+s.log.String(), s.token)
}

// Tokens from before the proxy are good for the user of the configuration.
func TestTokensIssuedBeforeTheProxy(t *testing.T) {
	rucio := testcluster.Start(t, 1)
	before := newSite(t, Config{Upstream: rucio.URLs()[0], Targets: rucio.URLs()})
	before.logIn()
	before.do("POST", "/accounts/alice", `{"type":"USER","email":"a@example.org"}`)

	without := newSite(t, Config{Upstream: rucio.URLs()[0], Targets: rucio.URLs(), ReadsOnly: true})
	without.token = before.token
	without.do("GET", "/accounts/root", "")
	require.Equal(t, map[Outcome]int64{NoLogin: 1}, without.end().Requests)

	with := newSite(t, Config{Upstream: rucio.URLs()[0], Targets: rucio.URLs(), ReadsOnly: true, User: testcluster.User, Password: testcluster.Password})
	with.token = before.token
	with.do("GET", "/accounts/root", "")
	with.do("GET", "/accounts", "")
	with.do("POST", "/scopes/root/written", "")
	require.Equal(t, map[Outcome]int64{Same: 2, LeftOut: 1}, with.end().Requests)
}

// Clients do not notice that Dapple is down, and requests are played once it is back.
func TestTargetIsDown(t *testing.T) {
	rucio, dapple := testcluster.Start(t, 1), testcluster.Start(t, 1)
	s := newSite(t, Config{Upstream: rucio.URLs()[0], Targets: dapple.URLs()})
	dapple.StopNode(0)
	s.logIn()
	s.fill()
	s.do("GET", "/dids/tour/set", "")
	dapple.StartNode(0)
	summary := s.end()
	require.Empty(t, summary.Differences)
	require.Zero(t, summary.Requests[Unanswered])
}
