package httpapi

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/testkit/apitest"
)

var percentEscape = regexp.MustCompile(`%[0-9A-F]{2}`)

// spellingsOf returns a URL, and the forms in which clients send it back.
func spellingsOf(text string) []string {
	lastSlash := strings.LastIndex(text, "/")
	folder, name := text[:lastSlash+1], text[lastSlash+1:]

	all := []string{
		text,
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

// spellingsByReplica returns the spellings of each replica's URLs. It omits those that another replica has too, such as
// the PFN of "a%20b", which is the link of "a b".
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
