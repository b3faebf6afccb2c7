//go:build !windows

package program

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/service"
	"github.com/dapple-catalogue/dapple/internal/openfiles"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/version"
	"github.com/dapple-catalogue/dapple/node"
)

// devDrainTime is the time that a stopping development node allows for requests in flight.
const devDrainTime = 200 * time.Millisecond

// devCmd runs a whole cluster on the loopback interface in one process.
type devCmd struct {
	Nodes    int    `default:"3" help:"Number of nodes."`
	HTTPPort int    `default:"${http_port}" name:"http-port" help:"HTTP port of the first node. The other nodes use the following ports. A node's cluster port is its HTTP port + 10000. With 0, each node takes free ports and prints its URL."`
	DataDir  string `xor:"data" help:"Folder for the data of all nodes; by default a temporary one that is removed at the end." placeholder:"DIR"`
	User     string `default:"ddmlab" help:"User name of root's identity, used when the cluster is formed."`
	Password string `default:"secret" help:"Password of that identity. Every user of the host can see it in the list of processes."`

	Demo bool `xor:"data" help:"Fill the cluster with an example: data arrives, rules copy it, and one rule is stuck."`

	NameSchema string `help:"Syntax of names in a new cluster: generic, atlas, belleii, cms, dune, lsst and others." placeholder:"SCHEMA"`

	LogLevel slog.Level `default:"warn" help:"debug, info, warn or error."`

	Tuning node.Tuning `embed:""`

	addresses []devAddresses
}

// Run starts the nodes, prints "ready" once each node accepts logins, and stops the nodes when ctx
// ends.
func (d *devCmd) Run(ctx context.Context, s *cli.Streams, v *service.Output) (err error) {
	logger := v.StartLog(d.LogLevel, "text")
	if cli.IsTerminal(v.Stderr) { // stop the development cluster when its terminal closes (SIGHUP)
		var stop context.CancelFunc
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
		defer stop()
	}
	if err = d.checkPorts(); err != nil {
		return err
	}
	defer d.closeListeners()
	if err = d.chooseAddresses(); err != nil {
		return err
	}
	dir, cleanup, err := d.prepareDataDir()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cleanup()) }()

	if err = d.checkNoNodeIsNew(dir); err != nil {
		return err
	}

	d.shareOpenFiles(logger)
	var nodes []*node.Node
	defer func() { err = withExitCode(errors.Join(err, closeNodes(ctx, nodes)), dir) }()
	for i := range d.Nodes {
		n, startErr := node.Start(ctx, d.nodeConfig(i, dir, logger))
		if errors.Is(startErr, syscall.EADDRINUSE) {
			at := d.addresses[i]
			return fmt.Errorf("another process uses %s or %s: choose other ports with --http-port, or free ones with --http-port 0", at.http, at.cluster)
		}
		if startErr != nil {
			return startErr
		}
		nodes = append(nodes, n)
		fmt.Fprintf(s.Out, "node %d: %s\n", i+1, d.nodeURL(i))
	}
	return d.superviseNodes(ctx, s, nodes, dir, logger)
}

// checkNoNodeIsNew refuses to add a node to the formed cluster of an earlier run, which would wait for a join token.
func (d *devCmd) checkNoNodeIsNew(dir string) error {
	isFormed, newNode := false, ""
	for i := range d.Nodes {
		own, err := nodefile.LoadIdentity(filepath.Join(dir, devNodeName(i)))
		switch {
		case errors.Is(err, nodefile.ErrNoIdentity):
			newNode = cmp.Or(newNode, devNodeName(i))
		case own.Cluster != "" && max(own.Forming, own.JoinedForming) == 0:
			isFormed = true
		}
	}

	if !isFormed || newNode == "" {
		return nil
	}
	return cli.WithCode(exitUsage, fmt.Errorf("the cluster in %s has no %s, and dapple dev adds no node to it: "+
		"pass the same --nodes as at its first start, or another --data-dir", dir, newNode))
}

func devNodeName(i int) string { return "node" + strconv.Itoa(i+1) }

// shareOpenFiles lowers each node's connection limit, so that all nodes together fit the process's
// limit on open files.
func (d *devCmd) shareOpenFiles(logger *slog.Logger) {
	limits, limit := &d.Tuning.Limits, openfiles.Limit()
	if fit := openfiles.ForNode(limit/d.Nodes, limits.Connections).Connections; fit < limits.Connections {
		logger.Info("the nodes share the limit on open files", "max_connections", fit, "open_files_limit", limit)
		limits.ConnectionsPerSource = cmp.Or(limits.ConnectionsPerSource, max(1, limits.Connections/4))
		limits.Connections = fit
	}
}

// superviseNodes waits until every node is ready, and then for the end of ctx or the failure of a
// node.
func (d *devCmd) superviseNodes(ctx context.Context, s *cli.Streams, nodes []*node.Node, dir string, logger *slog.Logger) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, n := range nodes {
		group.Go(func() error {
			select {
			case <-ctx.Done():
				return nil
			case <-n.Done():
				return n.Err()
			}
		})
	}
	group.Go(func() error {
		for i := range nodes {
			if !d.waitLogin(ctx, d.nodeURL(i)) {
				return nil // ctx ended before the node was ready, for example by Ctrl-C
			}
		}
		var example *demo
		if d.Demo {
			var err error
			if example, err = d.newDemo(ctx, dir); err != nil {
				return err
			}
		}
		fmt.Fprintln(s.Out, "ready")
		fmt.Fprint(s.Out, d.nextSteps())
		if example == nil {
			return nil
		}
		if err := example.run(ctx, logger); err != nil { // the cluster keeps running without the demo
			logger.Warn("the example has ended: no more data arrives, and no files are copied", "error", err)
		}
		return nil
	})
	return group.Wait()
}

// nextSteps returns three lines that tell the user how to reach the console, the command line and the API.
func (d *devCmd) nextSteps() string {
	url := d.nodeURL(0)
	return fmt.Sprintf("console: %s/ui/ (user %s, password %s)\n"+
		"command line: %s\n"+
		"API: %[1]s/docs\n", url, d.User, d.Password, shell.Command("dapple login --url %s --user %s", url, d.User))
}

func (d *devCmd) prepareDataDir() (dir string, cleanup func() error, err error) {
	if d.DataDir != "" {
		return d.DataDir, func() error { return nil }, nil
	}
	dir, err = os.MkdirTemp("", "dapple-dev-")
	return dir, func() error { return os.RemoveAll(dir) }, err
}

func (d *devCmd) nodeURL(i int) string {
	return "http://" + d.addresses[i].http
}

func (d *devCmd) nodeConfig(i int, dir string, logger *slog.Logger) node.Config {
	name := devNodeName(i)
	var join []string
	for _, p := range d.addresses {
		join = append(join, p.cluster)
	}
	at := d.addresses[i]
	return node.Config{
		NodeID: name, DataDir: filepath.Join(dir, name),
		HTTPAddr: at.http, HTTPAdvertise: d.nodeURL(i), HTTPListener: at.httpListener,
		ClusterAddr: at.cluster, ClusterAdvertise: at.cluster, ClusterListener: at.clusterListener,
		BootstrapExpect: d.Nodes, Join: join,
		RootUser: d.User, RootPassword: d.Password, NameSchema: d.NameSchema, Console: true,
		Tuning: d.Tuning, DrainTime: devDrainTime, Logger: logger.With("node", name), Version: version.String(),
	}
}

// waitLogin waits until root can log in at a node, and returns false if ctx ends first. A data folder from
// an earlier start may have another password, so a refused login can also count as ready.
func (d *devCmd) waitLogin(ctx context.Context, url string) bool {
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for {
		if d.tryLogin(ctx, url) {
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-ticker.C:
		}
	}
}

func (d *devCmd) tryLogin(ctx context.Context, url string) bool {
	if !respondsWith(ctx, url+"/readyz", nil, http.StatusOK) {
		return false
	}
	header := http.Header{"X-Rucio-Account": {"root"}, "X-Rucio-Username": {d.User}, "X-Rucio-Password": {d.Password}}
	return respondsWith(ctx, url+"/auth/userpass", header, http.StatusOK, http.StatusUnauthorized)
}

// respondsWith sends a GET request and reports whether the response has one of the statuses.
func respondsWith(ctx context.Context, url string, header http.Header, statuses ...int) bool {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	if header != nil {
		request.Header = header
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return slices.Contains(statuses, response.StatusCode)
}

// closeNodes stops the nodes one after the other, so that each leader can transfer leadership to a
// node that still runs.
func closeNodes(ctx context.Context, nodes []*node.Node) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 8*time.Second)
	defer cancel()
	var errs []error
	for _, n := range nodes {
		errs = append(errs, n.Close(ctx))
	}
	return errors.Join(errs...)
}
