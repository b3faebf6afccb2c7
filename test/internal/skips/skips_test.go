package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const sampleTests = `package sample

import (
	"fmt"
	"testing"
)

func TestMain(m *testing.M) { fmt.Println("SKIP: the mounts"); m.Run() }
func TestPasses(t *testing.T) { t.Log("noise") }
func TestFails(t *testing.T) { t.Error("the cause") }
func TestSlow(t *testing.T) { t.Skip("it is slow") }
func TestSilent(t *testing.T) { t.SkipNow() }
func TestPart(t *testing.T) { t.Log("SKIP the balancer") }
func TestParent(t *testing.T) { t.Run("child", func(t *testing.T) { t.Log("noise"); t.Skip("nginx is not here") }) }
func TestZPanics(t *testing.T) { go panic("the crash"); select {} }
`

// eventsOf returns what the real go test -json prints for some of the sample tests.
func eventsOf(t *testing.T, pattern string) *bytes.Reader {
	t.Helper()
	testrun.Slow(t)

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module sample\n"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "sample_test.go"), []byte(sampleTests), 0o600))

	events, _ := exec.Command("go", "test", "-C", dir, "-json", "-run", pattern).Output() // some of the tests fail
	return bytes.NewReader(append([]byte("a line of make\n"), events...))
}

func TestOnlyExpectedSkipsPass(t *testing.T) {
	var out strings.Builder
	found, err := printEvents(&out, eventsOf(t, "Passes|Slow|Silent|Part|Parent"))
	require.NoError(t, err)
	assert.Regexp(t, `^a line of make\nok +\tsample\t.*\n$`, out.String())

	out.Reset()
	require.Error(t, report(&out, found.skips, listedIn("# nginx is not here\n\nit is slow\nbalancer\n")))
	assert.Equal(t, `--- FAIL: sample.TestSilent must run here, but was skipped: it gives no reason
--- FAIL: sample.TestPart must run here, but was skipped: SKIP the balancer
--- FAIL: sample.TestParent/child must run here, but was skipped: nginx is not here
--- FAIL: sample must run here, but was skipped: SKIP: the mounts
SKIP sample.TestSlow (1 in all): it is slow
`, out.String())

	const all = "it is slow\nit gives no reason\nSKIP the balancer\nnginx is not here\nSKIP: the mounts"
	require.NoError(t, report(&out, found.skips, listedIn(all)))
}

func TestOnlyWholeReasonsMatch(t *testing.T) {
	isExpected := listedIn("# a comment\n\n-short\n")

	assert.True(t, isExpected("-short"))
	for _, reason := range []string{"cluster-shortage", "-shortage", "with -short", "short", "# a comment", ""} {
		assert.False(t, isExpected(reason), reason)
	}
}

func TestFailuresKeepTheirOutput(t *testing.T) {
	var out strings.Builder
	_, err := printEvents(&out, eventsOf(t, "Passes|Fails|Panics"))
	require.NoError(t, err)

	for _, want := range []string{"--- FAIL: TestFails", "the cause", "panic: the crash", "FAIL\tsample"} {
		assert.Contains(t, out.String(), want)
	}
	assert.NotContains(t, out.String(), "noise")
}
