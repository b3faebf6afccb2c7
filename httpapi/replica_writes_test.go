package httpapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

const (
	storedMD5 = "00000000000000000000000000000001"
	otherMD5  = "00000000000000000000000000000002"
	storedURL = "davs://main.example:443/d/app/f"
	// storedFile has the keys with which the application has registered app:f.
	storedFile = `"bytes": 5, "md5": "` + storedMD5 + `", "pfn": "` + storedURL + `", "tombstone": "2050-01-01T00:00:00"`
)

// newWriteServer has the application app at MAIN, where clients choose the paths, and at the deterministic RSEs ONE and
// TWO. The application has registered app:f at MAIN.
func newWriteServer(t *testing.T) *testServer {
	t.Helper()
	ts := newTestServer(t)
	ts.Command(command.TypeGenesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel,
		ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: apitest.HashOfSecret(), KeyId: "k", KeySeed: make([]byte, 32),
	})
	t.Cleanup(func() { require.NoError(t, invariants.Check(ts.Store.Tx)) })
	for _, name := range []string{"app", "joe"} {
		ts.Command(command.TypeAddAccount, &command.AddAccount{Name: name, Type: "USER"})
		ts.Do("POST", "/accounts/"+name+"/scopes/"+name, "").Want(t, 201, "")
	}
	for _, name := range []string{"MAIN", "ONE", "TWO"} {
		ts.Do("POST", "/rses/"+name, fmt.Sprintf(`{"deterministic": %t}`, name != "MAIN")).Want(t, 201, "")
		for scheme, write := range map[string]int{"davs": 1, "https": 0} {
			ts.Do("POST", "/rses/"+name+"/protocols/"+scheme, fmt.Sprintf(`{"hostname": "%s.example", "port": 443, "prefix": "/d", "impl": "x",
				"domains": {"lan": {"read": 1, "write": %d}, "wan": {"read": 1, "write": %[2]d}}}`, strings.ToLower(name), write)).Want(t, 201, "")
		}
		ts.Do("POST", "/rses/"+name+"/attr/application_accounts", `{"value": "app"}`).Want(t, 201, "")
		ts.Do("POST", "/accountlimits/local/app/"+name, `{"bytes": 1000}`).Want(t, 201, "")
	}
	ts.Do("POST", "/rses/MAIN/attr/application_folder.app", `{"value": "app"}`).Want(t, 201, "")
	ts.write("POST", "", "MAIN", "f", storedFile).Want(t, 201, "")
	return ts
}

// write sends the application's request to /replicas, with one item. Of two equal keys, the later one counts.
func (ts *testServer) write(method, query, element, name string, keys ...string) apitest.Answer {
	item := strings.Join(append([]string{`"scope": "app", "name": "` + name + `"`}, slices.DeleteFunc(keys, func(k string) bool { return k == "" })...), ", ")
	return ts.Do(method, "/replicas"+query, `{"rse": "`+element+`", "files": [{`+item+`}]}`, apitest.As("app"))
}

// copyTo registers app:f at a deterministic RSE.
func (ts *testServer) copyTo(element string) {
	ts.T.Helper()
	ts.write("POST", "", element, "f", `"bytes": 5, "md5": "`+storedMD5+`"`).Want(ts.T, 201, "")
}

// described returns all that reads tell about a file of app, apart from times and versions.
func (ts *testServer) described(name string) string {
	details := ts.Do("POST", "/replicas/exists", `{"dids": [{"scope": "app", "name": "`+name+`"}], "details": true}`).Want(ts.T, 200, "").Body.String()
	if strings.Contains(details, `"exists":false`) {
		return ""
	}
	meta := ts.Do("GET", "/dids/app/"+name+"/meta?plugin=ALL", "").Want(ts.T, 200, "").Value(ts.T).(map[string]any)
	maps.DeleteFunc(meta, func(key string, _ any) bool { return strings.HasSuffix(key, "_at") })
	listed := ts.Do("POST", "/replicas/list", `{"dids": [{"scope": "app", "name": "`+name+`"}], "all_states": true}`).Want(ts.T, 200, "").Value(ts.T)
	return fmt.Sprint(details, meta, listed.(map[string]any)["sha256"])
}

func (ts *testServer) versionAt(element, name string) uint64 {
	var file struct{ Versions map[string]uint64 }
	body := `{"dids": [{"scope": "app", "name": "` + name + `"}], "versions": true, "all_states": true}`
	require.NoError(ts.T, json.Unmarshal(ts.Do("POST", "/replicas/list", body).Want(ts.T, 200, "").Body.Bytes(), &file))
	return file.Versions[element]
}

func ignoredIn(a apitest.Answer) []string {
	return strings.FieldsFunc(a.Header().Get(edge.HeaderIgnored), func(r rune) bool { return r == ',' || r == ' ' })
}

// Each key of an item gets a value that differs from the catalogue's. The request must then leave another catalogue than
// it does without that key, be refused without any change, or name the key as ignored.
func TestNoKeyOfAnItemIsDroppedInSilence(t *testing.T) {
	values := map[string]string{
		"bytes": "6", "adler32": `"0cc737eb"`, "md5": `"` + otherMD5 + `"`, "sha256": `"` + strings.Repeat("a", 64) + `"`,
		"pfn": `"davs://main.example:443/d/app/other"`, "path": `"app/other"`, "state": `"T"`, "meta": `{"project": "p"}`,
		"tombstone": `"2099-01-01T00:00:00"`, "if_version": "1", "dry_run": "true", "keep_copies": "1", "unknown": "1",
		"type": `"FILE"`, "rules": `[{"copies": 2}]`, "error_message": `"x"`, "broken_rule_id": `"x"`, "broken_message": `"x"`,
	}
	const always = "if_version dry_run keep_copies unknown "
	requests := []struct {
		method, name, keys string
		// effective and refused list those keys at the newest level. All others must be named.
		effective, refused string
	}{
		{"POST", "new", `"bytes": 5, "pfn": "davs://main.example:443/d/app/new"`, "bytes adler32 md5 sha256 pfn state meta tombstone", always},
		{"POST", "f", storedFile, "adler32 sha256", always + "bytes md5 pfn tombstone"},
		{"PUT", "f", `"state": "A"`, "path state", always + "bytes md5 pfn tombstone"},
		{"PUT", "f", `"state": "U"`, "path state", always + "tombstone"},
		{"DELETE", "f", "", "", always + "bytes md5 pfn"},
	}
	for _, r := range requests {
		t.Run(fmt.Sprint(r.method, " of ", r.name), func(t *testing.T) {
			t.Parallel()
			plain := newWriteServer(t)
			before := plain.described(r.name)
			got := plain.write(r.method, "", "MAIN", r.name, r.keys)
			require.Less(t, got.Code, 300, got.Body.String())
			require.Empty(t, ignoredIn(got))
			without := plain.described(r.name)
			for key, value := range values {
				ts := newWriteServer(t)
				got := ts.write(r.method, "", "MAIN", r.name, r.keys, `"`+key+`": `+value)
				after := ts.described(r.name)
				refused, effective := got.Code >= 400, got.Code < 300 && after != without
				if refused {
					require.Less(t, got.Code, 500, key)
					require.Equal(t, before, after, key)
				} else {
					require.Equal(t, effective, !slices.Contains(ignoredIn(got), key), "%s takes effect or is named", key)
				}
				require.Equal(t, slices.Contains(strings.Fields(r.refused), key), refused, "%s: %s", key, got.Body)
				require.Equal(t, slices.Contains(strings.Fields(r.effective), key), effective, key)
			}
		})
	}
}

func TestKeysBesideTheItemsAreNamed(t *testing.T) {
	ts := newWriteServer(t)
	body := func(key string) string {
		return `{"rse": "MAIN", "files": [{"scope": "app", "name": "f", "state": "A"}], ` + key + `}`
	}
	ts.Do("PUT", "/replicas", body(`"ignore_availability": true`)).Want(t, 400, "ValueError")
	ts.allowUnknownNames()
	require.Equal(t, []string{"ignore_availability"}, ignoredIn(ts.Do("PUT", "/replicas", body(`"ignore_availability": true`)).Want(t, 200, "")))
	require.Contains(t, ts.Do("DELETE", "/replicas", body(`"keep_copies": 1`)).Want(t, 400, "ValueError").Body.String(), "?keep_copies=N")
	require.NotEmpty(t, ts.described("f"))
}

func TestTrueFactsAreAccepted(t *testing.T) {
	ts := newWriteServer(t)
	ts.copyTo("ONE")
	for element, urls := range ts.Do("GET", "/replicas/app/f?schemes=davs,https", "").Lines(t)[0].(map[string]any)["rses"].(map[string]any) {
		require.Len(t, urls, 2)
		for _, url := range urls.([]any) {
			got := ts.write("PUT", "", element, "f", storedFile, `"state": "A"`, `"pfn": "`+url.(string)+`?X-Amz-Signature=1"`).Want(t, 200, "")
			require.Equal(t, []string{"tombstone"}, ignoredIn(got))
		}
	}
	require.Contains(t, ts.write("DELETE", "", "ONE", "f", `"pfn": "davs://one.example:443/d/app/f"`).Want(t, 409, "DataIdentifierAlreadyExists").Body.String(), "not the URL")
	ts.write("PUT", "", "ONE", "f", `"state": "A", "path": "x"`).Want(t, 409, "FileConsistencyMismatch")

	moved := `"pfn": "davs://main.example:443/d/app/moved"`
	require.Contains(t, ts.write("PUT", "", "MAIN", "f", `"state": "A"`, moved).Body.String(), "send 'path'")
	ts.write("PUT", "", "MAIN", "f", `"state": "A", "path": "app/moved"`, moved).Want(t, 200, "")
	require.Contains(t, ts.write("DELETE", "?on_error=report", "MAIN", "f", storedFile).Want(t, 207, "").Body.String(), `"status": 409`)
	ts.write("DELETE", "", "MAIN", "f", storedFile, moved).Want(t, 200, "")
}

func TestAnUploadCannotEndWithAnotherSize(t *testing.T) {
	ts := newWriteServer(t)
	ts.write("POST", "", "ONE", "g", `"bytes": 0, "state": "C"`).Want(t, 201, "")
	content := `"bytes": 7, "md5": "` + otherMD5 + `"`
	require.Contains(t, ts.write("PUT", "", "ONE", "g", `"state": "A"`, content).Body.String(), "replace")
	ts.write("POST", "", "ONE", "g", content, fmt.Sprintf(`"replace": true, "if_version": %d`, ts.versionAt("ONE", "g"))).Want(t, 201, "")
	require.Contains(t, ts.described("g"), `"state":"AVAILABLE"`)
}

func TestDeletionKeepsCopies(t *testing.T) {
	ts := newWriteServer(t)
	ts.copyTo("ONE")
	ts.copyTo("TWO")
	for _, value := range []string{"", "-1", "one", "1001"} {
		ts.write("DELETE", "?keep_copies="+value, "MAIN", "f").Want(t, 400, "ValueError")
	}
	ts.write("DELETE", "?keep_copies=3", "MAIN", "f").Want(t, 412, "PreconditionFailed")
	ts.write("DELETE", "?keep_copies=1&keep_copies=3", "MAIN", "f").Want(t, 412, "PreconditionFailed")
	ts.Do("POST", "/replicas/suspicious", `{"replicas": [{"scope": "app", "name": "f", "rse": "TWO"}], "reason": "short"}`).Want(t, 201, "")
	ts.write("DELETE", "?keep_copies=2", "MAIN", "f").Want(t, 412, "PreconditionFailed")
	ts.Do("PUT", "/rses/ONE", `{"availability_read": false}`).Want(t, 201, "")
	ts.write("DELETE", "?keep_copies=1", "MAIN", "f", fmt.Sprintf(`"if_version": %d`, ts.versionAt("MAIN", "f"))).Want(t, 412, "PreconditionFailed")
	ts.Do("PUT", "/rses/ONE", `{"availability_read": true}`).Want(t, 201, "")
	ts.write("DELETE", "?keep_copies=1", "MAIN", "f").Want(t, 200, "")
	ts.write("DELETE", "?keep_copies=1", "ONE", "f").Want(t, 412, "PreconditionFailed")

	ts.write("POST", "", "TWO", "only", `"bytes": 1`).Want(t, 201, "")
	both := `{"rse": "TWO", "files": [{"scope": "app", "name": "only"}, {"scope": "app", "name": "f"}]}`
	ts.Do("DELETE", "/replicas?keep_copies=1", both).Want(t, 412, "PreconditionFailed")
	require.NotZero(t, ts.versionAt("TWO", "f"))
	items := ts.Do("DELETE", "/replicas?keep_copies=1&on_error=report", both).Want(t, 207, "").Value(t).([]any)
	require.Equal(t, "412 200", fmt.Sprint(items[0].(map[string]any)["status"], " ", items[1].(map[string]any)["status"]))
	require.Zero(t, ts.versionAt("TWO", "f"))
}

func TestAnArchiveIsACopyUnlessItIsDeletedToo(t *testing.T) {
	ts := newWriteServer(t)
	ts.write("POST", "", "ONE", "member", `"bytes": 1`).Want(t, 201, "")
	ts.write("POST", "", "ONE", "all.zip", `"bytes": 2`).Want(t, 201, "")
	ts.Do("POST", "/dids/app/all.zip/dids", `{"dids": [{"scope": "app", "name": "member", "bytes": 1}]}`).Want(t, 201, "")
	ts.write("POST", "", "TWO", "all.zip", `"bytes": 2`).Want(t, 201, "")
	ts.write("POST", "", "MAIN", "all.zip", `"bytes": 2, "pfn": "davs://main.example:443/d/app/all.zip"`).Want(t, 201, "")
	ts.Do("DELETE", "/replicas?keep_copies=3&on_error=report", `{"rse": "ONE", "files": [{"scope": "app", "name": "member"}, {"scope": "app", "name": "all.zip"}]}`)
	require.NotZero(t, ts.versionAt("ONE", "member"))
	ts.write("DELETE", "?keep_copies=3", "ONE", "member").Want(t, 200, "")
}

func TestWritesReturnVersions(t *testing.T) {
	ts := newWriteServer(t)
	returned := func(a apitest.Answer) string {
		t.Helper()
		var items []struct{ Version uint64 }
		require.NoError(t, json.Unmarshal(a.Body.Bytes(), &items), a.Body.String())
		require.Equal(t, ts.versionAt("ONE", "g"), items[0].Version)
		return fmt.Sprintf(`"if_version": %d`, items[0].Version)
	}
	condition := returned(ts.write("POST", "?versions=true", "ONE", "g", `"bytes": 1, "md5": "`+storedMD5+`"`).Want(t, 201, ""))
	condition = returned(ts.write("POST", "?versions=true&on_error=report", "ONE", "g", `"bytes": 2, "replace": true, "md5": "`+otherMD5+`"`, condition).Want(t, 201, ""))
	returned(ts.write("PUT", "?versions=true", "ONE", "g", `"state": "T"`, condition).Want(t, 200, ""))
	require.NotContains(t, ts.write("POST", "?versions=true&on_error=report", "ONE", "g", `"bytes": 9`).Want(t, 207, "").Body.String(), `"version"`)

	// The rule asks for a new copy in the same write, which changes the bad replica again.
	ts.write("PUT", "", "ONE", "g", `"state": "A"`).Want(t, 200, "")
	ts.write("POST", "", "TWO", "g", `"bytes": 2, "md5": "`+otherMD5+`"`).Want(t, 201, "")
	ts.Do("POST", "/rules", `{"dids": [{"scope": "app", "name": "g"}], "copies": 2, "rse_expression": "ONE|TWO", "account": "app"}`, apitest.As("app")).Want(t, 201, "")
	returned(ts.write("PUT", "?versions=true", "ONE", "g", `"state": "D"`).Want(t, 200, ""))
	require.NotContains(t, ts.described("g"), `"state":"BAD"`)
}

func TestRegistrationTellsOfAKeptTombstone(t *testing.T) {
	ts := newWriteServer(t)
	require.NotContains(t, ts.write("POST", "?on_error=report", "MAIN", "f", storedFile).Want(t, 201, "").Body.String(), "_kept")
	later := ts.write("POST", "?on_error=report", "MAIN", "f", storedFile, `"tombstone": "2099-01-01T00:00:00"`).Want(t, 201, "")
	require.Contains(t, later.Body.String(), `"tombstone_kept": true`)
}

func TestApplicationChangesItsTombstones(t *testing.T) {
	ts := newWriteServer(t)
	set := func(issuer, element, name, tombstone string) apitest.Answer {
		scope, name, _ := strings.Cut(name, ":")
		return ts.Do("PUT", "/replicas/tombstone", fmt.Sprintf(`{"replicas": [{"scope": %q, "name": %q, "rse": %q, "tombstone": %s}]}`,
			scope, name, element, tombstone), apitest.As(issuer))
	}
	const later, earlier = `"2099-01-01T00:00:00.000000"`, `"2040-01-01T00:00:00.000000"`
	require.Contains(t, ts.write("PUT", "", "MAIN", "f", `"state": "A", "tombstone": `+later).Want(t, 409, "UnsupportedOperation").Body.String(), "PUT /replicas/tombstone")
	for _, tombstone := range []string{later, "null", earlier} {
		set("app", "MAIN", "app:f", tombstone).Want(t, 200, "")
		require.Contains(t, ts.described("f"), `"tombstone":`+tombstone)
	}
	atOnce := `{"replicas": [{"scope": "app", "name": "f", "rse": "MAIN", "tombstone": "2199-01-01T00:00:00"}]}`
	ts.Do("POST", "/replicas/tombstone", atOnce, apitest.As("app")).Want(t, 400, "ValueError")
	set("joe", "MAIN", "app:f", later).Want(t, 401, "AccessDenied")
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "joe", "name": "f", "bytes": 1}, {"scope": "app", "name": "f", "bytes": 5}]}`).Want(t, 201, "")
	set("app", "ONE", "joe:f", earlier).Want(t, 401, "AccessDenied")
	set("joe", "ONE", "joe:f", earlier).Want(t, 401, "AccessDenied")

	// Root has registered the replica at ONE, so it does not count against the application's quota.
	set("app", "ONE", "app:f", earlier).Want(t, 200, "")
	require.Contains(t, set("app", "ONE", "app:f", later).Want(t, 401, "AccessDenied").Body.String(), "add a rule")

	ts.write("PUT", "", "ONE", "f", `"state": "B"`).Want(t, 200, "")
	set("root", "ONE", "app:f", later).Want(t, 409, "UnsupportedOperation")

	ts.Do("POST", "/rules", `{"dids": [{"scope": "app", "name": "f"}], "copies": 1, "rse_expression": "MAIN", "account": "app"}`, apitest.As("app")).Want(t, 201, "")
	set("app", "MAIN", "app:f", later).Want(t, 409, "ReplicaIsLocked")
	ts.write("PUT", "", "MAIN", "f", `"state": "A", "tombstone": `+later).Want(t, 409, "UnsupportedOperation")
}
