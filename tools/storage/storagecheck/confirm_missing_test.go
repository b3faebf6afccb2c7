package storagecheck

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// A file that is not listed is lost only if its storage says so about this very file. After any
// other answer, it is not declared lost.
func TestOnlyAClearAnswerProvesALoss(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	paths := s.register(t, "kept", "there", "gone")
	folder := "/d/" + filepath.Dir(paths[1])
	for name, c := range map[string]struct {
		kind teststorage.Kind
		want Summary // Replicas and Listed aside
	}{
		"good":              {teststorage.StoRM(), Summary{Lost: 1}},
		"an empty folder":   {teststorage.DCache(folder), Summary{Lost: 1, Unlisted: 1}},
		"HEAD refused":      {with(teststorage.DCache(folder), teststorage.Status(405, http.MethodHead)), Summary{Lost: 1, Unlisted: 1}},
		"403":               {with(teststorage.DCache(folder), byName(teststorage.Status(403))), Summary{Unknown: 2}},
		"500":               {with(teststorage.DCache(folder), byName(teststorage.Status(500))), Summary{Unknown: 2}},
		"a login":           {with(teststorage.DCache(folder), teststorage.Login(http.MethodHead)), Summary{Unknown: 2}},
		"a loop":            {with(teststorage.DCache(folder), byName(teststorage.Loop())), Summary{Unknown: 2}},
		"nothing":           {with(teststorage.DCache(folder), byName(teststorage.Silence())), Summary{Unknown: 2}},
		"404 to everything": {with(teststorage.DCache(folder), byName(teststorage.Status(404))), Summary{Unknown: 2}},
		"200 to everything": {with(teststorage.DCache(folder), byName(teststorage.Status(200))), Summary{Unlisted: 2}},
	} {
		t.Run(name, func(t *testing.T) {
			server := teststorage.Start(t, c.kind)
			server.Put("/d/"+paths[0], "")
			server.Put("/d/"+paths[1], "")
			tree, err := storage.OpenTree(server.URL+"/d", storage.Access{})
			require.NoError(t, err)
			var doubts []string
			doubtful := func(path string, err error) { doubts = append(doubts, fmt.Sprintf("%s: %v", path, err)) }
			got, lost, _ := s.check(t, Config{Listing: tree.List, Exists: tree.Exists, Doubtful: doubtful})
			t.Log(doubts)
			c.want.Replicas, c.want.Listed = 3, got.Listed
			require.Equal(t, c.want, got)
			require.Len(t, lost, 3*int(c.want.Lost))
			require.Len(t, doubts, int(c.want.Unknown+c.want.Unlisted))
			if c.want.Lost == 1 {
				require.Equal(t, "gone", lost[1])
			}
		})
	}
}

// Once too many files are lost, the check does not ask for the others: there may be millions.
func TestAsksForNoMoreThanMayBeLost(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	names := []string{"kept"}
	for i := range 3 * askBatch {
		names = append(names, fmt.Sprint(i))
	}
	paths := s.register(t, names...)
	var asked atomic.Int64
	cfg := Config{
		Client: s.Client, RSE: rse, Listing: listingFile(writeLines(t, "list", paths[:1])), Lost: io.Discard, Dark: io.Discard, MaxLost: &Limit{files: 10},
		Exists: func(_ context.Context, path string) (bool, error) {
			if path == paths[0] { // the witness
				return true, nil
			}
			asked.Add(1)
			return false, nil
		},
	}
	_, err := Run(t.Context(), cfg)
	require.ErrorIs(t, err, ErrTooMany)
	require.EqualValues(t, askBatch, asked.Load())
}

type answering = func(http.ResponseWriter, *http.Request) bool

func with(kind teststorage.Kind, answer answering) teststorage.Kind {
	kind.Answer = answer
	return kind
}

// byName answers requests for one file, not those that list a folder.
func byName(answer answering) answering {
	return func(w http.ResponseWriter, r *http.Request) bool {
		return (r.Method == http.MethodHead || r.Header.Get("Depth") == "0") && answer(w, r)
	}
}

// One name that the catalogue refuses does not keep the others from being quarantined, and no list has names that a
// terminal or a shell would misread.
func TestOddNamesOfDarkFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.register(t, "a")
	odd := map[string]string{
		"data/tmp\x01x": `"data/tmp\x01x"`, "data/\x1b[31mred": `"data/\x1b[31mred"`, "../../etc/passwd": `"\x2e\x2e/\x2e\x2e/etc/passwd"`,
		"data/\x9b31m": `"data/\x9b31m"`, "-rf": `"\x2drf"`, `"quoted"`: `"\"quoted\""`,
	}
	ordinary := []string{"data/a b", "data/é", "data/\xe9", `data/a\x01`, "data/a..b", `data/"q"`, "data/-x", "data/50%"}
	for _, path := range ordinary {
		odd[path] = path
	}
	var listed []storage.File
	for path := range odd {
		listed = append(listed, storage.File{Path: "./" + path})
	}
	listing := func(_ context.Context, visit func(storage.File) error) error {
		for _, f := range listed {
			if err := visit(f); err != nil {
				return err
			}
		}
		return nil
	}
	var lost, dark bytes.Buffer
	summary, err := Run(t.Context(), Config{Client: s.Client, RSE: rse, Listing: listing, Lost: &lost, Dark: &dark})
	require.NoError(t, err)
	require.EqualValues(t, len(odd), summary.Dark)
	lines := strings.Split(strings.TrimSpace(dark.String()), "\n")
	for path, line := range odd {
		require.Contains(t, lines, line)
		require.Equal(t, path, pathOfLine(line))
	}

	refused := map[string]string{}
	exists := func(_ context.Context, path string) (bool, error) {
		if path == "data/a b" {
			return false, errors.New("no answer")
		}
		return path != "data/50%" && !strings.HasPrefix(path, "dapple-check"), nil
	}
	quarantined, err := QuarantineDark(t.Context(), s.Client, rse, &dark, exists, func(path string, why error) { refused[path] = why.Error() })
	require.NoError(t, err)
	t.Log(refused)
	require.EqualValues(t, len(odd)-len(refused), quarantined)
	require.Contains(t, refused["../../etc/passwd"], "InvalidPath")
	require.Contains(t, refused["data/tmp\x01x"], "InvalidPath")
	require.Contains(t, refused["data/50%"], "does not have it by this name")
	require.Contains(t, refused["data/a b"], "no answer")
	for _, path := range ordinary[3:7] {
		require.NotContains(t, refused, path)
	}
}

// A replica that only a rule has touched since the storage was listed still counts.
func TestRulesChangeNothingInTheStorage(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.register(t, "kept", "lost", "found")
	require.NoError(t, s.SetAccountLimit(t.Context(), "root", rse, -1))
	require.NoError(t, s.UpdateStates(t.Context(), rse, []client.NewState{{Scope: "data", Name: "found", State: "U"}}))
	listedAt := nextSecond(t, s)
	ids, err := s.AddRules(t.Context(), []client.DIDName{{Scope: "data", Name: "kept"}, {Scope: "data", Name: "lost"}}, client.NewRule{Copies: 1, RSEExpression: rse})
	require.NoError(t, err)
	var now time.Duration
	for _, id := range ids {
		require.NoError(t, s.UpdateRule(t.Context(), id, client.RuleUpdate{Lifetime: &now}))
	}
	require.NoError(t, s.UpdateStates(t.Context(), rse, []client.NewState{{Scope: "data", Name: "found", State: "A"}}))
	paths := s.register(t, "kept", "new")
	listing := listingFile(writeLines(t, "list", []string{s.folder + "/" + paths[0]}))
	summary, lost, _ := s.check(t, Config{Listing: listing, ListedAt: listedAt})
	require.Equal(t, Summary{Replicas: 4, Listed: 1, Lost: 1, Changed: 2}, summary)
	require.Equal(t, "lost", lost[1])
}

// nextSecond waits until the catalogue's clock has come to another second, and returns it: dumps have whole seconds.
func nextSecond(t *testing.T, s *site) time.Time {
	t.Helper()
	second := func() time.Time {
		for change, err := range s.Changes(t.Context(), client.ChangeQuery{OnlyNew: true, Present: true, Heartbeats: true}) {
			require.NoError(t, err)
			return change.Time.Truncate(time.Second)
		}
		return time.Time{}
	}
	began := second()
	require.Eventually(t, func() bool { return second().After(began) }, time.Minute, 10*time.Millisecond)
	return second()
}
