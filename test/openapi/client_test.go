package openapi

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// site is a node with the scope s and the RSE DISK.
type site struct {
	t          *testing.T
	url, token string
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{t: t, url: testcluster.Start(t, 1).URLs()[0]}
	header, _ := s.call("GET", "/auth/userpass", "", "X-Rucio-Username", testcluster.User, "X-Rucio-Password", testcluster.Password)
	s.token = header.Get("X-Rucio-Auth-Token")
	s.call("POST", "/accounts/root/scopes/s", "")
	s.call("POST", "/rses/DISK", `{"lfn2pfn_algorithm": "identity"}`)
	s.call("POST", "/rses/DISK/protocols/davs", `{"hostname": "se.example", "port": 443, "prefix": "/d",
		"impl": "rucio.rse.protocols.gfal.Default", "domains": {"wan": {"read": 1, "write": 1, "delete": 1}}}`)
	return s
}

// call sends a request that must succeed. headers are names and values in turn.
func (s *site) call(method, path, body string, headers ...string) (http.Header, []byte) {
	s.t.Helper()
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.url+path, strings.NewReader(body))
	require.NoError(s.t, err)
	request.Header.Set("X-Rucio-Auth-Token", s.token)
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultClient.Do(request)
	require.NoError(s.t, err)
	defer response.Body.Close()
	b, err := io.ReadAll(response.Body)
	require.NoError(s.t, err)
	require.Less(s.t, response.StatusCode, 300, "%s %s: %s", method, path, b)
	return response.Header, b
}

func TestGeneratedClient(t *testing.T) {
	if testing.Short() {
		t.Skip("builds oapi-codegen and its client")
	}
	s, module := newSite(t), t.TempDir()
	require.NoError(t, os.CopyFS(module, os.DirFS("testdata/client")))
	downloadModules(t, module)

	_, document := s.call("GET", "/openapi.json", "")
	require.NoError(t, os.WriteFile(filepath.Join(module, "openapi.json"), document, 0o600))
	demoData, err := os.ReadFile("../../cmd/dapple/program/dev_demo_examples.txt")
	require.NoError(t, err)
	for line := range strings.Lines(string(demoData)) {
		path, body, _ := strings.Cut(line, " ")
		s.call("POST", "/"+path, body)
	}
	s.call("POST", "/rses/EXAMPLE_A/distances/EXAMPLE_B", `{"distance": 1, "bidirectional": true}`) // two lines of transfer metrics
	s.call("POST", "/accounts/root/limits/global/EXAMPLE_C", `{"bytes": -1}`)
	calls := callsOf(t, document)
	require.Greater(t, len(calls), 85)
	input, err := json.Marshal(calls)
	require.NoError(t, err)
	run := func(tool string, args ...string) string {
		command := exec.CommandContext(t.Context(), "go", append([]string{"run", tool}, args...)...)
		command.Dir, command.Stdin = module, bytes.NewReader(input)
		out, failure := command.CombinedOutput()
		require.NoError(t, failure, "%s", out)
		return string(out)
	}
	run("github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen", "-generate", "types,client", "-package", "main", "-o", "api.go", "openapi.json")
	out := run(".", s.url, testcluster.User, testcluster.Password)
	t.Logf("%d operations", len(calls))
	require.Equal(t, len(calls), strings.Count(out, "called "))
	require.Contains(t, out, "priority: 5 expires: true\nquotas: 1e999 5000000000001 1e999\n")
	require.Contains(t, out, `login: 200
add: 201
get: 200 a map[DISK:AVAILABLE]
array: a
update: 200
list: 200 a map[DISK:UNAVAILABLE]
find: 200 map[davs://se.example:443/d/s/b:{b s}]
declare: 201 map[]
list: 200 b map[DISK:BAD]
delete: 200
get: 404
`)
}

// downloadModules skips the test if the generator's modules are missing and cannot be downloaded, as without a network.
func downloadModules(t *testing.T, module string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "go", "-C", module, "mod", "download").CombinedOutput()
	if err != nil {
		t.Skipf("the modules of oapi-codegen cannot be downloaded: %v: %s", err, out)
	}
}
