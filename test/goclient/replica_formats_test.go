package goclient

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// format sends requests, with or without what they accept, and notes the type of the last answer.
type format struct {
	http.Transport
	onlyJSON bool
	answered string
}

func (f *format) RoundTrip(r *http.Request) (*http.Response, error) {
	if f.onlyJSON {
		r = r.Clone(r.Context())
		r.Header.Del("Accept")
	}
	answer, err := f.Transport.RoundTrip(r)
	if err == nil {
		f.answered = answer.Header.Get("Content-Type")
	}
	return answer, err
}

func (f *format) connect(t testing.TB, urls []string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{URLs: urls, User: testcluster.User, Password: testcluster.Password, Account: "root", Transport: f})
	require.NoError(t, err)
	t.Cleanup(f.CloseIdleConnections)
	return c
}

// stocked returns the URLs of a node with so many files at two RSEs, which are in the dataset s:d.
func stocked(t testing.TB, count int) (urls []string, names []client.DIDName) {
	t.Helper()
	urls = testcluster.Start(t, 1).URLs()
	c, ctx := new(format).connect(t, urls), t.Context()
	require.NoError(t, c.AddScope(ctx, "root", "s"))
	var files []client.NewFile
	for i := range count {
		files = append(files, client.NewFile{Scope: "s", Name: fmt.Sprintf("run.%06d.root", i), Bytes: uint64(i) << 20, Adler32: "0cc737eb"})
		names = append(names, client.DIDName{Scope: "s", Name: files[i].Name})
	}
	files[0].MD5 = "d41d8cd98f00b204e9800998ecf8427e"
	files[0].SHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for _, rse := range []string{"ONE", "TWO"} {
		require.NoError(t, c.AddRSE(ctx, rse, client.RSESettings{}))
		require.NoError(t, c.AddProtocol(ctx, rse, client.Protocol{Scheme: "davs", Hostname: rse + ".example", Port: 443, Prefix: "/data/", Impl: "x", LAN: on, WAN: on}))
		require.NoError(t, c.AddReplicas(ctx, rse, files))
	}
	require.NoError(t, c.AddDID(ctx, client.DIDName{Scope: "s", Name: "d"}, "DATASET"))
	require.NoError(t, c.Attach(ctx, client.DIDName{Scope: "s", Name: "d"}, names))
	return urls, names
}

func TestReplicasAreTheSameInBothFormats(t *testing.T) {
	urls, names := stocked(t, 1000)
	binary, text := &format{}, &format{onlyJSON: true}
	c, other, ctx := binary.connect(t, urls), text.connect(t, urls), t.Context()
	on := client.Priorities{Read: 2}
	for _, rse := range []string{"ONE", "TWO"} { // both have the same PFNs there
		require.NoError(t, c.AddProtocol(ctx, rse, client.Protocol{Scheme: "root", Hostname: "door.example", Port: 1094, Prefix: "/", Impl: "x", WAN: on}))
		require.NoError(t, c.UpdateStates(ctx, rse, []client.NewState{{Scope: "s", Name: names[1].Name, State: "U"}}))
	}
	require.NoError(t, c.AddReplicas(ctx, "TWO", []client.NewFile{{Scope: "s", Name: "alone"}}))
	dids := []client.DIDName{{Scope: "s", Name: "d"}, {Scope: "s", Name: "alone"}}
	for _, q := range []client.ReplicaQuery{
		{DIDs: dids}, {DIDs: names[:3]}, {DIDs: dids, AllStates: true, Versions: true, Parents: true}, {DIDs: dids, Domain: "all", Schemes: []string{"davs"}},
	} {
		got, err := all(c.ListReplicas(ctx, q))
		require.NoError(t, err)
		want, err := all(other.ListReplicas(ctx, q))
		require.NoError(t, err)
		require.NotEmpty(t, want)
		require.Equal(t, want, got)
		require.Equal(t, []string{"application/vnd.dapple.replicas+protobuf", "application/x-json-stream"}, []string{binary.answered, text.answered})
	}
}

// BenchmarkListReplicas reads the replicas of 1,000 files. The time is that of the client and the node together.
func BenchmarkListReplicas(b *testing.B) {
	urls, names := stocked(b, 1000)
	for _, way := range []struct {
		name     string
		batch    int
		onlyJSON bool
	}{{"single", 1, true}, {"json", 1000, true}, {"protobuf", 1000, false}} {
		b.Run(way.name, func(b *testing.B) {
			c := (&format{onlyJSON: way.onlyJSON, Transport: http.Transport{DisableCompression: true}}).connect(b, urls)
			for b.Loop() {
				for from := 0; from < len(names); from += way.batch {
					files, err := all(c.ListReplicas(b.Context(), client.ReplicaQuery{DIDs: names[from : from+way.batch]}))
					require.NoError(b, err)
					require.Len(b, files, way.batch)
				}
			}
		})
	}
}
