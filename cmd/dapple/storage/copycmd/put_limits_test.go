package copycmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestPutRefusesAHugeMetaFile(t *testing.T) {
	l := newLab(t)
	folder := tree{"a": "a", "huge.json": `{"a": "`}.write(t, t.TempDir())
	huge := filepath.Join(folder, "huge.json")
	require.NoError(t, os.Truncate(huge, 200<<20))
	require.Contains(t, l.dapple(cli.ExitUsage, "put", folder+"/a", "lab:all", "--meta-file", huge), "has over 4 MiB")
}

func TestPutRefusesALongNameBeforeItCreatesTheDataset(t *testing.T) {
	l := newLab(t)
	l.addDAV("WEB")
	file, long := tree{"a": "a"}.write(t, t.TempDir())+"/a", strings.Repeat("ab/", 366)+"cd"
	for _, flag := range []string{"--name", "--prefix"} {
		require.Contains(t, l.dapple(cli.ExitFailure, "put", file, "lab:all", "--rse", "WEB", flag, long), "a name of 1100 bytes")
	}
	_, err := l.CountDID(t.Context(), named("all"))
	require.ErrorIs(t, err, client.ErrNotFound)
}

func TestRepeatedPutStopsAskingForRulesWithoutQuota(t *testing.T) {
	l := newLab(t)
	l.addDAV("WEB")
	require.NoError(t, l.SetAccountLimit(t.Context(), "root", "WEB", 0))
	all := tree{}
	for i := range 50 {
		all[fmt.Sprint("file", i)] = fmt.Sprint("content", i)
	}
	put := []string{"put", all.write(t, t.TempDir()), "lab:all", "--rse", "WEB", "--parallel", "2"}
	l.dapple(0, put...)

	node, err := url.Parse(l.url)
	require.NoError(t, err)
	var rules atomic.Int64
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && strings.HasPrefix(r.URL.Path, "/rules") {
			rules.Add(1)
		}
		httputil.NewSingleHostReverseProxy(node).ServeHTTP(w, r)
	}))
	defer proxy.Close()
	l.url = proxy.URL
	l.dapple(0, put...)
	require.Positive(t, rules.Load())
	require.LessOrEqual(t, rules.Load(), int64(3), "one for the dataset, and one per parallel file")
}
