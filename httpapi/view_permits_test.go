package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// copyingReader opens views of a copy of the store, so that they need no lock. It calls onGet for each lookup.
type copyingReader struct {
	state.Reader
	copy  state.View
	onGet func()
}

type copiedView struct {
	state.View
	onGet func()
}

func (r *copyingReader) View() (state.View, error) {
	if r.copy == nil {
		return r.Reader.View()
	}
	return copiedView{r.copy, r.onGet}, nil
}

func (v copiedView) Close() {}

func (v copiedView) Get(key []byte) ([]byte, bool, error) {
	v.onGet()
	return v.View.Get(key)
}

// freeze makes all further views show the present state.
func (r *copyingReader) freeze(t *testing.T, onGet func()) {
	v, err := r.Reader.View()
	require.NoError(t, err)

	// The store in memory sorts its keys at the first scan, and only reads afterwards.
	require.NoError(t, v.Scan([]byte{0}, nil, func(_, _ []byte) (bool, error) { return false, nil }))
	v.Close()
	r.copy, r.onGet = v, onGet
}

func newFreezingServer(t *testing.T, configure ...func(*Config)) (linkServer, *copyingReader) {
	reader := &copyingReader{}
	wrap := func(cfg *Config) {
		reader.Reader = cfg.Reader
		cfg.Reader = reader
	}
	return newLinkServer(t, append(configure, wrap)...), reader
}

func TestADeclarationEndsWhenItsClientHasLeft(t *testing.T) {
	for route, fields := range map[string]string{"bad": "", "suspicious": "", "bad/pfns": asBad} {
		ts, reader := newFreezingServer(t)
		ts.addRSE("A", byName, "davs://h.example:443/d")

		const leavesAfter = 50
		ctx, leave := context.WithCancel(t.Context())
		lookups := 0
		reader.freeze(t, func() {
			lookups++
			if lookups == leavesAfter {
				leave()
			}
		})

		before := ts.Store.AppliedIndex()
		links := slices.Repeat([]string{"https://h.example:443/d/p/none"}, 1000)
		ts.sendURLs(route, fields, links, func(r *http.Request) { *r = *r.WithContext(ctx) })
		leave()

		require.Less(t, lookups, 2*leavesAfter, route)
		require.Equal(t, before, ts.Store.AppliedIndex(), route)
	}
}

func TestAWaitForDNSReleasesThePermit(t *testing.T) {
	const lists = 100 // more than an account's permits, together with those that skip the queue
	places := apitest.PlacesFile(t)

	synctest.Test(t, func(t *testing.T) {
		ts, reader := newFreezingServer(t, func(cfg *Config) { cfg.GeoIPDatabase, cfg.MemoryLimit = places, 256<<20 })
		ts.addRSE("BOTH", byName, "https://1.1.1.1:443/d")
		for i := range lists {
			name := fmt.Sprint("R", i)
			ts.addRSE(name, byName, fmt.Sprintf("https://h%d.example:443/d", i))
			ts.register(name, name, "")
			ts.register("BOTH", name, "")
		}
		reader.freeze(t, func() {})

		asked, respond := make(chan string, lists), make(chan struct{})
		ts.api.places.Resolve = func(_ context.Context, host string) ([]netip.Addr, error) {
			asked <- host
			<-respond
			return nil, nil
		}

		var crowd sync.WaitGroup
		for i := range lists {
			target := fmt.Sprint([]string{"/replicas/p/R", "/redirect/p/R"}[i%2], i)
			crowd.Go(func() {
				assert.Less(t, ts.Do("GET", target, "", apitest.Header("X-Forwarded-For", "1.1.2.7")).Code, 400)
			})
		}
		synctest.Wait()
		waiting := len(asked)
		close(respond)
		crowd.Wait()
		require.Equal(t, lists, waiting)
	})
}
