package storage

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// direct copies /d/f from one server to another.
func direct(t *testing.T, way string, from, to *teststorage.Server, access WebAccess) error {
	t.Helper()
	copying := ThirdParty{way, replicaAt(t, from, access), replicaAt(t, to, access)}
	return copying.Write(t.Context(), contentOf(shortSum, true))
}

// pulls is a storage that pulls, and tells checksums.
func pulls(change func(*teststorage.Kind)) teststorage.Kind {
	kind := teststorage.StoRM()
	kind.Copies = teststorage.Copies{Pull: true}
	if change != nil {
		change(&kind)
	}
	return kind
}

func TestThirdParties(t *testing.T) {
	for name, c := range map[string]struct {
		way      string
		from, to teststorage.Kind
		readBack int
	}{
		"pull":              {"pull", teststorage.Apache(), pulls(nil), 0},
		"push":              {"push", teststorage.Kind{Copies: teststorage.Copies{Push: true}}, teststorage.XRootD(), 0},
		"DPM's result":      {"pull", teststorage.Apache(), pulls(func(k *teststorage.Kind) { k.Copies.Result = "Success" }), 0},
		"without checksums": {"pull", teststorage.Apache(), pulls(func(k *teststorage.Kind) { k.Digest = "" }), 1},
		"with a macaroon": {
			"pull", teststorage.Kind{Token: "other", Macaroon: "macaroon", Answer: open(http.MethodPost)}, pulls(nil), 0,
		},
		"behind a redirector": {"pull", teststorage.Apache(), teststorage.Redirector(teststorage.Start(t, pulls(nil))), 0},
	} {
		t.Run(name, func(t *testing.T) {
			from, to := teststorage.Start(t, c.from), teststorage.Start(t, c.to)
			from.Put("/d/f", shortSum)
			require.NoError(t, direct(t, c.way, from, to, WebAccess{}))
			if c.to.Redirect != nil {
				to = c.to.Redirect
			}
			require.Equal(t, []string{"/d/f"}, to.Files())
			got, _ := to.Get("/d/f")
			require.Equal(t, shortSum, got)
			require.Len(t, to.Requests(http.MethodGet), c.readBack)
			require.Empty(t, to.Requests(http.MethodDelete))
		})
	}
}

// open gives a macaroon without a login.
func open(method string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == method {
			_, _ = w.Write([]byte(`{"macaroon": "macaroon"}`))
		}
		return r.Method == method
	}
}

// No failure leaves anything, under the name of the file or another one, and none passes for a copy.
func TestThirdPartiesThatFail(t *testing.T) {
	short := func(string) string { return "" }
	other := func(content string) string { return strings.ToUpper(content) + "x" }
	same := func(content string) string { return strings.Replace(content, "\x01", "\x02", 1) }
	for name, c := range map[string]struct {
		change func(*teststorage.Kind)
		want   string
	}{
		"success and nothing there":       {func(k *teststorage.Kind) { k.Copies.Store = short }, "has 0 bytes"},
		"success and another size":        {func(k *teststorage.Kind) { k.Copies.Store = other }, "the file is damaged"},
		"success and another content":     {func(k *teststorage.Kind) { k.Copies.Store = same }, "has the checksum"},
		"the same without checksums":      {func(k *teststorage.Kind) { k.Copies.Store, k.Digest = same, "" }, "has no known checksum"},
		"failure":                         {func(k *teststorage.Kind) { k.Copies.Result = "failure: see https://a/b?authz=secret" }, "could not copy: see https://a/b"},
		"no result":                       {func(k *teststorage.Kind) { k.Copies.Result = "-" }, "did not say"},
		"no COPY":                         {func(k *teststorage.Kind) { k.Copies.Pull = false }, "400 Bad Request"},
		"redirected as only reads can be": {func(k *teststorage.Kind) { k.Answer = teststorage.Login("COPY") }, "redirected to"},
		"no MOVE":                         {func(k *teststorage.Kind) { k.Answer = teststorage.Status(501, "MOVE") }, "501"},
		"MOVE that did nothing":           {func(k *teststorage.Kind) { k.Answer = teststorage.Status(201, "MOVE") }, "404"},
		"source of another size":          {nil, "has 7 bytes"},
	} {
		t.Run(name, func(t *testing.T) {
			from, to := teststorage.Start(t, teststorage.Apache()), teststorage.Start(t, pulls(c.change))
			from.Put("/d/f", shortSum)
			if c.change == nil {
				from.Put("/d/f", "damaged")
			}
			err := direct(t, "pull", from, to, WebAccess{})
			require.ErrorContains(t, err, c.want)
			require.NotContains(t, err.Error(), "secret")
			require.Empty(t, to.Files())
		})
	}
}

// A storage goes on with a copy that was given up, and meets the next one: it cannot harm it.
func TestThirdPartyThatGoesOn(t *testing.T) {
	wait := make(chan struct{})
	from := teststorage.Start(t, teststorage.Apache())
	to := teststorage.Start(t, pulls(func(k *teststorage.Kind) { k.Copies.Wait = wait }))
	from.Put("/d/f", shortSum)
	ctx, cancel := context.WithCancel(t.Context())
	content := contentOf(shortSum, true)
	content.Progress = func(int64) error { cancel(); return nil }
	pull := ThirdParty{"pull", replicaAt(t, from, WebAccess{}), replicaAt(t, to, WebAccess{})}
	require.ErrorIs(t, pull.Write(ctx, content), context.Canceled)
	require.NoError(t, upload(t, to, shortSum, true))
	from.Put("/d/f", "damaged by now")
	close(wait)
	require.Eventually(t, func() bool { return len(to.Files()) == 2 }, time.Minute, 5*time.Millisecond, "the late copy")
	got, _ := to.Get("/d/f")
	require.Equal(t, shortSum, got)
	for _, method := range []string{"COPY", http.MethodDelete} {
		require.NotEmpty(t, to.Requests(method))
		require.NotContains(t, to.Requests(method), method+" /d/f")
	}
}

// The storage that copies gets a login for the other one, but no server does to which it redirects, unless the operator
// allows it.
func TestWhoSeesTheTokenOfTheOtherStorage(t *testing.T) {
	disk := teststorage.Start(t, pulls(func(k *teststorage.Kind) { k.Token = "token" }))
	elsewhere := strings.Replace(disk.URL, "127.0.0.1", "localhost", 1)
	door := teststorage.Start(t, teststorage.Kind{Token: "token", Answer: func(w http.ResponseWriter, r *http.Request) bool {
		http.Redirect(w, r, elsewhere+r.URL.Path, http.StatusTemporaryRedirect)
		return true
	}})
	from := teststorage.Start(t, teststorage.Kind{Token: "token"})
	from.Put("/d/f", shortSum)
	err := direct(t, "pull", from, door, WebAccess{Token: forAll("token")})
	require.ErrorContains(t, err, "--storage-token-hosts")
	require.Empty(t, disk.Requests("COPY"))
	require.NoError(t, direct(t, "pull", from, door, WebAccess{Token: forAll("token"), TokenHosts: []string{"localhost"}}))
	got, _ := disk.Get("/d/f")
	require.Equal(t, shortSum, got)
}

// Ways that keep failing are left out for a while.
func TestFailingWaysAreLeftOut(t *testing.T) {
	from, to := teststorage.Start(t, teststorage.Apache()), teststorage.Start(t, teststorage.Apache())
	from.Put("/d/f", shortSum)
	source, destination := replicaAt(t, from, WebAccess{}), replicaAt(t, to, WebAccess{})
	for range manyFailures {
		ways := ThirdParties(source, destination)
		require.Len(t, ways, 2)
		require.Error(t, ways[0].Write(t.Context(), contentOf(shortSum, true)))
	}
	ways := ThirdParties(source, destination)
	require.Len(t, ways, 1)
	require.Equal(t, "push", ways[0].Way)
	require.Empty(t, ThirdParties(source, &folderReplica{}))
}
