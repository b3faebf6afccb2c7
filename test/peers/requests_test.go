package main

import (
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// sent is a request that a peer got.
type sent struct {
	uri, text string
	body      any
}

// drive sends three requests of one client to a server that answers with a text, and returns them.
func drive(t *testing.T, answer string, check func([]byte) error, generate func(int) httpload.Generator) (got []sent, result httpload.Result) {
	t.Helper()
	var mu sync.Mutex
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text, err := io.ReadAll(r.Body)
		s := sent{uri: r.RequestURI, text: string(text)}
		if err == nil {
			err = json.Unmarshal(text, &s.body)
		}
		if err != nil {
			t.Errorf("%s: %v", r.RequestURI, err)
		}
		mu.Lock()
		defer mu.Unlock()
		got = append(got, s)
		_, _ = io.WriteString(w, answer)
	}))
	defer server.Close()
	w := workload{clients: 1}
	result, err := httpload.Run(t.Context(), httpload.Load{Duration: time.Minute, Requests: 3}, w.users([]string{server.URL}, check, generate))
	require.NoError(t, err)
	require.Len(t, got, 3)
	return got, result
}

func TestEtcdRequests(t *testing.T) {
	name := `"key":"bWMyNl8xNFRlVi4wYmFkY2FmZS5BT0QubWVyZ2UuMDAwMD` // of base64, up to the series
	for _, c := range []struct {
		uri, answer string
		generate    func(int) httpload.Generator
		items, keys int
	}{
		{etcdPut, `{}`, etcdPutting, 1, 1},
		{etcdTxn, `{"succeeded":true}`, etcdPuttingMany(appendName), etcdBulk, etcdBulk},
		{etcdRange, `{"kvs":[`, etcdGetting, 1, 1},
		{etcdRange, `{"kvs":[`, etcdGettingLocal, 1, 1},
		{etcdRange, `{"kvs":[`, etcdListing, known, 1},
	} {
		got, result := drive(t, c.answer, nil, c.generate)
		require.EqualValues(t, 3*c.items, result.Items)
		for _, s := range got {
			require.Equal(t, c.uri, s.uri)
			require.Equal(t, c.keys, strings.Count(s.text, name), s.text)
		}
	}
}

// No key is written twice, and reads ask for keys that are there.
func TestKeys(t *testing.T) {
	key := regexp.MustCompile(`"key":"([^"]+)"`)
	for name, ascending := range map[string]bool{"register-bulk": true, bulkUnordered: false} {
		got, _ := drive(t, `{}`, nil, etcdPuttingMany(workload{name: name}.names()))
		var written []string
		for _, s := range got {
			for _, match := range key.FindAllStringSubmatch(s.text, -1) {
				text, err := base64.StdEncoding.DecodeString(match[1])
				require.NoError(t, err)
				written = append(written, string(text))
			}
		}

		require.Equal(t, ascending, slices.IsSorted(written), name)
		slices.Sort(written)
		require.Len(t, slices.Compact(written), 3*etcdBulk, name)
	}

	seed := map[string]bool{}
	for i := range known {
		seed[base64.StdEncoding.EncodeToString(appendName(nil, seeded, i))] = true
	}
	got, _ := drive(t, `{}`, nil, etcdGetting)
	for _, s := range got {
		require.True(t, seed[key.FindStringSubmatch(s.text)[1]], s.text)
	}
}

// What runs at half of the rate does not write over what found it.
func TestHalfRateKeepsTheFirstResult(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer server.Close()
	var requests int64
	for last := 100 * time.Millisecond; requests == 0; last *= 2 { // on a busy machine nothing may be answered in time
		var series []int
		result, err := workload{clients: 2, half: true}.run(t.Context(), []string{server.URL}, last, nil, func(client int) httpload.Generator {
			series = append(series, client)
			return etcdPutting(client)
		})
		require.NoError(t, err)
		require.Equal(t, []int{0, 1, 2, 3}, series)
		requests = result.Requests
	}
}
