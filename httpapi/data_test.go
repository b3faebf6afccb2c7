package httpapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/internal/password"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// newExchangeServer has the feature level that an import needs.
func newExchangeServer(t *testing.T, options ...func(*Config)) *testServer {
	t.Helper()
	ts := newTestServer(t, options...)
	kv.PutFeatureLevel(ts.Store.Tx, kv.NewestFeatureLevel)
	return ts
}

// A server that imports the export of another server then exports the same document.
func TestExportIsImportedAsItStands(t *testing.T) {
	from, to := newExchangeServer(t), newExchangeServer(t)
	from.play(t, "root", []step{
		{"POST", "/rses/A", `{"city": "Bern", "ISP": "switch", "longitude": 7.4}`, 201, "", ""},
		{"POST", "/rses/B", `{"deterministic": false, "rse_type": "TAPE", "availability_write": false}`, 201, "", ""},
		{"POST", "/rses/A/protocols/davs", `{"hostname": "a.example", "port": 443, "prefix": "/x", "impl": "x", "domains": {"wan": {"read": 1}}, "extended_attributes": {"k": [1, 2]}}`, 201, "", ""},
		{"POST", "/rses/A/attr/tier", `{"value": "2"}`, 201, "", ""},
		{"POST", "/rses/A/distances/B", `{"distance": 3}`, 201, "", ""},
		{"POST", "/rses/B/distances/A", `{"distance": 4}`, 201, "", ""},
		{"POST", "/rses/B/distances/B", `{"distance": 0}`, 201, "", ""},
		{"PUT", "/rses/A/limits", `{"name": "MinFreeSpace", "value": 5}`, 200, "", ""},
		{"PUT", "/rses/A/limits", `{"name": "Other", "value": 6}`, 200, "", ""},
		{"POST", "/accounts/ann", `{"type": "GROUP", "email": "a@b.example"}`, 201, "", ""},
		{"POST", "/accounts/ann/identities", `{"identity": "anns", "authtype": "USERPASS", "email": "", "password": "long enough"}`, 201, "", ""},
	})
	document := from.Do("GET", "/export?accounts=true", "").Want(t, 200, "").Body.String()
	require.NotContains(t, document, "$argon")
	planned := to.Do("POST", "/import?dry_run=true", document).Want(t, 200, "").Body.String()
	require.Contains(t, planned, `"rse.added"`)
	require.Contains(t, planned, `"identity"`)
	to.Do("GET", "/rses/A", "").Want(t, 404, "RSENotFound")
	to.Do("POST", "/import", document).Want(t, 201, "")
	require.Equal(t, exported(t, document), exported(t, to.Do("GET", "/export?accounts=true", "").Want(t, 200, "").Body.String()))
	ann, err := account.GetIdentity(to.Store.Tx, account.IdentityUserpass, "anns")
	require.NoError(t, err)
	require.NotEmpty(t, ann.PasswordHash, "of a password that no one knows")

	for _, ts := range []*testServer{from, to} {
		require.Equal(t, "[]", ts.Do("POST", "/import?dry_run=true", document).Want(t, 200, "").Body.String(), "nothing is left to change")
	}
	require.NotContains(t, from.Do("GET", "/export?distance=False", "").Want(t, 200, "").Body.String(), "distances")
}

// An export has seven keys for each distance, and with many RSEs more than other bodies may have.
func TestImportOfManyKeys(t *testing.T) {
	testrun.Slow(t)
	ts := newExchangeServer(t)
	var ignored strings.Builder
	for i := range rucio.MaxKeys {
		fmt.Fprintf(&ignored, `, "%d": 0`, i)
	}
	ts.Do("POST", "/import", `{"rses": {"A": {}}, "distances": {"A": {"A": {"distance": 1`+ignored.String()+`}}}}`).Want(t, 201, "")
}

// Fields that are null or missing keep their values, and a new protocol must be complete.
func TestImportOfHalfAProtocol(t *testing.T) {
	ts := newExchangeServer(t)
	protocol := func(rest string) string {
		return `{"rses": {"A": {"protocols": [{"scheme": "davs", "hostname": "a.example", "port": 443` + rest + `}]}}}`
	}
	got := ts.Do("POST", "/import", protocol("")).Want(t, 400, "InvalidObject")
	require.Contains(t, got.Raw("ExceptionMessage"), "rses.A.protocols[0]: a new protocol needs 'impl'")
	ts.Do("POST", "/import", protocol(`, "prefix": "/x", "impl": "x", "extended_attributes": {"k": 1}, "domains": {"wan": {"read": 1}}`)).Want(t, 201, "")
	require.Equal(t, "[]", ts.Do("POST", "/import?dry_run=true", protocol(`, "prefix": null, "extended_attributes": null, "domains": null`)).Want(t, 200, "").Body.String())
}

// A user name may be of several accounts, and needs its password once.
func TestImportOfOneLoginForTwoAccounts(t *testing.T) {
	for _, c := range []struct {
		first, second string
		status        int
	}{{"long enough", "long enough", 201}, {"long enough", "", 201}, {"", "long enough", 201}, {"", "", 201}, {"long enough", "another one", 400}} {
		ts := newExchangeServer(t)
		item := func(name, secret string) string {
			return fmt.Sprintf(`{"account": %q, "identities": [{"type": "USERPASS", "identity": "joe", "password": %q}]}`, name, secret)
		}
		got := ts.Do("POST", "/import", `{"accounts": [`+item("joe", c.first)+`, `+item("group", c.second)+`]}`)
		require.Equal(t, c.status, got.Code, "%+v: %s", c, got.Body)
		if c.status != 201 {
			require.Contains(t, got.Raw("ExceptionMessage"), "accounts[1]: user name 'joe' has two passwords")
			continue
		}
		joe, err := account.GetIdentity(ts.Store.Tx, account.IdentityUserpass, "joe")
		require.NoError(t, err)
		matches, err := password.Verify("long enough", joe.PasswordHash)
		require.NoError(t, err)
		require.Equal(t, c.first+c.second != "", matches, "%+v", c)
	}
}

// exported returns a document without ids and times.
func exported(t *testing.T, document string) any {
	t.Helper()
	var value any
	require.NoError(t, json.Unmarshal([]byte(document), &value), document)
	var strip func(any)
	strip = func(value any) {
		switch value := value.(type) {
		case map[string]any:
			for _, key := range []string{"id", "created_at", "updated_at", "src_rse_id", "dest_rse_id"} {
				delete(value, key)
			}
			for _, inner := range value {
				strip(inner)
			}
		case []any:
			for _, inner := range value {
				strip(inner)
			}
		}
	}
	strip(value)
	return value
}

func TestImportTakesAllOrNothing(t *testing.T) {
	ts := newExchangeServer(t, func(c *Config) { c.Limits.Items = 10 })
	for _, c := range []struct {
		body  string
		wants []string // in the refusal, none for a success
	}{
		{`{}`, nil},
		{`{"rses": null, "distances": {}, "accounts": []}`, nil},
		{`{"rses": []}`, []string{"rses"}},
		{`{"rse": {}, "rses": {"A": 5}}`, []string{"rse: ", "rses"}},
		{
			`{"rses": {"A": {"rse_type": "PAPER"}, "B": {"availability_read": "x", "protocols": []}, "C": {"protocols": [{"scheme": "davs"}]}, "D": {"attributes": {"k": []}}}}`,
			[]string{"4 mistakes", "rses.A: ", "rses.B: ", "rses.C.protocols[0]: ", "rses.D: attributes.k"},
		},
		{`{"rses": {"A": {}}, "distances": {"A": {"A": {}, "B": {"distance": "far"}}}}`, []string{"distances.A.A: 'distance'", "distances.A.B: "}},
		{`{"rses": {"A": {}, "B": {}, "C": {}}}`, []string{"counts for 12 items, and 10"}},
		{`{"accounts": [{"email": "x"}, {"account": "a", "identities": [{"type": "KEY", "identity": "x"}]}]}`, []string{"accounts[0]: 'account'", "accounts[1]: "}},
		{`{"rses": {"A": {}}, "distances": {"A": {"NO": {"distance": 1}}}}`, []string{"distances.A.NO: "}},
		{`{"distances": {"A": ` + tooFar(400) + `}}`, []string{"320 distances"}},
	} {
		got := ts.Do("POST", "/import", c.body)
		if c.wants == nil {
			require.Equal(t, 201, got.Code, "%s: %s", c.body, got.Body)
			continue
		}
		require.Equal(t, 4, got.Code/100, "%s: %s", c.body, got.Body)
		for _, want := range c.wants {
			require.Contains(t, got.Raw("ExceptionMessage"), want, c.body)
		}
	}
	ts.Do("GET", "/rses/A", "").Want(t, 404, "RSENotFound")
	got := ts.Do("POST", "/import", `{"distances": {"A": `+strings.ReplaceAll(tooFar(30), "1}", "-1}")+`}}`).Want(t, 400, "InvalidObject")
	require.Equal(t, 1, strings.Count(got.Raw("ExceptionMessage"), "the first 20 mistakes: "))
}

// Scripts that convert the exports of information systems write numbers as texts, and the reverse.
func TestImportReadsNumbersInTexts(t *testing.T) {
	ts := newExchangeServer(t)
	ts.Do("POST", "/import", `{"rses": {"A": {"availability": "6", "latitude": "46.2", "ASN": 513}, "B": {}},
		"distances": {"A": {"B": {"distance": "3"}}, "B": {"A": {"ranking": "4"}}}}`).Want(t, 201, "")
	for path, want := range map[string]string{
		"/rses/A": `"availability_delete": ?false`, "/rses": `"ASN": ?"513"`, "/rses/A/distances/B": `"distance": ?3\b`, "/rses/B/distances/A": `"distance": ?4\b`,
	} {
		require.Regexp(t, want, ts.Do("GET", path, "").Want(t, 200, "").Body.String(), path)
	}
}

func tooFar(n int) string {
	all := map[string]any{}
	for i := range n {
		all[fmt.Sprint("R", i)] = map[string]int{"distance": 1}
	}
	text, _ := json.Marshal(all)
	return string(text)
}

// Distances that are too many for one command follow in further ones, if the whole document is right.
func TestImportInSteps(t *testing.T) {
	ts := newExchangeServer(t, func(c *Config) { c.Limits.Items = 30 })
	document := map[string]any{"rses": map[string]any{"R0": nil}, "distances": map[string]any{}}
	for i := range 6 {
		from, to := fmt.Sprint("R", i), map[string]any{}
		document["rses"].(map[string]any)[from] = map[string]any{}
		for j := range 6 {
			to[fmt.Sprint("R", j)] = map[string]int{"distance": i*10 + j}
		}
		document["distances"].(map[string]any)[from] = to
	}
	text := func() string {
		b, err := json.Marshal(document)
		require.NoError(t, err)
		return string(b)
	}
	document["distances"].(map[string]any)["R5"].(map[string]any)["NO"] = map[string]int{"distance": 1}
	ts.Do("POST", "/import", text()).Want(t, 404, "RSENotFound")
	ts.Do("GET", "/rses/R0", "").Want(t, 404, "RSENotFound")
	delete(document["distances"].(map[string]any)["R5"].(map[string]any), "NO")
	ts.Do("POST", "/import", text()).Want(t, 201, "")
	require.Contains(t, ts.Do("GET", "/rses/R5/distances/R4", "").Want(t, 200, "").Body.String(), `"distance": 54`)
}
