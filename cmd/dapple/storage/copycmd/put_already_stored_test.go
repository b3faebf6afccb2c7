package copycmd

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func TestPutRestoresFilesThatTheStorageHasLost(t *testing.T) {
	l := newLab(t)
	all := tree{"kept": "kept", "sub/gone #1": "gone", "edited": "edited"}
	server, source := l.addDAV("WEB"), all.write(t, t.TempDir())
	l.dapple(0, "put", source, "lab:all")
	require.NoError(t, os.RemoveAll(server.disk+"/lab/sub"))
	all["edited"] = "edit"
	tree{"edited": "edit"}.write(t, server.disk+"/lab")

	out := l.dapple(cli.ExitConflict, "put", source, "lab:all")
	require.Contains(t, out, "uploaded 1 file (4 B) to WEB, 1 already there, 1 failed")
	require.Contains(t, out, "lab:edited: its copy at WEB has 4 bytes instead of 6")
	all.requireOnDisk(t, server.disk+"/lab")
}

func TestPutRestoresFilesThatACataloguedFolderHasLost(t *testing.T) {
	l := newLab(t)
	all := tree{"kept": "kept", "gone": "gone"}
	server, source, folder := l.addDAV("WEB"), all.write(t, t.TempDir()), all.write(t, t.TempDir())
	l.dapple(0, "add", folder, "lab:all", "--rse", "PLACE", "--prefix", "run")
	require.NoError(t, os.Remove(folder+"/gone"))

	require.Contains(t, l.dapple(0, "put", source, "lab:all", "--prefix", "run"), "uploaded 1 file (4 B) to WEB, 1 already there")
	tree{"run/gone": "gone"}.requireOnDisk(t, server.disk+"/lab")
	l.dapple(0, "put", source, "lab:all", "--prefix", "run", "--rse", "PLACE")
	all.requireOnDisk(t, folder)
}

// endanger returns the folder with the files that it has registered at an RSE, and that movers may delete now or later.
func (l *lab) endanger(rse string) string {
	l.t.Helper()
	ctx, all := l.t.Context(), tree{"marked": "1", "brief": "2", "foreign": "3"}
	l.stock(rse, l.addDAV(rse).disk, "lab", all)
	l.mark(rse, "marked")
	_, err := l.AddRules(ctx, []client.DIDName{named("brief")}, client.NewRule{Copies: 1, RSEExpression: rse, Lifetime: time.Hour})
	require.NoError(l.t, err)
	l.dapple(0, "put", tree{"foreign": "3"}.write(l.t, l.t.TempDir()), "lab:old", "--rse", rse)
	l.stock("OTHER", l.addDAV("OTHER").disk, "lab", tree{"a": "", "b": "", "c": "", "d": ""})
	return all.write(l.t, l.t.TempDir())
}

func (l *lab) mark(rse, name string) {
	l.t.Helper()
	body := map[string]any{"replicas": []map[string]string{{"scope": "lab", "name": name, "rse": rse}}}
	require.NoError(l.t, l.Call(l.t.Context(), "POST", []string{"replicas", "tombstone"}, body, nil))
}

func TestPutKeepsKnownFiles(t *testing.T) {
	l := newLab(t)
	source := l.endanger("WEB")
	require.NoError(t, l.DeleteAccountLimit(t.Context(), "root", "WEB"))
	require.Contains(t, l.dapple(cli.ExitFailure, "put", source, "lab:all", "--rse", "WEB"), "0 already there, 3 failed")
	require.NoError(t, l.SetAccountLimit(t.Context(), "root", "WEB", -1))
	for range 2 {
		require.Contains(t, l.dapple(0, "put", source, "lab:all", "--rse", "WEB"), "3 already there")
		require.Equal(t, []string{"lab:marked at WEB"}, l.rulesKeeping(named("marked")))
		require.Equal(t, []string{"lab:brief at (WEB)"}, l.rulesKeeping(named("brief")))
		require.ElementsMatch(t, []string{"lab:foreign at WEB", "lab:old at WEB"}, l.rulesKeeping(named("foreign")))
	}
	require.Contains(t, l.dapple(0, "put", source, "lab:all"), "to OTHER, 3 already there")

	require.NoError(t, l.SetMetadata(t.Context(), named("brief"), map[string]any{"lifetime": 3600}))
	require.Contains(t, l.dapple(cli.ExitFailure, "put", source, "lab:all"), "lifetime=null")
	require.NoError(t, l.SetMetadata(t.Context(), named("brief"), map[string]any{"lifetime": nil}))
	l.dapple(0, "put", source, "lab:all")
}

func TestPutDoesNotRelyOnKnownFilesThatMayBeDeleted(t *testing.T) {
	l := newLab(t)
	require.Contains(t, l.dapple(0, "put", l.endanger("WEB"), "lab:all"), "uploaded 3 files (3 B) to OTHER")
}

func TestPutReadsKnownFilesThatAreSuspicious(t *testing.T) {
	l := newLab(t)
	server, source := l.addDAV("WEB"), tree{"right": "1", "rotten": "2"}.write(t, t.TempDir())
	l.dapple(0, "put", source, "lab:all")
	tree{"lab/rotten": "X"}.write(t, server.disk)
	_, err := l.DeclareSuspiciousAt(t.Context(), "WEB", []client.DIDName{named("right"), named("rotten")}, "odd")
	require.NoError(t, err)
	require.Contains(t, l.dapple(cli.ExitConflict, "put", source, "lab:all"), "1 already there, 1 failed")
}

func TestAddKeepsKnownFiles(t *testing.T) {
	l := newLab(t)
	folder := tree{"marked": "1", "plain": "2"}.write(t, t.TempDir())
	l.dapple(0, "add", folder, "lab:old", "--rse", "PLACE")
	require.NoError(t, l.Call(t.Context(), "PUT", []string{"rses", "PLACE"}, map[string]bool{"availability_delete": true}, nil))
	l.mark("PLACE", "marked")
	l.dapple(0, "add", folder, "lab:all")
	require.Equal(t, []string{"lab:marked at PLACE"}, l.rulesKeeping(named("marked")))
	require.Empty(t, l.rulesKeeping(named("plain")))

	require.NoError(t, l.UpdateStates(t.Context(), "PLACE", []client.NewState{{Scope: "lab", Name: "plain", State: "B"}}))
	require.Contains(t, l.dapple(cli.ExitFailure, "add", folder, "lab:third"), "about to be deleted")
}

func TestAddSaysThatKnownFilesGetNoPrefix(t *testing.T) {
	l := newLab(t)
	folder := tree{"a": "1"}.write(t, t.TempDir())
	for range 2 {
		require.NotContains(t, l.dapple(0, "add", folder, "lab:all", "--prefix", "one"), "no effect")
	}
	require.Contains(t, l.dapple(0, "add", folder, "lab:more", "--prefix", "two"), "--prefix has no effect on 1 file")
}
