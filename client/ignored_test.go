package client

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// ignoringNode is a transport that gives each request the same successful response.
type ignoringNode struct{ header, body string }

func (n ignoringNode) RoundTrip(r *http.Request) (*http.Response, error) {
	header := http.Header{headerIgnored: {n.header}, "X-Dapple-Node": {"n1"}}
	return &http.Response{StatusCode: http.StatusCreated, Header: header, Body: io.NopCloser(strings.NewReader(n.body)), Request: r}, nil
}

// ignoredIn returns what Config.OnIgnored gets during some calls.
func ignoredIn(t *testing.T, node ignoringNode, call func(*Client) error) (texts []string) {
	c, err := New(Config{URLs: []string{"http://a"}, Token: "t", Transport: node, OnIgnored: func(_ context.Context, ignored Ignored) {
		texts = append(texts, ignored.String())
	}})
	require.NoError(t, err)
	require.NoError(t, call(c))
	return texts
}

func TestIgnoredNamesAreReported(t *testing.T) {
	write := func(c *Client) error { return c.AddReplicas(t.Context(), "DISK", nil) }
	require.Empty(t, ignoredIn(t, ignoringNode{}, write))
	require.Equal(t, []string{"the value of 'a b' had no effect in POST /replicas", "the value of 'pfn' had no effect in POST /replicas"},
		ignoredIn(t, ignoringNode{header: "a+b, pfn"}, write))

	stream := func(c *Client) error {
		_, err := Collect(Lines[any](t.Context(), c, []string{"rules"}, nil, nil))
		return err
	}
	require.Equal(t, []string{"the value of 'account' had no effect in GET /rules"}, ignoredIn(t, ignoringNode{header: "account"}, stream))
}

func TestKeptValuesAreReportedOnce(t *testing.T) {
	node := ignoringNode{header: "md5, meta, pfn, state", body: `[
		{"scope": "s", "name": "a", "status": 201, "state_kept": true, "tombstone_kept": true},
		{"scope": "s", "name": "b", "status": 201, "state_kept": true, "path_kept": true}]`}
	register := func(ctx context.Context, files ...NewFile) []string {
		return ignoredIn(t, node, func(c *Client) error {
			_, err := c.AddReplicasReporting(ctx, "DISK", files)
			return err
		})
	}

	require.Equal(t, []string{
		"the value of 'md5' had no effect in POST /replicas",
		"the catalogue keeps another value of 'pfn' for s:b at DISK",
		"the catalogue keeps another value of 'state' for s:a and 1 more at DISK",
	}, register(t.Context(), NewFile{}, NewFile{}))

	require.Equal(t, []string{
		"the catalogue keeps another value of 'pfn' for s:b at DISK",
		"the catalogue keeps another value of 'tombstone' for s:a at DISK",
	}, register(HandlingKept(t.Context(), "md5", "state"), NewFile{Tombstone: "2030-01-01T00:00:00"}, NewFile{}))
}
