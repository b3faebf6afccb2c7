//go:build !windows

package program

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/service"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/version"
	"github.com/dapple-catalogue/dapple/node"
)

// serveCmd runs one node. node.Config declares its settings. Every flag is also an environment variable
// (DAPPLE_NODE_ID for --node-id) and a key in the configuration file, except --check.
type serveCmd struct {
	File        configFile `name:"config" help:"YAML file with settings, named like these flags." placeholder:"FILE" env:"DAPPLE_CONFIG"`
	CheckOnly   bool       `name:"check" env:"-" commandline:"only" help:"Check the settings and the files that they name, and exit: with 0 if they are usable, and otherwise with 2. This changes nothing, and works beside a running node. It has no variable, and no key in the file."`
	node.Config `embed:""`

	RootPasswordFile string     `help:"File with the password of root's first identity." placeholder:"FILE"`
	LogLevel         slog.Level `default:"info" help:"debug, info, warn or error. On SIGHUP, the node reads this setting from --config again."`
	LogFormat        string     `default:"text" enum:"text,json" help:"text or json."`
}

// Run serves until ctx ends or the node fails.
func (c *serveCmd) Run(ctx context.Context, v *service.Output, parsed *kong.Context) error {
	c.applyHTTPHost(os.Getenv(httpHostVariable))
	if c.CheckOnly {
		return c.check(ctx, v)
	}

	level := newLevelReloader(c.LogLevel, c.File, parsed.Args)
	c.Logger = v.StartLog(level, c.LogFormat, level.reload)
	switch err := c.readSecrets(); {
	case halt.IsShortage(err):
		return withExitCode(err, c.DataDir)
	case err != nil:
		return cli.WithCode(exitUsage, err)
	}
	c.FlagsForNewNodes = printedFlags(parsed)
	c.LoggerFormat = c.LogFormat
	c.DiskReserve = true
	c.Version = version.String()
	c.MachineMemory = machineMemory()
	c.fitContainer(parsed)
	defer runtime.KeepAlive(heapFloor(c.MemoryLimit, c.MachineMemory))
	n, err := node.Start(ctx, c.Config)
	if ctx.Err() != nil && errors.Is(err, context.Canceled) {
		return nil // the node was stopped during startup, while it replayed its log
	}
	if err != nil {
		return withExitCode(err, c.DataDir)
	}
	reporting, stop := context.WithCancel(ctx)
	defer stop()
	go reportReadiness(reporting, os.Getenv("NOTIFY_SOCKET"), n.Ready, c.Logger)
	return withExitCode(waitAndClose(ctx, n), c.DataDir)
}

// applyHTTPHost completes the API's addresses that name no host. It does nothing for "".
func (c *serveCmd) applyHTTPHost(host string) {
	c.HTTPAddr = node.WithDefaultHost(c.HTTPAddr, host)
	c.AdminAddr = node.WithDefaultHost(c.AdminAddr, host)
}

// check reports every problem of the configuration, and starts nothing.
func (c *serveCmd) check(ctx context.Context, v *service.Output) error {
	c.Logger = v.StartLog(slog.LevelWarn, "text")
	secretsErr := c.readSecrets()
	if err := errors.Join(secretsErr, node.CheckConfig(ctx, c.Config)); err != nil {
		return cli.WithCode(exitUsage, err)
	}

	if _, err := fmt.Fprintf(v.Out, "The configuration of node %s is valid.\n", c.NodeID); err != nil {
		return err
	}
	_, err := fmt.Fprintln(v.Err, sandboxNote)
	return err
}

// sandboxNote goes to standard error, because scripts read the line on standard output.
const sandboxNote = "note: from a shell, this check runs outside the sandbox of the systemd unit. " +
	"The unit needs a drop-in for other folders than /var/lib/dapple, and for ports below 1024: see docs/operate/install.md"

// readSecrets reads the settings that have no flag: root's password and the join token.
func (c *serveCmd) readSecrets() (err error) {
	c.JoinToken = os.Getenv(joinTokenVariable)
	c.RootPasswordSource = c.RootPasswordFile
	c.RootPassword, err = rootPassword(c.RootPasswordFile)
	if !errors.Is(err, os.ErrNotExist) {
		return err
	}

	if c.mustFormCluster() {
		return fmt.Errorf("%w\nThe node needs it only because it has found no data in %s, and would form a new, empty cluster. "+
			"If it has data, check data-dir and its mount instead", err, c.DataDir)
	}
	c.Logger.Info("root's password file is missing, so this node cannot form a new cluster", "file", c.RootPasswordFile)
	return nil
}

// mustFormCluster reports whether the node has neither data nor other nodes to join. A folder that it may not read can
// have data, and causes an error of its own later.
func (c *serveCmd) mustFormCluster() bool {
	files, err := os.ReadDir(c.DataDir)
	if errors.Is(err, os.ErrPermission) {
		return false
	}
	return len(files) == 0 && len(c.Join) == 0
}

// waitAndClose waits for the end of ctx or of the node, and stops the node.
func waitAndClose(ctx context.Context, n *node.Node) error {
	var failure error
	select {
	case <-ctx.Done():
		again, stop := signal.NotifyContext(context.WithoutCancel(ctx), os.Interrupt, syscall.SIGTERM)
		n.Leave(again)
		stop()
	case <-n.Done():
		failure = n.Err()
	}
	stop, cancel := context.WithTimeout(context.WithoutCancel(ctx), 11*time.Second)
	defer cancel()
	return errors.Join(failure, n.Close(stop))
}

// rootPassword reads the password from the environment or a file: never from a flag, which every
// user of the host can see.
func rootPassword(file string) (string, error) {
	if file == "" {
		return os.Getenv(rootPasswordVariable), nil
	}
	password, err := cli.ReadSecret(file)
	if errors.Is(err, cli.ErrNoSecret) {
		// Only a node that forms a new cluster needs the password, and that node reports a missing one itself.
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("cannot read root's password (--root-password-file): %w", err)
	}
	return password, nil
}
