package program

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The files in /deploy use settings that exist.
func TestDeploymentsUseKnownSettings(t *testing.T) {
	text, err := os.ReadFile(testrun.InRepository("deploy/kubernetes/dapple.yaml"))
	require.NoError(t, err)
	var environment []string
	for _, m := range regexp.MustCompile(`name: (DAPPLE_\w+)`).FindAllStringSubmatch(string(text), -1) {
		environment = append(environment, m[1]+"=x")
	}
	require.NotEmpty(t, environment)
	for _, file := range []string{"Dockerfile", "docker-compose.yml", "deploy/container/certificates.yml", "deploy/systemd/mover.env"} {
		text, err = os.ReadFile(testrun.InRepository(file))
		require.NoError(t, err)
		names := regexp.MustCompile(`DAPPLE_\w+`).FindAllString(string(text), -1)
		require.NotEmpty(t, names)
		for _, name := range names {
			environment = append(environment, name+"=x")
		}
	}
	var c commandLine
	parser, err := newParser(&c)
	require.NoError(t, err)
	require.Empty(t, unknownVariables(parser.Model.Node, environment))

	_, err = parser.Parse([]string{"serve", "--config", testrun.InRepository("deploy/systemd/dapple.yml")})
	require.NoError(t, err)
	require.Equal(t, "n1", c.Serve.NodeID)
}

// The test of the containers uses another base image, so it would not notice an outdated default.
func TestImageIsBuiltWithTheGoOfTheModule(t *testing.T) {
	module, err := os.ReadFile(testrun.InRepository("go.mod"))
	require.NoError(t, err)
	version := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindSubmatch(module)
	require.NotNil(t, version)
	for _, file := range []string{"Dockerfile", "docker-compose.yml"} {
		text, err := os.ReadFile(testrun.InRepository(file))
		require.NoError(t, err)
		require.Regexp(t, `GO_IMAGE(=|:-)golang:`+string(version[1])+`\b`, string(text), file)
	}
}

// An ordinary storage class has no shared volumes, and kubectl delete would remove a claim with the backups in it.
func TestManifestHasOnlyTheVolumesOfItsNodes(t *testing.T) {
	text, err := os.ReadFile(testrun.InRepository("deploy/kubernetes/dapple.yaml"))
	require.NoError(t, err)
	require.NotRegexp(t, `(?im)^[^#\n]*(PersistentVolumeClaim|ReadWriteMany)`, string(text))
}
