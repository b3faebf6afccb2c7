//go:build !windows

package program

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// restoreSite has the deterministic RSE EU, the non-deterministic RSE US, and the application app.
type restoreSite struct {
	*laboratory
	root, app *client.Client
	asApp     string
}

const restoreAll = "replica restore --since 1h --yes"

func newRestoreSite(t *testing.T, flags string, options ...func(*node.Config)) *restoreSite {
	t.Helper()
	testrun.Slow(t)
	expireSoon := func(cfg *node.Config) { cfg.ExpiryInterval = 500 * time.Millisecond }
	l := newLaboratory(t, nil, slices.Insert(options, 0, expireSoon)...)
	const password = "a long enough password"
	require.NoError(t, os.WriteFile("password", []byte(password), 0o600))

	l.prints("rse add EU --protocol https://eu.example.org/data")
	l.prints("rse add US --non-deterministic --protocol https://us.example.org/data")
	l.prints("account add-application app EU|US --folder app --new-password-file password " + flags)

	app, err := client.New(client.Config{URLs: l.urls, User: "app", Password: password, Account: "app"})
	require.NoError(t, err)
	t.Cleanup(app.Close)
	return &restoreSite{l, l.rootClient(), app, " --url " + l.urls[0] + " --account app --user app --password-file password"}
}

func appFile(name string, version int) client.NewFile {
	return client.NewFile{Scope: "app", Name: name, Bytes: uint64(version), MD5: fmt.Sprintf("%032x", version)}
}

func appNames(names ...string) (dids []client.DIDName) {
	for _, name := range names {
		dids = append(dids, client.DIDName{Scope: "app", Name: name})
	}
	return dids
}

func (s *restoreSite) register(rse string, files ...client.NewFile) {
	s.t.Helper()
	for _, f := range files {
		if rse == "US" && f.PFN == "" {
			f.PFN = "https://us.example.org/data/app/" + f.Name + " %41#.bin"
		}
		require.NoError(s.t, s.app.AddReplicas(s.t.Context(), rse, []client.NewFile{f}))
	}
}

func (s *restoreSite) unregister(rse string, names ...string) {
	s.t.Helper()
	require.NoError(s.t, s.app.DeleteReplicas(s.t.Context(), rse, appNames(names...)))
}

// state returns the replicas, collections and metadata of files, without the times of their registration.
func (s *restoreSite) state(names ...string) (all []any) {
	s.t.Helper()
	for _, file := range appNames(names...) {
		query := client.ReplicaQuery{DIDs: []client.DIDName{file}, AllStates: true, Parents: true}
		replicas, err := client.Collect(s.root.ListReplicas(s.t.Context(), query))
		require.NoError(s.t, err)
		meta, err := s.root.AllMetadata(s.t.Context(), file)
		require.NoError(s.t, err)

		delete(meta, "created_at")
		delete(meta, "updated_at")
		require.Len(s.t, replicas, 1)
		all = append(all, replicas[0].States, replicas[0].RSEs, replicas[0].SHA256, setOf(replicas[0].Parents), meta)
	}
	return all
}

func setOf(texts []string) map[string]bool {
	set := map[string]bool{}
	for _, text := range texts {
		set[text] = true
	}
	return set
}

func (s *restoreSite) awaitGone(did string) {
	s.t.Helper()
	require.Eventually(s.t, func() bool {
		code, _, _ := s.run("did show " + did)
		return code == cli.ExitNotFound
	}, time.Minute, 20*time.Millisecond)
}

func TestRestoreBringsBackFilesAsTheyWere(t *testing.T) {
	for _, flags := range []string{"", "--confined"} {
		t.Run("application"+flags, func(t *testing.T) {
			s := newRestoreSite(t, flags)
			rich, bare, copying := appFile("rich", 1), client.NewFile{Scope: "app", Name: "bare"}, appFile("away", 2)
			rich.Adler32, rich.SHA256, copying.State = "0CC737EB", strings.Repeat("a", 64), "UNAVAILABLE"
			rich.Meta = map[string]any{
				"project": "p", "events": 7, "guid": strings.Repeat("b", 32), "eol_at": "2031-02-03 04:05:06", "hidden": true,
				"big": json.Number("12345678901234567890"), "tags": []any{"a", map[string]any{"é<": nil}}, "none": nil,
			}
			s.register("EU", rich, bare, appFile("away", 2), appFile("stays", 3))
			s.register("US", rich, bare, copying)
			s.prints("did add app:open app:rich app:bare" + s.asApp)
			s.prints("did add app:closed app:rich app:stays" + s.asApp)
			s.prints("did close app:closed" + s.asApp)
			names := []string{"rich", "bare", "away", "stays"}
			before, closed := s.state(names...), s.prints("did show app:closed --json")

			s.unregister("EU", names[:3]...)
			s.unregister("US", names[:3]...)
			s.fails(cli.ExitUsage, "does not look at the storage", "replica restore --since 1h"+s.asApp)
			s.fails(cli.ExitNotFound, "", "did show app:rich")

			require.Regexp(t, `app:away US UNAVAILABLE .* app\n`, s.prints(restoreAll+s.asApp))
			require.Equal(t, before, s.state(names...))
			require.Equal(t, closed, s.prints("did show app:closed --json"))
			s.fails(0, "restored 0 replicas and 0 attachments", "replica restore --since 1h"+s.asApp)
		})
	}
}

func TestRestoreByAnAdminKeepsCreationTimes(t *testing.T) {
	s := newRestoreSite(t, "")
	old, other, full := appFile("old", 1), appFile("other", 1), appFile("full", 1)
	old.Meta = map[string]any{"k": 1, "created_at": "2020-02-03 04:05:06"}
	other.Meta = map[string]any{"created_at": "2019-01-01 00:00:00"}
	full.Meta = map[string]any{"k": strings.Repeat("v", 64<<10-len(`k""`))}
	require.NoError(t, s.root.AddReplicas(t.Context(), "EU", []client.NewFile{old, other, full}))
	s.register("US", appFile("old", 1))

	s.prints("replica delete EU app:old app:other app:full")
	s.prints("replica delete US app:old")
	s.fails(0, "restored 4 replicas", restoreAll)

	for name, want := range map[string]string{"old": "Mon, 03 Feb 2020 04:05:06 UTC", "other": "Tue, 01 Jan 2019 00:00:00 UTC"} {
		meta, err := s.root.AllMetadata(t.Context(), appNames(name)[0])
		require.NoError(t, err)
		require.Equal(t, want, meta["created_at"])
	}
}

func TestRestoreIsNarrowed(t *testing.T) {
	s := newRestoreSite(t, "")
	for _, rse := range []string{"EU", "US"} {
		s.register(rse, appFile("early", 1), appFile("a1", 1), appFile("a2", 1), appFile("b", 1))
	}
	s.unregister("EU", "early")
	since := time.Now().Format(time.RFC3339Nano)
	s.unregister("EU", "a1", "a2", "b")
	s.prints("replica delete US app:a1")

	for selection, want := range map[string]string{
		"":          "a1@EU a1@US a2@EU b@EU",
		"--by root": "a1@US",
		"--rse US":  "a1@US",
		"app:a*":    "a1@EU a1@US a2@EU",
		"app:b":     "b@EU",
	} {
		code, out, _ := s.run("replica restore -o {{.name}}@{{.rse}} --scope app --since " + since + " " + selection)
		require.Equal(t, cli.ExitUsage, code)
		require.ElementsMatch(t, strings.Fields(want), strings.Fields(out), selection)
	}
	s.fails(cli.ExitNotFound, "no plain deletion", restoreAll+" --scope ap")
	s.fails(cli.ExitUsage, "it has no unit", "replica restore --since 2")
	s.fails(cli.ExitUsage, "in the future", "replica restore --since 2999-01-01T00:00:00Z")

	s.fails(0, "1 file of app will belong to root", restoreAll+" --by root")
	require.Equal(t, "app:early\n", s.prints("changes --since 1h --kind replica.deleted --limit 1 -o {{.scope}}:{{.name}}"))
	require.Equal(t, "a1\n", s.prints("changes --kind replica.deleted --limit 1 -o {{.name}} --since "+since))
}

func TestRestoreNamesTheDatasetsThatNeedAnAdmin(t *testing.T) {
	s := newRestoreSite(t, "")
	s.register("EU", appFile("f", 1))
	s.prints("scope add lab")
	s.prints("did add lab:inputs app:f")
	s.prints("did add app:v1 app:f" + s.asApp)
	s.prints("did add --type container app:all app:v1" + s.asApp)
	s.prints("did close app:v1" + s.asApp)
	before := s.state("f")

	s.unregister("EU", "f")
	s.awaitGone("app:v1")
	code, _, said := s.run(restoreAll + " --by app" + s.asApp)
	require.Equal(t, cli.ExitDenied, code, said)
	require.Contains(t, said, "not restored: app:f in app:v1")
	require.Contains(t, said, "not restored: app:f in lab:inputs")

	_, advice, found := strings.Cut(said, "what you may not: dapple ")
	require.True(t, found, said)
	s.prints(advice + " --yes")
	require.Equal(t, before, s.state("f"))
	s.prints(restoreAll + s.asApp)
}

func TestRestoreFollowsARemovalInSteps(t *testing.T) {
	for _, ends := range []string{"before the restore", "during the restore", "never"} {
		t.Run(ends, func(t *testing.T) {
			s := newRestoreSite(t, "", func(cfg *node.Config) {
				if ends == "never" {
					cfg.ExpiryInterval = time.Hour
				}
			})

			// The deletion itself removes 1,200 of the 1,300 attachments.
			var files []client.NewFile
			var names []string
			for i := range 100 {
				names = append(names, "f"+strconv.Itoa(i))
				files = append(files, appFile(names[i], 1))
				files[i].Meta = map[string]any{"k": i}
			}
			require.NoError(t, s.app.AddReplicas(t.Context(), "EU", files))
			for i := range 13 {
				dataset := client.NewDID{Scope: "app", Name: "d" + strconv.Itoa(i), Type: "DATASET", Children: appNames(names...)}
				require.NoError(t, s.app.AddDIDs(t.Context(), []client.NewDID{dataset}))
			}
			before := s.state(names...)

			flags := s.asApp
			if ends == "during the restore" {
				flags = strings.Replace(flags, s.urls[0], s.delayRegistrations("f99"), 1)
			}
			s.unregister("EU", names...)
			if ends == "before the restore" {
				s.awaitGone("app:f99")
			}
			s.prints(restoreAll + " --by app" + flags)
			require.Equal(t, before, s.state(names...))
		})
	}
}

// delayRegistrations returns the URL of a proxy that holds each registration until a file has left the catalogue.
func (s *restoreSite) delayRegistrations(name string) string {
	target, err := url.Parse(s.urls[0])
	require.NoError(s.t, err)
	forward := httputil.NewSingleHostReverseProxy(target)

	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && r.URL.Path == "/replicas" {
			assert.Eventually(s.t, func() bool {
				_, failure := s.root.GetDID(r.Context(), appNames(name)[0])
				return errors.Is(failure, client.ErrNotFound)
			}, time.Minute, 20*time.Millisecond)
		}
		forward.ServeHTTP(w, r)
	}))
	s.t.Cleanup(proxy.Close)
	return proxy.URL
}

func TestRestoreOverwritesNothingNewer(t *testing.T) {
	s := newRestoreSite(t, "")
	old, moved := appFile("same", 1), appFile("moved", 1)
	old.Meta, moved.PFN = map[string]any{"k": "old"}, "https://us.example.org/data/app/shared"
	s.register("EU", old, appFile("other", 1), appFile("collection", 1), appFile("member", 1))
	s.register("US", appFile("other", 1), moved)
	s.prints("did add app:set app:other" + s.asApp)
	s.prints("did add app:ends app:member" + s.asApp)
	s.unregister("EU", "same", "other", "collection", "member")
	s.unregister("US", "other", "moved")

	old.Meta, moved.Name = map[string]any{"k": "new"}, "heir"
	s.register("EU", old, appFile("other", 2))
	s.register("US", moved)
	require.NoError(t, s.app.DeleteGoneReplicas(t.Context(), "US", []client.Versioned{{Scope: "app", Name: "heir"}}))
	s.prints("did add app:collection" + s.asApp)
	s.prints("did delete app:ends")
	s.awaitGone("app:ends")
	s.prints("did add app:ends")
	before := s.state("same", "other")

	code, _, said := s.run(restoreAll + s.asApp)
	require.Equal(t, cli.ExitConflict, code, said)
	for _, line := range []string{
		"app:other at US: the name has other content now", "app:collection at EU: a dataset or container has the name now",
		"app:moved at US: another file had its path later", "app:member in app:ends: the dataset was deleted later",
		"restored 1 replica and 0 attachments",
	} {
		require.Contains(t, said, line)
	}
	require.Equal(t, before, s.state("same", "other"))
}

func TestRestoreMakesNoPhantomCopy(t *testing.T) {
	testrun.Slow(t)
	l, _ := newKeptElsewhere(t, map[string]string{"freed": "1", "missing": "2", "edited": "3", "old": "4"})
	l.renameOnDisk("old", "new")
	l.moveOnce()
	l.prints(followRename)

	l.prints("free data/freed --yes")
	require.NoError(t, os.Remove("data/missing"))
	l.writeAt("data/edited", "other", time.Minute)
	l.prints("add data lab:all --accept --yes")

	causes := strings.Fields(l.prints("changes --kind replica.deleted -o {{.cause}}"))
	require.Equal(t, setOf([]string{"gone", "mover", "replacement", "withdrawal"}), setOf(causes))
	l.fails(cli.ExitNotFound, "dapple trash list", restoreAll)
}

func TestRestoreSkipsADeletedOriginalThatWasMissing(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"there": "1", "missing": "2", "edited": "3"})
	l.prints("add data lab:all")
	require.NoError(t, os.Remove("data/missing"))
	l.writeAt("data/edited", "other", time.Minute)

	l.prints("did delete lab:there lab:missing lab:edited")
	require.Equal(t, "there\n", l.prints(restoreAll+" -o {{.name}}"))
}

// The commands of 0.12.0 delete the replica of a freed, missing or renamed file with a plain request.
func TestOldCommandsDeleteNothingInACataloguedFolder(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"freed": "1", "plain": "2"})
	l.prints("add data lab:all")
	l.prints("rse add EU --protocol https://eu.example.org/data")
	l.prints("replica add EU lab:remote 3")

	target, err := url.Parse(l.urls[0])
	require.NoError(t, err)
	old := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Header.Set("User-Agent", "Go-http-client/1.1")
	}})
	t.Cleanup(old.Close)

	l.logIn([]string{old.URL}, "")
	l.fails(exitFailure, "before 0.13.0: upgrade it", "replica delete DATA lab:freed")
	l.prints("replica delete EU lab:remote")

	l.logIn(l.urls, "")
	require.Contains(t, l.prints("replica list lab:freed"), "DATA")
	l.prints("replica delete DATA lab:plain")
	require.ElementsMatch(t, []string{"plain", "remote"}, strings.Fields(l.prints(restoreAll+" -o {{.name}}")))
}

func TestRestoreLeavesALostFileAlone(t *testing.T) {
	s := newRestoreSite(t, "")
	s.register("EU", appFile("lost", 1))
	s.prints("did add app:set app:lost" + s.asApp)
	s.prints("replica bad EU app:lost --reason damaged")
	s.unregister("EU", "lost")

	code, out, said := s.run(restoreAll + " -o {{.name}}")
	require.Equal(t, cli.ExitConflict, code, said)
	require.Empty(t, out)
	require.Contains(t, said, "app:lost at EU: it was bad, and its file is lost")
	require.Contains(t, said, "restored 0 replicas")

	// The advice works, and a second run then completes the datasets.
	s.register("EU", appFile("lost", 1))
	s.prints(restoreAll)
	require.Equal(t, "lost\n", s.prints("did content app:set -o {{.name}}"))
}

func TestRestoreLeavesOutDoubtfulAndReplacedCopies(t *testing.T) {
	s := newRestoreSite(t, "")
	s.register("EU", appFile("a", 1), appFile("suspect", 1), appFile("z", 1), appFile("replaced", 1))
	s.register("US", appFile("replaced", 1))
	s.prints("replica suspicious EU app:suspect --reason damaged")
	s.unregister("EU", "a", "suspect", "z", "replaced")

	content := appFile("replaced", 2)
	listed, err := client.Collect(s.app.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: appNames("replaced"), Versions: true}))
	require.NoError(t, err)
	content.Replace, content.IfVersion = true, listed[0].Versions["US"]
	s.register("US", content)

	code, _, said := s.run(restoreAll)
	require.Equal(t, cli.ExitConflict, code, said)
	require.Contains(t, said, "app:suspect at EU: it was suspect")
	require.Contains(t, said, "app:replaced at EU: the name has other content now")
	require.Contains(t, said, "restored 2 replicas")
}

func TestRestoreKeepsOnlyFutureEnds(t *testing.T) {
	s := newRestoreSite(t, "")
	past, future := appFile("past", 1), appFile("future", 1)
	past.Tombstone, future.Tombstone = "2020-01-01T00:00:00", "2040-01-01T00:00:00"
	past.Meta, future.Meta = map[string]any{"lifetime": 2, "k": 1}, map[string]any{"lifetime": 86400}
	s.register("EU", past, future)
	passed := time.After(2 * time.Second)
	s.unregister("EU", "past", "future")

	s.prints("rse attribute EU tombstone_delay=-1")
	require.NoError(t, s.root.Call(t.Context(), http.MethodPut, []string{"rses", "EU"}, map[string]any{"name": "EUROPE"}, nil))
	<-passed
	s.prints(restoreAll)

	type file struct {
		Replicas []struct{ RSE, Tombstone string }
	}
	body := map[string]any{"dids": appNames("past", "future"), "details": true}
	files, err := client.Collect(client.Lines[file](t.Context(), s.root, []string{"replicas", "exists"}, nil, body))
	require.NoError(t, err)
	require.Equal(t, "[{[{EUROPE }]} {[{EUROPE 2040-01-01T00:00:00.000000}]}]", fmt.Sprint(files))

	meta, err := s.root.AllMetadata(t.Context(), appNames("past")[0])
	require.NoError(t, err)
	require.Equal(t, []any{nil, json.Number("1")}, []any{meta["expired_at"], meta["k"]})

	meta, err = s.root.AllMetadata(t.Context(), appNames("future")[0])
	require.NoError(t, err)
	end, err := time.Parse(time.RFC1123, meta["expired_at"].(string))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(24*time.Hour), end, time.Hour)
}

func TestRestoreAfterTheFeedWasTrimmed(t *testing.T) {
	s := newRestoreSite(t, "", func(cfg *node.Config) { cfg.ChangesMaxBytes, cfg.ChangesTrimInterval = 10_000, 20*time.Millisecond })
	file := appFile("large", 1)
	file.Meta = map[string]any{"k": strings.Repeat("v", 20_000)}
	s.register("EU", appFile("f", 1), file)
	require.Eventually(t, func() bool { return s.prints("changes --kind replica") == "" }, time.Minute, 20*time.Millisecond)

	// No event lies between the trimmed ones and the deletion.
	since := time.Now().Format(time.RFC3339Nano)
	s.unregister("EU", "f")
	s.fails(exitFailure, "are gone; ask for that time or a later one", restoreAll)
	s.prints("replica restore --yes --since " + since)
	s.prints("did show app:f")
}

func TestConfinedFeedHasNoDeletionOfAnotherScope(t *testing.T) {
	s := newRestoreSite(t, "--confined")
	s.register("EU", appFile("own", 1))
	s.prints("scope add secret")
	s.prints("replica add EU secret:f 4711")
	s.prints("did add secret:set app:own secret:f")
	s.prints("did add app:set app:own secret:f")
	s.prints("did close secret:set")
	s.prints("replica delete EU app:own secret:f")

	feed := s.prints("changes --since 1h --json" + s.asApp)
	require.Contains(t, feed, `"cause":"request"`)
	require.NotRegexp(t, `secret|:4711|emptied`, feed)
	s.fails(0, "your account is confined", restoreAll+s.asApp)
	require.Equal(t, "own\n", s.prints("did content app:set -o {{.name}}"))
}
