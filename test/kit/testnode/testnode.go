// Package testnode starts, awaits and stops clusters of real processes of dapple serve, and the programs that
// tests and measurements run beside them. It also logs in at them, and finds their leader.
package testnode

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// Node is the identity of one dapple serve. Addresses are host:port.
type Node struct {
	Name, Dir     string
	HTTP, Cluster string
	// Listen is the address on which the node accepts other nodes, if that differs from Cluster.
	Listen string
	// ListenHTTP is the address on which the node accepts clients, if that differs from HTTP.
	ListenHTTP string
	Join       []string
	// HTTPS says that the node's flags give it a certificate for clients.
	HTTPS bool
}

// URL returns the address for clients.
func (n Node) URL() string {
	if n.HTTPS {
		return "https://" + n.HTTP
	}
	return "http://" + n.HTTP
}

// Args returns the arguments that start the node, followed by flags. Every release understands them.
func (n Node) Args(flags ...string) []string {
	listen := n.Listen
	if listen == "" {
		listen = n.Cluster
	}
	return WithoutOverridden(append([]string{
		"serve", "--node-id", n.Name, "--data-dir", n.Dir, "--http-addr", cmp.Or(n.ListenHTTP, n.HTTP), "--http-advertise", n.URL(),
		"--cluster-addr", listen, "--cluster-advertise", n.Cluster, "--join", strings.Join(n.Join, ","),
	}, flags...))
}

// Process is a program that has been started.
type Process struct {
	*exec.Cmd
	// Exited is closed when the process has exited. Err is then the result of waiting for it.
	Exited chan struct{}
	Err    error
	// Client asks whether the node is ready. It must trust the certificate of a node with TLS.
	Client *http.Client
	log    string
}

// Start starts a command, and appends its output to a log file.
func Start(cmd *exec.Cmd, log string) (*Process, error) {
	file, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	cmd.Stdout, cmd.Stderr = file, file
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := Watch(cmd)
	p.log = log
	return p, nil
}

// Watch returns the Process of a command that the caller has started.
func Watch(cmd *exec.Cmd) *Process {
	p := &Process{Cmd: cmd, Exited: make(chan struct{}), Client: http.DefaultClient}
	go func() {
		defer close(p.Exited)
		p.Err = cmd.Wait()
	}()
	return p
}

// stopTime is the maximum time that a process may take to stop. It is much longer than a stop takes, also on
// a busy machine.
const stopTime = 3 * time.Minute

// Stop sends a signal, waits for the exit and returns Err. A process that hangs gets SIGQUIT, so
// that its log shows where.
func (p *Process) Stop(signal os.Signal) error {
	_ = p.Process.Signal(signal) // it may have exited
	late := time.AfterFunc(stopTime, func() { _ = p.Process.Signal(syscall.SIGQUIT) })
	defer late.Stop()
	<-p.Exited
	return p.Err
}

// Gone returns an error with the end of the log if the process has exited, and nil while it runs.
func (p *Process) Gone() error {
	select {
	case <-p.Exited:
		return fmt.Errorf("the process of %s has exited: %s: %s", p.log, p.ProcessState, Tail(p.log))
	default:
		return nil
	}
}

// pollPause is the time between two questions to a node that a test waits for.
const pollPause = 20 * time.Millisecond

// AwaitReady waits until the node at a URL is ready. It fails if the process exits or ctx ends first.
func (p *Process) AwaitReady(ctx context.Context, url string) error {
	var reason error
	for {
		err := CheckReady(ctx, p.Client, url)
		if err == nil {
			return nil
		}
		if reason == nil || ctx.Err() == nil { // a request that ctx has ended says nothing of the node
			reason = err
		}
		select {
		case <-time.After(pollPause):
		case <-p.Exited:
			return p.Gone()
		case <-ctx.Done():
			return fmt.Errorf("%s is not ready: %w: %w; %s ends with:\n%s", url, ctx.Err(), reason, p.log, Tail(p.log))
		}
	}
}

// CheckReady returns nil if the node at a URL says within five seconds that it is ready. Otherwise it returns the
// node's reason, or why the node did not respond.
func CheckReady(ctx context.Context, client *http.Client, url string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/readyz", nil)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		return nil
	}
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	return fmt.Errorf("%s: %s", response.Status, body)
}

// Tail returns the end of a log file.
func Tail(log string) string {
	text, err := os.ReadFile(log)
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-4000):])
}
