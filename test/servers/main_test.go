//go:build linux

package servers

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
)

const programVariable = "DAPPLE_SERVERS_PROGRAM"

var (
	site *testservers.Site
	// absent says why there is no site.
	absent = "set DAPPLE_SERVERS=1 to run the real servers"
)

func TestMain(m *testing.M) {
	testrun.AtOnce(10)
	code, err := run(m)
	if err != nil {
		fmt.Println(err)
		code = 1
	}
	os.Exit(code)
}

func run(m *testing.M) (code int, err error) {
	if os.Getenv("DAPPLE_SERVERS") == "" {
		return m.Run(), nil
	}
	dir, err := os.MkdirTemp("", "servers")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	if testservers.Isolated() {
		if site, err = testservers.NewSite(dir); err != nil {
			return 0, err
		}
		os.Setenv("AWS_ACCESS_KEY_ID", testservers.AccessKey)
		os.Setenv("AWS_SECRET_ACCESS_KEY", testservers.SecretKey)
		return m.Run(), nil
	}
	program := os.Getenv(programVariable)
	if program == "" {
		if program, err = testrun.Program(dir); err != nil {
			return 0, err
		}
	}
	if err = testservers.Isolate(programVariable + "=" + program); errors.Is(err, testservers.ErrNoNamespaces) {
		absent = err.Error()
		fmt.Println("SKIP:", absent)
		return m.Run(), nil
	}
	return 0, err
}

// withServers skips a test unless it may start servers, and lets it run in parallel.
func withServers(t *testing.T) {
	t.Helper()
	if site == nil {
		t.Skip("SKIP: " + absent)
	}
	t.Parallel()
}

// The manual shows the configurations that the tests use.
func TestDocumentedConfigurations(t *testing.T) {
	page, err := os.ReadFile("../../docs/tools/storage-servers.md")
	require.NoError(t, err)
	names, err := fs.Glob(testservers.Configs, "config/*")
	require.NoError(t, err)
	require.Len(t, names, 3)
	for _, name := range names {
		config, err := testservers.Configs.ReadFile(name)
		require.NoError(t, err)
		require.Contains(t, string(page), string(config), name)
	}
}
