package program

import (
	"crypto/md5"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestLs(t *testing.T) {
	l := newLaboratory(t, map[string]string{"notes": "abc", "raw/a b": "one", "raw/deep/é": "three"})
	l.prints("add data lab:all")
	const heading = "NAME TYPE FILES SIZE RSES\n"
	require.Equal(t, heading+"lab:notes FILE - 3 B DATA\nlab:raw/ FOLDER - - -\n", l.prints("ls lab"))
	require.Equal(t, heading+"lab:raw/ FOLDER 2 8 B -\n", l.prints("ls lab:raw --totals"))
	all := "notes\nraw/a b\nraw/deep/é\n"
	for flags, want := range map[string]string{
		"lab:raw/": "raw/a b\nraw/deep/\n", "lab: -r": all, "lab -r --rse DATA --fewer-copies-than 2": all, "lab --fewer-copies-than 1": "",
		"lab -r --created-after 1h": all, "lab --created-before 1h": "", "lab -r --created-after 2020-01-01": all,
		"lab -r --sort -bytes": "raw/deep/é\nnotes\nraw/a b\n", "lab --sort=bytes": "raw/\nnotes\n", "lab -r --sort bytes --limit 1": "notes\n",
		"lab -r --limit 2": "notes\nraw/a b\n", "lab --not-rse DATA": "", "lab -r --updated-after 1h": all, "lab --updated-after 2200-01-01": "",
		fmt.Sprintf("lab --md5 %x", md5.Sum([]byte("three"))): "raw/\n", fmt.Sprintf("lab --sha256 %064d", 0): "",
	} {
		require.Equal(t, want, l.prints("ls -o {{.name}} "+flags), flags)
	}
	require.Contains(t, l.prints("ls lab:raw --totals --json"), `{"type":"FOLDER","scope":"lab","name":"raw/","bytes":8,"files":2,`)
	require.True(t, strings.HasSuffix(l.prints("ls lab:notes --json"), `"rses":["DATA"]}`+"\n"), "no further fields unless they are asked for")
	l.prints("did meta lab:notes count=12345678901234567")
	require.Regexp(t, `^NAME TYPE FILES SIZE RSES CREATED UPDATED READ PFN METADATA\nlab:notes .* UTC .* UTC - file://.*/notes \{.*"count":12345678901234567\b`,
		l.prints("ls lab:notes --sort created_at --with pfns,meta,times"))
	l.expect("ls lab:raw/*", 0, "a prefix has no wildcards")
	l.fails(cli.ExitNotFound, "there is no scope none", "ls none")
	l.expect("ls lab --rse NONE", cli.ExitFailure, "an existing RSE")
	for flags, cause := range map[string]string{
		":raw/": "has no scope", "lab --rse=": "cannot be empty", "lab --fewer-copies-than 0": "at least 1",
		"lab --totals --recursive": "can't be used together", "lab --created-after soon": "soon",
		"lab --sort size": "give bytes", "lab --sort": "give bytes", "lab --sort bytes --limit 1001": "at most 1000", "lab --with urls": "pfns",
	} {
		l.fails(exitUsage, cause, "ls "+flags)
	}
}

func TestLsQueries(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "raw/b": "22", "raw/c.csv": "333"})
	l.prints("add data lab:all")
	l.prints("did meta lab:a v=1.1 project=7 run_number=7")
	l.prints("did meta lab:raw/b v=x")
	for flags, want := range map[string]string{
		"--where v=1.1": "a", `--where v="1.1"`: "", `--where {"v.in":[1.1,"x"]} --where bytes>1B`: "raw/b", "--where v=None": "raw/c.csv",
		"--where name=*.csv": "raw/c.csv", "--where name.ilike=A": "a", "--where project=7 --where run_number=7": "a", "--where v!=x": "a",
		"--where v>=1 --where v<2": "a", "--where {} --sort -bytes --limit 1": "raw/c.csv",
	} {
		require.Equal(t, want, strings.TrimSpace(l.prints("ls lab --dataset all -o {{.name}} "+flags)), flags)
	}
	require.Equal(t, "FILES SIZE\n3 6 B\n", l.prints("ls lab --count"))
	require.Equal(t, `{"files":0,"bytes":0}`+"\n", l.prints("ls lab --count --where v=y --json"))
	require.Equal(t, "VALUE FILES SIZE\nnull 2 5 B\n\"7\" 1 1 B\n", l.prints("ls lab --group-by project"))
	l.expect("ls lab --where v=a --where v=b", cli.ExitFailure, "more than once")
	l.expect("ls lab --dataset none", cli.ExitNotFound, "none")
	for flags, cause := range map[string]string{
		"--where {v": "not valid JSON", "--where v": "KEY=VALUE", "--where v!=1": "which type", "--where v!=a*": "only with =", "--where v.in=a": "as JSON",
		"--where v>.5": "as in JSON", "--count --limit 1": "cannot be combined", "--dataset all --totals": "--count", "--group-by=": "cannot be empty",
	} {
		l.fails(exitUsage, cause, "ls lab "+flags)
	}
}

func TestLsRefusesDoubtfulConditionsAndExplainsEmptyLists(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("add data lab:all")
	l.prints("did meta lab:a Sample=S1 released=2025-05-05T00:00:00Z year=2005 version=10 sort=bytes")
	for condition, warning := range map[string]string{
		"sample=S1": `did you mean "Sample"?`, "released=2025-05-05": "compares text", "year>=2005-01-01": `skips values such as "2005"`,
	} {
		for _, flags := range []string{"", " --count", " --group-by year", " --dataset all"} {
			l.expect("ls lab --where "+condition+flags, 0, warning)
		}
	}
	for condition, cause := range map[string]string{"version<9": `'{"version.lt": 9}' compares numbers`, "released>01/03/2026": "YYYY-MM-DD"} {
		for _, command := range []string{"ls lab", "ls lab --count", "did list lab", "get lab copy"} {
			l.fails(exitUsage, cause, command+" --where "+condition)
		}
	}
	require.Equal(t, "a\n", l.prints(`ls lab -o {{.name}} --where released>"01/03/2026"`))
	require.Equal(t, "a\n", l.prints(`did list lab -o {{.name}} --where released>"01/03/2026"`))
	for _, condition := range []string{
		"Sample=S2", "Sample.ilike=x", "name=b", "bytes>9", "year>2010", `{"version.lt":9}`, `version<"0"`, `{"Sample":"a=b"}`,
		"released>2025-05-05T00:00", "released=2025-05-06T00:00:00Z",
	} {
		code, out, said := l.run("ls lab -o {{.name}} --where " + condition)
		require.Zero(t, code, said)
		require.Empty(t, out+said, condition)
	}
	l.expect("did list lab --where year>=2005-01-01", 0, `skips values such as "2005"`)
	require.Equal(t, "a\n", l.prints("did list lab -o {{.name}} --where sort=bytes"))
	require.Empty(t, l.prints("did list lab -o {{.name}} --where sort=-bytes"))
}
