package copycmd

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// A second run takes the first run's temporary file for the leftover of a killed one.
func TestPutRepeatsAWriteWhoseTemporaryFileVanishes(t *testing.T) {
	l := newLab(t)
	disk, all := t.TempDir(), tree{"file": noise(4 << 20)}
	l.addRSE("DISK", "file://localhost"+disk)
	source := all.write(t, t.TempDir())
	for round, caught := 0, false; !caught; round++ {
		require.Less(t, round, 200, "no temporary file was caught")
		prefix, ended, removed := fmt.Sprint(round), make(chan struct{}), make(chan bool, 1)
		go func() {
			for {
				if parts, _ := filepath.Glob(disk + "/lab/" + prefix + "/.dapple-*.part"); len(parts) > 0 {
					removed <- os.Remove(parts[0]) == nil
					return
				}
				select {
				case <-ended:
					removed <- false
					return
				default:
				}
			}
		}()
		func() {
			defer close(ended)
			l.dapple(0, "put", source, "lab:all", "--prefix", prefix, "--folder", disk)
		}()
		caught = <-removed
		all.requireOnDisk(t, disk+"/lab/"+prefix)
	}
}

func TestPutSucceedsAlthoughAFailedRunWithdrawsTheirReplica(t *testing.T) {
	l := newLab(t)
	server, all := l.addDAV("WEB"), tree{"file": "content"}
	source := all.write(t, t.TempDir())
	var puts atomic.Int64
	firstWrites, secondWrites, firstEnded := make(chan struct{}), make(chan struct{}), make(chan struct{})
	server.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPut {
			return false
		}
		switch puts.Add(1) {
		case 1:
			close(firstWrites)
			<-secondWrites
			w.WriteHeader(http.StatusInsufficientStorage)
			return true
		case 2:
			close(secondWrites)
			<-firstEnded
		}
		return false
	})
	args := l.args("put", source, "lab:all", "--meta", "run=7")
	go func() {
		defer close(firstEnded)
		assert.Equal(t, cli.ExitFailure, run(t.Context(), args, io.Discard, io.Discard))
	}()
	<-firstWrites
	var said strings.Builder
	require.Zero(t, run(t.Context(), args, io.Discard, &said), &said)
	target := t.TempDir()
	l.dapple(0, "get", "lab:all", target)
	all.requireOnDisk(t, target)
	meta, err := l.AllMetadata(t.Context(), named("file"))
	require.NoError(t, err)
	require.Equal(t, "7", fmt.Sprint(meta["run"]))
}

func TestPutFailsIfItsFileIsDeletedBeforeItIsAvailable(t *testing.T) {
	o := newOutputs(t)
	o.before(2, "/replicas", func() {
		assert.NoError(t, os.Remove(o.server.disk+"/lab/out.csv"))
		assert.NoError(t, o.DeleteReplicas(t.Context(), "FIXED", []client.DIDName{named("out.csv")}))
	}).put(cli.ExitFailure, "content", "lab:all", "--rse", "FIXED")
	require.Empty(t, o.states(named("out.csv")))
	o.put(0, "content", "lab:all", "--rse", "FIXED")
	tree{"lab/out.csv": "content"}.requireOnDisk(t, o.server.disk)
}
