package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// The accounts joe and app are both applications at DISK, and only app owns the file.
func TestWhoMayReplaceAFile(t *testing.T) {
	ts := newRoleServer(t)
	ts.Do("POST", "/rses/DISK/attr/application_accounts", `{"value": "app,joe"}`).Want(t, 201, "")
	for _, name := range []string{"app", "joe"} {
		ts.Do("POST", "/accountlimits/local/"+name+"/DISK", `{"bytes": 1000}`).Want(t, 201, "")
	}
	item := func(element, digit, more string) string {
		return fmt.Sprintf(`{"rse": %q, "files": [{"scope": "app", "name": "out", "bytes": 1, "sha256": %q%s}]}`, element, strings.Repeat(digit, 64), more)
	}
	listed := func() map[string]any {
		return ts.Do("GET", "/replicas/app/out?versions=true", "").Want(t, 200, "").Lines(t)[0].(map[string]any)
	}
	replace := func(issuer, digit string) apitest.Answer {
		version := listed()["versions"].(map[string]any)["DISK"]
		return ts.Do("POST", "/replicas", item("DISK", digit, fmt.Sprintf(`, "replace": true, "if_version": %v`, version)), apitest.As(issuer))
	}
	requireRefused := func(issuer string) {
		t.Helper()
		before := listed()
		replace(issuer, "f").Want(t, 401, "AccessDenied")
		require.Equal(t, before, listed(), issuer)
	}

	ts.Do("POST", "/replicas", item("DISK", "1", ""), apitest.As("app")).Want(t, 201, "")
	requireRefused("joe")
	requireRefused("ann")
	replace("app", "2").Want(t, 201, "")
	require.Equal(t, strings.Repeat("2", 64), listed()["sha256"])

	// The owner may not delete the copy at EMPTY, so it cannot give that copy up by a replacement either.
	ts.Do("POST", "/replicas", item("EMPTY", "2", "")).Want(t, 201, "")
	requireRefused("app")
	replace("adm", "3").Want(t, 201, "")
	require.Equal(t, strings.Repeat("3", 64), listed()["sha256"])
}
