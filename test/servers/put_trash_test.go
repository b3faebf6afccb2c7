//go:build linux

package servers

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
)

// A file grows and is replaced. Its outdated copy at a second RSE then looks like a partial upload of the new content.
func TestPutKeepsAnOutdatedCopy(t *testing.T) {
	withServers(t)
	for _, kind := range []string{"folder", "nginx", "Swift"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			p, ctx, source := startPipeline(t, "folder"), t.Context(), t.TempDir()
			folder := t.TempDir()
			second := &testservers.Server{URL: "file://localhost" + folder}
			if start := kinds[kind]; start != nil {
				second = start(site, t)
			}
			p.addRSE(t, "SECOND", second)
			require.NoError(t, p.SetAccountLimit(ctx, "app", "SECOND", 1<<40))
			require.NoError(t, p.SetRSEAttribute(ctx, "SECOND", "application_accounts", "app"))
			put := func(code int, name, content string, flags ...string) {
				t.Helper()
				require.NoError(t, os.WriteFile(filepath.Join(source, name), []byte(content), 0o644))
				command := exec.CommandContext(ctx, os.Getenv(programVariable), append([]string{
					"put", filepath.Join(source, name), "app:all", "--url", p.url, "--user", "app", "--stall", patience.String(),
					"--folder", p.folder, "--folder", folder, "--storage-ca", site.Authorities,
				}, flags...)...)
				command.Env = environ.Dapple("DAPPLE_PASSWORD="+p.keys["app"], "XDG_CONFIG_HOME="+t.TempDir(), "XDG_CACHE_HOME="+t.TempDir())
				said, _ := command.CombinedOutput()
				require.Equal(t, code, command.ProcessState.ExitCode(), "%s", said)
			}
			onDisk := func(name string) string {
				t.Helper()
				file := filepath.Join(folder, "app", name)
				if kind != "folder" {
					paths := second.Paths(t)["app/"+name]
					require.Len(t, paths, 1)
					file = paths[0]
				}
				content, err := os.ReadFile(file)
				require.NoError(t, err)
				return string(content)
			}

			put(0, "a log", "one", "--rse", "OUT", "--replace")
			put(0, "a log", "one", "--rse", "SECOND")
			put(0, "a log", "one two", "--rse", "OUT", "--replace")
			put(8, "a log", "one two", "--rse", "SECOND")
			require.Equal(t, "one", onDisk("a log"))
			if kind != "nginx" {
				return // only WebDAV servers keep a partial upload under its final name
			}
			require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(second.Paths(t)["app/a log"][0]), "a part"), []byte("one"), 0o644))
			require.NoError(t, p.AddReplicas(ctx, "SECOND", []client.NewFile{{Scope: "app", Name: "a part", Bytes: 7, MD5: md5Of("one two"), State: "C"}}))
			put(0, "a part", "one two", "--rse", "SECOND")
			require.Equal(t, "one two", onDisk("a part"))
		})
	}
}
