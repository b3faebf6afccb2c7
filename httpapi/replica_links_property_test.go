package httpapi

import (
	"fmt"
	"html"
	"maps"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// linkWorld is a random catalogue, with the URLs that the node has given out for it. A replica is "RSE scope:name".
type linkWorld struct {
	linkServer
	random *rand.Rand
	// owners has the replicas of each URL, and pfnOwners those of each literal PFN.
	owners, pfnOwners map[string]map[string]bool
}

func pickOne[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

var (
	linkRSEs    = []string{"A", "B", "C"}
	linkSchemes = []string{"https", "davs", "s3", "root", "http"}
	locatedURL  = regexp.MustCompile(`<url location="([^"]*)"[^>]*>([^<]*)</url>`)
)

// addRandomRSE adds an RSE and its replicas. On the shared host, the RSEs have different PFNs, but the same redirects.
func (w *linkWorld) addRandomRSE(name string) {
	algorithm := pickOne(w.random, "identity", "hash", "")
	if algorithm == "" {
		w.addRSE(name, `{"deterministic": false}`)
	} else {
		w.addRSE(name, `{"lfn2pfn_algorithm": "`+algorithm+`"}`)
	}

	var folder string
	for _, i := range w.random.Perm(len(linkSchemes))[:1+w.random.IntN(3)] {
		host := pickOne(w.random, name+".example:443", name+".example:8443")
		if algorithm == "identity" && linkSchemes[i] == map[string]string{"A": "https", "B": "davs", "C": "s3"}[name] {
			host = "shared.example:443"
		}
		folder = linkSchemes[i] + "://" + host + pickOne(w.random, "/d", "/my data", "/é/5%")
		w.addProtocol(name, folder, pickOne(w.random, "gfal", "webdav", "xrootd"), "wan")
	}

	for _, attribute := range [][2]string{{"site", "near"}, {"sign_url", pickOne(w.random, "s3", "swift")}, {"simulate_multirange", "2"}} {
		if w.random.IntN(3) == 0 {
			w.create("/rses/"+name+"/attr/"+attribute[0], `{"value": "`+attribute[1]+`"}`)
		}
	}

	for range 5 {
		w.addRandomReplica(name, algorithm, folder)
	}
}

func (w *linkWorld) addRandomReplica(rse, algorithm, folder string) {
	scope, name := pickOne(w.random, "s", "p", "p", "p"), pickOne(w.random, "f", "g.zip")
	path := pickOne(w.random, "x y", "x%20z", "é#", "dir/f")
	if scope == "p" {
		name = ""
		for range 1 + w.random.IntN(2) {
			name += pickOne(w.random, "a", "a b", "a%20b", "a%2520b", "é", "5%", "#1", "+", "?old", "&", "d/a", "<'>", "?X-Amz-Date=1", ";=,")
		}
		path = name
	}

	w.addReplica(rse, algorithm, folder, scope, name, path)
	if scope == "p" && w.random.IntN(2) == 0 { // a namesake in a folder
		name = pickOne(w.random, "d/", "day 1/", "ab/cd/") + name
		w.addReplica(rse, algorithm, folder, scope, name, name)
	}
	if twin := url.PathEscape(name); scope == "p" && twin != name && w.random.IntN(2) == 0 { // such as "d%2Fa" beside "d/a"
		w.addReplica(rse, algorithm, folder, scope, twin, twin)
	}
}

func (w *linkWorld) addReplica(rse, algorithm, folder, scope, name, path string) {
	pfn := ""
	if algorithm == "" {
		pfn = folder + "/" + path
	}
	got := w.Do("POST", "/replicas", fmt.Sprintf(`{"rse": %q, "files": [{"scope": %q, "name": %q, "bytes": 5, "pfn": %q}]}`, rse, scope, name, pfn))
	if got.Code == 409 { // another file has this path in another spelling
		return
	}
	got.Want(w.T, 201, "")
	w.collectURLs(rse, scope, name)
}

// collectURLs asks for the URLs of a replica in every way.
func (w *linkWorld) collectURLs(rse, scope, name string) {
	replica := rse + " " + scope + ":" + name
	note := func(owners map[string]map[string]bool, urls ...string) {
		for _, text := range urls {
			if owners[text] == nil {
				owners[text] = map[string]bool{}
			}
			owners[text][replica] = true
		}
	}
	noteMetalink := func(got apitest.Answer) {
		for _, match := range locatedURL.FindAllStringSubmatch(got.Want(w.T, 200, "").Body.String(), -1) {
			if match[1] == rse {
				note(w.owners, html.UnescapeString(match[2]))
			}
		}
	}

	redirect := "/redirect/" + scope + "/" + url.PathEscape(name)
	for _, scheme := range linkSchemes {
		if got := w.Do("GET", redirect+"?rse="+rse+"&schemes="+scheme, ""); got.Code == 303 {
			note(w.owners, got.Raw("Location"))
		}
	}

	list := func(fields string, options ...apitest.Option) apitest.Answer {
		return w.Do("POST", "/replicas/list", fmt.Sprintf(`{"dids": [{"scope": %q, "name": %q}], "rse_expression": %q, "schemes": %q, %s}`,
			scope, name, rse, strings.Join(linkSchemes, ","), fields), options...).Want(w.T, 200, "")
	}
	for _, site := range []string{"", "near"} {
		for _, lifetime := range []int{0, 60} {
			fields := fmt.Sprintf(`"client_location": {"site": %q}, "signature_lifetime": %d`, site, lifetime)
			note(w.owners, inOrder(list(fields).Lines(w.T)[0])...)
			noteMetalink(list(fields, apitest.Header("Accept", "application/metalink4+xml")))
		}
		noteMetalink(w.Do("GET", redirect+"/metalink?site="+site, ""))
	}

	for _, pfn := range inOrder(list(`"signature_lifetime": 0`).Lines(w.T)[0]) {
		note(w.pfnOwners, strings.TrimSuffix(pfn, "&#multirange=false&nconnections=2"))
	}
}

// check takes a URL back to its only replica through the lookup and both commands.
func (w *linkWorld) check(text, replica string) {
	_, file, _ := strings.Cut(replica, " ")
	scope, name, _ := strings.Cut(file, ":")
	want := []any{map[string]any{text: map[string]any{"scope": scope, "name": name}}}
	require.Equal(w.T, want, w.sendURLs("dids", anyRSE, []string{text}).Want(w.T, 200, "").Lines(w.T), text)

	before := w.Store.Tx
	for route, fields := range map[string]string{"bad": "", "bad/pfns": asBad} {
		w.Store.Tx = before.Clone()
		w.sendURLs(route, fields, []string{text}).Want(w.T, 201, "")
		require.Equal(w.T, []string{replica}, w.declared("BAD"), "%s: %s", route, text)
	}
	w.Store.Tx = before
}

// forEachLinkWorld calls check with the catalogue of each seed, in a subtest.
func forEachLinkWorld(t *testing.T, check func(w *linkWorld)) {
	keys := filepath.Join(t.TempDir(), "keys.json")
	const key = `{"access_key": "me", "secret_key": "secret", "tempurl_key": "k"}`
	require.NoError(t, os.WriteFile(keys, []byte(`{"A": `+key+`, "B": `+key+`, "C": `+key+`}`), 0o600))

	for seed := range uint64(20) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := &linkWorld{
				linkServer: newLinkServer(t, func(cfg *Config) { cfg.Signer.Keys = keys }), random: rand.New(rand.NewPCG(seed, 1)),
				owners: map[string]map[string]bool{}, pfnOwners: map[string]map[string]bool{},
			}
			for _, name := range linkRSEs {
				w.addRandomRSE(name)
			}
			check(w)
		})
	}
}

func TestEveryLinkLeadsBackToItsReplica(t *testing.T) {
	checked, all := 0, 0
	forEachLinkWorld(t, func(w *linkWorld) {
		all += len(w.owners)
		for _, text := range slices.Sorted(maps.Keys(w.owners)) {
			replicas := maps.Clone(w.owners[text])
			maps.Copy(replicas, w.pfnOwners[text])
			if len(replicas) == 1 {
				checked++
				w.check(text, slices.Collect(maps.Keys(replicas))[0])
			}
		}
	})
	require.Greater(t, checked, all*9/10)
	t.Logf("checked %d of %d URLs", checked, all)
}
