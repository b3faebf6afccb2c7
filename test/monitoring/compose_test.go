package monitoring

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// composeService is the part of a service in docker-compose.yml that decides what Prometheus scrapes.
type composeService struct {
	Environment      map[string]string
	Command, Volumes []string
}

// composeServices returns the services of docker-compose.yml, with the default of each variable.
func composeServices(t *testing.T) map[string]composeService {
	t.Helper()
	text, err := os.ReadFile("../../docker-compose.yml")
	require.NoError(t, err)
	text = regexp.MustCompile(`\$\{\w+:-([^}]*)\}`).ReplaceAll(text, []byte("$1"))

	var file struct{ Services map[string]composeService }
	require.NoError(t, yaml.Unmarshal(text, &file))
	return file.Services
}

// mountedConfiguration returns the file of the repository that Prometheus reads in its container.
func mountedConfiguration(t *testing.T, service composeService) string {
	t.Helper()
	inContainer := "/etc/prometheus/prometheus.yml" // the image's default
	for _, argument := range service.Command {
		if path, found := strings.CutPrefix(argument, "--config.file="); found {
			inContainer = path
		}
	}

	for _, volume := range service.Volumes {
		parts := strings.Split(volume, ":")
		if below, found := strings.CutPrefix(inContainer, parts[1]); found {
			return filepath.Join("../..", parts[0], below)
		}
	}

	require.FailNow(t, "no volume has "+inContainer)
	return ""
}

// startComposeNodes starts the three nodes with Compose's variables. Loopback addresses stand in for the containers' own,
// and the result replaces those in a text.
func startComposeNodes(t *testing.T, services map[string]composeService) *strings.Replacer {
	t.Helper()
	binary, err := testrun.Program(t.TempDir())
	require.NoError(t, err)

	names := []string{"node1", "node2", "node3"}
	var pairs []string
	for _, name := range names {
		pairs = append(pairs, name+":8080", testcluster.FreeAddress(t), name+":7080", testcluster.FreeAddress(t))
	}
	addresses := strings.NewReplacer(pairs...)

	nodes := map[string]*testnode.Process{}
	for _, name := range names {
		dir := t.TempDir()
		cmd := exec.Command(binary, "serve", "--data-dir", filepath.Join(dir, "data"),
			"--http-addr", addresses.Replace(name+":8080"), "--cluster-addr", addresses.Replace(name+":7080"))
		cmd.Env = environ.Dapple(environ.SmallReserve)
		for variable, value := range services[name].Environment {
			cmd.Env = append(cmd.Env, variable+"="+addresses.Replace(value))
		}

		node, err := testnode.Start(cmd, filepath.Join(dir, "log"))
		require.NoError(t, err)
		t.Cleanup(func() { _ = node.Stop(os.Kill) })
		nodes[name] = node
	}

	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for name, node := range nodes {
		require.NoError(t, node.AwaitReady(ctx, "http://"+addresses.Replace(name+":8080")))
	}
	return addresses
}

func TestComposeProfileScrapesItsNodes(t *testing.T) {
	testrun.Slow(t)
	if _, err := exec.LookPath("prometheus"); err != nil {
		t.Skip("prometheus is not here (Debian: prometheus)")
	}
	t.Parallel()
	services := composeServices(t)
	addresses := startComposeNodes(t, services)

	file := mountedConfiguration(t, services["prometheus"])
	mounted, err := os.ReadFile(file)
	require.NoError(t, err)
	rules, err := filepath.Abs(filepath.Join(filepath.Dir(file), "alerts.yml"))
	require.NoError(t, err)
	config := strings.ReplaceAll(addresses.Replace(string(mounted)), "alerts.yml", rules)
	p := prometheus{url: runPrometheus(t, config)}

	scraped := func() bool { return p.selects(t, `count(dapple_cluster_voters{job="dapple"} == 3) == 3`) }
	require.Eventually(t, scraped, patience, 100*time.Millisecond, "Prometheus does not scrape three nodes with %s", file)
}
