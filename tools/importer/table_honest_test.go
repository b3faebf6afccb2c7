package importer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// inEachFormat imports a table with commas as CSV, as TSV and as a workbook.
func inEachFormat(t *testing.T, text string, cfg Config, check func(got outcome, about string)) {
	t.Helper()
	var rows [][]string
	for line := range strings.SplitSeq(text, "\n") {
		rows = append(rows, strings.Split(line, ","))
	}
	for _, format := range tableFormats {
		got := importFile(t, writeTable(t, format, rows), cfg)
		check(got, text+" as "+format+": "+got.said())
	}
}

func TestValidRowsThatResembleDamage(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"name,size\nsumma,1\nSum of squares,2", "name,size\ntotal RNA,1\nsoma,2",
		"name,size,batch,note\na,1,3,ok\nb,2,4b", "name,size,temp,note\na,1,3,ok\nb,2,NA",
		"name,size,unit,unit\na,1,mg,mg\nb,2,,g", "name,size,No.\na,1,\nb,2",
	} {
		inEachFormat(t, text, Config{Meta: []string{"*"}, Create: true, PathNames: true, Lenient: true}, func(got outcome, about string) {
			require.Empty(t, got.refused, about)
			require.Len(t, got.files, 2, about)
		})
	}
	for _, text := range []string{
		"name,size,temp,note\na,1,5,dry\nb,2,6", "name,size,md5,note\na,1,,x\nb,2,9e107d9d372bb6826bd81d3542a419d6",
		"name,size,temp,note\na,1,5,dry\nb,2,", "name,size,note\na,1,dry\nb,\"2\"",
		"name,size,\na,1\nb,2", "name,size,adler32,note\na,1,620062,x\nb,5,62c0215",
		"name,size,checksum,algorithm\na,5,062c0215,CRC screening\nb,5,adler32:062c0215,crc32\n",
		`{"name":"a","size":1,"size":1,"Size": 1}` + "\n" + `{"name":"b","size":2,"u":null,"u":3}`,
	} {
		require.Len(t, importFile(t, text, leniently()).files, 2, text)
	}
}

func TestValuesThatAreTitles(t *testing.T) {
	t.Parallel()
	for _, row := range []string{"s1,path,size", "s1,name,size", "s1,bytes,filename"} {
		cfg := Config{Scope: "s", Meta: []string{"*"}}
		summary, err := Preview(t.Context(), cfg, func(File) {}, Source{Reader: strings.NewReader("name,x,y\n" + row + "\ns2,u,5\n")})
		require.NoError(t, err, row)
		require.EqualValues(t, 2, summary.Files, row)
	}
}

func TestRowsBesideLabels(t *testing.T) {
	t.Parallel()
	for _, label := range []string{"Batch A", "2024", "\nControls", "Dataset,first", "\nSection,B", "Name"} {
		for _, end := range []string{"", ",dry"} {
			text := "name,size,note\n" + label + "\na,1" + end + "\n" + label + "\nb.raw,2,wet"
			inEachFormat(t, text, leniently(), func(got outcome, about string) { require.Len(t, got.files, 2, about) })
		}
	}
}

func TestUnusableTitleRefusesOnlyTheRowsThatLoseAValue(t *testing.T) {
	t.Parallel()
	for _, titles := range []string{"unit,unit", "unit,No."} {
		inEachFormat(t, "name,size,"+titles+"\na,1,g,\nb,2,g,3\nc,3,g,", withAllColumns(), func(got outcome, about string) {
			require.Equal(t, []string{"a 1 map[unit:g]", "c 3 map[unit:g]"}, got.files, about)
			require.Len(t, got.refused, 1, about)
			require.Contains(t, got.refused[0], ":3: column 4")
		})
	}
}

func TestOrdinaryExportsGiveNoWarning(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"name,size,note\na,1,x\nb,2,y", ",name,size\n0,a,1\n1,b,2\n", `"","name","size"` + "\n" + `"x","a",1` + "\n" + `"y","b",2` + "\n",
		"name,size,temp,note\na,1,5,\nb,2,warm,\n", "name,size,adler32\na,0,00000001\nb,5,062c0215",
		"name,size,path\na.raw,1,x/a.raw\nb.raw,2,5d/41402abc4b2a76b9719d911017c592\n",
		"name,size,path\na.raw,1,x/a.raw.1\nb.raw,2,x/b.raw;1\n", "name,size\na,1\nb,2\n(2 rows)\n",
		"name,size,note\na,1,\"Lab 1, Main Street, Bern\nSwitzerland\"\nb,2,\n",
		"a|1|1767225600|00620062\nb|0|2026-01-01 10:00|1\n",
	} {
		cfg := Config{}
		if strings.Contains(text, "note") {
			cfg = withAllColumns()
		}
		got := importFile(t, text, cfg)
		require.Empty(t, got.said(), text)
		require.Len(t, got.files, 2, text)
	}
}

func TestValuesThatCannotBeWhatTheirColumnMeans(t *testing.T) {
	t.Parallel()
	const md5 = "5d41402abc4b2a76b9719d911017c592"
	for _, c := range []struct {
		text, column, said string
		files              int
	}{
		{"name,size,url\na.raw,1,https://h/pub/a.raw\n", "url=path", "", 1},
		{"name,size,path\na.raw,1,pub/run1/\n", "", "is a folder", 0},
		{"name,size,pfn\na.raw,1,https://h/pub/\n", "", "is a folder", 0},
		{"name,size,path\na.raw,1,pub/run1\n", "", "may be folders", 1},
		{"name,size,checksum,checksum_type\na,5000,3610a686,CRC32\n", "", "the checksum is a CRC32", 0},
		{"name,size,crc32c\na,5000,3610a686\n", "crc32c=checksum", "the checksum is a crc32c", 0},
		{"name,size,md5,hash_type\na,5," + md5 + ",crc32\n", "", "ignored [hash_type]", 1},
		{"name,size,adler32\na,5,3610a686\n", "", "cannot be the Adler-32", 0},
		{`[{"name":"a","size":5,"adler32":"3610a686"}]`, "", "in, object 1", 0},
		{`{"name":"a","size":5000,"crc32":"3610a686"}`, "crc32=adler32", "the checksum is a crc32", 0},
		{`{"name":"a","size":5000,"checksum":"3610a686","hash_type":"crc"}`, "hash_type=", "the checksum is a crc", 0},
		{"name,size,crc\na,5,062c0215\nb,5,32ab0215\n", "crc=adler32", "", 2},
		{"name,size,adler32\na,5000,214382571\n", "", "write all checksums", 0},
		{"name,size\n1,a.raw,5\n", "", "the row has 3 columns", 0},
		{"file,md5\na.raw," + md5 + "\n", "", `the titles are "file"`, 0},
		{"name,size,md5\na,5," + md5 + ";" + md5 + "\n", "", "one row for each file", 0},
		{"lab.v1 | /data/t.nc | 1000 | mod_time=1700000000.0\n", "", "the path contains a |", 0},
		{"v1|t.nc|1000\n", "", "the path contains a |", 0},
		{"a.raw\t1000\t0cc737eb\n", "", "is not a time", 0},
		{"a.raw|1767225600|1000\n", "", "is not a time", 0},
		{"a.raw|1000|1767225600|644\n", "", "too small for a checksum", 0},
	} {
		got := importFile(t, c.text, Config{Columns: strings.Fields(c.column), PathNames: true})
		require.Contains(t, got.said(), c.said, c.text)
		require.Len(t, got.files, c.files, c.text)
	}
	require.Regexp(t, `^names end in /.*in:2`, importFile(t, "name,size\nrun1/,4096\n", Config{}).said())
}

func TestListsOfPathsOnDisk(t *testing.T) {
	t.Parallel()
	const sum = "5d41402abc4b2a76b9719d911017c592"
	folder := t.TempDir()
	for _, name := range []string{"a", "b c", " d", "Lake, north", "Lake, south"} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte("hello"), 0o600))
	}
	for text, want := range map[string][]string{
		"Lake, north\nLake, south\n":             {"Lake, north 5 map[]", "Lake, south 5 map[]"},
		sum + " a\r\n" + sum + "\tb c\r\n":       {"a 5 map[]", "b c 5 map[]"},
		sum + "    ./a\n" + sum + " \t b c\n":    {"a 5 map[]", "b c 5 map[]"},
		sum + "  a\n" + sum + "   d\n":           {"a 5 map[]", " d 5 map[]"},
		sum + "\t7\n" + sum[1:] + "0\t8\t0\t-\n": {sum + " 7 map[]", sum[1:] + "0 8 map[]"},
	} {
		require.Equal(t, outcome{files: want}, importFile(t, text, Config{Folder: folder, PathNames: true}), text)
	}
}

func TestNumbersAsTitles(t *testing.T) {
	t.Parallel()
	for _, numbers := range []string{",2020,2021", ",0,24,48", ",1,2,3,4,5,6,7,8", ",1,2,3,4,5,6,7,8,9,10"} {
		inEachFormat(t, "gene"+numbers+"\nBRCA1"+numbers, Config{}, func(got outcome, about string) {
			require.Empty(t, got.files, about)
			require.Len(t, got.refused, 1, about)
			require.Contains(t, got.said(), `the titles are "gene"`)
		})
	}
	for _, line := range []string{"README\t2020\t1767225600", "README\t2020\t2026-01-01", "README|2020|0", "./gene\t2020\t2021"} {
		require.Len(t, importFile(t, line+"\n", Config{Lenient: true}).files, 1, line)
	}
}
