package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/storage/rules"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func refusalMessage(t *testing.T, got apitest.Answer) string {
	t.Helper()
	return got.Value(t).(map[string]any)["ExceptionMessage"].(string)
}

func TestRefusalsOfLargeRequestsNameLimitAndSetting(t *testing.T) {
	ts := didServer(t, func(c *Config) { c.Limits.Items, c.Limits.Body = 3, 10_000 })
	list := func(item string, n int) string { return "[" + strings.Repeat(item+",", n-1) + item + "]" }
	const did = `{"scope": "s", "name": "f0"}`
	dids, pfns := list(did, 4), list(`"davs://h/f"`, 4)
	attachment := `{"scope": "s", "name": "set", "dids": ` + list(did, 2) + `}`
	for request, body := range map[string]string{
		"POST /dids":                      dids,
		"POST /dids/s/set/dids":           `{"dids": ` + dids + `}`,
		"POST /dids/attachments":          list(attachment, 2), // the second list has only the rest of the limit
		"POST /dids/bulkmeta":             `{"dids": ` + dids + `}`,
		"POST /dids/resurrect":            dids,
		"POST /rules/":                    `{"dids": ` + dids + `, "account": null, "copies": 1, "rse_expression": "ONE"}`,
		"POST /replicas":                  `{"rse": "ONE", "files": ` + list(`{"scope": "s", "name": "n", "bytes": 1}`, 4) + `}`,
		"POST /replicas/list":             `{"dids": [` + did + `], "nrandom": 4}`,
		"POST /replicas/bad":              `{"pfns": ` + pfns + `, "reason": "r"}`,
		"POST /replicas/bad/pfns":         `{"pfns": ` + pfns + `, "reason": "r", "state": "BAD"}`,
		"POST /dirac/addfiles":            `{"lfns": ` + list(`{}`, 4) + `}`,
		"POST /locks/bulk_locks_for_dids": `{"dids": ` + dids + `}`,
		"GET /rses/ONE/lfns2pfns?" + strings.Repeat("lfn=s:f&", 4): "",
	} {
		t.Run(request, func(t *testing.T) {
			method, path, _ := strings.Cut(request, " ")
			require.Regexp(t, `\b3\b.*--max-items`, refusalMessage(t, ts.Do(method, path, body).Want(t, 413, "InvalidRequest")))
		})
	}
	require.Equal(t, "the body is over the limit of 10000 bytes (--max-body)",
		refusalMessage(t, ts.Do("POST", "/dids", strings.Repeat(" ", 10_001)).Want(t, 413, "InvalidRequest")))
	require.Equal(t, "'traces' has more than 1000 items",
		refusalMessage(t, ts.Do("POST", "/traces/", list("{}", 1001)).Want(t, 413, "InvalidRequest")), "no setting changes this limit")
	for _, path := range []string{"/trash/restore", "/trash/empty"} {
		require.Equal(t, "'ids' has more than 1000 items", refusalMessage(t, ts.Do("POST", path, `{"ids": `+list("1", 1001)+`}`).Want(t, 413, "InvalidRequest")))
	}
}

const noQuota = "There is insufficient quota on any of the target RSE's to fulfill the operation."

func ruleFor(name, expression string) string {
	return fmt.Sprintf(`{"dids": [{"scope": "s", "name": %q}], "account": "alice", "copies": 1, "rse_expression": %q}`, name, expression)
}

func TestRefusedRuleNamesTheQuota(t *testing.T) {
	for level, raise := range map[uint32]string{kv.Level9: "limit alice %s BYTES", kv.Level11: "limit alice %s BYTES", kv.NewestFeatureLevel: "quota alice %s=BYTES"} {
		ts := didServerAt(t, level)
		refusal := func(class, path, body string) string {
			t.Helper()
			return refusalMessage(t, ts.Do("POST", path, body, apitest.As("alice")).Want(t, 409, class))
		}
		const class = "InsufficientAccountLimit"
		ts.Command(command.TypeAddRSE, &command.AddRSE{Name: "TWO", Uuid: []byte("0123456789abcdef")})
		ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "alice", Rse: "ONE", Bytes: 150})
		id := ts.Do("POST", "/rules/", ruleFor("f0", "ONE"), apitest.As("alice")).Want(t, 201, "").Value(t).([]any)[0].(string)

		require.Equal(t, noQuota+" Quotas of alice: 150 bytes at ONE (100 used). An admin can raise them: dapple account "+fmt.Sprintf(raise, "ONE"),
			refusal(class, "/rules/", ruleFor("f1", "ONE")))
		require.Contains(t, refusal(class, "/rules/", ruleFor("f1", "*")), "(100 used), none at TWO. An admin can raise them: dapple account "+fmt.Sprintf(raise, "RSE"))
		moved := ts.Do("POST", "/rules/"+id+"/move", `{"rse_expression": "TWO"}`).Want(t, 409, class)
		require.Contains(t, refusalMessage(t, moved), "Quotas of alice: none at TWO.")
		const atTwo, atOne = `{"account": "alice", "copies": 1, "rse_expression": "TWO"}`, `{"account": "alice", "copies": 1, "rse_expression": "ONE"}`
		require.Contains(t, refusal(class, "/dids/a/set", `{"type": "DATASET", "rules": [`+atTwo+`]}`), "Quotas of alice: none at TWO.")
		require.Contains(t, refusal(class, "/dids/a/set", `{"type": "DATASET", "rules": [`+atOne+`,`+atTwo+`]}`), "dapple account quota ACCOUNT RSE=BYTES")

		ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "alice", Rse: "ONE", Bytes: -1})
		ts.Do("POST", "/accounts/alice/limits/global/ONE%7CTWO", `{"bytes": 120}`).Want(t, 201, "")
		require.Contains(t, refusal(class, "/rules/", ruleFor("f1", "ONE")),
			"Quotas of alice: 120 bytes at all RSEs of 'ONE|TWO' (100 used). An admin can raise them: POST /accounts/alice/limits/global/EXPRESSION")

		ts.Do("DELETE", "/accounts/alice/limits/global/ONE%7CTWO", "").Want(t, 200, "")
		ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "alice", Rse: "TWO", Bytes: -1})
		ts.Do("PUT", "/rses/TWO/limits", `{"name": "MaxSpaceAvailable", "value": 50}`).Want(t, 200, "")
		require.Contains(t, refusal("RSEOverQuota", "/rules/", ruleFor("f1", "TWO")),
			"the operation. The limit is 50 bytes at TWO. An admin can raise it: dapple rse limit TWO MaxSpaceAvailable=BYTES")
	}
}

// Sessions and idempotency keys store the message of apply, so the explanation must not be part of it.
func TestApplyKeepsItsRefusalOfARule(t *testing.T) {
	ts := didServerAt(t, kv.Level9)
	payload, err := proto.Marshal(&command.AddRules{
		Ids: make([]byte, 16), Dids: []*command.DIDName{{Scope: "s", Name: "f0"}}, Options: &command.RuleOptions{Copies: 1, RseExpression: "ONE"},
	})
	require.NoError(t, err)
	result, err := ts.Store.Propose(t.Context(), command.TypeAddRules, "alice", payload)
	require.NoError(t, err)
	require.Equal(t, noQuota, result.Message)
}

func TestQuotasOfOthersAreNotNamed(t *testing.T) {
	ts := didServer(t)
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "alice", Rse: "ONE", Bytes: 50})
	v, err := ts.Store.View()
	require.NoError(t, err)
	defer v.Close()
	add := &command.AddRules{Options: &command.RuleOptions{Account: "alice", RseExpression: "ONE"}}
	for issuer, named := range map[string]bool{"root": true, "bob": false} {
		text, err := rules.ExplainQuota(v, issuer, add, command.CodeInsufficientAccountLimit)
		require.NoError(t, err)
		require.Contains(t, text, "dapple account quota")
		require.Equal(t, named, strings.Contains(text, "50 bytes"), text)
	}
}

func TestRefusedRegistrationNamesTheQuota(t *testing.T) {
	ts := didServer(t)
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "alice", Rse: "ONE", Bytes: 50})
	register := func() string {
		return refusalMessage(t, ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "a", "name": "new", "bytes": 100}]}`, apitest.As("alice")))
	}
	require.Contains(t, register(), "Quotas of alice: 50 bytes at ONE (0 used). An admin can raise them: dapple account quota alice ONE=BYTES")
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "alice", Rse: "ONE", Bytes: -1})
	ts.Do("PUT", "/rses/ONE/limits", `{"name": "MaxSpaceAvailable", "value": 550}`).Want(t, 200, "")
	require.Contains(t, register(), "The limit is 550 bytes at ONE. An admin can raise it: dapple rse limit ONE MaxSpaceAvailable=BYTES")
}

func TestRefusalsExplainDerivedLimits(t *testing.T) {
	ts := didServer(t, func(c *Config) { c.Limits.Items = 9 })
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level11})
	rule := `{"dids": [{"scope": "s", "name": "f0"}], "account": "root", "copies": 1, "rse_expression": "ONE"}`
	require.Contains(t, refusalMessage(t, ts.Do("POST", "/rules/", rule).Want(t, 413, "InvalidRequest")), "A rule counts for 10 items")
	for i := range 16 {
		ts.Do("PUT", "/rses/ONE/usage", fmt.Sprintf(`{"source": "s%d", "used": 1, "free": 1}`, i)).Want(t, 200, "")
	}
	refused := ts.Do("PUT", "/rses/ONE/usage", `{"source": "more", "used": 1, "free": 1}`).Want(t, 413, "InvalidRequest")
	require.Contains(t, refusalMessage(t, refused), "16 sources already, which is the limit")
}
