package edge

import (
	"net/http"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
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
	refused := s.Do("GET", "/long", "", apitest.As("dave")).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Regexp(t, `--max-long-reads is \d+`, refused.Body.String())
	require.Equal(t, "1", refused.Raw("Retry-After"))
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

func TestRefusalNamesTheUsualTimeOfALongRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlowReads(t, 2)
		s.hold("alice")
		time.Sleep(8*5*time.Second - time.Millisecond) // the first read counts an eighth
		s.release <- struct{}{}
		synctest.Wait()

		s.hold("alice")
		refused := s.Do("GET", "/long", "", apitest.As("alice")).Want(t, 503, "ResourceTemporaryUnavailable")
		require.Equal(t, "5", refused.Raw("Retry-After"))
	})
}

// Reads whose clients are slow leave their processors to others, and an account with many reads does not keep the
// processors from others.
func TestPermitsOfLongReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRouteServer(t, nil, func(c *Config) { c.Limits.LongReads = 1000 })
		computing := make(chan string, 1000)
		next := make(chan struct{})
		begin := func(account string) {
			read, err := s.ticketOf(t.Context(), account).BeginLongRead()
			require.NoError(t, err)
			go func() {
				defer read.End()
				assert.NoError(t, read.Compute())
				computing <- account
				<-next
			}()
			synctest.Wait()
		}

		processors := int(s.Gate.Processors.Total)
		for range processors + 20 {
			begin("alice")
		}
		begin("bob")
		require.Len(t, computing, processors, "all processors are taken")
		for range processors {
			<-computing
		}

		next <- struct{}{}
		next <- struct{}{}
		require.Contains(t, []string{<-computing, <-computing}, "bob")

		close(next)
		synctest.Wait()
		require.Zero(t, s.Gate.Slots.Used())
		require.Zero(t, s.Gate.Processors.Used())
	})
}

// A slow client's read is cut off only if another client needs its slot.
func TestSlowClientOfALongRead(t *testing.T) {
	const minResponseRate = 16 << 10
	for name, c := range map[string]struct {
		bytes  int
		lacked bool
		keeps  bool
	}{
		"slow": {minResponseRate * 59, false, true}, "slow, and others wait": {minResponseRate * 59, true, false}, "fast enough": {minResponseRate * 60, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRouteServer(t, nil, func(c *Config) { c.Limits = Limits{LongReads: 2, Refusal: time.Millisecond, Stall: time.Minute} })
			r, err := s.ticketOf(t.Context(), "alice").BeginLongRead()
			require.NoError(t, err)
			defer r.End()
			if c.lacked {
				_, err := s.ticketOf(t.Context(), "alice").BeginLongRead()
				require.ErrorAs(t, err, new(*limits.Error))
			}
			require.True(t, r.KeepsUp(c.bytes/2, 30*time.Second), "not long enough to tell")
			require.Equal(t, c.keeps, r.KeepsUp(c.bytes-c.bytes/2, 30*time.Second), strconv.Itoa(c.bytes))
		})
	}
}
