package compat

import (
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A dump of a release imports into a catalogue that has the same RSEs. That catalogue then describes the files as the
// release did, as far as the format of the dump goes.
func TestImportsDumpsOfReleases(t *testing.T) {
	needProcesses(t)
	eachRelease(t, release.hasCommands, func(t *testing.T, r release) {
		dir, _ := r.unpack(t, storedArchive)
		recorded := readAnswers(t, filepath.Join(dir, stoppedFolder+".json"))

		replicas := importDump(t, r, dir, replicasDump)
		replicas.requireFiles(t, recorded, "bytes", "adler32", "states")

		files := importDump(t, r, dir, filesDump)
		files.requireFiles(t, recorded, "bytes", "adler32", "md5", "states")
		files.requireDatasets(t, recorded)

		if r.dumpsMetadata() {
			annotated := importDump(t, r, dir, metadataDump)
			annotated.requireFiles(t, recorded, "bytes", "adler32", "md5", "states")
			annotated.requireDatasets(t, recorded)
			annotated.requireFields(t, find(t, recorded, "/dids/data/f1/meta?plugin=ALL"), "created_at", "guid", "events", "quality")
			annotated.requireFields(t, find(t, recorded, "/dids/data/set/meta?plugin=ALL"), "project", "run_number", "campaign", "own_key", "big_number")
		}
	})
}

// importDump starts a new catalogue with the RSEs and scopes of the story, and imports a dump of the recording in dir.
func importDump(t *testing.T, r release, dir, dump string) *opened {
	t.Helper()
	program, err := today()
	require.NoError(t, err)
	c, err := Start(t.Context(), program, t.TempDir(), 1)
	require.NoError(t, err)
	c.nodes.CloseAfter(t)
	o := &opened{Cluster: c}
	o.root, err = c.logInAsRoot(t.Context())
	require.NoError(t, err)

	rseSteps := slices.DeleteFunc(slices.Clone(firstStory), func(s step) bool { return !strings.HasPrefix(s.path, "/rses/") })
	require.NoError(t, o.root.tell(t.Context(), rseSteps, c.URLs))
	steps := []string{loginStep, `POST /accounts/root/scopes/data`, `POST /accounts/root/scopes/user.ann`}
	if r.hasFiles() {
		steps = append(steps, `$ dapple scope add lab --path-names`, `POST /rses/LAB {"deterministic": false}`,
			`POST /rses/STORE {}`, `POST /rses/STORE/attr/lfn2pfn_algorithm {"value": "identity"}`)
		for _, rse := range []string{"LAB", "STORE"} {
			prefix := filepath.Join(readFacts(t, dir).Home, "work", strings.ToLower(rse))
			steps = append(steps,
				fmt.Sprintf(`POST /rses/%s/protocols/file {"hostname": "localhost", "port": 0, "prefix": %q, "impl": "posix", "domains": %s}`, rse, prefix, everyDomain))
		}
	}

	steps = append(steps, fmt.Sprintf("$ dapple import '%s'", filepath.Join(dir, homeFolder, "work", dump)))
	require.NoError(t, o.newPlayer(t, t.TempDir()).succeed(t.Context(), steps...))
	return o
}

// requireFiles compares some fields of each file whose replicas the release has listed.
func (o *opened) requireFiles(t *testing.T, recorded []Answer, keys ...string) {
	t.Helper()
	compared := map[string]bool{}
	for _, a := range recorded {
		listsReplicas := a.Path == "/replicas/list" || a.Path == "/replicas/lab/all" || strings.HasPrefix(a.Path, "/replicas/user.ann/")
		if !listsReplicas || a.Status != http.StatusOK {
			continue
		}

		for _, value := range a.Values {
			file := fields(value)
			if len(fields(file["states"])) == 0 || file["name"] == "inside1" { // dumps have no files without replicas
				continue
			}
			body := fmt.Sprintf(`{"dids": [{"scope": %q, "name": %q}], "all_states": true}`, file["scope"], file["name"])
			o.requireFields(t, Answer{Method: http.MethodPost, Path: "/replicas/list", Body: body, Values: []any{file}}, keys...)
			compared[body] = true
		}
	}
	require.GreaterOrEqual(t, len(compared), 13)
}

// requireDatasets compares the content of the datasets that have files.
func (o *opened) requireDatasets(t *testing.T, recorded []Answer) {
	t.Helper()
	for _, dataset := range []string{"data/set", "data/closed", "data/monotonic", "data/raw.1", "user.ann/results"} {
		o.requireFields(t, find(t, recorded, "/dids/"+dataset+"/dids"), "scope", "name", "bytes")
	}
}

// requireFields repeats a request, and compares some fields of each value of its answer.
func (o *opened) requireFields(t *testing.T, before Answer, keys ...string) {
	t.Helper()
	now, _, err := o.root.ask(t.Context(), before)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, now.Status, "%s %s", before.Path, before.Body)
	require.NotEmpty(t, before.Values)
	require.Len(t, now.Values, len(before.Values), "%s %s", before.Path, before.Body)

	for i, value := range before.Values {
		for _, key := range keys {
			require.Contains(t, value, key)
			require.Equal(t, fields(value)[key], fields(now.Values[i])[key], "%s of %s %s", key, before.Path, before.Body)
		}
	}
}

func find(t *testing.T, recorded []Answer, path string) Answer {
	t.Helper()
	i := slices.IndexFunc(recorded, func(a Answer) bool { return a.Path == path })
	require.GreaterOrEqual(t, i, 0, path)
	return recorded[i]
}
