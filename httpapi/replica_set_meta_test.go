package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// outputServer has the file app:out in the dataset app:set. Each digit of a file's SHA-256 names its content.
type outputServer struct {
	*testServer
	t *testing.T
}

func newOutputServer(t *testing.T) outputServer {
	t.Helper()
	s := outputServer{newRoleServer(t), t}
	s.register("app", "", outputItem("out", "1", `"set_meta": {"run": 1, "stays": true, "events": 5}`)).Want(t, 201, "")
	s.Do("POST", "/dids/app/set", `{"type": "DATASET", "dids": [{"scope": "app", "name": "out"}]}`).Want(t, 201, "")
	return s
}

func outputItem(name, digit, more string) string {
	return fmt.Sprintf(`{"scope": "app", "name": %q, "bytes": 1, "adler32": "00000001", "sha256": %q, %s}`, name, strings.Repeat(digit, 64), more)
}

func (s outputServer) register(issuer, query string, items ...string) apitest.Answer {
	return s.Do("POST", "/replicas"+query, `{"rse": "DISK", "files": [`+strings.Join(items, ",")+`]}`, apitest.As(issuer))
}

func (s outputServer) read(path string) map[string]any {
	return s.Do("GET", path, "").Want(s.t, 200, "").Lines(s.t)[0].(map[string]any)
}

func (s outputServer) replacement(digit, more string) string {
	version := s.read("/replicas/app/out?versions=true")["versions"].(map[string]any)["DISK"]
	return outputItem("out", digit, fmt.Sprintf(`"replace": true, "if_version": %v, %s`, version, more))
}

func (s outputServer) describe() string {
	meta := s.read("/dids/app/out/meta?plugin=ALL")
	return fmt.Sprintf("content %.1s, run %v, stays %v, %v events",
		s.read("/replicas/app/out")["sha256"], meta["run"], meta["stays"], meta["events"])
}

func TestContentAndMetadataAreOneWrite(t *testing.T) {
	s := newOutputServer(t)
	s.register("app", "", s.replacement("2", `"meta": {"run": 2}`)).Want(t, 201, "")
	require.Equal(t, "content 2, run 1, stays true, 5 events", s.describe())
	answer := s.register("app", "", s.replacement("3", `"set_meta": {"run": 3, "events": 7}`)).Want(t, 201, "")
	require.Empty(t, answer.Raw("X-Dapple-Ignored-Parameters"))
	require.Equal(t, "content 3, run 3, stays true, 7 events", s.describe())
	s.register("app", "", outputItem("out", "3", `"set_meta": {"run": 4}`)).Want(t, 201, "")
	require.Equal(t, "content 3, run 4, stays true, 7 events", s.describe())
}

func TestRefusedSetMetaChangesNothing(t *testing.T) {
	s := newOutputServer(t)
	const set = `"set_meta": {"run": 2}`
	half := strings.Repeat("x", 40_000)
	s.register("app", "", outputItem("out", "1", `"set_meta": {"first": "`+half+`"}`)).Want(t, 201, "")
	before := s.describe()
	for name, c := range map[string]struct {
		item   string
		status int
	}{
		"other-content": {outputItem("out", "2", set), 409},
		"other-version": {outputItem("out", "2", `"replace": true, "if_version": 1, `+set), 412},
		"deleted":       {outputItem("gone", "1", `"replace": true, "if_version": 1, `+set), 412},
		"weak-checksum": {`{"scope": "app", "name": "out", "bytes": 1, "adler32": "00000001", ` + set + `}`, 409},
		"both-keys":     {s.replacement("2", `"meta": {"a": 1}, `+set), 400},
		"reserved":      {s.replacement("2", `"set_meta": {"run": 2, "md5": "`+strings.Repeat("0", 32)+`"}`), 401},
		"wrong-type":    {s.replacement("2", `"set_meta": {"run": 2, "events": "many"}`), 400},
		"too-large":     {s.replacement("2", `"set_meta": {"run": 2, "second": "`+half+`"}`), 413},
	} {
		require.Equal(t, c.status, s.register("adm", "", c.item).Code, name)
		s.register("adm", "?on_error=report", c.item, outputItem(name, "1", set)).Want(t, 207, "")
		require.Contains(t, s.read("/dids/app/"+name+"/meta?plugin=ALL"), "run")
		require.Equal(t, before, s.describe(), name)
	}

	byStranger := func(more string) apitest.Answer {
		return s.Do("POST", "/replicas", `{"rse": "CERN_SCRATCHDISK", "files": [`+outputItem("out", "1", more)+`]}`, apitest.As("joe"))
	}
	byStranger(set).Want(t, 401, "AccessDenied")
	byStranger(`"meta": {"run": 2}`).Want(t, 201, "")
	s.Do("PUT", "/replicas", `{"rse": "DISK", "files": [`+outputItem("out", "1", `"state": "A", `+set)+`]}`).Want(t, 400, "InvalidObject")
	require.Equal(t, before, s.describe())

	// The dataset's sum overflows only after the new content is written.
	s.Do("POST", "/dids/app/set/dids", `{"dids": [{"scope": "app", "name": "deleted"}]}`).Want(t, 201, "")
	const most = `"set_meta": {"events": 9000000000000000000}`
	require.Equal(t, 400, s.register("app", "", s.replacement("2", most), outputItem("deleted", "1", most)).Code)
	require.Equal(t, before, s.describe())
}
