package compat

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/internal/testkit/environ"
	"github.com/dapple-catalogue/dapple/internal/testkit/ports"
)

// Root's identity in all recorded clusters.
const (
	rootUser     = "ddmlab"
	rootPassword = "long secret"
)

// keep has the nodes keep what would end with time, so that folders can be opened years later.
var keep = []string{"--token-lifetime", "876000h", "--idempotency-window", "876000h", "--changes-max-age", "876000h"}

// Cluster is a set of processes of one program, each with its folder n1, n2, ... in Dir.
type Cluster struct {
	Dir   string
	URLs  []string
	nodes []*exec.Cmd
	ports []*ports.Reservation
}

// Start starts n nodes with the folders in dir, at new addresses and with more flags, and waits until all are ready.
func Start(ctx context.Context, program, dir string, n int, flags ...string) (*Cluster, error) {
	c := &Cluster{Dir: dir}
	addresses := make([]string, 2*n)
	for i := range addresses {
		port, err := ports.Reserve()
		if err != nil {
			c.Kill()
			return nil, err
		}
		c.ports, addresses[i] = append(c.ports, port), port.Address
	}
	join, listen := addresses[:n], addresses[n:]
	for i := range n {
		name := "n" + strconv.Itoa(i+1)
		url := "http://" + listen[i]
		cmd := exec.Command(program, append([]string{
			"serve", "--node-id", name, "--data-dir", filepath.Join(dir, name), "--http-addr", listen[i], "--http-advertise", url,
			"--cluster-addr", join[i], "--cluster-advertise", join[i], "--join", strings.Join(join, ","), "--root-user", rootUser,
		}, append(flags, keep...)...)...)
		cmd.Env = environ.Dapple("DAPPLE_ROOT_PASSWORD=" + rootPassword)
		log, err := os.OpenFile(filepath.Join(dir, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			c.Kill()
			return nil, err
		}
		cmd.Stdout, cmd.Stderr = log, log
		err = cmd.Start()
		log.Close()
		if err != nil {
			c.Kill()
			return nil, err
		}
		c.nodes, c.URLs = append(c.nodes, cmd), append(c.URLs, url)
	}
	for i := range n {
		if err := c.awaitReady(ctx, i); err != nil {
			c.Kill()
			return nil, err
		}
	}
	return c, nil
}

// awaitReady waits until a node is ready. Its log is in the error if it has not come to that.
func (c *Cluster) awaitReady(ctx context.Context, i int) error {
	for {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URLs[i]+"/readyz", nil)
		if err != nil {
			return err
		}
		response, err := http.DefaultClient.Do(request)
		if err == nil {
			response.Body.Close()
			if response.StatusCode == http.StatusOK {
				return nil
			}
		}
		select {
		case <-ctx.Done():
			log, _ := os.ReadFile(filepath.Join(c.Dir, "n"+strconv.Itoa(i+1)+".log"))
			return fmt.Errorf("n%d is not ready: %w\n%s", i+1, cmp.Or(err, ctx.Err()), log[max(0, len(log)-4000):])
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// Kill ends all nodes as kill -9 does, all at once, and waits until they are gone.
func (c *Cluster) Kill() {
	for _, cmd := range c.nodes {
		_ = cmd.Process.Kill()
	}
	for _, cmd := range c.nodes {
		_ = cmd.Wait()
	}
	for _, port := range c.ports {
		_ = port.Release()
	}
	c.nodes, c.ports = nil, nil
}
