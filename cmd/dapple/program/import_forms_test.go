package program

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	xlsx "github.com/dapple-catalogue/dapple/test/kit/testworkbook"
)

// decoded returns what a command has printed.
func decoded(t *testing.T, text string) (object map[string]any) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &object), text)
	return object
}

func TestImportAsPeopleHaveIt(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	const md5 = "d41d8cd98f00b204e9800998ecf8427e"
	do, folder := asRoot(t), t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(folder, "run"), 0o700))
	for name, content := range map[string]string{"run/a b.txt": "abc", "run/b": "abcd", "dark": "abcde"} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600))
	}
	do(0, "rse", "add", "LAB", "--non-deterministic", "--protocol", "file://localhost"+folder)
	do(0, "rse", "add", "HASHED", "--protocol", "file://localhost/hashed")
	do(0, "scope", "add", "plain")
	into := []string{"import", "--create", "--scope", "lab", "--rse", "LAB"}
	file := func(name string) map[string]any {
		t.Helper()
		out, _ := do(0, "did", "meta", "--json", name)
		return decoded(t, out)
	}

	var out, said string

	// Listings.
	sums := writeFile(t, md5+"  ./run/a b.txt\n"+md5+"  gone\n")
	_, said = do(exitFailure, "import", sums)
	require.Contains(t, said, "give them with --scope and --rse")
	out, said = do(exitFailure, append(into, "--path-names", "--json", sums)...)
	require.Contains(t, said, ":2: lab:gone: the list has no size for it")
	require.Subset(t, decoded(t, out), map[string]any{"files": 1.0, "refused": 1.0})
	require.Subset(t, file("lab:run/a b.txt"), map[string]any{"bytes": 3.0, "md5": md5})
	do(0, append(into, "--folder", filepath.Join(folder, "run"), writeFile(t, `[{"Path":"sub","IsDir":true},{"Path":"b","Size":4,"IsDir":false}]`))...)
	do(0, append(into, writeFile(t, "dark\n"))...)
	out, _ = do(0, "replica", "list", "--json", "lab:run/b", "lab:dark")
	require.Contains(t, out, folder+`/run/b"`)
	require.Contains(t, out, `"bytes":5`)

	// Metadata.
	do(0, append(into, "--meta", "temp", writeFile(t, "path,size,temp\nm1,1,1\n"))...)
	_, said = do(exitFailure, "import", "--scope", "lab", "--meta", "*", writeFile(t, "Name;temp;id;ok\nm1;12,5;007;TRUE\nunknown;1;;\n"))
	require.Contains(t, said, ":3: lab:unknown: the catalogue has no such file")
	do(0, "import", writeFile(t, `{"did":"lab:m1","meta":{"organism":"rat"}}`))
	require.Subset(t, file("lab:m1"), map[string]any{"temp": 12.5, "id": "007", "ok": true, "organism": "rat"})
	_, said = do(exitFailure, append(into, "--meta", "tmp", writeFile(t, "name,size,temp\nm1,1,1\n"))...)
	require.Contains(t, said, `no column "tmp"`)

	// Path at a deterministic RSE.
	_, said = do(exitFailure, "import", writeFile(t, "scope,name,size,rse,path\nplain,a.txt,2,HASHED,a.txt\n"))
	require.Contains(t, said, "--non-deterministic")
	for flag, code := range map[string]int{"--strict": exitFailure, "--no-strict": 0} {
		_, said = do(code, "import", flag, writeFile(t, "HASHED\tplain\tdumped\tNone\t1\t-\tplain/aa/bb/dumped\t-\tA\t-\t\n"))
		require.Contains(t, said, "at other paths than the dump has")
	}

	// A dry run refuses what the import refuses.
	do(0, "import", "--dataset", "plain:closed", writeFile(t, "did,size,rse,path\nplain:known,1,LAB,known\n"))
	do(0, "did", "close", "plain:closed")
	list := writeFile(t, strings.Join([]string{
		"did,size,rse,path,created_at,dataset", "plain:good,1,HASHED,,2024-03-04T06:00:00+02:00,", "plain:a b,1,HASHED,,,", "plain:swap,1,HASHED,,04.03.2024,",
		"plain:future,1,HASHED,,2999-01-01,", "plain:known,2,HASHED,,,", "plain:taken,1,LAB,known,,", "plain:pathless,1,LAB,,,", "plain:late,1,HASHED,,,closed",
		"plain:closed,1,HASHED,,,", "plain:x,1,lower,,,", "plain:up,1,LAB,../up,,", "plain:known,1,LAB,known,,closed", "plain:odd,1,HASHED,,,no name",
	}, "\n"))
	lines := func(more ...string) (refused []float64) {
		out, _ = do(exitFailure, append([]string{"import", "--create", "--json", list}, more...)...)
		for _, one := range decoded(t, out)["refusals"].([]any) {
			refused = append(refused, one.(map[string]any)["line"].(float64))
		}
		return refused
	}
	before, _ := do(0, "dump", "-")
	want := []float64{3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 14}
	require.ElementsMatch(t, want, lines("--dry-run"))
	after, _ := do(0, "dump", "-")
	require.Equal(t, before, after)
	require.ElementsMatch(t, want, lines())
	require.Equal(t, "Mon, 04 Mar 2024 04:00:00 UTC", file("plain:good")["created_at"])

	// Dump as JSON.
	out, _ = do(0, "dump", "--json", filepath.Join(t.TempDir(), "files"))
	require.Positive(t, decoded(t, out)["index"])
	do(exitUsage, "dump", "--json", "-")
}

func TestImportNamesTheCause(t *testing.T) {
	t.Parallel()
	const md5 = "d41d8cd98f00b204e9800998ecf8427e"
	do, folder := asRoot(t), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "\u00e9"), nil, 0o600))

	// --create adds nothing that is of no use, and its advice works.
	listing := []string{"import", "--create", "--path-names", "--scope", "im", "--rse", "IM", writeFile(t, md5+"  ./\u00e9\n")}
	const advice = "dapple rse add IM --non-deterministic --protocol file:///path/to/folder"
	for _, words := range [][]string{append(listing, "--dry-run"), listing, {"import", "--create", writeFile(t, "did,size,rse,path\nim:a,1,IM,a\n")}} {
		_, said := do(exitFailure, words...)
		require.Contains(t, said, advice)
	}
	_, said := do(exitUsage, "rse", "add", "IM", folder, "--non-deterministic")
	require.Contains(t, said, advice)
	do(0, "rse", "add", "IM", "--non-deterministic", "--protocol", "file://"+folder)
	out, _ := do(0, append(listing, "--dry-run")...)
	require.Contains(t, out, "file://"+folder)
	do(0, listing...)
	do(0, "import", "--create", "--scope", "data", "--rse", "HASHED", writeFile(t, `[{"Path":"data/1c/f0/a","Size":1,"IsDir":false}]`))

	table := writeFile(t, "Name;Day\n\u00e9;04.03.2024\n")
	_, said = do(exitFailure, "import", "--scope", "im", "--meta", "nope", table)
	require.Contains(t, said, `no column "nope" for --meta: its columns are Name, Day`)
	_, said = do(exitFailure, "import", "--scope", "im", table)
	require.Contains(t, said, "name its columns of metadata with --meta")
	_, said = do(0, "import", "--scope", "im", "--meta", "day", table)
	require.Contains(t, said, "day has dates that are stored as texts")
	_, said = do(0, "import", writeFile(t, `{"did":"im:\u00e9","meta":{"day":"13/05/2024"}}`))
	require.Contains(t, said, "day has dates that are stored as texts")
	_, said = do(0, "import", "--scope", "im", "--meta", "day", writeFile(t, "name;day\n\u00e9;2024-03-04\n"))
	require.NotContains(t, said, "stored as texts")
	_, said = do(exitFailure, "import", "--scope", "im", "--meta", "day", writeFile(t, "name;day\ne\u0301;2024-03-04\n"))
	require.Contains(t, said, "in another Unicode form")
}

func TestImportOfAWorkbook(t *testing.T) {
	t.Parallel()
	name := filepath.Join(t.TempDir(), "files.xlsx")
	book := xlsx.Book{Formats: []string{"#22"}, Sheets: []string{xlsx.Rows([]string{"Notes on the first run"}), xlsx.Rows(nil, nil,
		[]string{"Scope", "File name", "Size", "Created at", "temp"},
		[]string{"lab", "a.tif", xlsx.Number("123456789012", 0), xlsx.Number("45355.25", 1), xlsx.Number("0.1", 0)},
		nil, []string{"lab", "b.tif", "much"})}}
	require.NoError(t, os.WriteFile(name, book.Bytes(t), 0o600))
	var out bytes.Buffer
	require.Equal(t, exitFailure, run(t.Context(), []string{"import", "--dry-run", "--rse", "R", "--meta", "*", name}, &out, &out), out.String())
	require.Regexp(t, `lab:a.tif +123456789012 +- +R A +- +created_at="2024-03-04 06:00:00" temp=0.1\n`, out.String())
	require.Contains(t, out.String(), "files.xlsx[S1]: the sheet has no header")
	require.Contains(t, out.String(), `files.xlsx[S2]:6: column Size: "much"`)
}

func TestImportOfAReportWithFullPaths(t *testing.T) {
	t.Parallel()
	do := asRoot(t)
	do(0, "rse", "add", "LAB", "--non-deterministic", "--protocol", "file://localhost/data")
	report := writeFile(t, "FILE_PATH,NAME,SIZE,\"Sample, no.\"\n/data/x/a.txt,a.txt,1,007\n/data/y/a.txt,a.txt,2,7\n")
	do(0, "import", report, "--create", "--path-names", "--scope", "lab", "--rse", "LAB", "--column", "FILE_PATH=name", "--column", "Sample, no.=sample", "--meta", "sample")
	out, _ := do(0, "replica", "list", "lab:x/a.txt")
	require.Regexp(t, `file://[^/]*/data/x/a.txt`, out)
	_, said := do(0, "import", writeFile(t, "name,size,path\nf,1,/data/f\n"), "--scope", "lab", "--rse", "LAB")
	require.Contains(t, said, "has that folder twice")
	out, _ = do(0, "replica", "list", "lab:f")
	require.Contains(t, out, "/data/data/f")
	for condition, want := range map[string]string{"sample=007": "x/a.txt\n", "sample!=007": "y/a.txt\n", "sample=7": "y/a.txt\n"} {
		out, _ = do(0, "did", "list", "lab", "--where", condition, "-o", "{{.name}}")
		require.Equal(t, want, out, condition)
	}
}
