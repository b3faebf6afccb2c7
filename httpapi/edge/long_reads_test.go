package edge

import (
	"context"
	"net/http"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// manyReader opens views in which each read finds a key.
type manyReader struct{ state.Reader }

type manyView struct{ state.View }

func (manyReader) View() (state.View, error) { return manyView{}, nil }

func (manyView) Get([]byte) ([]byte, bool, error) { return nil, true, nil }

func (manyView) Close() {}

func (manyView) ReleaseIterators() error { return nil }

func (manyView) Index() uint64 { return 1 }

// slowReads is a server with long and short reads. With ?hold=1, a read waits until it is released, as
// if its client did not take the answer.
type slowReads struct {
	*routeServer
	begun, release chan struct{}
	reads          sync.WaitGroup
}

func newSlowReads(t *testing.T, places int) *slowReads {
	t.Helper()
	s := &slowReads{begun: make(chan struct{}), release: make(chan struct{})}
	s.routeServer = newRouteServer(t, nil, func(c *Config) { c.Limits.LongReads, c.Limits.Refusal = places, 500*time.Millisecond })
	s.reader = manyReader{s.reader}
	read := func(reads int) func(*Request) {
		return func(req *Request) {
			req.StreamLines(func(v state.View, st *Stream) error {
				for range reads {
					if _, _, err := v.Get(nil); err != nil {
						return err
					}
				}
				if req.Query("hold") != "" {
					if err := st.Line(append(st.Open(), make([]byte, streamBuffer)...)); err != nil {
						return err
					}
					s.begun <- struct{}{}
					<-s.release
				}
				return st.Line(append(st.Open(), "{}"...))
			})
		}
	}
	s.route(Get("/short", read(queryCheck-1)).Long(), Get("/long", read(queryCheck)).Long(), Get("/administration", read(10*queryCheck)))
	t.Cleanup(func() {
		close(s.release)
		s.reads.Wait()
	})
	return s
}

// hold begins a long read that does not end before the test.
func (s *slowReads) hold(account string) {
	s.reads.Go(func() { s.Do("GET", "/long?hold=1", "", apitest.As(account)) })
	<-s.begun
}

func TestLongReadsHavePlaces(t *testing.T) {
	s := newSlowReads(t, 4)
	s.hold("alice")
	s.hold("alice")
	s.Do("GET", "/long", "", apitest.As("alice")).Want(t, 503, "ResourceTemporaryUnavailable")
	require.EqualValues(t, 1, apitest.CounterValue(t, s.Registry(), "dapple_http_limit_refusals_total", "limit", "long_reads_share"))
	s.Do("GET", "/long", "", apitest.As("bob")).Want(t, 200, "")

	s.hold("bob")
	s.hold("carol")
	s.longReads.meanDuration = 5*time.Second - time.Millisecond
	refused := s.Do("GET", "/long", "", apitest.As("dave")).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Regexp(t, `--max-long-reads is \d+`, refused.Body.String())
	require.Equal(t, "5", refused.Raw("Retry-After"))
	require.EqualValues(t, 1, apitest.CounterValue(t, s.Registry(), "dapple_http_limit_refusals_total", "limit", "long_reads"))
	s.Do("GET", "/short", "", apitest.As("alice")).Want(t, 200, "")
	s.Do("GET", "/administration", "", apitest.As("alice")).Want(t, 200, "")

	s.release <- struct{}{}
	require.Eventually(t, func() bool { return s.Do("GET", "/long", "", apitest.As("dave")).Code == http.StatusOK }, time.Minute, time.Millisecond)
}

// A large answer of few reads is long too. It is refused before anything of it is sent.
func TestLargeAnswerIsLong(t *testing.T) {
	s := newSlowReads(t, 2)
	s.route(Get("/large", func(req *Request) {
		req.StreamLines(func(_ state.View, st *Stream) error { return st.Line(append(st.Open(), make([]byte, streamBuffer)...)) })
	}).Long(), Get("/long", s.routes["GET/long"].Handler).Long())
	s.Do("GET", "/large", "").Want(t, 200, "")
	s.hold("alice")
	s.hold("bob")
	s.Do("GET", "/large", "").Want(t, 503, "ResourceTemporaryUnavailable")
}

// Reads whose clients are slow leave their permits to others, and an account with many reads does not
// keep the permits from others.
func TestPermitsOfLongReads(t *testing.T) {
	permits := cpuPermits()
	l := newLongReads(&Limits{LongReads: 20 * permits, Refusal: time.Minute})
	begin := func(account string) *longRead {
		r, err := l.beginRead(t.Context(), account)
		require.NoError(t, err)
		return r
	}
	var all []*longRead
	for range permits {
		all = append(all, begin("alice"))
	}
	l.limits.Refusal = 10 * time.Millisecond
	_, err := l.beginRead(t.Context(), "bob")
	require.ErrorAs(t, err, new(*LimitError), "all permits are taken")
	soon, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()

	all[0].releasePermit()
	l.limits.Refusal = time.Minute
	all = append(all, begin("bob"))
	require.ErrorIs(t, all[0].awaitPermit(soon), context.DeadlineExceeded, "bob has the permit")
	for _, r := range all {
		r.releaseSlot()
	}
	require.Zero(t, l.open.Load())
	for i := range 20 * permits {
		_, err := l.slots.Take(t.Context(), []string{"alice", "bob"}[i%2])
		require.NoError(t, err, "all places are free")
	}
	require.True(t, l.permits.TryAcquire(int64(permits)), "all permits are free")
}

// A slow client's read is cut off only if another client needs its slot.
func TestSlowClientOfALongRead(t *testing.T) {
	for name, c := range map[string]struct {
		bytes  int
		lacked bool
		keeps  bool
	}{
		"slow": {minResponseRate * 59, false, true}, "slow, and others wait": {minResponseRate * 59, true, false}, "fast enough": {minResponseRate * 60, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLongReads(&Limits{LongReads: 2, Refusal: time.Minute, Stall: time.Minute})
			r, err := l.beginRead(t.Context(), "alice")
			require.NoError(t, err)
			defer r.releaseSlot()
			if c.lacked {
				l.limits.Refusal = time.Millisecond
				_, err := l.beginRead(t.Context(), "alice")
				require.ErrorAs(t, err, new(*LimitError))
			}
			require.True(t, r.keepsUp(c.bytes/2, 30*time.Second), "not long enough to tell")
			require.Equal(t, c.keeps, r.keepsUp(c.bytes-c.bytes/2, 30*time.Second), strconv.Itoa(c.bytes))
		})
	}
}
