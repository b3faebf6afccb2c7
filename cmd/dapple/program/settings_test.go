package program

import (
	"bytes"
	"context"
	"crypto/tls"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// foreignFlags stand in the documentation and belong to other programs or to every command.
var foreignFlags = []string{
	"profile", "cacert", "try", "workloads", "latency", "closed", "rse", "rses", "bytes", "copies", "did", "boost-rule", "now", "help", "run-once", "register-after-upload", "human", "parts", "watch", "tabs", "burst", "binary",
	"memory", "first", "probe", "no-probe", "closed", "connections", "followers", "gzip", "changes", "pace", "tag", "hash", "reads", "no-block", "build", "work", "beside",
	"steady", "replicas", "trials", "faults", "timeouts", "certificates", "round-trip", "data-urlencode", "from-env-file", "prune", "alone",
	"each", "disturbances", "cluster", "stalls", "stall-trials", "list", "repeat", "longest-lookup", "no-floors", "ascending", "loads",
	// of docker and systemctl
	"attach", "cap-drop", "detach", "env", "init", "mount", "publish", "rm", "signal", "stop-timeout", "tmpfs", "ulimit", "volume",
}

// testVariables are read by tests alone.
var testVariables = []string{"DAPPLE_SERVERS", "DAPPLE_SYSTEMD", "DAPPLE_MUTATIONS", "DAPPLE_ROUNDS", "DAPPLE_CONFORMANCE_URLS", "DAPPLE_LONG"}

// documentation returns the manual, the README and the pages about tests and measurements, by their paths from the root.
func documentation(t *testing.T) map[string]string {
	t.Helper()
	root := os.DirFS(testrun.InRepository("."))
	names := []string{"README.md", "test/README.md", "test/MEASUREMENTS.md"}
	require.NoError(t, fs.WalkDir(root, "docs", func(name string, _ fs.DirEntry, err error) error {
		if name == "docs/releases" { // their pages name spellings of earlier versions
			return fs.SkipDir
		}
		if strings.HasSuffix(name, ".md") {
			names = append(names, name)
		}
		return err
	}))
	pages := map[string]string{}
	for _, name := range names {
		b, err := fs.ReadFile(root, name)
		require.NoError(t, err)
		pages[name] = string(b)
	}
	return pages
}

func model(t *testing.T) *kong.Node {
	t.Helper()
	parser, err := newParser(&commandLine{})
	require.NoError(t, err)
	return parser.Model.Node
}

// flagsOf returns the flags of a command by name.
func flagsOf(t *testing.T, command string) map[string]*kong.Flag {
	t.Helper()
	commands := model(t).Children
	return flagsIn(commands[slices.IndexFunc(commands, func(n *kong.Node) bool { return n.Name == command })])
}

func flagsIn(command *kong.Node) map[string]*kong.Flag {
	flags := map[string]*kong.Flag{}
	for _, below := range command.Children {
		maps.Copy(flags, flagsIn(below))
	}
	for _, flag := range command.Flags {
		flags[flag.Name] = flag
	}
	return flags
}

var (
	flagName = regexp.MustCompile(`--([a-z][a-z0-9-]+)`)
	varName  = regexp.MustCompile(`\bDAPPLE_[A-Z][A-Z0-9_]*[A-Z0-9]\b`)
)

// Every flag of every command is named in the documentation, and every flag and variable that the
// documentation names exists.
func TestDocumentedFlagsExist(t *testing.T) {
	pages := documentation(t)
	var all strings.Builder
	flags := map[string]bool{}
	variableNames := listVariables(model(t))
	for _, node := range model(t).Children {
		for name, flag := range flagsIn(node) {
			flags[name] = true
			if len(flag.Tag.Envs) > 0 { // what one command is about comes only from its flags
				require.Equal(t, []string{variablePrefix + strings.ToUpper(strings.ReplaceAll(name, "-", "_"))}, flag.Tag.Envs)
			}
		}
	}
	for name, page := range pages {
		all.WriteString(page)
		for _, flag := range flagName.FindAllStringSubmatch(page, -1) {
			assert.True(t, flags[flag[1]] || flags[strings.TrimPrefix(flag[1], "no-")] || slices.Contains(foreignFlags, flag[1]), "%s names --%s, which no command has", name, flag[1])
		}
		for _, variable := range varName.FindAllString(page, -1) {
			known := slices.Contains(variableNames, variable) || slices.Contains(testVariables, variable) || serviceVariable.MatchString(variable) ||
				variable == "DAPPLE_PORT" || variable == dryRunVariable || strings.HasPrefix(variable, "DAPPLE_SERVICE")
			assert.True(t, known, "%s names %s, which no command reads", name, variable)
		}
	}
	var missing []string
	for name := range flags {
		if !strings.Contains(all.String(), "`--"+name) {
			missing = append(missing, name)
		}
	}
	require.Empty(t, missing, "no page has these flags")
}

// A server must not start without TLS because a setting of TLS has one of these names.
func TestRefusedSpellingsStopTheStart(t *testing.T) {
	// The context has ended, so a server that starts stops at once, with another exit code or message.
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	folder := filepath.Join(t.TempDir(), "data")
	serve := []string{"serve", "--node-id", "a", "--data-dir", folder, "--http-addr", "127.0.0.1:0", "--cluster-addr", "127.0.0.1:0"}
	check := append(slices.Clone(serve), "--check")
	stops := func(t *testing.T, message string, command []string, more ...string) {
		t.Helper()
		var out bytes.Buffer
		require.Equal(t, exitUsage, run(ended, slices.Concat(command, more), &out, &out), out.String())
		require.Contains(t, out.String(), message)
		require.NoDirExists(t, folder)
	}
	for _, tt := range []struct{ flag, rightFlag, variable, rightVariable string }{
		{"httptls-cert", "http-tls-cert", "DAPPLE_HTTPTLS_CERT", "DAPPLE_HTTP_TLS_CERT"},
		{"httptls-key", "http-tls-key", "DAPPLE_HTTPTLS_KEY", "DAPPLE_HTTP_TLS_KEY"},
		{"cluster-tlsca", "cluster-tls-ca", "DAPPLE_CLUSTER_TLSCA", "DAPPLE_CLUSTER_TLS_CA"},
	} {
		t.Run(tt.flag, func(t *testing.T) {
			for _, command := range [][]string{serve, check} {
				stops(t, "unknown flag --"+tt.flag, command, "--"+tt.flag, "file")
				stops(t, "unknown flag --"+tt.flag, command, "--"+tt.flag+"=file")
				stops(t, `did you mean "`+tt.rightFlag, command, "--config", writeFile(t, tt.flag+": file\n"))
			}
			t.Setenv(tt.variable, "file")
			for _, command := range [][]string{serve, check, {"dev"}, {"shadow"}} {
				stops(t, "rename it to "+tt.rightVariable, command)
			}
		})
	}
}

func TestVariablesOfKubernetesAreLetThrough(t *testing.T) {
	m := model(t)
	for _, entry := range []string{
		"DAPPLE_SERVICE_HOST=10.0.0.1", "DAPPLE_SERVICE_PORT=8080", "DAPPLE_SERVICE_PORT_HTTP=8080", "DAPPLE_PORT=tcp://10.0.0.1:8080",
		"DAPPLE_PORT_8080_TCP=tcp://10.0.0.1:8080", "DAPPLE_PORT_8080_TCP_PROTO=tcp", "DAPPLE_PORT_8080_TCP_PORT=8080",
		"DAPPLE_PORT_8080_TCP_ADDR=10.0.0.1", "DAPPLE_CLUSTER_SERVICE_HOST=10.0.0.1", "DAPPLE_CLUSTER_PORT=tcp://10.0.0.1:7080",
		"DAPPLE_NODE_ID=a", "HOME=/", "DAPPLES=1",
	} {
		require.Empty(t, unknownVariables(m, []string{entry}), entry)
	}
	for _, entry := range []string{"DAPPLE_PORT=8080", "DAPPLE_SERVICE=x", "DAPPLE_PORT_8080=x", "DAPPLE_CLUSTER_PORT=7080", "DAPPLE_=x"} {
		require.NotEmpty(t, unknownVariables(m, []string{entry}), entry)
	}
}

func TestUnknownKeyNamesTheNearest(t *testing.T) {
	_, err := parseServe(t, "--node-id", "a", "--data-dir", "/d", "--config", writeFile(t, "http-tls-crt: a\n"))
	require.ErrorContains(t, err, `unknown setting "http-tls-crt"; did you mean "http-tls-cert"?`)
}

// A node with TLS settings in its environment serves only HTTPS, and uses TLS between nodes.
func TestTLSFromTheEnvironment(t *testing.T) {
	testrun.Slow(t)
	files := testcert.Loopback(t)
	address, password := testcluster.FreeAddress(t), filepath.Join(t.TempDir(), "password")
	require.NoError(t, os.WriteFile(password, []byte("secret\n"), 0o600))
	for name, value := range map[string]string{
		"DAPPLE_NODE_ID": "a", "DAPPLE_DATA_DIR": t.TempDir(), "DAPPLE_HTTP_ADDR": address, "DAPPLE_CLUSTER_ADDR": "127.0.0.1:0",
		"DAPPLE_CLUSTER_ADVERTISE": "127.0.0.1:1", "DAPPLE_ROOT_USER": "admin", "DAPPLE_ROOT_PASSWORD_FILE": password,
		"DAPPLE_HTTP_TLS_CERT": files.Cert, "DAPPLE_HTTP_TLS_KEY": files.Key, "DAPPLE_HTTP_CLIENT_CA": files.CA,
		"DAPPLE_CLUSTER_TLS_CERT": files.Cert, "DAPPLE_CLUSTER_TLS_KEY": files.Key, "DAPPLE_CLUSTER_TLS_CA": files.CA, "DAPPLE_LOG_LEVEL": "error",
	} {
		t.Setenv(name, value)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var out bytes.Buffer
	ended := make(chan int, 1)
	go func() { ended <- run(ctx, []string{"serve"}, &out, &out) }()
	client := http.Client{Timeout: 3 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: files.Pool(t)}, DisableKeepAlives: true}}
	get := func(scheme string) int {
		response, err := client.Get(scheme + "://" + address + "/readyz")
		if err != nil {
			return 0
		}
		defer response.Body.Close()
		return response.StatusCode
	}
	require.Eventually(t, func() bool { return get("https") == http.StatusOK }, 30*time.Second, 50*time.Millisecond, "no HTTPS")
	require.Equal(t, http.StatusBadRequest, get("http"), "a plain HTTP request gets a hint that this is HTTPS")
	cancel()
	require.Zero(t, <-ended, out.String())
	require.Empty(t, out.String())
}
