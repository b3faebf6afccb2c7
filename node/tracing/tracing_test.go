package tracing

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testotlp"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func start(t *testing.T, endpoint string) (*Tracing, *testlog.Buffer) {
	t.Helper()
	log := &testlog.Buffer{}
	tracing, err := Start(t.Context(), Config{Endpoint: endpoint, Node: "n1", Version: "1", Logger: slog.New(slog.NewTextHandler(log, nil))})
	require.NoError(t, err)
	return tracing, log
}

func (t *Tracing) span(name string) {
	_, span := t.Tracer().Start(context.Background(), name)
	span.End()
}

func (t *Tracing) count(outcome string) float64 {
	return testutil.ToFloat64(t.outbox.spans.WithLabelValues(outcome))
}

func TestCloseSendsWhatIsLeft(t *testing.T) {
	collector := testotlp.Start(t)
	tracing, log := start(t, collector.URL)
	tracing.span("a")
	require.NoError(t, tracing.Close(t.Context()))
	spans := collector.Spans()
	require.Len(t, spans, 1)
	require.Equal(t, "a", spans[0].Name)
	require.Equal(t, "n1", spans[0].Node)
	require.EqualValues(t, 1, tracing.count("sent"))
	require.Empty(t, log.String())
}

func TestCollectorThatFails(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	tracing, log := start(t, server.URL)
	tracing.span("a")
	require.NoError(t, tracing.provider.ForceFlush(t.Context()))
	tracing.span("b")
	require.NoError(t, tracing.Close(t.Context()))
	require.EqualValues(t, 2, tracing.count("failed"))
	require.Equal(t, 1, strings.Count(log.String(), "does not take spans"), log.String())
}

// If the collector never answers, spans are dropped. Only Close waits for it, for a limited time.
func TestCollectorThatHangs(t *testing.T) {
	asked, release := make(chan struct{}, 1), make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		select {
		case asked <- struct{}{}:
		default:
		}
		<-release
	}))
	defer server.Close()
	defer close(release)
	tracing, _ := start(t, server.URL)
	for range 2 * maxPending {
		tracing.span("a")
	}
	<-asked
	require.EqualValues(t, maxPending, tracing.count("dropped"))
	begun := time.Now()
	require.NoError(t, tracing.Close(t.Context()))
	require.Less(t, time.Since(begun), time.Minute, "Close does not wait for the collector")
}

func TestEndpoints(t *testing.T) {
	for endpoint, want := range map[string]string{
		"http://otel:4318": "http://otel:4318/v1/traces", "https://otel/": "https://otel/v1/traces", "http://otel/a/b": "http://otel/a/b",
		"otel:4318": "", "grpc://otel:4317": "", "http://": "", "": "", "http://%": "",
	} {
		got, err := traceURL(endpoint)
		require.Equal(t, want, got, endpoint)
		require.Equal(t, want == "", err != nil, endpoint)
	}
}
