package system

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// A shell runs the command that `dapple cluster join` prints. The new node has the first one's audit log and format.
func TestNewMemberBehavesLikeTheOthers(t *testing.T) {
	t.Parallel()
	audit, keys := filepath.Join(t.TempDir(), "audit"), filepath.Join(t.TempDir(), "store keys")
	require.NoError(t, os.WriteFile(keys, []byte("{}"), 0o600))
	c := newCluster(t, 2, "--audit-log", audit, "--store-keys", keys, "--log-format", "json", "--no-console", "--cluster-insecure=false")
	first, added := c.nodes[0], c.nodes[1]
	first.join = []string{first.cluster}
	first.start()
	c.waitReady(first)

	binary, err := buildBinary()
	require.NoError(t, err)
	join := exec.CommandContext(t.Context(), binary, "cluster", "join", "--url", first.url(), "--user", rootUser)
	join.Env = environ.Dapple("DAPPLE_PASSWORD="+rootPassword, "XDG_CONFIG_HOME="+t.TempDir())
	out, err := join.Output()
	require.NoError(t, err)
	script, notes, found := strings.Cut(string(out), "\n\nNAME is")
	require.True(t, found, "%s", out)
	require.Contains(t, notes, "--cluster-advertise and --http-advertise")
	require.Contains(t, notes, keys)

	script = regexp.MustCompile(`(?s)export .*`).FindString(script)
	script = strings.NewReplacer("dapple serve", "exec "+binary+" serve", "id NAME", "id n2", "DATA_DIR", added.dir).Replace(script)
	serve := exec.Command("sh", "-c", script+" --min-free-disk 0 --http-addr "+added.http+" --cluster-addr "+added.cluster)
	serve.Env = environ.Dapple()
	running, err := testnode.Start(serve, added.dir+".log")
	require.NoError(t, err)
	defer running.Stop(syscall.SIGKILL)
	c.waitReady(added)

	require.NoError(t, added.asRoot().AddScope(t.Context(), "root", "at_n2"))
	require.Contains(t, fileText(audit)(), "at_n2")
	require.Contains(t, fileText(added.dir+".log")(), `"msg":"the node starts"`)
}

func TestJoinPrintsNoSecretOfAURL(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, "--oidc-issuer", "https://ann:hidden@127.0.0.1:1/realm=dapple", "--otlp-endpoint", "http://ann:hidden@127.0.0.1:1", "--otlp-ratio", "0")
	c.nodes[0].start()
	c.waitReady(c.nodes[0])

	binary, err := buildBinary()
	require.NoError(t, err)
	for _, format := range []string{"--json=false", "--json"} {
		join := exec.CommandContext(t.Context(), binary, "cluster", "join", "--url", c.nodes[0].url(), "--user", rootUser, format)
		join.Env = environ.Dapple("DAPPLE_PASSWORD="+rootPassword, "XDG_CONFIG_HOME="+t.TempDir())
		out, err := join.CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.NotContains(t, string(out), "hidden")
		require.Contains(t, string(out), "--oidc-issuer=https://127.0.0.1:1/realm=dapple")
	}
}

func TestNodeSaysThatJoinLacksItsAddress(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	listed, misspelt := c.nodes[0], c.nodes[1]
	misspelt.listen, misspelt.cluster = misspelt.cluster, strings.Replace(misspelt.cluster, "127.0.0.1", "localhost", 1)
	listed.start()
	misspelt.start()

	awaitText(t, fileText(misspelt.dir+".log"), "this node's address is not in --join")
	require.Regexp(t, "--cluster-advertise.*--bootstrap-expect.*"+misspelt.cluster, fileText(misspelt.dir+".log")())
	awaitText(t, fileText(listed.dir+".log"), "nodes are there")
	require.NotContains(t, fileText(listed.dir+".log")(), "is not in --join")
}
