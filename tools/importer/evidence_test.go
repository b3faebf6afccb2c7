package importer

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha3"
	"crypto/sha512"
	"fmt"
	"hash/adler32"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

var algorithms = []string{"adler32", "md5", "sha256"}

// hashes returns the checksums of a content by algorithm.
func hashes(content string) map[string]string {
	b := []byte(content)
	return map[string]string{
		"adler32": fmt.Sprintf("%08x", adler32.Checksum(b)), "md5": fmt.Sprintf("%x", md5.Sum(b)), "sha256": fmt.Sprintf("%x", sha256.Sum256(b)),
	}
}

// lookalikes returns checksums of other algorithms that have as many digits as those of hashes.
func lookalikes(content string) map[string]string {
	b := []byte(content)
	return map[string]string{
		"adler32": fmt.Sprintf("%08x", crc32.ChecksumIEEE(b)), "md5": fmt.Sprintf("%x", sha512.Sum512(b))[:32], "sha256": fmt.Sprintf("%x", sha3.Sum256(b)),
	}
}

// addFolder adds a non-deterministic RSE in a new folder, and returns the folder.
func (s site) addFolder(t *testing.T, rse string) string {
	t.Helper()
	folder, on := t.TempDir(), client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(t, s.AddRSE(t.Context(), rse, client.RSESettings{Deterministic: new(false)}))
	require.NoError(t, s.AddProtocol(t.Context(), rse, client.Protocol{
		Scheme: "file", Hostname: "localhost", Prefix: folder, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
	}))
	return folder
}

// stored returns what the catalogue has for a file.
func (s site) stored(t *testing.T, name string) (file client.Replicas, sums map[string]string) {
	t.Helper()
	files, err := client.Collect(s.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "data", Name: name}}}))
	require.NoError(t, err, name)
	return files[0], map[string]string{"adler32": files[0].Adler32, "md5": files[0].MD5, "sha256": files[0].SHA256}
}

// importLists imports lists, given as pairs of a file name and a text, into the scope data. A dry run comes first, and
// must have the same warnings and as many refusals.
func (s site) importLists(t *testing.T, cfg Config, lists ...string) outcome {
	t.Helper()
	cfg.Targets, cfg.User, cfg.Password, cfg.Scope, cfg.Batch, cfg.Clients = s.urls, testcluster.User, testcluster.Password, "data", 1, 1
	var results [2]outcome
	for n := range results {
		o := &results[n]
		cfg.Refused = func(r Refusal) { o.refused = append(o.refused, r.String()) }
		cfg.Warning = func(text string) { o.warnings = append(o.warnings, text) }
		var sources []Source
		for list := range slices.Chunk(lists, 2) {
			sources = append(sources, Source{Name: list[0], Reader: strings.NewReader(list[1])})
		}
		var err error
		if n == 0 {
			_, err = Rehearse(t.Context(), cfg, func(File) {}, sources...)
		} else {
			_, err = Run(t.Context(), cfg, sources...)
		}
		require.NoError(t, err)
	}
	require.ElementsMatch(t, results[0].warnings, results[1].warnings)
	require.Len(t, results[0].refused, len(results[1].refused))
	return results[1]
}

// listForms write the line of a file with a checksum of one algorithm. Only the last three have an Adler-32.
var listForms = []struct {
	header string
	line   func(name string, size int, algorithm, sum string) string
}{
	{"", func(name string, _ int, _, sum string) string { return sum + "  " + name }},
	{"", func(name string, _ int, algorithm, sum string) string {
		return strings.ToUpper(algorithm) + " (" + name + ") = " + sum
	}},
	{"%%%% HASHDEEP-1.0\n%%%% size,ALGORITHM,filename\n## \n", func(name string, size int, _, sum string) string { return fmt.Sprint(size, ",", sum, ",", name) }},
	{"path,size,ALGORITHM\n", func(name string, size int, _, sum string) string { return fmt.Sprint(name, ",", size, ",", sum) }},
	{"file;bytes;checksum\n", func(name string, size int, _, sum string) string { return fmt.Sprint(name, ";", size, ";", sum) }},
	{"", func(name string, size int, algorithm, sum string) string {
		return fmt.Sprintf(`{"path": %q, "size": %d, %q: %q}`, name, size, algorithm, sum)
	}},
}

// Whatever a list says, the catalogue ends with only true checksums of the files that it knew. A true list gives no
// warning if the import can check it.
func TestNoListMakesAnIntactFileDamaged(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder := s.addFolder(t, "LAB")
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 97))
		isTrue, isLocal, algorithm := seed%3 == 0, seed%4 != 0, algorithms[random.IntN(3)]
		form := listForms[random.IntN(len(listForms))]
		if algorithm == "adler32" {
			form = listForms[3+random.IntN(3)]
		}
		list, contents := strings.ReplaceAll(form.header, "ALGORITHM", algorithm), map[string]string{}
		for n := range 4 {
			name := fmt.Sprint("f", seed, "_", n)
			content := strings.Repeat("edition 2 of "+name, 20)
			contents[name] = content
			sums, kinds := hashes(content), 1+random.IntN(7)
			for n, algorithm := range algorithms {
				if kinds>>n&1 == 0 {
					delete(sums, algorithm)
				}
			}
			require.NoError(t, s.AddReplicas(t.Context(), "LAB", []client.NewFile{{
				Scope: "data", Name: name, Bytes: uint64(len(content)), Adler32: sums["adler32"], MD5: sums["md5"], SHA256: sums["sha256"],
				PFN: "file://localhost" + folder + "/" + name,
			}}))
			// A copy with the outdated content must not confirm an outdated line.
			outdated := strings.ReplaceAll(content, "edition 2", "edition 1")
			if onDisk := []string{content, content, outdated}[random.IntN(3)]; isLocal {
				require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(map[bool]string{true: content, false: onDisk}[isTrue]), 0o600))
			}
			listed := []map[string]string{hashes(content), hashes(outdated), lookalikes(content)}[map[bool]int{false: random.IntN(3)}[isTrue]]
			list += form.line(name, len(content), algorithm, listed[algorithm]) + "\n"
		}
		got := s.importLists(t, Config{RSE: "LAB"}, strings.ToUpper(algorithm)+"SUMS", list)
		for name, content := range contents {
			file, sums := s.stored(t, name)
			require.EqualValues(t, len(content), file.Bytes)
			for kind, sum := range sums {
				require.Contains(t, []string{"", hashes(content)[kind]}, sum, "seed %d: %s\n%s", seed, name, list)
			}
			if sums[algorithm] == "" {
				require.False(t, isTrue && isLocal, "seed %d: %s", seed, name)
				require.Contains(t, got.said(), "checksums are left out", "seed %d", seed)
			}
		}
		if isTrue && isLocal {
			require.Empty(t, got.said(), "seed %d", seed)
		}
	}
}

func TestEvidenceFromTheSameImport(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder := s.addFolder(t, "LAB")
	var md5s, sha256s string
	const count = 2*windowBatches + 5 // the lines of a file are in different windows
	for n := range count {
		name := fmt.Sprint("f", n)
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(name), 0o600))
		md5s += hashes(name)["md5"] + "  " + name + "\n"
		sha256s = hashes(name + strings.Repeat("x", n%2))["sha256"] + "  " + name + "\n" + sha256s
	}
	got := s.importLists(t, Config{RSE: "LAB"}, "MD5SUMS", md5s, "SHA256SUMS", sha256s)
	require.Regexp(t, fmt.Sprintf(`^checksums are left out.*\(%d items[^\n]*$`, count/2), got.said())
	for n := range count {
		name := fmt.Sprint("f", n)
		_, sums := s.stored(t, name)
		require.Equal(t, []string{hashes(name)["sha256"], ""}[n%2], sums["sha256"], name)
	}
}

// A list to which new checksums are appended has a file several times.
func TestOutdatedLineBesideTheRightOne(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder := s.addFolder(t, "LAB")
	line := func(algorithm, content, name string) string { return hashes(content)[algorithm] + "  " + name + "\n" }
	for _, name := range []string{"a", "b"} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte("new"), 0o600))
		require.Empty(t, s.importLists(t, Config{RSE: "LAB"}, "MD5SUMS", line("md5", "new", name)).said())
	}
	got := s.importLists(t, Config{RSE: "LAB"}, "SHA256SUMS", line("sha256", "old", "a")+line("sha256", "new", "a")+line("sha256", "new", "b")+line("sha256", "old", "b"))
	require.Regexp(t, `^SHA256SUMS:4: data:b: an earlier line contradicts.*\nchecksums are left out.*first SHA256SUMS:1\)$`, got.said())
	for _, name := range []string{"a", "b"} {
		_, sums := s.stored(t, name)
		require.Equal(t, hashes("new")["sha256"], sums["sha256"], name)
	}
}

// One name that cannot be listed must not hide the other files of its batch.
func TestEvidenceBesideWrongNames(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	_, _, err := s.run(t, "did,size,rse,md5,dataset\ndata:a,5,ONE,"+hashes("hello")["md5"]+",\ndata:b,5,ONE,,set\n")
	require.NoError(t, err)
	for _, name := range []string{"set", "no name", strings.Repeat("x", 2000)} {
		rest := ",5,ONE," + hashes("HELLO")["sha256"] + "\n"
		summary, _, err := s.run(t, "did,size,rse,sha256\ndata:"+name+rest+"data:a"+rest)
		require.NoError(t, err)
		require.Equal(t, [3]int64{1, 1, 0}, [3]int64{summary.Files, summary.Refused, summary.WithoutChecksum})
		_, sums := s.stored(t, "a")
		require.Empty(t, sums["sha256"])
	}
}

func TestKindsOfEvidence(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder := s.addFolder(t, "LAB")
	right, wrong := hashes("hello"), hashes("HELLO")
	for n, c := range []struct {
		known, header, sums, meta string
		isLocal                   bool
		sha256, said              string
	}{
		{known: "md5", header: "md5,sha256", sums: right["md5"] + "," + right["sha256"], sha256: right["sha256"]},
		{known: "md5", header: "md5,sha256", sums: right["md5"] + "," + wrong["sha256"], isLocal: true, said: "outdated"},
		{known: "md5", header: "sha256", sums: right["sha256"], said: "nothing shows"},
		{known: "md5", header: "sha256", sums: right["sha256"], isLocal: true, sha256: right["sha256"]},
		{known: "size", header: "sha256", sums: right["sha256"], sha256: right["sha256"]},
		{known: "size", header: "sha256", sums: wrong["sha256"], isLocal: true, said: "dapple replica add"},
		// A column of metadata may describe the uncompressed content.
		{header: "md5,sha256", sums: right["md5"] + "," + wrong["sha256"], meta: "sha256", said: "only as metadata"},
		{header: "md5,sha256", sums: right["md5"] + "," + wrong["sha256"], meta: "*", isLocal: true, said: "only as metadata"},
		{header: "md5,sha256", sums: right["md5"] + "," + right["sha256"], meta: "sha256", isLocal: true, sha256: right["sha256"]},
		{header: "md5,sha256", sums: right["md5"] + "," + right["sha256"], meta: "*", sha256: right["sha256"]},
		{header: "sha256", sums: right["sha256"], meta: "sha256", sha256: right["sha256"], said: "as checksums too"},
	} {
		name := fmt.Sprint("f", n)
		if c.isLocal {
			require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte("hello"), 0o600))
		}
		rse := "LAB"
		if c.known != "" {
			file := client.NewFile{Scope: "data", Name: name, Bytes: 5, MD5: right[c.known], PFN: "file://localhost" + folder + "/" + name}
			require.NoError(t, s.AddReplicas(t.Context(), "LAB", []client.NewFile{file}))
			rse = "ONE" // the local copy is at another RSE than the line's
		}
		got := s.importLists(t, Config{RSE: rse, Meta: strings.Fields(c.meta)}, "in", "file,size,"+c.header+"\n"+name+",5,"+c.sums+"\n")
		_, sums := s.stored(t, name)
		require.Equal(t, c.sha256, sums["sha256"], c)
		require.Contains(t, got.said(), c.said, c)
		require.Equal(t, c.said == "", got.said() == "", "%v: %s", c, got.said())
	}
}

func TestSizesThatWereLookedUp(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder, lists := s.addFolder(t, "LAB"), t.TempDir()
	write := func(name, content string) {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600))
	}
	list := func(name string) string {
		return s.importLists(t, Config{RSE: "LAB"}, filepath.Join(lists, "MD5SUMS"), hashes("complete")["md5"]+"  "+name+"\n").said()
	}
	write("cut", "comp")
	require.Contains(t, list("cut"), "sizes are taken from local files that do not match")
	write("cut", "complete")
	require.Regexp(t, `409.* run: dapple replica delete LAB data:cut$`, list("cut"))
	require.NoError(t, s.DeleteReplicas(t.Context(), "LAB", []client.DIDName{{Scope: "data", Name: "cut"}}))
	require.Empty(t, list("cut"))
	write("cut", "comp")
	require.Regexp(t, `409.*The local file does not match its checksum[^:]*$`, list("cut"))

	sized := func(size string) string {
		return "name,size,md5\nremote," + size + "," + hashes("complete")["md5"] + "\n"
	}
	for _, rse := range []string{"ONE", "TWO"} {
		require.Empty(t, s.importLists(t, Config{RSE: rse}, "in", sized("4")).said())
	}
	require.Contains(t, s.importLists(t, Config{RSE: "ONE"}, "in", sized("8")).said(), "dapple replica delete ONE data:remote && dapple replica delete TWO data:remote")

	withAdler32 := "name,size,md5,adler32\nsame,5," + hashes("hello")["md5"] + ","
	require.Empty(t, s.importLists(t, Config{RSE: "ONE"}, "in", withAdler32+hashes("hello")["adler32"]).said())
	said := s.importLists(t, Config{RSE: "ONE"}, "in", withAdler32+hashes("HELLO")["adler32"]).said()
	require.Contains(t, said, "known with adler32")
	require.NotContains(t, said, "dapple replica delete")

	require.NoError(t, s.AddReplicas(t.Context(), "LAB", []client.NewFile{{Scope: "data", Name: "far", Bytes: 3, PFN: "file://localhost" + folder + "/far"}}))
	require.Contains(t, list("far"), "sizes are taken from the catalogue")

	// A large file is not read, so only its time can cast doubt on it.
	require.NoError(t, os.WriteFile(filepath.Join(lists, "MD5SUMS"), nil, 0o600))
	for name, age := range map[string]time.Duration{"older": time.Hour, "newer": -time.Hour} {
		write(name, "")
		require.NoError(t, os.Truncate(filepath.Join(folder, name), spotCheckBytes+1))
		require.NoError(t, os.Chtimes(filepath.Join(folder, name), time.Time{}, time.Now().Add(-age)))
	}
	require.Empty(t, list("older"))
	require.Contains(t, list("newer"), "newer than the list")
}

func TestLocationsUnderSpareTitles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.addRSE(t, "LOOSE", false)
	const folder = "davs://loose.example:443/d/"
	for _, c := range []struct{ rse, list, name, pfn, said string }{
		{"LOOSE", "file,size\nrun/a,1\n", "run/a", folder + "run/a", ""},
		{"LOOSE", "URL,size\n" + folder + "run/b,1\n", "run/b", folder + "run/b", ""},
		{"LOOSE", `{"url": "` + folder + `run/c", "size": "1 B"}`, "run/c", folder + "run/c", ""},
		{"LOOSE", "name,size,url\nd," + "1," + folder + "x/1\n", "d", folder + "x/1", ""},
		{"LOOSE", "file,size,url\ne," + "1," + folder + "x/2\n", "e", folder + "x/2", ""},
		{"ONE", "file,size\nf,1\n", "f", "", ""},
		{"ONE", "name,size,url\ng,1,https://other.example/g\n", "g", "", "not imported: url"},
		{"LOOSE", "url,size\nhttps://other.example/pub/h,1\n", "", "", "is not in the folder of LOOSE"},
		{"LOOSE", "name,size,link\ni,1," + folder + "i\n", "", "", "--column 'TITLE=url'"},
	} {
		got := s.importLists(t, Config{RSE: c.rse}, "in", c.list)
		require.Contains(t, got.said(), c.said, c)
		require.Equal(t, c.said == "", got.said() == "", "%v: %s", c, got.said())
		if c.name == "" {
			require.Len(t, got.refused, 1, c)
		} else if file, _ := s.stored(t, c.name); c.pfn != "" {
			require.Equal(t, []string{c.pfn}, file.RSEs[c.rse], c)
		}
	}
}

func TestUserWhoseDefaultAccountIsGoneActsAsRoot(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	ctx, password := t.Context(), "a long password"
	require.NoError(t, s.AddAccount(ctx, "ann", "USER", "ann@example.org"))
	for _, account := range []string{"root", "ann"} {
		body := map[string]any{"identity": "ann", "authtype": "USERPASS", "email": "ann@example.org", "password": password, "default": account == "ann"}
		require.NoError(t, s.Call(ctx, "POST", []string{"accounts", account, "identities"}, body, nil))
	}
	require.NoError(t, s.Call(ctx, "PUT", []string{"accounts", "ann"}, map[string]string{"status": "SUSPENDED"}, nil))
	summary, _, err := s.run(t, "did,size,rse\ndata:a,1,ONE\n", func(cfg *Config) { cfg.User, cfg.Password = "ann", password })
	require.NoError(t, err)
	require.EqualValues(t, 1, summary.Files)
}
