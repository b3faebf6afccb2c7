package importer

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/dump"
)

// preview reads a list as the command does, and returns its files and what is refused.
func preview(t *testing.T, text string) (files []File, refused []string, err error) {
	t.Helper()
	cfg := Config{Refused: func(r Refusal) { refused = append(refused, r.String()) }}
	source := Source{Name: "in", Reader: dump.Text(io.NopCloser(strings.NewReader(text)))}
	_, err = Preview(t.Context(), cfg, func(f File) { files = append(files, f) }, source)
	return files, refused, err
}

// The same two files as people have them.
func TestTables(t *testing.T) {
	t.Parallel()
	want := []File{
		{client.NewFile{Scope: "data", Name: "f1", Bytes: 1000, Adler32: "0cc737eb"}, []Replica{{"DISK", "A", ""}}, []client.DIDName{{Scope: "data", Name: "set"}}},
		{client.NewFile{Scope: "data", Name: "f2", Bytes: 20000000, Adler32: "00000001"}, []Replica{{"TAPE", "A", ""}}, nil},
	}
	const plain = "scope,name,bytes,adler32,rse,dataset\ndata,f1,1000,0cc737eb,DISK,data:set\ndata,f2,20000000,1,TAPE,\n"
	for what, text := range map[string]string{
		"plain":         plain,
		"quoted":        `"` + strings.ReplaceAll(strings.ReplaceAll(strings.TrimSpace(plain), ",", `","`), "\n", "\"\n\"") + `"`,
		"semicolon":     strings.ReplaceAll(plain, ",", ";"),
		"tab":           strings.ReplaceAll(plain, ",", "\t"),
		"spaces":        strings.ReplaceAll(plain, ",", " , "),
		"byte order":    "\ufeff" + plain,
		"windows":       strings.ReplaceAll(plain, "\n", "\r\n"),
		"old mac":       strings.ReplaceAll(plain, "\n", "\r"),
		"title":         "Files of the \"first\" run\n\n" + plain,
		"sep":           "sep=;\n" + strings.ReplaceAll(plain, ",", ";"),
		"empty rows":    strings.Replace(plain, "data,f2", "\n,,,,,\ndata,f2", 1),
		"two of them":   strings.Replace(plain, "data,f2", "scope,name,bytes,adler32,rse,dataset\ndata,f2", 1),
		"other titles":  "RSE;File Name;Scope;Size (bytes);Dataset;Checksum\nDISK;f1;data;1000.0;set;adler32:0cc737eb\nTAPE;f2;data;20'000'000;;1\n",
		"DIDs":          "DID\tFILESIZE\tADLER32\tRSE\tdataset\ndata:f1\t1.0e3\t0cc737eb\tDISK\tset\ndata:f2\t2E7\t1\tTAPE\t\n",
		"index column":  ",name,size,checksum,rse,dataset\n0,data:f1,1000.0,0cc737eb,DISK,set\n1,data:f2,20000000.0,1,TAPE,\n",
		"array":         `[{"scope":"data","name":"f1","bytes":"1000","adler32":"0cc737eb","rse":"DISK","dataset":"data:set"},` + "\n\n" + `{"did":"data:f2","size":2e7,"checksum":"1","replicas":[{"rse":"TAPE"}]}]`,
		"pretty":        "{\n\"scope\":\"data\",\"name\":\"f1\",\n\"Bytes\":1000.0,\"adler32\":\"0cc737eb\",\"rse\":\"DISK\",\"dataset\":\"set\"\n}\n{\"did\":\"data:f2\",\"size\":20000000,\"adler32\":\"1\",\"rse\":\"TAPE\"}",
		"little endian": utf16("\ufeff"+plain, 0),
		"big endian":    utf16("\ufeff"+plain, 1),
	} {
		t.Run(what, func(t *testing.T) {
			files, refused, err := preview(t, text)
			require.NoError(t, err)
			require.Empty(t, refused)
			require.Equal(t, want, files)
		})
	}
}

// A remark that names the columns above objects or a replica dump is no header. The dump's dates may be of any form.
func TestRemarksAboveEntries(t *testing.T) {
	t.Parallel()
	for _, entry := range []string{
		`{"scope":"s","name":"f","bytes":1,"rse":"R"}`,
		"R\ts\tf\t0cc737eb\t1000\t-\t/f\t-\tA",
	} {
		files, refused, err := preview(t, "# columns: rse, scope, name, size\n"+entry+"\n")
		require.NoError(t, err)
		require.Len(t, refused, 1)
		require.Len(t, files, 1)
		require.Empty(t, files[0].Meta)
	}
	files, _, err := preview(t, "#rse,scope,name,size\nR,s,f,1\n")
	require.NoError(t, err)
	require.Len(t, files, 1)
}

// utf16 returns an ASCII text in UTF-16, with the byte that counts first or second.
func utf16(text string, at int) string {
	var b strings.Builder
	for _, r := range text {
		pair := [2]byte{byte(r >> 8), byte(r >> 8)}
		pair[at], pair[1-at] = byte(r), byte(r>>8)
		b.Write(pair[:])
	}
	return b.String()
}

func TestRucioTable(t *testing.T) {
	t.Parallel()
	files, refused, err := preview(t, `
+---------+--------+------------+-----------+----------------------------------------+
| SCOPE   | NAME   | FILESIZE   | ADLER32   | (STATE) RSE: REPLICA                   |
|---------+--------+------------+-----------+----------------------------------------|
| data    | f1     | 1.234 kB   | 0cc737eb  | (UNAVAILABLE) DISK: davs://se:443/d/f1 |
| data    | f2     | 999.000 B  | 0cc737eb  | (AVAILABLE) DISK: davs://se:443/d/f2   |
| data    | f3     | 10.486 MB  | 0cc737eb  | (AVAILABLE) DISK: davs://se:443/d/f3   |
+---------+--------+------------+-----------+----------------------------------------+
`)
	require.NoError(t, err)
	require.Equal(t, []string{`in:7: column FILESIZE: "10.486 MB" is rounded: give the size in bytes. For the output of Rucio, add --human false to: rucio replica list file`}, refused)
	require.Equal(t, []File{
		{client.NewFile{Scope: "data", Name: "f1", Bytes: 1234, Adler32: "0cc737eb"}, []Replica{{"DISK", "U", "davs://se:443/d/f1"}}, nil},
		{client.NewFile{Scope: "data", Name: "f2", Bytes: 999, Adler32: "0cc737eb"}, []Replica{{"DISK", "A", "davs://se:443/d/f2"}}, nil},
	}, files)
}

// Rows that could be misread are refused with line, column and cause.
func TestRefusedRows(t *testing.T) {
	t.Parallel()
	const header = "Scope,Name,Size,Checksum,RSE\n"
	for row, want := range map[string]string{
		`s,f,1.000,1,R`:          `in:2: column Size: "1.000" is ambiguous: it could be 1 or 1000 bytes`,
		`s,f,"1,000",1,R`:        `in:2: column Size: "1,000" is ambiguous`,
		`s,f,1,000,1,R`:          `in:2: the row has 6 columns and the header 5`,
		`s,f,1.5,1,R`:            `"1.5" is not a whole number of bytes`,
		`s,f,1.23457E+11,1,R`:    `"1.23457E+11" has lost its last digits in a spreadsheet`,
		`s,f,1.23457e+11,1,R`:    `"1.23457e+11" was rounded to 6 digits`,
		`s,f,1,crc32:1a2b3c4d,R`: "the checksum is a crc32",
		`s,f,12 GB,1,R`:          `"12 GB" is rounded: give the size in bytes`,
		`s,f,1e30,1,R`:           `"1e30" is too large`,
		`s,f,1,1.2E+45,R`:        `column Checksum: "1.2E+45" is not an Adler-32 or MD5`,
		`s,f,,1,R`:               "in:2: bytes is required",
		`s,f,1,1,`:               "no replicas",
		`s,"f" x,1,1,R`:          "in:2: a quotation mark is in the middle of a quoted text",
		"s,caf\xe9,1,1,R":        `column Name: "caf\xe9" is not in UTF-8`,
		"s,f,1,1,R\n\ns,f,x,1,R": `in:4: column Size: "x" is not a size`,
	} {
		_, refused, err := preview(t, header+row+"\n")
		require.NoError(t, err)
		require.Len(t, refused, 1, row)
		require.Contains(t, refused[0], want)
	}
	_, refused, err := preview(t, "did,size,rse,scope,adler32,checksum\ns:f,1,R,t,,\ns:f,1,R,s,1,2\n")
	require.NoError(t, err)
	const advice = ": if one of two columns means something else, ignore it with --column 'TITLE='"
	require.Equal(t, []string{`in:2: it is both "t" and "s"` + advice, `in:3: column checksum: it is both "1" and "2"` + advice}, refused)
}

// A list that cannot be read to its end ends the import, and says where.
func TestBrokenLists(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"scope,name,rse\ns,f,R":                               "in:1: the table has no column for the size of the files",
		"scope,name,size\ns,f,1":                              "in:1: the table has no column for the RSE of the files",
		"name,size,rse\ns:f,1,R\n\"s:f,1,R\ns:f,1,R\ns:f,1,R": "in:3: the quotation mark that begins a text in this row is not closed",
		"name,size,rse\n\"" + strings.Repeat("x\n", 4<<20):    "in:2: the quotation mark that begins",
		`[{"scope":"s"},`:                                     "in, object 2: the list breaks off",
		`[{"scope":"s"}`:                                      "in, object 2: the list breaks off",
		`[{"scope":"s"}] {}`:                                  "in, object 2: there is more after the array",
		`[{"scope":"s"} x`:                                    "in, object 2: this is not valid JSON: invalid character 'x'",
		"{\n\"scope\":\"s\"\n}\n{":                            "in, object 2: the list breaks off",
		`[{"scope":"` + strings.Repeat("x", 5<<20):            "in, object 1: this is longer than",
		utf16("name,size\n", 0):                               "save it in UTF-8",
		"PK\x03\x04":                                          "save the table as CSV",
	} {
		_, _, err := preview(t, text)
		require.ErrorContains(t, err, want, "%.60q", text)
	}
}

// A spreadsheet may have saved a replica dump.
func TestTablesOfDumps(t *testing.T) {
	t.Parallel()
	one := dump.Replica{RSE: "R", Scope: "s", Name: "f", Checksum: "1", Bytes: 1000, Created: "2026-01-01 10:00:00", Path: "s/f", Updated: "2026-01-01 10:00:00", State: "U"}
	line := string(one.Append(nil))
	want, refused, err := preview(t, line)
	require.NoError(t, err)
	require.Empty(t, refused)
	for _, text := range []string{
		strings.ReplaceAll(line, "\t", ";"), strings.ReplaceAll(line, "\t1000\t", "\t1.0E+03\t"),
		`"` + strings.ReplaceAll(strings.TrimSpace(line), "\t", `","`) + `"`,
	} {
		files, wrong, err := preview(t, text)
		require.NoError(t, err)
		require.Empty(t, wrong, text)
		require.Equal(t, want, files, text)
	}
	_, refused, err = preview(t, strings.ReplaceAll(line, "s/f", "s/\xe9"))
	require.NoError(t, err)
	require.Equal(t, []string{"in:1: the line is not in UTF-8: save the list in that encoding"}, refused)
}

// Text above importable lines does not turn them into a table.
func TestNoTable(t *testing.T) {
	t.Parallel()
	const one = `{"scope":"s","name":"f","bytes":1,"replicas":[{"rse":"R"}]}`
	dumped := strings.TrimSpace(string((&dump.Replica{RSE: "R", Scope: "s", Name: "f", Bytes: 1, State: "A"}).Append(nil)))
	for text, wrong := range map[string]int{"export of name and size\n" + one: 1, "\n\n" + one: 0, dumped + "\nscope,name,size\n": 1, strings.Repeat("x\n", 10) + one: 10} {
		files, refused, err := preview(t, text)
		require.NoError(t, err)
		require.Len(t, files, 1, text)
		require.Len(t, refused, wrong, text)
	}
	for _, text := range []string{"", "[]", "\n", " [ ] \n"} {
		files, refused, err := preview(t, text)
		require.NoError(t, err)
		require.Empty(t, files)
		require.Empty(t, refused)
	}
}

// The catalogue would cut such a path, and then take the real file for a dark one.
func TestPathWithAQuestionMarkIsRefused(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	require.NoError(t, s.Call(t.Context(), "POST", []string{"rses", "FREE"}, map[string]any{"deterministic": false}, nil))
	protocol := map[string]any{
		"hostname": "localhost", "port": 0, "prefix": "/free", "impl": "rucio.rse.protocols.posix.Default",
		"domains": map[string]any{"wan": map[string]int{"read": 1, "write": 1, "delete": 1}},
	}
	require.NoError(t, s.Call(t.Context(), "POST", []string{"rses", "FREE", "protocols", "file"}, protocol, nil))
	_, refused, err := s.run(t, "scope,name,rse,path,size\ndata,what,FREE,what?.txt,9\ndata,plain,FREE,plain.txt,5\n")
	require.NoError(t, err)
	require.Len(t, refused, 1)
	require.Contains(t, refused[0], `"what?.txt"`)
}

// In a scope whose names are paths, spaces belong to a name unless they align the table.
func TestSpacesAtTheEndsOfNames(t *testing.T) {
	t.Parallel()
	const header = "scope,name,size,rse\n"
	for text, want := range map[string]string{
		header + "s,a ,1,R": "a ", header + "\ns, a,1,R\r\n": " a", header + `s," a, b ",1,R`: " a, b ", "did\tsize\trse\ns:a \t1\tR": "a ",
		"name;scope;size;rse\n a;s;1;R": " a",
		header + "s, a, 1, R":           "a", header + `s, "a",1,R`: "a", "scope, name, size, rse\ns,a ,1,R": "a", header + "s,a b,1,R": "a b",
	} {
		var names, warnings []string
		cfg := Config{PathNames: true, Create: true, Warning: func(text string) { warnings = append(warnings, text) }}
		_, err := Preview(t.Context(), cfg, func(f File) { names = append(names, f.Name) }, Source{Name: "in", Reader: strings.NewReader(text)})
		require.NoError(t, err, text)
		require.Equal(t, []string{want}, names, text)
		require.Equal(t, strings.TrimSpace(want) != want, strings.Contains(strings.Join(warnings, ""), "spaces at the ends"), text)
	}
	files, _, err := preview(t, header+"s,a ,1,R")
	require.NoError(t, err)
	require.Equal(t, "a", files[0].Name, "other scopes have no such names")
}
