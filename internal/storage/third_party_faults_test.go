package storage

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// fault describes a failure of a direct copy.
type fault struct {
	// active changes the server that gets the COPY, and destination the one that gets the file.
	active, destination func(*teststorage.Kind)
	// source is the content at the source, or "" if it is intact.
	source string
	// leaves is set if the client gives up at the first sign of progress.
	leaves bool
	// copies is set if the copy succeeds all the same.
	copies bool
}

func faults() map[string]fault {
	answer := func(a func(http.ResponseWriter, *http.Request) bool) func(*teststorage.Kind) {
		return func(k *teststorage.Kind) { k.Answer = a }
	}
	stores := func(change func(string) string) func(*teststorage.Kind) {
		return func(k *teststorage.Kind) { k.Copies.Store = change }
	}
	return map[string]fault{
		"none":                     {copies: true},
		"refused":                  {active: answer(teststorage.Status(403, "COPY"))},
		"no permission to write":   {destination: answer(teststorage.Status(403, "MKCOL", "PUT", "COPY"))},
		"redirected in a circle":   {active: answer(teststorage.Loop("COPY"))},
		"a page instead of a copy": {active: answer(teststorage.Page("COPY"))},
		"breaks off at once":       {active: answer(teststorage.Silence("COPY"))},
		"breaks off during it":     {active: func(k *teststorage.Kind) { k.Copies.Breaks = teststorage.Early }},
		"breaks off after it":      {active: func(k *teststorage.Kind) { k.Copies.Breaks = teststorage.AtEnd }},
		"success without a file": {active: answer(func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == "COPY" {
				_, _ = w.Write([]byte("success: Created"))
			}
			return r.Method == "COPY"
		})},
		"empty file":          {active: stores(func(string) string { return "" })},
		"part of the file":    {active: stores(func(s string) string { return s[:len(s)/2] })},
		"another content":     {active: stores(func(s string) string { return strings.Replace(s, "\x01", "\x02", 1) })},
		"late clean-up":       {active: func(k *teststorage.Kind) { k.Copies.Cleans, k.Copies.Result = true, "failure: timeout" }},
		"clean-up of success": {active: func(k *teststorage.Kind) { k.Copies.Cleans = true }, copies: true},
		"late DELETE": {
			active:      stores(func(s string) string { return strings.ToUpper(s) + "x" }),
			destination: func(k *teststorage.Kind) { k.LateDeletes = true },
		},
		"the client leaves":         {active: func(k *teststorage.Kind) { k.Copies.Breaks = teststorage.Early }, leaves: true},
		"damaged source":            {source: strings.Replace(shortSum, "\x01", "\x02", 1)},
		"short source":              {source: "short"},
		"the MOVE breaks off":       {destination: answer(teststorage.Silence("MOVE"))},
		"the destination is silent": {destination: answer(teststorage.Silence(http.MethodHead))},
	}
}

// Whatever goes wrong with a direct copy, and whenever: it ends with a good copy or cleanly, a good file stays, and what
// the storages still do afterwards harms neither that nor the next copy.
func TestFaultsOfThirdParties(t *testing.T) {
	testrun.Slow(t)
	for kind, server := range map[string]func() teststorage.Kind{
		"XRootD": teststorage.XRootD, "XRootD without checksums": teststorage.XRootDWithoutChecksums, "StoRM": teststorage.StoRM,
		"dCache": func() teststorage.Kind { return teststorage.DCache() }, "old StoRM": teststorage.OldStoRM, "EOS": teststorage.EOS,
	} {
		for name, fault := range faults() {
			for _, way := range []string{"pull", "push"} {
				for _, there := range []string{"", "there before"} {
					t.Run(strings.Join([]string{kind, name, way, map[string]string{"": "new"}[there]}, "/"), func(t *testing.T) {
						fault.check(t, server, way, there)
					})
				}
			}
		}
	}
}

// check copies a file, with the fault and then again by an upload.
func (f *fault) check(t *testing.T, server func() teststorage.Kind, way, there string) {
	source, destination := server(), server()
	source.Copies.Push, destination.Copies.Pull = true, true
	active := &destination
	if way == "push" {
		active = &source
	}
	if f.active != nil {
		f.active(active)
	}
	if f.destination != nil {
		f.destination(&destination)
	}
	from, to := teststorage.Start(t, source), teststorage.Start(t, destination)
	held := shortSum
	if f.source != "" {
		held = f.source
	}
	from.Put("/d/f", held)
	if there != "" {
		to.Put("/d/f", there)
	}
	finish := func() {
		from.Finish()
		to.Finish()
	}
	holds := func(want string) {
		t.Helper()
		got, _ := to.Get("/d/f")
		require.Equal(t, want, got)
		kept, _ := from.Get("/d/f")
		require.Equal(t, held, kept, "the source stays")
	}

	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	content := contentOf(shortSum, true)
	if f.leaves {
		content.Progress = func(int64) error {
			leave()
			return context.Canceled
		}
	}
	copying := ThirdParty{way, replicaAt(t, from, WebAccess{}), replicaAt(t, to, WebAccess{})}
	err := copying.Write(ctx, content)
	want := there
	if f.copies {
		require.NoError(t, err)
		want = shortSum
	} else {
		require.Error(t, err)
	}
	holds(want)
	finish()
	holds(want)

	if f.destination == nil {
		require.NoError(t, upload(t, to, shortSum, true))
		finish()
		holds(shortSum)
	}
}
