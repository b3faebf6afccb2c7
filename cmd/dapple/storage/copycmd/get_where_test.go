package copycmd

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestGetWhere(t *testing.T) {
	l, disk := newLab(t), t.TempDir()
	l.addRSE("DISK", "file://"+disk)
	all := tree{"a.csv": "a", "run/b.csv": "bb", "run/deep/C.txt": "ccc", "run2/d.csv": "dddd", "foreign": "eeeee"}
	pick := func(names string) tree {
		some := tree{}
		for name := range strings.FieldsSeq(names) {
			some[name] = all[name]
		}
		return some
	}
	require.NoError(t, l.AddPathScope(t.Context(), "root", "other"))
	l.stock("DISK", disk, "lab", pick("a.csv run/b.csv run/deep/C.txt run2/d.csv"))
	l.stock("DISK", disk, "other", pick("foreign"))
	require.NoError(t, l.SetMetadataOfMany(t.Context(), []client.DIDMetadata{
		{Scope: "lab", Name: "a.csv", Meta: map[string]any{"n": 7, "tags": []string{"raw", "x"}}},
		{Scope: "lab", Name: "run/deep/C.txt", Meta: map[string]any{"n": "7"}},
	}))
	get := func(code int, args string) (folder string) {
		folder = filepath.Join(t.TempDir(), "copy")
		dids, _, _ := strings.Cut(args, "--")
		l.dapple(code, slices.Concat(strings.Fields("get "+dids), []string{folder}, strings.Fields(args[len(dids):]))...)
		return folder
	}
	for args, want := range map[string]string{
		"lab --where n=7":                       "a.csv run/deep/C.txt",
		`lab: --where {"n":7,"bytes":1}`:        "a.csv",
		"lab --where tags.has=raw":              "a.csv",
		"lab --where bytes.in=[1,2]":            "a.csv run/b.csv",
		"lab --where n=7 --where bytes>1":       "run/deep/C.txt",
		"lab:run/ --where bytes>1":              "run/b.csv run/deep/C.txt",
		"lab:run --where name.ilike=*.CSV":      "run/b.csv run2/d.csv",
		"lab:all --where bytes>3":               "run2/d.csv foreign",
		"lab:run*.csv --where name=*d*":         "run2/d.csv",
		"lab:a.csv lab:all lab --where bytes=1": "a.csv",
	} {
		pick(want).requireOnDisk(t, get(0, args))
	}
	for args, code := range map[string]int{
		"lab --where n=8": cli.ExitNotFound, "lab:all lab:all/ --where n=7": cli.ExitNotFound, "typo --where n=7": cli.ExitNotFound,
		"lab": cli.ExitUsage, "lab --where=": cli.ExitUsage, "lab --where n": cli.ExitUsage, "./lab --where n=7": cli.ExitUsage,
	} {
		require.NoDirExists(t, get(code, args), args)
	}

	require.NoError(t, l.UpdateStates(t.Context(), "DISK", []client.NewState{{Scope: "lab", Name: "a.csv", State: "UNAVAILABLE"}}))
	get(cli.ExitFailure, "lab --where n=7 --ignore-lost") // the file is not lost
}
