package program

import (
	"encoding/json"
	"encoding/xml"
	"fmt"
	"hash/adler32"
	"io"
	"io/fs"
	"iter"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// oddFiles returns the contents of files by their names: pairs that some program takes for one name, and random ones.
func oddFiles(seed uint64) map[string]string {
	all := []string{
		"a b", "a%20b", "a%2520b", "a+b", "a", "a ", " a", "a?b", "a?", "?a", "a#b", "a*", "a;b=c", "100%", "%41", "A", "+", " ", "-rf", "_x", ".hidden",
		"caf\u00e9", "cafe\u0301", `q"uo'te`, `back\slash`, `..\up`, "x:y,z&<w>", "...", "d/status", "d/meta", "d/files", "d/datasets", "d%2Fmeta",
		"\ufffd\u2028\U0001F600", "None", strings.Repeat(strings.Repeat("\u00e9", 102)+"/", 4) + strings.Repeat("n", 204),
	}
	pieces := []string{" ", "%", "%2", "%25", "%3F", "+", "#", "?", ":", "*", ",", "&", `"`, "'", `\`, ".x", "-", "_", "\u00f6", "o\u0308", "=", "~", "[", "{", "|", "$", "\u00a0", "z"}
	random := rand.New(rand.NewPCG(seed, 0))
	word := func() (text string) {
		for range 1 + random.IntN(4) {
			text += pieces[random.IntN(len(pieces))]
		}
		return text
	}
	for i := range 15 {
		all = append(all, fmt.Sprint(word(), "dir", word(), "/", word(), i, word()))
	}
	files := map[string]string{}
	for _, name := range all {
		files[name] = "content of " + name
	}
	return files
}

// filesBelow reads a folder without its trash.
func filesBelow(t *testing.T, folder string) map[string]string {
	t.Helper()
	files := map[string]string{}
	require.NoError(t, filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.Contains(path, "/.dapple-trash/") {
			return err
		}
		content, err := os.ReadFile(path)
		files[strings.TrimPrefix(path, folder+"/")] = string(content)
		return err
	}))
	return files
}

func listed[T any](t *testing.T, items iter.Seq2[T, error]) (all []T) {
	t.Helper()
	for item, err := range items {
		require.NoError(t, err)
		all = append(all, item)
	}
	return all
}

// oddSite has the dataset lab:all, whose files lie in the folder of the RSE DATA.
type oddSite struct {
	*user
	api         *client.Client
	url, folder string
	files       map[string]string
}

var oddDataset = client.DIDName{Scope: "lab", Name: "all"}

func newEmptySite(t *testing.T) *oddSite {
	t.Helper()
	cluster := testcluster.Start(t, 1)
	api, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(api.Close)
	s := &oddSite{user: newUser(t), api: api, url: cluster.URLs()[0], folder: t.TempDir()}
	s.logIn(cluster.URLs(), "")
	return s
}

func newOddSite(t *testing.T, seed uint64) *oddSite {
	t.Helper()
	s := newEmptySite(t)
	s.files = oddFiles(seed)
	s.prints("scope add --path-names lab")
	s.addRSE("DATA", "file://localhost"+s.folder+"/data", client.RSESettings{Deterministic: new(false), PathAlgorithm: client.PathsByName})
	var files []client.NewFile
	for name, content := range s.files {
		path := s.folder + "/data/" + name
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, []byte(content), 0o644))
		files = append(files, client.NewFile{
			Scope: "lab", Name: name, Bytes: uint64(len(content)), Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(content))), PFN: "file://localhost" + path,
		})
	}
	require.NoError(t, s.api.AddReplicas(t.Context(), "DATA", files))
	require.NoError(t, s.api.AddDIDs(t.Context(), []client.NewDID{{Scope: "lab", Name: "all", Type: "DATASET", Children: s.dids()}}))
	return s
}

func (s *oddSite) dids() (all []client.DIDName) {
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		all = append(all, client.DIDName{Scope: "lab", Name: name})
	}
	return all
}

func (s *oddSite) addRSE(name, address string, settings client.RSESettings) {
	require.NoError(s.t, s.api.AddRSE(s.t.Context(), name, settings))
	require.NoError(s.t, s.api.SetAccountLimit(s.t.Context(), "root", name, -1))
	s.prints("rse set-protocol " + name + " " + address)
}

// copyTo keeps the dataset at an RSE, and returns the rule.
func (s *oddSite) copyTo(rse, source string) string {
	ids, err := s.api.AddRules(s.t.Context(), []client.DIDName{oddDataset}, client.NewRule{Copies: 1, RSEExpression: rse, SourceExpression: source})
	require.NoError(s.t, err)
	require.Contains(s.t, s.move(), fmt.Sprintf("%d copied, 0 deleted, 0 failed", len(s.files)))
	return ids[0]
}

func (s *oddSite) move() string { return s.prints("mover --once --folder " + s.folder) }

func (s *oddSite) request(method, target, accept string) *http.Response {
	request, err := http.NewRequestWithContext(s.t.Context(), method, s.url+target, nil)
	require.NoError(s.t, err)
	request.Header = http.Header{"X-Rucio-Auth-Token": {s.api.Token()}, "Accept": {accept}}
	response, err := http.DefaultTransport.RoundTrip(request)
	require.NoError(s.t, err)
	s.t.Cleanup(func() { _ = response.Body.Close() })
	return response
}

func fetched(t *testing.T, address string) string {
	t.Helper()
	response, err := http.Get(address) //nolint:noctx // a server of the test
	require.NoError(t, err)
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return string(content)
}

// Files keep their names and bytes on the way through WebDAV, an object store, a folder, and its trash.
func TestOddNamesReachEveryStorage(t *testing.T) {
	testrun.Slow(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	s, ctx, web, objects := newOddSite(t, 1), t.Context(), t.TempDir(), s3mem.New()
	require.NoError(t, objects.CreateBucket("disk"))
	store := httptest.NewServer(gofakes3.New(objects).Server())
	defer store.Close()
	require.NoError(t, os.Mkdir(s.folder+"/back", 0o755))
	browsable := client.RSESettings{PathAlgorithm: client.PathsByScope}
	s.addRSE("WEB", teststorage.StartApache(t, web), browsable)
	s.addRSE("BACK", "file://localhost"+s.folder+"/back", client.RSESettings{Deterministic: new(false), PathAlgorithm: client.PathsByName})

	atWeb := s.copyTo("WEB", "DATA")
	require.Equal(t, s.files, filesBelow(t, web+"/lab"))
	atBack := s.copyTo("BACK", "WEB")
	require.Equal(t, s.files, filesBelow(t, s.folder+"/back"))

	var metalink struct {
		Files []struct {
			Name string `xml:"name,attr"`
			URL  string `xml:"url"`
		} `xml:"file"`
	}
	require.NoError(t, xml.NewDecoder(s.request("GET", "/replicas/lab/all?schemes=http", "application/metalink4+xml").Body).Decode(&metalink)) //nolint:bodyclose // see request
	require.Len(t, metalink.Files, len(s.files))
	for _, f := range metalink.Files {
		require.Equal(t, s.files[f.Name], fetched(t, f.URL))
	}
	redirect := s.request("GET", "/redirect/lab/"+url.PathEscape("a%20b")+"?schemes=http", "*/*") //nolint:bodyclose // see request
	require.Equal(t, s.files["a%20b"], fetched(t, redirect.Header.Get("Location")))

	for _, rse := range []string{"DATA", "WEB"} {
		var found struct{ Lost, Dark, Matched int }
		require.NoError(t, json.Unmarshal([]byte(s.prints("check --json --fail-on-findings --min-age 0s --rse "+rse+" --output "+s.home+"/check")), &found))
		require.Zero(t, found.Lost+found.Dark, rse)
	}

	for _, rule := range []string{atWeb, atBack} {
		require.NoError(t, s.api.UpdateRule(ctx, rule, client.RuleUpdate{Lifetime: new(time.Duration)}))
	}
	var givenUp []map[string]string
	for name := range s.files {
		givenUp = append(givenUp, map[string]string{"rse": "WEB", "scope": "lab", "name": name}, map[string]string{"rse": "BACK", "scope": "lab", "name": name})
	}
	require.NoError(t, s.api.Call(ctx, http.MethodPost, []string{"replicas", "tombstone"}, map[string]any{"replicas": givenUp}, nil))
	require.Contains(t, s.move(), fmt.Sprintf("0 copied, %d deleted, 0 failed", 2*len(s.files)))
	require.Empty(t, filesBelow(t, web))
	require.Empty(t, filesBelow(t, s.folder+"/back"))
	givenUp = nil
	for name := range s.files { // the last copies go to the trash
		givenUp = append(givenUp, map[string]string{"rse": "DATA", "scope": "lab", "name": name})
	}
	require.NoError(t, s.api.Call(ctx, http.MethodPost, []string{"replicas", "tombstone"}, map[string]any{"replicas": givenUp}, nil))
	s.move()
	require.Empty(t, filesBelow(t, s.folder+"/data"))
	var entries []uint64
	for _, entry := range listed(t, s.api.ListTrash(ctx, client.TrashQuery{})) {
		entries = append(entries, entry.ID)
	}
	require.NoError(t, s.api.RestoreTrash(ctx, entries))
	s.move()
	require.Equal(t, s.files, filesBelow(t, s.folder+"/data"))

	// An object's key has at most 1,024 bytes.
	long := slices.MaxFunc(s.dids(), func(a, b client.DIDName) int { return len(a.Name) - len(b.Name) })
	require.Len(t, long.Name, 1024)
	require.NoError(t, s.api.Detach(ctx, oddDataset, []client.DIDName{long}))
	delete(s.files, long.Name)
	s.addRSE("BUCKET", strings.Replace(store.URL, "http", "s3", 1)+"/disk/", browsable)
	s.copyTo("BUCKET", "DATA")
	for name, content := range s.files {
		object, err := objects.GetObject("disk", "lab/"+name, nil)
		require.NoError(t, err, name)
		stored, err := io.ReadAll(object.Contents)
		require.NoError(t, err)
		require.Equal(t, content, string(stored))
	}
	require.NoError(t, os.Mkdir(s.folder+"/last", 0o755))
	s.addRSE("LAST", "file://localhost"+s.folder+"/last", browsable)
	s.copyTo("LAST", "BUCKET")
	require.Equal(t, s.files, filesBelow(t, s.folder+"/last/lab"))
}

// Each way to name a file finds that file and no other.
func TestOddNamesInRequests(t *testing.T) {
	testrun.Slow(t)
	s, ctx := newOddSite(t, 2), t.Context()
	for _, d := range s.dids() {
		got, err := s.api.GetDID(ctx, d)
		require.NoError(t, err)
		require.Equal(t, d.Name, got.Name)
		require.NoError(t, s.api.SetMetadata(ctx, d, map[string]any{"own": d.Name}))
		meta, err := s.api.AllMetadata(ctx, d)
		require.NoError(t, err)
		require.Equal(t, d.Name, meta["own"])

		pfn := "file://localhost" + s.folder + "/data/" + d.Name
		replicas := listed(t, s.api.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{d}}))
		require.Len(t, replicas, 1)
		require.Equal(t, []string{pfn}, replicas[0].RSEs["DATA"])
		require.Equal(t, []map[string]client.DIDName{{pfn: d}}, listed(t, s.api.DIDsOfPFNs(ctx, []string{pfn})))
		require.Len(t, listed(t, s.api.Exists(ctx, []client.DIDName{d}, "")), 1)
		if !strings.Contains(d.Name, "*") {
			found := listed(t, s.api.SearchDIDs(ctx, client.DIDSearch{Scope: "lab", Name: d.Name}))
			require.Len(t, found, 1, d.Name)
		}
		code, out, problem := s.runArgs("did", "show", "-o", "{{.name}}", "lab:"+d.Name)
		require.Zero(t, code, problem)
		require.Equal(t, d.Name+"\n", out)
	}
	require.Empty(t, listed(t, s.api.DIDsOfPFNs(ctx, []string{"file://localhost" + s.folder + "/data/a?old"})), "not the file a")

	require.Equal(t, "true\n", s.prints("did show lab:all --complete -o {{.complete}}"))
	require.NotContains(t, s.prints("did show lab:all"), "complete")
	require.NoError(t, s.api.UpdateStates(ctx, "DATA", []client.NewState{{Scope: "lab", Name: "+", State: "U"}}))
	require.Contains(t, s.prints("did show lab:all --complete"), fmt.Sprintf("complete: no: 1 of %d files has no available replica\n", len(s.files)))
	require.NoError(t, s.api.DeleteReplicas(ctx, "DATA", s.dids()))
}

func TestOnlyPathScopesAcceptOddNames(t *testing.T) {
	s := newEmptySite(t)
	s.prints("scope add --path-names lab")
	s.prints("scope add strict")
	s.fails(cli.ExitConflict, "already exists", "scope add --path-names strict")
	require.Equal(t, `{"scope":"lab","account":"root","path_names":true}`+"\n"+`{"scope":"strict","account":"root"}`+"\n", s.prints("scope list --json"))
	require.Equal(t, "SCOPE OWNER\nlab root\nstrict root\n", s.prints("scope list"))
	require.Contains(t, s.prints("changes --kind scope.added --json"), `"type":"path_names"`)
	s.prints("did add lab:a+b")
	s.fails(cli.ExitNotFound, "not found", "did show lab:a+c")
	_, _, problem := s.run("did add strict:a+b")
	require.Contains(t, problem, `it contains the character "+". A scope that is added with --path-names`)
	_, _, problem = s.run("did add lab:/a")
	require.Contains(t, problem, `it begins with "/"`)
	for _, err := range s.api.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "strict", Name: "+"}}}) {
		require.ErrorIs(t, err, client.ErrInvalid)
	}
}

func TestProtocolWithoutHost(t *testing.T) {
	s := newEmptySite(t)
	s.prints("rse add P")
	protocol := client.Protocol{Scheme: "file", Prefix: "/a", Impl: "rucio.rse.protocols.posix.Default"}
	require.NoError(t, s.api.AddProtocol(t.Context(), "P", protocol))
	require.NoError(t, s.api.ImportData(t.Context(), json.RawMessage(s.prints("rse export"))))
	s.prints("rse set-protocol P file:///b")
	require.Equal(t, "/b\n", s.prints("rse protocols P -o {{.prefix}}"))
}
