package httpapi

import (
	"fmt"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

var percentEscape = regexp.MustCompile(`%[0-9A-Fa-f]{2}`)

// spellingsOf returns a URL, and the forms in which clients send it back.
func spellingsOf(text string) []string {
	lastSlash := strings.LastIndex(text, "/")
	folder, name := text[:lastSlash+1], text[lastSlash+1:]

	all := []string{
		text,
		text + "/",
		folder + "/" + name,
		strings.Replace(text, "/p/", "/p//", 1),
		strings.Replace(text, "/d/", "//d/", 1),
	}
	if strings.HasPrefix(text, "http") { // only these are escaped URLs
		all = append(all,
			percentEscape.ReplaceAllStringFunc(text, strings.ToLower),
			strings.NewReplacer("%C3%A9", "é", "%27", "'", "%2B", "+", "%2C", ",").Replace(text),
			strings.NewReplacer("+", "%2B", "'", "%27", "/a", "/%61").Replace(text),
		)
	}

	for _, spelling := range all {
		all = append(all, strings.Replace(spelling, ":443/", "/", 1))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// locationOf returns a URL without the differences that do not matter to a web server, other than escapes.
func locationOf(text string) string {
	scheme, rest, _ := strings.Cut(text, "://")
	if scheme == "davs" || scheme == "s3" {
		scheme = "https"
	}
	return scheme + "://" + path.Clean(strings.Replace(rest, ":443/", "/", 1))
}

// spellingsByReplica returns the spellings of each replica's URLs. It omits those that another replica has too, or that
// are another replica's PFN with escapes. An example is the PFN of "a%20b", which is the link of "a b".
func (w *linkWorld) spellingsByReplica() map[string][]string {
	owners := map[string]map[string]bool{}
	for _, given := range []map[string]map[string]bool{w.owners, w.pfnOwners} {
		for text, replicas := range given {
			for _, spelling := range spellingsOf(text) {
				if owners[spelling] == nil {
					owners[spelling] = map[string]bool{}
				}
				maps.Copy(owners[spelling], replicas)
			}
		}
	}

	located := map[string]map[string]bool{}
	for pfn, replicas := range w.pfnOwners {
		located[locationOf(pfn)] = replicas
	}
	for spelling, replicas := range owners {
		decoded := percentEscape.ReplaceAllStringFunc(strings.TrimPrefix(spelling, viaNear), func(escape string) string {
			character, _ := url.PathUnescape(escape)
			return character
		})
		maps.Copy(replicas, located[locationOf(decoded)])
	}

	byReplica := map[string][]string{}
	for _, spelling := range slices.Sorted(maps.Keys(owners)) {
		if replicas := slices.Collect(maps.Keys(owners[spelling])); len(replicas) == 1 {
			byReplica[replicas[0]] = append(byReplica[replicas[0]], spelling)
		}
	}
	return byReplica
}

// requireNoOther fails if the lookup or a declaration takes one of the texts for another replica.
func (w *linkWorld) requireNoOther(replica string, texts []string) {
	_, file, _ := strings.Cut(replica, " ")
	for _, line := range w.sendURLs("dids", anyRSE, texts).Want(w.T, 200, "").Lines(w.T) {
		for text, found := range line.(map[string]any) {
			named := found.(map[string]any)
			require.Equal(w.T, file, fmt.Sprint(named["scope"], ":", named["name"]), text)
		}
	}

	byScheme := map[string][]string{}
	for _, text := range texts {
		scheme, _, _ := strings.Cut(text, ":")
		byScheme[scheme] = append(byScheme[scheme], text)
	}

	before := w.Store.Tx
	w.Store.Tx = before.Clone()
	for _, scheme := range slices.Sorted(maps.Keys(byScheme)) {
		w.sendURLs("suspicious", "", byScheme[scheme]).Want(w.T, 201, "")
	}
	w.sendURLs("bad/pfns", asBad, texts).Want(w.T, 201, "")

	require.Subset(w.T, []string{replica}, w.declared("SUSPICIOUS"), texts)
	require.Subset(w.T, []string{replica}, w.declared("BAD"), texts)
	w.Store.Tx = before
}

func (w *linkWorld) deleteReplica(replica string) {
	rse, file, _ := strings.Cut(replica, " ")
	scope, name, _ := strings.Cut(file, ":")
	w.Do("DELETE", "/replicas", fmt.Sprintf(`{"rse": %q, "files": [{"scope": %q, "name": %q}]}`, rse, scope, name)).Want(w.T, 200, "")
}

func TestAChangedOrStaleLinkNamesNoOtherReplica(t *testing.T) {
	checked := 0
	forEachLinkWorld(t, func(w *linkWorld) {
		spellings := w.spellingsByReplica()
		for _, replica := range slices.Sorted(maps.Keys(spellings)) {
			checked += len(spellings[replica])
			w.requireNoOther(replica, spellings[replica])

			live := w.Store.Tx
			w.Store.Tx = live.Clone()
			w.deleteReplica(replica)
			w.requireNoOther(replica, spellings[replica])
			w.Store.Tx = live
		}
	})
	require.Greater(t, checked, 5000)
	t.Logf("checked %d spellings", checked)
}

// requireUnknown sends a text to every route that takes URLs, and requires that it names nothing. item is the text's entry
// under the RSE in the response to a declaration.
func (ts linkServer) requireUnknown(text, rse, item string) {
	t := ts.T
	t.Helper()
	for _, route := range []string{"bad", "suspicious"} {
		require.Equal(t, map[string]any{rse: []any{item + " Unknown replica"}}, ts.sendURLs(route, "", []string{text}).Want(t, 201, "").Value(t), route)
	}
	require.Equal(t, "1", ts.sendURLs("bad/pfns", asBad, []string{text}).Want(t, 201, "").Raw("X-Dapple-Unmatched"), text)
	ts.sendURLs("bad/pfns", `, "state": "LOST"`, []string{text}).Want(t, 400, "ValueError")

	require.Empty(t, ts.sendURLs("dids", anyRSE, []string{text}).Want(t, 200, "").Body.String(), text)
	require.Empty(t, ts.declared("BAD"), text)
	require.Empty(t, ts.declared("SUSPICIOUS"), text)
}

func TestALinkWithoutItsPortNamesNoNamesake(t *testing.T) {
	ts := newLinkServer(t)
	ts.addRSE("A", "{}", "https://h.example:443/d")
	ts.register("A", "README.md", "")
	ts.register("A", "day 1/README.md", "")

	link := strings.Replace(ts.Do("GET", "/redirect/p/day%201/README.md", "").Want(t, 303, "").Raw("Location"), ":443", "", 1)
	require.JSONEq(t, "{}", ts.sendURLs("bad", "", []string{link}).Want(t, 201, "").Body.String())
	require.Equal(t, []string{"A p:day 1/README.md"}, ts.declared("BAD"))
}

func TestOnlyAFilesOwnPathOrAPlainFormNamesIt(t *testing.T) {
	const folder = "https://h.example:443/d/"
	ts := newLinkServer(t)
	ts.addRSE("A", "{}", "https://h.example:443/d")
	for _, name := range []string{"log", "a%20b", "5%"} {
		ts.register("A", name, "")
	}

	for _, path := range []string{"p/00/00/day 2/log", "p/00/00/day%202/log", "p/day/log", "p/000/00/log", "p/00/00/a%20b", "p/a%20b"} {
		ts.requireUnknown(folder+path, "A", folder+path)
	}
	ts.requireUnknown(folder+"p/00/00/day 2/none", "A", "(p, 'none')")
	ts.sendURLs("bad", "", []string{folder + "p/day/log"}, apitest.As("joe")).Want(t, 401, "AccessDenied")

	ts.Command(command.TypeAddScope, &command.AddScope{Name: "user.joe", Account: "root", PathNames: true})
	ts.create("/replicas", `{"rse": "A", "files": [{"scope": "user.joe", "name": "dir/a", "bytes": 5}]}`)
	own := inOrder(ts.Do("GET", "/replicas/user.joe/dir%2Fa", "").Lines(t)[0])[0]

	texts := []string{folder + "p/log", folder + "p/00/00/5%", own, folder + "p/day/log"}
	require.Equal(t, map[string]any{"A": []any{texts[3] + " Unknown replica"}}, ts.sendURLs("bad", "", texts).Want(t, 201, "").Value(t))
	require.Equal(t, []string{"A p:5%", "A p:log", "A user.joe:dir/a"}, ts.declared("BAD"))
}

func TestAPathIsDecodedAtMostOnce(t *testing.T) {
	const folder = "https://h.example:443/d/"
	newServer := func(names ...string) linkServer {
		ts := newLinkServer(t)
		ts.addRSE("A", `{"deterministic": false}`, "https://h.example:443/d", "root://h.example:1094/d")
		for _, name := range names {
			ts.register("A", name, folder+name)
		}
		return ts
	}

	ts := newServer("a/b", "a b", "c%2Fd")
	for _, text := range []string{folder + "a%252Fb", folder + "a%2520b", folder + "a%2520%62/", folder + "c/d"} {
		ts.requireUnknown(text, "A", text)
	}

	(&linkWorld{linkServer: newServer("a b")}).check("root://h.example:1094/d/a%20b", "A p:a b") // some clients escape every PFN

	// With more texts than escaped paths, the handlers look up only the texts that have one of these paths.
	texts := []string{folder + "a/b", folder + "c/d", folder + "a b"}
	require.Len(t, ts.sendURLs("dids", anyRSE, texts).Want(t, 200, "").Lines(t), 2)
	require.Equal(t, map[string]any{"A": []any{texts[1] + " Unknown replica"}}, ts.sendURLs("bad", "", texts).Want(t, 201, "").Value(t))
	require.Equal(t, []string{"A p:a b", "A p:a/b"}, ts.declared("BAD"))

	for text, name := range map[string]string{
		"https://h.example/d/a%252Fb": "a%2Fb",
		folder + "a//%62/":            "a/b",
		folder + "5%%20x":             "5% x",
		folder + "c%252F%64":          "c%2Fd",
		folder + "c%2Fd/":             "c%2Fd",
	} {
		ts = newServer("a/b", "a%2Fb", "5% x", "c%2Fd")
		(&linkWorld{linkServer: ts}).check(text, "A p:"+name)
	}

	ts = newServer("a/b", "a%2Fb")
	ts.requireUnknown(folder+"a%2Fb/", "A", folder+"a%2Fb/") // it fits both

	// In other scopes, all these spellings are one path.
	ts = newServer()
	ts.create("/replicas", `{"rse": "A", "files": [{"scope": "s", "name": "f", "bytes": 5, "pfn": "`+folder+`x%20y"}]}`)
	for _, path := range []string{"x y", "x%20y", "x%2520y"} {
		(&linkWorld{linkServer: ts}).check(folder+path, "A s:f")
	}
}

func TestAStaleSignedLinkNamesNoFileWithItsEscapes(t *testing.T) {
	const link = "https://h.example:443/d/p/a%20b?X-Amz-Date=1&X-Amz-Signature=0"
	for settings, pfn := range map[string]string{byName: "", `{"deterministic": false}`: "https://h.example:443/d/p/a%20b"} {
		ts := newLinkServer(t)
		ts.addRSE("A", settings, "https://h.example:443/d")
		ts.register("A", "a%20b", pfn)
		ts.requireUnknown(link, "A", link)
	}
}

func TestTheStalePFNOfACacheNamesNoOrigin(t *testing.T) {
	const origin = "root://origin.example:1094//data/p/run1.root"
	ts := newLinkServer(t)
	ts.addRSE("ORIGIN", byName, "root://origin.example:1094//data")
	ts.addRSE("CACHE", byName, "root://store.example:1094//root://origin.example:1094//data")
	ts.register("ORIGIN", "run1.root", "")

	const stale = "root://store.example:1094//" + origin
	ts.requireUnknown(stale, "CACHE", "(p, 'run1.root')")
	require.Empty(t, ts.sendURLs("dids", `, "rse": "ORIGIN"`, []string{stale}).Want(t, 200, "").Body.String())

	ts.register("CACHE", "run1.root", "")
	ts.sendURLs("suspicious", "", []string{viaNear + stale}).Want(t, 201, "")
	require.Equal(t, []string{"CACHE p:run1.root"}, ts.declared("SUSPICIOUS"))
	ts.sendURLs("bad", "", []string{viaNear + origin}).Want(t, 201, "")
	require.Equal(t, []string{"ORIGIN p:run1.root"}, ts.declared("BAD"))
}
