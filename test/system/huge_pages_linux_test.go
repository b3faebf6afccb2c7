package system

import (
	"debug/buildinfo"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// A version of Pebble or Go that allocates its memory in another way would silently lose the huge pages.
func TestMemtablesAskForHugePages(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat("/sys/kernel/mm/transparent_hugepage"); err != nil {
		t.Skip("SKIP: this kernel has no transparent huge pages")
	}
	c := newCluster(t, 1)
	c.start()
	process := fmt.Sprint("/proc/", c.nodes[0].cmd.Process.Pid)
	built, err := buildinfo.ReadFile(process + "/exe")
	require.NoError(t, err)
	if !slices.Contains(built.Settings, debug.BuildSetting{Key: "CGO_ENABLED", Value: "1"}) {
		t.Skip("SKIP: the program was built without a C compiler")
	}
	root := login(t, c.nodes[0])
	root.prepare(t, "huge", "HUGE")
	for batch := range 100 { // memtables start small, and double when they are full
		names := make([]string, 1000)
		for i := range names {
			names[i] = fmt.Sprint(batch, "-", i)
		}
		root.must(t, http.MethodPost, "/replicas", registration("HUGE", "huge", names...), http.StatusCreated)
	}
	mappings, err := os.ReadFile(process + "/smaps")
	require.NoError(t, err)
	var advised []uint64 // the addresses of the mappings with the flag hg, which madvise sets, in ascending order
	for _, found := range regexp.MustCompile(`(?m)^([0-9a-f]+)-.*\n(?:[A-Z].*\n)*?VmFlags:.* hg`).FindAllSubmatch(mappings, -1) {
		address, err := strconv.ParseUint(string(found[1]), 16, 64)
		require.NoError(t, err)
		advised = append(advised, address)
	}
	require.NotEmpty(t, advised)
	// Go's heap is contiguous, and lies far from the C library's memory.
	require.Greater(t, advised[len(advised)-1]-advised[0], uint64(1<<30), "either the heap or the memtables lack huge pages")
}
