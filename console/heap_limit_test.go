package console

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
)

// fullHeap is beyond every limit.
type fullHeap struct{}

func (fullHeap) Live() int64      { return 1 << 40 }
func (fullHeap) Allocated() int64 { return 1 << 40 }
func (fullHeap) Collect()         {}

func TestOnlyLargePagesMeetTheGate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate := heapgate.New(heapgate.Config{Heap: fullHeap{}, Logger: slog.New(slog.DiscardHandler)})
		show := func(lines int) error {
			p := pageOn(func(w http.ResponseWriter, _ *http.Request) {
				fmt.Fprint(w, strings.Repeat(`{"scope": "lab", "name": "file"}`+"\n", lines))
			}, "/ui/dids")
			p.console.Heap = gate
			return p.serveAtGate(func(p *page) error {
				_, _ = getAll[client.DIDName](p, "/dids", nil) // a page that ignores the error must not look complete
				_, err := weighedWriter{p, p.w}.Write([]byte("<html>"))
				return err
			})
		}
		require.NoError(t, show(100))
		require.Equal(t, http.StatusServiceUnavailable, statusOf(show(10_000)))
	})
}

func TestSearchKeepsShortFormsOfMatchedValues(t *testing.T) {
	p := pageOn(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"scope": "lab", "name": "a", "boxes": [%s{}], "run": 12345678901234567890, "note": null}`, strings.Repeat(`{"x": 1}, `, 6000))
	}, "/ui/search")
	s := &searchPage{Conditions: []where.Condition{{Key: "boxes"}, {Key: "run"}, {Key: "note"}, {Key: "missing"}}}
	s.DIDs = []didLine{{Scope: "lab", Name: "a"}}
	require.NoError(t, s.addMatchedValues(p))
	want := []metaValue{{"boxes", ("[" + strings.Repeat(`{"x":1},`, 200))[:1000] + "…"}, {"run", "12345678901234567890"}}
	require.Equal(t, want, s.DIDs[0].Matched)
}
