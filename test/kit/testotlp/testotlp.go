// Package testotlp has an OpenTelemetry collector for tests.
package testotlp

import (
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	common "go.opentelemetry.io/proto/otlp/common/v1"
	"google.golang.org/protobuf/proto"
)

// Span is one span as the collector got it. Ids are hexadecimal.
type Span struct {
	Trace, ID, Parent string
	Name              string
	Node              string // that recorded it
	Attributes        map[string]string
	Start, End        uint64 // in nanoseconds since 1970
	Failed            bool
}

// Collector takes spans over HTTP and keeps them. It is safe for concurrent use.
type Collector struct {
	// URL is the address to configure on the nodes.
	URL string

	mu    sync.Mutex
	spans []Span
}

// Start starts a collector that stops at the end of the test.
func Start(t testing.TB) *Collector {
	t.Helper()
	c := &Collector{}
	server := httptest.NewServer(http.HandlerFunc(c.take))
	t.Cleanup(server.Close)
	c.URL = server.URL
	return c
}

func (c *Collector) take(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	var got collector.ExportTraceServiceRequest
	if err != nil || r.URL.Path != "/v1/traces" || proto.Unmarshal(body, &got) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, resource := range got.ResourceSpans {
		node := texts(resource.Resource.GetAttributes())["service.instance.id"]
		for _, scope := range resource.ScopeSpans {
			for _, s := range scope.Spans {
				c.spans = append(c.spans, Span{
					Trace: hex.EncodeToString(s.TraceId), ID: hex.EncodeToString(s.SpanId), Parent: hex.EncodeToString(s.ParentSpanId),
					Name: s.Name, Node: node, Attributes: texts(s.Attributes), Start: s.StartTimeUnixNano, End: s.EndTimeUnixNano,
					Failed: s.Status.GetCode() == 2,
				})
			}
		}
	}
}

func texts(attributes []*common.KeyValue) map[string]string {
	all := map[string]string{}
	for _, a := range attributes {
		all[a.Key] = a.Value.GetStringValue()
		if a.Value.GetStringValue() == "" {
			all[a.Key] = a.Value.String()
		}
	}
	return all
}

// Spans returns what has arrived so far.
func (c *Collector) Spans() []Span {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]Span(nil), c.spans...)
}
