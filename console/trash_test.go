package console_test

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

func TestTrash(t *testing.T) {
	base, root := newCatalogue(t)
	ctx, folder, on := t.Context(), t.TempDir(), client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(t, root.AddProtocol(ctx, "DISK", client.Protocol{
		Scheme: "file", Hostname: "localhost", Prefix: folder, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
	}))
	require.NoError(t, root.SetRSEAttribute(ctx, "DISK", "lfn2pfn_algorithm", "identity"))
	require.NoError(t, os.Mkdir(filepath.Join(folder, "s"), 0o755))
	for _, name := range []string{"one", "two"} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, "s", name), []byte(name), 0o644))
		require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "s", Name: name, Bytes: 3}}))
		body := map[string]any{"replicas": []map[string]string{{"scope": "s", "name": name, "rse": "DISK"}}}
		require.NoError(t, root.Call(ctx, http.MethodPost, []string{"replicas", "tombstone"}, body, nil))
	}
	move := func() {
		m, err := mover.New(mover.Config{Client: root, Copy: true, Delete: true, Once: true, Parallel: 1, Folders: []string{folder}})
		require.NoError(t, err)
		require.NoError(t, m.Run(ctx))
	}
	v := newVisitor(t, base)
	_, page, _ := v.logIn("/ui/trash")
	require.Contains(t, page, "The trash has no files")
	move()

	_, page, _ = v.get("/ui/rses/DISK")
	require.Contains(t, page, "2 files; keeps files for 7 days")
	_, page, _ = v.get("/ui/trash?rse=DISK")
	require.Contains(t, page, "Restore these 2")
	status, page, _ := v.get("/ui/trash?rse=NONE")
	require.Equal(t, http.StatusBadRequest, status)
	require.Contains(t, page, `aria-invalid="true"`)
	_, page, _ = v.get("/ui/trash?file=s:one")
	require.Contains(t, page, "root set a tombstone")
	require.NotContains(t, page, "s:two")

	status, page, _ = v.post(linkTo(t, page, "Restore"), url.Values{"back": {"/ui/trash"}})
	require.Equal(t, http.StatusOK, status)
	require.Contains(t, page, "The restore waits for a mover")
	require.Contains(t, page, ">Restoring<")
	move()
	require.FileExists(t, filepath.Join(folder, "s", "one"))
	require.NoFileExists(t, filepath.Join(folder, "s", "two"))
	status, _, _ = v.post("/ui/actions/restore-trash?entries=x", url.Values{})
	require.Equal(t, http.StatusBadRequest, status)

	require.NoError(t, root.SetRSEAttribute(ctx, "DISK", client.AttributeKeepLastCopies, true))
	require.NoError(t, root.SetRSEAttribute(ctx, "DISK", "trash_days", "0"))
	body := map[string]any{"replicas": []map[string]string{{"scope": "s", "name": "one", "rse": "DISK"}}}
	require.NoError(t, root.Call(ctx, http.MethodPost, []string{"replicas", "tombstone"}, body, nil))
	move()
	_, page, _ = v.get("/ui/trash")
	require.Contains(t, page, "DISK keeps 1 expired file (3 B) as last copies")
	require.Contains(t, page, `"Expires">never<`)
	require.NotContains(t, page, "Last error")
	require.Contains(t, page, "May be the last copy")
	_, page, _ = v.get("/ui/rses/DISK")
	require.Contains(t, page, "1 file; kept until you empty the trash")

	const password = "a long enough password"
	v.post("/ui/actions/add-account", url.Values{"type": {"CONFINED"}, "name": {"team"}})
	require.NoError(t, root.AddIdentity(ctx, "team", client.Identity{Identity: "team", Type: "USERPASS"}, password))
	require.NoError(t, root.AddScope(ctx, "team", "team"))
	require.NoError(t, os.Mkdir(filepath.Join(folder, "team"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "team", "own"), []byte("own"), 0o644))
	require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "team", Name: "own", Bytes: 3}}))
	body = map[string]any{"replicas": []map[string]string{{"scope": "team", "name": "own", "rse": "DISK"}}}
	require.NoError(t, root.Call(ctx, http.MethodPost, []string{"replicas", "tombstone"}, body, nil))
	move()
	team := newVisitor(t, base)
	team.post("/ui/login", url.Values{"user": {"team"}, "password": {password}})
	_, page, _ = team.get("/ui/trash")
	require.Contains(t, page, "team:own")
	require.Contains(t, page, `"Expires">never<`, "a confined account")
}

func TestPagesShowWhenReplicasWereVerified(t *testing.T) {
	base, root := newCatalogue(t)
	ctx := t.Context()
	require.NoError(t, root.SetRSEAttribute(ctx, "DISK", "lfn2pfn_algorithm", "identity")) // people do not edit hashed paths
	require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{
		{Scope: "s", Name: "read", Bytes: 1, Adler32: "00000001"}, {Scope: "s", Name: "edited", Bytes: 1, Adler32: "00000001"}, {Scope: "s", Name: "bare", Bytes: 1},
	}))
	set := map[string]any{"type": "DATASET", "dids": []client.DIDName{{Scope: "s", Name: "read"}, {Scope: "s", Name: "edited"}, {Scope: "s", Name: "bare"}}}
	require.NoError(t, root.Call(ctx, http.MethodPost, []string{"dids", "s", "set"}, set, nil))
	_, err := root.ReportVerified(ctx, "DISK", []client.VerifiedReplica{{Scope: "s", Name: "read", Bytes: 1, Adler32: "00000001"}})
	require.NoError(t, err)
	_, err = root.ReportChanged(ctx, client.ModifiedReplica{
		DamagedReplica: client.DamagedReplica{RSE: "DISK", Scope: "s", Name: "edited", Reason: "it has grown"},
		Modified:       time.Now().Add(time.Hour), Clock: time.Now(),
	})
	require.NoError(t, err)
	useRules(t, root)
	v := newVisitor(t, base)
	v.logIn("/ui/")
	for path, texts := range map[string][]string{
		"rses/DISK":     {"Last verified</dt><dd><time", "1 of 3 files", "1 changed", "1 without a checksum"},
		"dids/s/set":    {`"Last verified"><time`, "1 of 3 files are verified", "1 changed", "1 without a checksum"},
		"dids/s/read":   {`"Last verified"><time`},
		"dids/s/edited": {">never<", "modified after its registration"},
		"dids/s/bare":   {"It gets one at its first copy"},
	} {
		_, page, _ := v.get("/ui/" + path)
		for _, text := range texts {
			require.Contains(t, page, text, path)
		}
	}
}

func TestFormWithTooManyEntriesGetsASmallPage(t *testing.T) {
	base, _ := newCatalogue(t)
	v := newVisitor(t, base)
	v.logIn("/ui/trash")
	for entries, message := range map[int]string{50_000: "more than 1000 items", 200_000: "send it in parts"} {
		status, page, _ := v.post("/ui/actions/restore-trash", url.Values{"entries": {strings.Repeat("1 ", entries)}})
		require.Equal(t, http.StatusRequestEntityTooLarge, status)
		require.Contains(t, page, message)
		require.Less(t, len(page), 20_000)
	}
}

func TestPagesEscapeCharactersThatTurnText(t *testing.T) {
	base, root := newCatalogue(t)
	body := map[string]any{"value": "a\u202eb"}
	require.NoError(t, root.Call(t.Context(), http.MethodPost, []string{"rses", "TURNED"}, map[string]any{}, nil))
	require.NoError(t, root.Call(t.Context(), http.MethodPost, []string{"rses", "TURNED", "attr", "note"}, body, nil))
	v := newVisitor(t, base)
	_, page, _ := v.logIn("/ui/rses/TURNED")
	require.Contains(t, page, `a\u202eb`)
	require.False(t, strings.Contains(page, "\u202e"))
	_, page, _ = v.get("/ui/trash?file=" + url.QueryEscape("s:a\u202eb"))
	require.Contains(t, page, "value=\"s:a\u202eb\"", "a form must send the real name again")
}
