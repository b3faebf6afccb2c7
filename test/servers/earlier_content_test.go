//go:build linux

package servers

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
)

// versions has the non-deterministic RSE OUT, at which root replaces files. Each file is in a dataset of its own.
type versions struct {
	*catalogue
	moments
	server      *testservers.Server
	store, conf string
}

func TestEarlierContent(t *testing.T) {
	withServers(t)
	for _, kind := range []string{"folder", "nginx", "Swift"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			v := startVersions(t, kind)
			t.Run("is not dark", v.isNotDark)
			t.Run("leaves the quarantine", v.leavesQuarantine)
			t.Run("is not restored by name", v.isNotRestoredByName)
			t.Run("does not lend its metadata", v.lendsNoMetadata)
			t.Run("is missing for a rollback", v.isMissingForRollback)
			t.Run("expires despite a fast clock", v.expiresDespiteFastClock)
		})
	}
}

func startVersions(t *testing.T, kind string) *versions {
	t.Helper()
	v := &versions{catalogue: startCatalogue(t), conf: t.TempDir()}
	if kind == "folder" {
		v.server = testservers.Folder(t)
		v.store, v.home = v.server.URL, v.server.Disks[0]
	} else {
		v.server = kinds[kind](site, t)
		v.store = v.proxy(t, v.server.URL)
	}
	require.NoError(t, v.AddRSE(t.Context(), "OUT", client.RSESettings{Deterministic: new(false)}))
	require.NoError(t, v.SetAccountLimit(t.Context(), "root", "OUT", -1))
	v.addProtocol(t, "OUT", v.store)
	require.NoError(t, os.Mkdir(v.conf+"/dapple", 0o700))
	require.NoError(t, os.WriteFile(v.conf+"/dapple/folders", []byte(v.url+"\t"+v.home+"\n"), 0o600)) // as dapple rse add does
	return v
}

// run runs a command, and returns its exit code and all that it prints.
func (v *versions) run(t *testing.T, words string) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	args := append(strings.Fields(words), "--url", v.url, "--user", testnode.User)
	if args[0] != "did" && args[0] != "replica" {
		args = append(args, "--storage-ca", site.Authorities)
	}
	command := exec.CommandContext(ctx, os.Getenv(programVariable), args...)
	command.Dir, command.Env = v.conf, environ.Dapple("DAPPLE_PASSWORD="+testnode.Password, "XDG_CONFIG_HOME="+v.conf, "XDG_CACHE_HOME="+v.conf)
	out, _ := command.CombinedOutput() // the exit code tells
	return command.ProcessState.ExitCode(), string(out)
}

func (v *versions) succeed(t *testing.T, words string) string {
	t.Helper()
	code, out := v.run(t, words)
	require.Zero(t, code, "%s: %s", words, out)
	return out
}

// write gives a file each content in turn. The metadata key "write" counts these writes from 0.
func (v *versions) write(t *testing.T, name string, contents ...string) {
	t.Helper()
	source := filepath.Join(t.TempDir(), name)
	for i, content := range contents {
		if slices.Contains(contents[:i], content) { // an equal copy from the same second could be a link to the earlier one
			time.Sleep(time.Second)
		}
		require.NoError(t, os.WriteFile(source, []byte(content), 0o644))
		v.succeed(t, fmt.Sprintf("put %s lab:%s-set --name %[2]s/f --replace --rse OUT --meta write=%d", source, name, i))
	}
}

// stored returns the content of each stored version of a file by its path, also in the trash folder.
func (v *versions) stored(t *testing.T, name string) map[string]string {
	t.Helper()
	found := map[string]string{}
	for path, files := range v.server.Paths(t) {
		if strings.Contains(path, "/"+name+"/") {
			content, err := os.ReadFile(files[0])
			require.NoError(t, err)
			found[path] = string(content)
		}
	}
	return found
}

func (v *versions) pathOf(t *testing.T, name, content string) string {
	t.Helper()
	for path, there := range v.stored(t, name) {
		if there == content {
			return path
		}
	}
	require.FailNow(t, "no stored file has the content", content)
	return ""
}

// present returns what the disk has at the path of a file's available replica, or "".
func (v *versions) present(t *testing.T, name string) string {
	t.Helper()
	for f, err := range v.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "lab", Name: name + "/f"}}}) {
		if errors.Is(err, client.ErrNotFound) {
			break
		}
		require.NoError(t, err)
		for path, content := range v.stored(t, name) {
			if f.States["OUT"] == "AVAILABLE" && strings.HasSuffix(f.RSEs["OUT"][0], "/data/"+path) {
				return content
			}
		}
	}
	return ""
}

func (v *versions) requireWrite(t *testing.T, name string, number int) {
	t.Helper()
	meta, err := v.AllMetadata(t.Context(), client.DIDName{Scope: "lab", Name: name + "/f"})
	require.NoError(t, err)
	require.Equal(t, fmt.Sprint(number), fmt.Sprint(meta["write"]))
}

// deleteDataset deletes the dataset of a file, and waits until its rule has ended.
func (v *versions) deleteDataset(t *testing.T, name string) {
	t.Helper()
	v.succeed(t, "did delete --yes lab:"+name+"-set")
	require.Eventually(t, func() bool {
		rules, err := client.Collect(v.RulesKeeping(t.Context(), client.DIDName{Scope: "lab", Name: name + "/f"}))
		return err == nil && len(rules) == 0
	}, patience, 20*time.Millisecond)
}

func (v *versions) moveAll(t *testing.T, flags string) {
	t.Helper()
	v.succeed(t, "mover --once --greedy --rses OUT --folder "+v.home+" "+flags)
}

func (v *versions) isNotDark(t *testing.T) {
	v.write(t, "checked", "old", "new")
	storage := v.store
	if rest, object := strings.CutPrefix(v.store, "s3s://"); object {
		host, bucket, _ := strings.Cut(rest, "/")
		storage = "s3://" + bucket + " --s3-endpoint https://" + host
	}
	check := "check --rse OUT --min-age 0s --quarantine-dark --max-dark 9 --storage " + storage
	require.Contains(t, v.succeed(t, check), "1 files are in the trash")

	v.write(t, "forgotten", "dark")
	v.deleteDataset(t, "forgotten")
	v.succeed(t, "replica delete OUT lab:forgotten/f")
	code, out := v.run(t, check)
	for end := time.Now().Add(time.Minute); code == 0 && time.Now().Before(end); { // Swift rounds the time of a new file up
		code, out = v.run(t, check)
	}
	require.Equal(t, 21, code, out)
	dark, err := os.ReadFile(v.conf + "/OUT.dark")
	require.NoError(t, err)
	require.Equal(t, v.pathOf(t, "forgotten", "dark")+"\n", string(dark))
}

// An earlier check has quarantined the outdated copy, and the new content is lost.
func (v *versions) leavesQuarantine(t *testing.T) {
	v.write(t, "quarantined", "old", "new")
	old := v.pathOf(t, "quarantined", "old")
	require.NoError(t, os.Remove(v.server.Paths(t)[v.pathOf(t, "quarantined", "new")][0]))
	require.NoError(t, v.Quarantine(t.Context(), "OUT", []string{old}))
	for range 100 {
		v.moveAll(t, "--delete-quarantined 1s")
		left, err := client.Collect(v.ListQuarantined(t.Context(), "OUT", time.Time{}))
		if require.NoError(t, err); len(left) == 0 {
			require.Equal(t, map[string]string{old: "old"}, v.stored(t, "quarantined"))
			v.succeed(t, "trash restore --replace lab:quarantined/f")
			require.Equal(t, "old", v.present(t, "quarantined"))
			return
		}
		time.Sleep(200 * time.Millisecond)
	}
	t.Fatal("the file stays in quarantine")
}

func (v *versions) isNotRestoredByName(t *testing.T) {
	v.write(t, "gone", "old", "new")
	v.deleteDataset(t, "gone")
	v.succeed(t, "replica delete OUT lab:gone/f")
	said := v.succeed(t, "did restore lab:gone-set --allow-partial")
	code, out := v.run(t, "trash restore lab:gone/f")
	v.moveAll(t, "")
	require.Empty(t, v.present(t, "gone"))
	require.Contains(t, said, "the restore lacks 1 of the files")
	require.Equal(t, 8, code, out)

	entries, err := client.Collect(v.ListTrash(t.Context(), client.TrashQuery{Scope: "lab", Name: "gone/f"}))
	require.NoError(t, err)
	v.succeed(t, fmt.Sprint("trash restore ", entries[0].ID))
	v.moveAll(t, "")
	require.Equal(t, "old", v.present(t, "gone"))
}

func (v *versions) lendsNoMetadata(t *testing.T) {
	v.write(t, "again", "same", "other", "same")
	v.write(t, "alive", "old", "new")
	v.deleteDataset(t, "again")
	v.moveAll(t, "")
	require.Empty(t, v.present(t, "again"))
	code, out := v.run(t, "trash restore lab:a*")
	v.moveAll(t, "--parallel 1")
	require.Equal(t, []string{"same", "new"}, []string{v.present(t, "again"), v.present(t, "alive")})
	v.requireWrite(t, "again", 2)
	require.Zero(t, code, out)
}

func (v *versions) isMissingForRollback(t *testing.T) {
	v.write(t, "undone", "old", "new")
	require.NoError(t, os.Remove(v.server.Paths(t)[v.pathOf(t, "undone", "old")][0]))
	code, out := v.run(t, "trash restore --replace lab:undone/f")
	require.NotZero(t, code, out)
	v.moveAll(t, "")
	require.Equal(t, "new", v.present(t, "undone"), out)
	v.requireWrite(t, "undone", 1)
	require.Contains(t, v.succeed(t, "did files lab:undone-set"), "undone/f")
	v.succeed(t, "verify lab:undone-set")
}

// One earlier version is edited in place. Its time says nothing, but its checksum does.
func (v *versions) expiresDespiteFastClock(t *testing.T) {
	const lead = 20 * time.Minute
	require.NoError(t, v.SetRSEAttribute(t.Context(), "OUT", "trash_days", "0.0000000001"))
	v.write(t, "fast", "one", "two", "three", "four")
	want := []string{"four"}
	if !strings.HasPrefix(v.store, "s3") { // an object changes only as a whole, and Swift would refuse to serve this one
		v.server.Rot(t, v.pathOf(t, "fast", "two"))
		want = append(want, "uwo")
		for path := range v.stored(t, "fast") {
			require.NoError(t, os.Chtimes(v.server.Paths(t)[path][0], time.Time{}, time.Now().Add(lead)))
		}
	}
	v.ahead.Store(int64(lead))
	v.moveAll(t, "")
	require.ElementsMatch(t, want, slices.Collect(maps.Values(v.stored(t, "fast"))))
}
