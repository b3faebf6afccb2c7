package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/ports"
	"github.com/dapple-catalogue/dapple/test/kit/testdisk"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

const (
	readyTime = 2 * time.Minute
	pollPause = 100 * time.Millisecond
	endTime   = 20 * time.Second // from the signal to end until a process is killed
)

// nodes are the processes of a system.
type nodes struct {
	folder    string
	urls      []string // base URLs for clients
	processes []*testnode.Process
	reserved  []*ports.Reservation // of the processes, until they have ended
	account   *syscall.Credential  // that the processes run as, nil for our own
	endSignal syscall.Signal       // that ends a process, 0 for SIGTERM
	hosts     []host               // of the processes, unless they run on loopback
	proxies   []*testproxy.TCP
	disks     []*testdisk.Disk // of the processes, unless they share the file system of folder
}

// launch starts a process; what it prints goes to name.log in the folder. Environment variables are added to our own.
func (n *nodes) launch(name string, env []string, command string, args ...string) error {
	cmd := exec.Command(command, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: n.account}
	cmd.Env = environ.Dapple(env...)
	p, err := testnode.Start(cmd, filepath.Join(n.folder, name+".log"))
	if err == nil {
		n.processes = append(n.processes, p)
	}
	return err
}

// stop ends all processes, waits for them and gives their ports back.
func (n *nodes) stop() {
	for _, d := range n.disks {
		_ = d.Thaw() // or its process could not end
	}
	var ending sync.WaitGroup
	for _, p := range n.processes {
		late := time.AfterFunc(endTime, func() { _ = p.Process.Kill() })
		defer late.Stop()
		ending.Go(func() { _ = p.Stop(cmp.Or(n.endSignal, syscall.SIGTERM)) })
	}
	ending.Wait()
	for _, p := range n.proxies {
		_ = p.Close()
	}
	for _, d := range n.disks {
		_ = d.Close() // removing the folder fails too
	}
	for _, r := range n.reserved {
		_ = r.Release()
	}
	n.reserved, n.disks = nil, nil
}

// ready waits until every node answers a path with 200.
func (n *nodes) ready(ctx context.Context, path string) error {
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	for _, url := range n.urls {
		if err := n.await(ctx, func() error {
			_, err := ask(ctx, http.MethodGet, url+path, nil)
			return err
		}); err != nil {
			return fmt.Errorf("%s is not ready: %w", url, err)
		}
	}
	return nil
}

// await tries until there is no error; the end of a process is the end of that.
func (n *nodes) await(ctx context.Context, try func() error) error {
	for {
		err := try()
		if err == nil {
			return nil
		}
		for _, p := range n.processes {
			if failed := p.Gone(); failed != nil {
				return failed
			}
		}
		select {
		case <-ctx.Done():
			return errors.Join(err, ctx.Err())
		case <-time.After(pollPause):
		}
	}
}

// ask sends one request and returns its answer; anything but 200 and 201 is an error.
func ask(ctx context.Context, method, url string, body []byte) ([]byte, error) {
	return askAs(ctx, "", method, url, body)
}

// askAs is ask with a token of Dapple, unless that is empty.
func askAs(ctx context.Context, token, method, url string, body []byte) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept-Encoding", "identity") // compressing would cost the server CPU time
	if token != "" {
		r.Header.Set("X-Rucio-Auth-Token", token)
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err == nil && answer.StatusCode != http.StatusOK && answer.StatusCode != http.StatusCreated {
		err = fmt.Errorf("%s: %s: %s", url, answer.Status, text[:min(len(text), 500)])
	}
	return text, err
}

// member is a node of a cluster that is to be started.
type member struct {
	name, folder, client, peer string // client and peer are addresses
	number                     int
	peers                      []string // addresses of all nodes
}

// startCluster starts a cluster, each node with the environment and the command that line returns, and waits
// until every node answers a path.
func startCluster(ctx context.Context, size int, folder, path string, line func(m member) (env, command []string)) (*nodes, error) {
	return placement{failoverOptions: failoverOptions{Nodes: size}}.start(ctx, folder, path, line)
}

// followerFirst moves a follower to the front of the URLs, where the workloads for one node read. gauge is the
// metric that is 0 on a follower.
func (n *nodes) followerFirst(ctx context.Context, gauge string) error {
	for i, url := range n.urls {
		text, err := ask(ctx, http.MethodGet, url+"/metrics", nil)
		if err != nil {
			return err
		}
		if bytes.Contains(text, []byte("\n"+gauge+" 0\n")) {
			n.urls[0], n.urls[i] = url, n.urls[0]
			return nil
		}
	}
	return fmt.Errorf("no node has %s 0", gauge)
}

// addresses returns addresses on loopback that only the processes of these nodes listen on until stop.
func (n *nodes) addresses(count int) ([]string, error) {
	var addresses []string
	for range count {
		reserved, err := ports.Reserve()
		if err != nil {
			return nil, err
		}
		n.reserved = append(n.reserved, reserved)
		addresses = append(addresses, reserved.Address)
	}
	return addresses, nil
}
