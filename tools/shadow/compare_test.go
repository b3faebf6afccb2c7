package shadow

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFindRoute(t *testing.T) {
	for path, want := range map[string]string{
		"/dids/s/n":                  "/dids/{scope}/{name}",
		"/dids/s/a/b/c/files":        "/dids/{scope}/{name}/files",
		"/dids/s/dids/search":        "/dids/{scope}/dids/search",
		"/replicas/list/":            "/replicas/list",
		"/replicas/bad/states":       "/replicas/bad/states",
		"/accounts/a/limits/local/R": "/accounts/{account}/limits/local/{rse}",
		"/":                          "",
		"/cluster/settings/x":        "",
		"/rses/R/attr/k/more":        "",
	} {
		found := findRoute(path)
		if want == "" {
			require.Nil(t, found, path)
			continue
		}
		require.NotNil(t, found, path)
		require.Equal(t, want, found.path)
	}
}

func TestJudge(t *testing.T) {
	const idA, idB = "0123456789abcdef0123456789abcdef", "fedcba9876543210fedcba9876543210"
	says := func(status int, class, body string) reply {
		header := http.Header{}
		if class != "" {
			header.Set(headerException, class)
		}
		return reply{status: status, header: header, body: []byte(body)}
	}
	for name, tt := range map[string]struct {
		method, path, query, sent string
		rucio, dapple             reply
		want, known               string
	}{
		"times and ids": {
			path: "/rules/x", rucio: says(200, "", `{"id":"`+idA+`","created_at":"Sat, 01 Jan 2000 00:00:00 UTC","rse_ids":["`+idA+`"]}`),
			dapple: says(200, "", `{"id":"`+idB+`","created_at":"Sun, 02 Jan 2000 00:00:00 UTC","rse_ids":["`+idB+`"]}`),
		},
		"a checksum is no id":       {path: "/dids/s/n", rucio: says(200, "", `{"md5":"`+idA+`"}`), dapple: says(200, "", `{"md5":"`+idB+`"}`), want: "$.md5"},
		"names are no places":       {path: "/replicas/s/n", rucio: says(200, "", `{"states":{"DISK":"A"}}`), dapple: says(200, "", `{"states":{}}`), want: "$.states.*"},
		"no bound":                  {path: "/accounts/a/limits", rucio: says(200, "", `{"R":Infinity}`), dapple: says(200, "", `{"R":1e999}`)},
		"lines without saying so":   {path: "/dids/s/n", rucio: says(200, "", "{\"a\":1}\n{\"a\":2}\n"), dapple: says(200, "", "{\"a\":2}\n{\"a\":1}\n")},
		"text":                      {path: "/dids/s/n", rucio: says(201, "", "Created"), dapple: says(201, "", "Done"), want: "text"},
		"messages do not count":     {path: "/dids/s/n", rucio: says(404, "X", "a"), dapple: says(404, "X", "b")},
		"exception":                 {path: "/dids/s/n", rucio: says(404, "X", ""), dapple: says(404, "Y", ""), want: "Rucio 404 X, Dapple 404 Y"},
		"an exception without name": {path: "/dids/s/n", rucio: says(400, "", "no"), dapple: says(400, "KeyError", "")},
		"not served":                {path: "/export", rucio: says(200, "", "{}"), dapple: says(404, "UnsupportedOperation", ""), want: "Rucio 200, Dapple 404 UnsupportedOperation", known: "serve"},
		"unknown key": {
			path: "/rses/R", rucio: says(200, "", "{}"), dapple: says(400, "ValueError", `{"ExceptionMessage": "unknown key 'k' for GET /rses/:rse"}`),
			want: "Rucio 200, Dapple 400 ValueError", known: "keys are refused",
		},
		"another refusal": {
			path: "/rses/R", rucio: says(200, "", "{}"), dapple: says(400, "ValueError", `{"ExceptionMessage": "no"}`),
			want: "Rucio 200, Dapple 400 ValueError",
		},
		"unknown file": {
			path: "/replicas/s/n", rucio: says(200, "", ""), dapple: says(404, "DataIdentifierNotFound", ""),
			want: "Rucio 200 empty, Dapple 404 DataIdentifierNotFound", known: "unknown DID",
		},
		"missing file": {
			path: "/replicas/s/n", rucio: says(200, "", `{"name":"n"}`), dapple: says(404, "DataIdentifierNotFound", ""),
			want: "Rucio 200, Dapple 404 DataIdentifierNotFound",
		},
		"expired": {
			path: "/dids/s/n", rucio: says(200, "", `{"expired_at":"Sat, 01 Jan 2000 00:00:00 UTC"}`), dapple: says(404, "DataIdentifierNotFound", ""),
			want: "Rucio 200, Dapple 404 DataIdentifierNotFound", known: "expired",
		},
		"an expired rule": {
			path: "/accounts/a/rules", rucio: says(200, "", `[{"id":"`+idA+`","expires_at":"Sat, 01 Jan 2000 00:00:00 UTC"},{"id":"`+idA+`","expires_at":null}]`),
			dapple: says(200, "", `[{"id":"`+idB+`","expires_at":null}]`), want: expiredItem, known: "expired",
		},
		"a rule that both still have": {
			path: "/accounts/a/rules", rucio: says(200, "", `[{"id":"`+idA+`","expires_at":"Sat, 01 Jan 2000 00:00:00 UTC"}]`),
			dapple: says(200, "", `[{"id":"`+idB+`","expires_at":"Wed, 01 Jan 3000 00:00:00 UTC"}]`),
		},
		"an expired rule that Rucio lacks": {
			path: "/accounts/a/rules", rucio: says(200, "", `[]`),
			dapple: says(200, "", `[{"id":"`+idB+`","expires_at":"Sat, 01 Jan 2000 00:00:00 UTC"}]`), want: "$.[]",
		},
		"a rule that is missing": {
			path: "/accounts/a/rules", rucio: says(200, "", `[{"id":"`+idA+`","expires_at":null},{"id":"`+idA+`","expires_at":"Wed, 01 Jan 3000 00:00:00 UTC"}]`),
			dapple: says(200, "", `[{"id":"`+idB+`","expires_at":null}]`), want: "$.[]",
		},
		"a subscription that was processed": {
			path: "/subscriptions/a/s", rucio: says(200, "", `{"name":"s","state":"UPDATED"}`), dapple: says(200, "", `{"name":"s","state":"ACTIVE"}`),
			want: "$.state", known: "processed",
		},
		"a subscription that has ended here": {
			path: "/subscriptions/a/s", rucio: says(200, "", `{"name":"s","state":"ACTIVE"}`), dapple: says(200, "", `{"name":"s","state":"INACTIVE"}`), want: "$.state",
		},
		"the rule of a subscription": {
			path: "/rules/" + idA, rucio: says(200, "", `{"subscription_id":"`+idA+`"}`), dapple: says(200, "", `{"subscription_id":null}`),
			want: "$.subscription_id", known: "subscription",
		},
		"the history of rules": {
			path: "/rules/s/n/history", rucio: says(200, "", `[{"account":"a"}]`), dapple: says(200, "", `[]`), want: "$.[]", known: "history",
		},
		"a login that was not copied": {
			path: "/auth/userpass", rucio: says(200, "", ""), dapple: says(401, "CannotAuthenticate", ""),
			want: "Rucio 200 empty, Dapple 401 CannotAuthenticate", known: "--user",
		},
		"random": {method: "POST", path: "/replicas/list", sent: `{"nrandom":1}`, rucio: says(200, "", `{"name":"a"}`), dapple: says(200, "", `{"name":"b"}`), want: "$.name", known: "random"},
		"one PFN at two RSEs": {
			path: "/replicas/s/n", rucio: says(200, "", `[{"name":"n","pfns":{"p":{"rse":"B","type":"TAPE","domain":"wan"}},"rses":{"B":["p"]}}]`),
			dapple: says(200, "", `[{"name":"n","pfns":{"p":{"rse":"A","type":"DISK","domain":"wan"}},"rses":{"A":["p"],"B":["p"]}}]`),
			want:   sharedPFN, known: "share its PFN",
		},
		"a replica that Rucio lacks": {
			path: "/replicas/s/n", rucio: says(200, "", `[{"name":"n","pfns":{"p":{"rse":"B"}},"rses":{"B":["p"]}}]`),
			dapple: says(200, "", `[{"name":"n","pfns":{"p":{"rse":"B"}},"rses":{"A":["q"],"B":["p"]}}]`), want: "$.[].rses.*",
		},
		"a PFN at another RSE": {
			path: "/replicas/s/n", rucio: says(200, "", `[{"name":"n","pfns":{"p":{"rse":"B"}}}]`), dapple: says(200, "", `[{"name":"n","pfns":{"p":{"rse":"A"}}}]`), want: "$.[].pfns.p.rse",
		},
		"own keys": {
			path: "/dids/s/dids/search", query: "type=dataset&colour=red", rucio: says(200, "", `["a"]`), dapple: says(200, "", `[]`),
			want: "$.[]", known: "own keys",
		},
		"missing DID": {path: "/dids/s/dids/search", query: "type=dataset&length.gt=1", rucio: says(200, "", `["a"]`), dapple: says(200, "", `[]`), want: "$.[]"},
	} {
		t.Run(name, func(t *testing.T) {
			if tt.method == "" {
				tt.method = http.MethodGet
			}
			e := &exchange{method: tt.method, path: tt.path, query: tt.query, sent: []byte(tt.sent), route: findRoute(tt.path), rucio: tt.rucio}
			found := (&Shadow{ids: newIDs()}).compareResponses(e, &tt.dapple)
			if tt.want == "" {
				require.Empty(t, found)
				return
			}
			require.Len(t, found, 1)
			require.Equal(t, tt.want, found[0].What)
			require.Equal(t, tt.known == "", found[0].Known == "", found[0].Known)
			require.Contains(t, found[0].Known, tt.known)
		})
	}
}

// Ids of a list are paired by what they belong to.
func TestLearnsIDs(t *testing.T) {
	const a, b, c, d = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb", "cccccccccccccccccccccccccccccccc", "dddddddddddddddddddddddddddddddd"
	known := newIDs()
	known.learnPairs(
		[]any{map[string]any{"id": a, "name": "x"}, map[string]any{"id": b, "name": "y"}},
		[]any{map[string]any{"id": c, "name": "y"}, map[string]any{"id": d, "name": "x"}})
	require.Equal(t, "/rules/"+d+"/"+c+"?"+c+"0", known.translateIDs("/rules/"+a+"/"+b+"?"+c+"0"))
	host := `"hostname": "` + a + `.example.org"`
	require.Equal(t, host, known.translateIDs(host), "a part of a name is no id")
}

// An id that has the characters of an endless number is an id all the same.
func TestNumericIDsStayText(t *testing.T) {
	const id = "e5df2f4fbfa241e999912b858b8f7af4"
	value, ok := (&reply{body: []byte(`{"id": "` + id + `", "limit": Infinity, "low": [-1e999, 1]}`)}).decodeBody()
	require.True(t, ok)
	require.Equal(t, id, value.(map[string]any)["id"])
	require.InDelta(t, 1e99, value.(map[string]any)["limit"], 1)
}
