package copycmd

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

// through returns a lab whose commands pass their requests to h, before the node gets them.
func (l *lab) through(h hook) *lab {
	target, err := url.Parse(l.url)
	require.NoError(l.t, err)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !h(w, r) {
			testproxy.To(target).ServeHTTP(w, r)
		}
	}))
	l.t.Cleanup(proxy.Close)
	return &lab{l.Client, l.t, proxy.URL, l.user}
}

func TestPutDeletesNoOutdatedCopy(t *testing.T) {
	o := newOutputs(t)
	o.put(0, "one", "lab:all", "--replace")
	o.put(0, "one", "lab:all", "--rse", "FIXED")
	_, err := o.AddRules(t.Context(), []client.DIDName{named("all")}, client.NewRule{Copies: 2, RSEExpression: "FIXED|FREE"})
	require.NoError(t, err)
	o.put(0, "one two", "lab:all", "--replace", "--rse", "FREE")
	require.Contains(t, o.put(cli.ExitConflict, "one two", "lab:all", "--rse", "FIXED"), "the storage has a file of the trash")
	tree{"out.csv": "one"}.requireOnDisk(t, o.server.disk+"/lab")
}

func TestPutDeletesNoOutdatedCopyOfAnotherRSEInTheSameFolder(t *testing.T) {
	o := newOutputs(t)
	o.put(0, "one", "lab:all", "--replace")
	o.put(0, "one", "lab:all", "--rse", "FIXED")
	o.put(0, "one two", "lab:all", "--replace", "--rse", "FREE")
	other := o.addDAV("OTHER")
	o.addRSE("TWIN", o.server.url+"/")
	for _, rse := range []string{"OTHER", "TWIN"} {
		_, err := o.AddRules(t.Context(), []client.DIDName{named("out.csv")}, client.NewRule{Copies: 1, RSEExpression: rse})
		require.NoError(t, err)
	}
	o.put(cli.ExitConflict, "one two", "lab:all", "--rse", "TWIN")
	tree{"out.csv": "one"}.requireOnDisk(t, o.server.disk+"/lab")

	// The same path at another server is another file.
	tree{"lab/out.csv": "one"}.write(t, other.disk)
	o.put(0, "one two", "lab:all", "--rse", "OTHER")
	tree{"lab/out.csv": "one two"}.requireOnDisk(t, other.disk)
}

func TestPutDeletesItsPartialUploadOnlyAfterALookupInTheTrash(t *testing.T) {
	o := newOutputs(t)
	partial, whole := tree{"out.csv": "one"}, tree{"out.csv": "one two"}
	o.register("FIXED", client.NewFile{Scope: "lab", Name: "out.csv", Bytes: 7, MD5: fmt.Sprintf("%x", md5.Sum([]byte("one two"))), State: "C"})
	partial.write(t, o.server.disk+"/lab")
	for _, status := range []int{http.StatusNotFound, http.StatusBadRequest} {
		blind := o.through(func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == "/trash" {
				w.WriteHeader(status)
			}
			return r.URL.Path == "/trash"
		})
		require.Contains(t, outputs{blind, o.server}.put(cli.ExitFailure, "one two", "lab:all", "--rse", "FIXED"), "the trash cannot be listed")
		partial.requireOnDisk(t, o.server.disk+"/lab")
	}
	o.put(0, "one two", "lab:all", "--rse", "FIXED")
	whole.requireOnDisk(t, o.server.disk+"/lab")
}
