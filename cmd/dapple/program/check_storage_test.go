package program

import (
	"bytes"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// No answer of a storage makes the check declare a present file lost or delete it: not by a check that declares and
// quarantines all that it may, and not by a greedy mover after it.
func TestUnclearAnswersDeleteNothing(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 1)
	t.Chdir(t.TempDir())
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.AddScope(t.Context(), "root", "s"))
	byName := func(answer func(http.ResponseWriter, *http.Request) bool) func(http.ResponseWriter, *http.Request) bool {
		return func(w http.ResponseWriter, r *http.Request) bool {
			return (r.Method == http.MethodHead || r.Header.Get("Depth") == "0") && answer(w, r)
		}
	}
	number := 0
	for name, answer := range map[string]func(http.ResponseWriter, *http.Request) bool{
		"an empty folder, 200 to HEAD": nil, "403": byName(teststorage.Status(403)), "405": byName(teststorage.Status(405)),
		"500": byName(teststorage.Status(500)), "a login": byName(teststorage.Login(http.MethodHead, "PROPFIND")), "a loop": byName(teststorage.Loop()),
		"nothing": byName(teststorage.Silence()), "404": byName(teststorage.Status(404)),
	} {
		number++
		rse := fmt.Sprint("SITE", number)
		t.Run(name, func(t *testing.T) {
			// dCache cannot list the folder of one file, and says that it is empty.
			kind := teststorage.Kind{Deleted: http.StatusNoContent, Unreadable: []string{"/disk/s/hidden"}, Answer: answer}
			server := teststorage.Start(t, kind)
			addWebRSE(t, c, rse, server.URL+"/disk")
			names := []string{"hidden/only", "seen/one", "seen/two"}
			var files []client.NewFile
			for _, file := range names {
				server.Put("/disk/s/"+file, "content")
				files = append(files, client.NewFile{Scope: "s", Name: rse + path.Base(file), Bytes: 7, Adler32: "0bcb02fc", PFN: server.URL + "/disk/s/" + file})
			}
			require.NoError(t, c.AddReplicas(t.Context(), rse, files))
			run := func(args ...string) string {
				var out bytes.Buffer
				args = append(args, "--url", cluster.URLs()[0], "--user", testcluster.User, "--password", testcluster.Password)
				run(t.Context(), args, &out, &out)
				return out.String()
			}
			out := run("check", "--rse", rse, "--storage", server.URL+"/disk", "--min-age", "0s", "--declare-lost", "--quarantine-dark", "--max-lost", "100%", "--max-dark", "100%")
			t.Log(out)
			require.Contains(t, out, "0 declared bad")
			require.Contains(t, out, "hidden")
			t.Log(run("mover", "--once", "--no-copy", "--greedy", "--rses", rse, "--delete-quarantined", "1s"))
			for _, file := range names {
				content, _ := server.Get("/disk/s/" + file)
				require.Equal(t, "content", content)
			}
			require.Empty(t, server.Requests(http.MethodDelete))
		})
	}
}

func addWebRSE(t *testing.T, c *client.Client, rse, address string) {
	t.Helper()
	u, err := url.Parse(address)
	require.NoError(t, err)
	port, err := strconv.Atoi(u.Port())
	require.NoError(t, err)
	deterministic, on := false, client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(t, c.AddRSE(t.Context(), rse, client.RSESettings{Deterministic: &deterministic}))
	require.NoError(t, c.AddProtocol(t.Context(), rse, client.Protocol{
		Scheme: u.Scheme, Hostname: u.Hostname(), Port: port, Prefix: u.Path, Impl: "rucio.rse.protocols.webdav.Default", LAN: on, WAN: on,
	}))
	require.NoError(t, c.SetAccountLimit(t.Context(), "root", rse, -1))
}

// A listing in a file proves nothing: the storage is asked by the protocols of the RSE, or by --storage.
func TestListingAloneProvesNoLoss(t *testing.T) {
	cluster := testcluster.Start(t, 1)
	t.Chdir(t.TempDir())
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.AddScope(t.Context(), "root", "s"))
	server := teststorage.Start(t, teststorage.StoRM())
	addWebRSE(t, c, "SITE", server.URL+"/disk")
	for _, file := range []string{"listed", "there", "gone"} {
		if file != "gone" {
			server.Put("/disk/s/"+file, "content")
		}
		require.NoError(t, c.AddReplicas(t.Context(), "SITE", []client.NewFile{{Scope: "s", Name: file, Bytes: 7, PFN: server.URL + "/disk/s/" + file}}))
	}
	require.NoError(t, dump.Save(strings.NewReader("s/listed\ns/dark\n"), "listing"))
	from, err := c.DumpReplicas(t.Context(), "SITE")
	require.NoError(t, err)
	require.NoError(t, dump.Save(from, "now"))
	rse := "SITE"
	check := func(code int, more ...string) string {
		t.Helper()
		var out bytes.Buffer
		args := append([]string{
			"check", "--rse", rse, "--storage-dump", "listing", "--before-dump", "now", "--after-dump", "now", "--max-lost", "9", "--max-dark", "9",
			"--url", cluster.URLs()[0], "--user", testcluster.User, "--password", testcluster.Password,
		}, more...)
		require.Equal(t, code, run(t.Context(), args, &out, &out), out.String())
		return out.String()
	}
	out := check(cli.ExitFindings)
	require.Contains(t, out, "2 lost: SITE.lost\n1 dark: SITE.dark\nonly the listing says so")
	require.Empty(t, server.Requests(http.MethodHead))
	out = check(cli.ExitFindings, "--storage", server.URL+"/disk")
	require.Contains(t, out, `the folder "s" has files that its listing lacks (1 of the catalogue's)`)
	require.Contains(t, out, "1 lost: SITE.lost")
	out = check(cli.ExitFindings, "--declare-lost", "--quarantine-dark")
	require.Contains(t, out, "1 declared bad\n0 quarantined\n")
	require.Contains(t, out, `not quarantined: "s/dark": the storage lists it, but does not have it by this name`)

	deterministic := false
	require.NoError(t, c.AddRSE(t.Context(), "TAPE", client.RSESettings{Deterministic: &deterministic}))
	rse = "TAPE"
	require.Contains(t, check(exitUsage, "--declare-lost"), "name the storage with --storage")
	_, err = os.Stat("TAPE.lost")
	require.ErrorIs(t, err, os.ErrNotExist)
}
