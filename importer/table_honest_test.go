package importer

import (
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
		inEachFormat(t, text, Config{Meta: []string{"*"}, Create: true, PathNames: true}, func(got outcome, about string) {
			require.Empty(t, got.refused, about)
			require.Len(t, got.files, 2, about)
		})
	}
	for _, text := range []string{
		"name,size,temp,note\na,1,5,dry\nb,2,6", "name,size,temp,note\na,1,5,dry\nb,2,", "name,size,note\na,1,dry\nb,\"2\"",
		`{"name":"a","size":1,"size":1,"Size": 1}` + "\n" + `{"name":"b","size":2,"u":null,"u":3}`,
	} {
		require.Len(t, importFile(t, text, withAllColumns()).files, 2, text)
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
			inEachFormat(t, text, withAllColumns(), func(got outcome, about string) { require.Len(t, got.files, 2, about) })
		}
	}
}

func TestUnusableTitleStopsAtItsFirstValue(t *testing.T) {
	t.Parallel()
	for _, titles := range []string{"unit,unit", "unit,No."} {
		inEachFormat(t, "name,size,"+titles+"\na,1,g,\nb,2,g,3\nc,3,g,4", withAllColumns(), func(got outcome, about string) {
			require.Equal(t, []string{"a 1 map[unit:g]"}, got.files, about)
			require.Len(t, got.refused, 1, about)
			require.Contains(t, got.refused[0], ":3: column 4")
		})
	}
}

func TestShiftedRowOfFullWidthIsNamed(t *testing.T) {
	t.Parallel()
	for _, row := range []string{"b,20,6,wet,", "b,,5,20,6"} {
		for _, cfg := range []Config{{}, withAllColumns()} {
			inEachFormat(t, "name,temp,size,ph,note\n"+row+"\na,5,10,7,dry", cfg, func(got outcome, about string) {
				require.Regexp(t, `shifted.*:2\)`, got.said(), about)
			})
		}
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
		require.Len(t, importFile(t, line+"\n", Config{}).files, 1, line)
	}
}
