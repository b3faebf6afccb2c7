package core

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/transport"
)

// Listen opens the TCP port for traffic from other nodes. The node accepts connections only after Transport.Start.
func (c *Core) Listen(methods map[byte]transport.Method, isMember func(transport.Peer) bool, isClosed func() bool) (err error) {
	if err = c.Config.validate(); err != nil {
		return err
	}
	cfg := &c.Config
	c.Transport, err = transport.New(transport.Config{
		Listen: cfg.ClusterAddr, Listener: cfg.Listener, Name: cfg.NodeID, Methods: methods, IsMember: isMember, IsClosed: isClosed,
		TLS: cfg.TLS, Key: cfg.Key, Insecure: cfg.Insecure, Resolver: cfg.Resolver, Hook: cfg.Hook, Logger: c.Log,
		Replaced: func(id transport.ClusterID) bool { return cfg.Replaced != nil && cfg.Replaced(id) },
		Foreign:  c.Foreign, Observe: c.recordContact, DialTimeout: c.scaleTimeout(dialTime), HandshakeTimeout: c.scaleTimeout(dialTime),
	})
	if err == nil {
		cfg.ClusterAdvertise = cmp.Or(cfg.ClusterAdvertise, c.Transport.Addr().String())
		if fault := c.Transport.CheckAddress(cfg.ClusterAdvertise); fault != nil {
			c.Log.Warn(fault.Error(), "address", cfg.ClusterAdvertise)
		}
	}
	return err
}

// OpenFolder opens the Raft log in the data folder, and reads the node's own files there, such as its identity. In a
// new folder, it creates them.
func (c *Core) OpenFolder() (err error) {
	// Opening the store locks it, so a second process on the same folder fails here.
	if err = c.openStore(); err != nil {
		return err
	}
	if c.identity, err = nodefile.LoadIdentity(c.Config.DataDir); errors.Is(err, nodefile.ErrNoIdentity) {
		if c.identity, err = nodefile.NewIdentity(c.Config.NodeID); err == nil {
			err = nodefile.SaveIdentity(c.Config.Folder, c.identity)
		}
	}
	if err != nil {
		return err
	}
	if c.Memory, err = nodefile.LoadMemory(c.Config.Folder, c.identity.Remembers); err != nil {
		return err
	}
	c.Transport.Identify(c.ServerID())
	c.Transport.SetCluster(c.identity.ClusterID())
	return c.checkFolder()
}

func (c *Core) openStore() (err error) {
	if c.Store, err = raftlog.Open(c.Config.Folder, prometheus.ObserverFunc(c.observeAppend)); err != nil {
		return err
	}
	c.Store.DiskFull, c.Store.WriteFailed = c.Config.Reserve.Free, c.noteFailedWrite
	if c.Store.Crashed {
		c.Log.Warn("the last run of this node ended in a crash or a kill: if its log has no error, look for a lack of memory or a power failure")
	}
	if flaw := c.Store.Damage.Harmless; flaw != nil {
		c.Log.Warn("the journal is damaged beyond its last record, so no write is lost: check the disk", "file", raftlog.JournalName, "error", flaw)
	}
	return nil
}

func (c *Core) observeAppend(seconds float64) {
	c.appends.Observe(seconds)
	c.Vitals.Appended(time.Duration(seconds * float64(time.Second)))
}

// noteFailedWrite counts and logs a failed write to the Raft log. It stops the node if the error requires a restart.
func (c *Core) noteFailedWrite(err error) {
	const message = "a write to the log has failed"
	c.failedWrites.Inc()
	c.Log.Log(c.Ctx, c.repeats.Level(slog.LevelWarn, message+err.Error()), message, "error", err)
	if errors.Is(err, raftlog.ErrMustRestart) {
		c.Fail(err)
	}
}

// checkFolder returns an error if the log, state and node file in the data folder do not belong together, or if
// the folder is another node's.
func (c *Core) checkFolder() error {
	held, has := c.Config.Machine.ClusterID()
	if err := c.identity.CheckParts(c.Store, held, has); err != nil {
		return err
	}
	if c.identity.Name != c.Config.NodeID {
		return fmt.Errorf("%w: it belongs to node %q, not to %q: check --node-id and --data-dir first",
			halt.ErrFolderIncomplete, c.identity.Name, c.Config.NodeID)
	}
	return nil
}

// Collectors returns the Prometheus metrics of the traffic between nodes and of writes to the Raft log.
func (c *Core) Collectors() []prometheus.Collector {
	return append(c.Transport.Collectors(), c.appends, c.failedWrites)
}

// newAppends returns the histogram of the duration of appends to Raft's log.
func newAppends() prometheus.Histogram {
	return prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: "dapple", Subsystem: "raft", Name: "log_store_seconds", Help: "Time of one durable append to Raft's log.",
		Buckets: prometheus.ExponentialBuckets(0.00025, 2, 15),
	})
}

func newFailedWrites() prometheus.Counter {
	return prometheus.NewCounter(prometheus.CounterOpts{
		Namespace: "dapple", Subsystem: "raft", Name: "log_write_errors_total", Help: "Failed writes to Raft's log, including those to a full disk.",
	})
}

// CloseParts shuts down the node's components. It stops Raft first, because calls from peers and background tasks
// may be waiting for it. It then closes the port between nodes, waits for the tasks, and closes the log store. Set
// lonely if a majority of the voters has already stopped: pending entries cannot commit then, so the wait for them
// is short.
func (c *Core) CloseParts(lonely bool) error {
	var errs []error
	wait := pendingTimeout
	if lonely {
		wait = lonelyTimeout
	}
	if r := c.Raft(); r != nil {
		errs = append(errs, r.stop(wait))
	}
	if c.Transport != nil {
		errs = append(errs, c.Transport.Close())
	}
	c.Tasks.Wait()
	// Stop Raft again: a task that was joining the cluster may have started it after the first stop.
	if r := c.Raft(); r != nil {
		errs = append(errs, r.stop(wait))
	}
	c.Leadership.stop()
	if c.Store != nil {
		errs = append(errs, c.Store.Close())
	}
	return errors.Join(errs...)
}
