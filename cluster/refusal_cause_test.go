package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport"
)

// One node has missed a step of the rotation of the cluster key. The messages name the key, and not the firewall.
func TestMessagesNameTheClusterKey(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	old, err := transport.NewKey()
	require.NoError(t, err)
	next, err := transport.NewKey()
	require.NoError(t, err)
	for name, c := range map[string]struct {
		others, own []string
		alarmed     bool
	}{
		"it cannot dial":      {[]string{next}, []string{old, next}, true},
		"it cannot be dialed": {[]string{next, old}, []string{old}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f, dir := newFleet(t, "a", "b", "c"), t.TempDir()
			write := func(node string, keys ...string) {
				path := filepath.Join(dir, node)
				require.NoError(t, os.WriteFile(path+".new", []byte(strings.Join(keys, "\n")+"\n"), 0o600))
				require.NoError(t, os.Rename(path+".new", path))
			}
			for _, node := range f.names {
				write(node, next, old)
			}
			f.tweak = func(cfg *Config) {
				key, err := transport.OpenKeyFile(filepath.Join(dir, cfg.NodeID))
				require.NoError(t, err)
				cfg.Key = key
			}
			f.startAll()
			f.voters(3)
			late := f.followers()[0]
			f.stop(late)
			for _, node := range f.names {
				write(node, c.others...)
			}
			write(late, c.own...)
			f.start(late)
			eventually(t, func() bool {
				err := f.nodes[late].Ready(deadline(t))
				return err != nil && strings.Contains(err.Error(), "cluster key") && !strings.Contains(err.Error(), "firewall")
			}, "the node does not name the key")
			eventually(t, func() bool {
				return !c.alarmed || slices.ContainsFunc(f.nodes[f.leader()].core.Alarms.All(), func(a alarm.Alarm) bool {
					return a.Reason == alarm.LeaderUnreachable && strings.Contains(a.Message, "cluster key")
				})
			}, "the alarm does not name the key")
		})
	}
}

// All certificates have expired, and the nodes are restarted.
func TestMessagesNameAnExpiredCertificate(t *testing.T) {
	t.Parallel()
	f, dir := newFleet(t, "a", "b"), t.TempDir()
	require.NoError(t, certfiles.CreateAuthority(dir, time.Hour))
	lifetime := time.Hour
	f.tweak = func(cfg *Config) {
		cert, key, err := certfiles.IssueCertificate(dir, cfg.NodeID, []string{"127.0.0.1"}, lifetime)
		require.NoError(t, err)
		cfg.TLS = &transport.TLSFiles{Cert: cert, Key: key, CA: filepath.Join(dir, "ca.pem")}
	}
	f.startAll()
	f.voters(2)
	f.stop("a")
	f.stop("b")
	lifetime = time.Nanosecond
	f.start("a")
	f.start("b")
	eventually(t, func() bool {
		err := f.nodes["a"].Ready(deadline(t))
		return err != nil && strings.Contains(err.Error(), "certificate has expired") && !strings.Contains(err.Error(), "moved")
	}, "the node does not name the certificate")
}

// A single server whose disk is full loses each term that it wins. The messages name the disk, and not the election.
func TestMessagesNameAFailedWriteToTheLog(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a")
	var full atomic.Bool
	f.tweak = func(c *Config) {
		c.RefuseAppend = func() error { return map[bool]error{true: errFull}[full.Load()] }
	}
	f.startAll()
	f.add(f.leader(), "x")
	full.Store(true)
	eventually(t, func() bool {
		_, err := proposeFor(f.nodes["a"], 200*time.Millisecond, "y")
		require.Error(t, err)
		err = f.nodes["a"].Ready(deadline(t))
		return err != nil && strings.Contains(err.Error(), errFull.Error())
	}, "the node does not name the disk")
	full.Store(false)
	f.ready("a")
	f.add("a", "x")
	require.NotContains(t, f.nodes["a"].watch.NoLeader().Message, errFull.Error())
}
