package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/test/kit/testdisk"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

const loopback = "127.0.0.1"

// placement says where and how the nodes of a cluster run. By default, they reach each other on loopback.
type placement struct {
	failoverOptions
	// proxied puts a TCP proxy before each node's port for its peers.
	proxied bool
	// onHosts gives each node a host of asRouter, beginning at firstHost.
	onHosts   bool
	firstHost host
	// onDisks gives each node a file system that can be frozen.
	onDisks bool
	// wrapper is a command line that runs each node.
	wrapper       []string
	logsElections bool
}

// start is like startCluster.
func (p placement) start(ctx context.Context, folder, path string, line func(m member) (env, command []string)) (*nodes, error) {
	n := &nodes{folder: folder}
	members := make([]member, p.Nodes)
	peers := make([]string, p.Nodes)
	for i := range members {
		name := fmt.Sprintf("n%d", i+1)
		members[i] = member{name: name, folder: filepath.Join(folder, name), number: i, peers: peers}
		if err := p.place(n, &members[i]); err != nil {
			return n, err
		}
	}
	for i, m := range members {
		env, command := line(m)
		if command = slices.Concat(p.wrapper, command); p.onHosts {
			command = n.hosts[i].command(command...)
		}
		n.urls = append(n.urls, "http://"+m.client)
		if err := n.launch(m.name, env, command[0], command[1:]...); err != nil {
			return n, err
		}
	}
	return n, n.ready(ctx, path)
}

// place gives a member its disk and its addresses, and enters the one that its peers dial into their shared list.
func (p placement) place(n *nodes, m *member) error {
	if p.onDisks {
		disk, err := testdisk.Mount(m.folder)
		if err != nil {
			return err
		}
		n.disks = append(n.disks, disk)
	}
	if p.onHosts {
		h := p.firstHost + host(m.number)
		n.hosts = append(n.hosts, h)
		m.client, m.peer = h.ip()+":8080", h.ip()+":7080"
		m.peers[m.number] = m.peer
		return nil
	}
	free, err := n.addresses(3)
	if err != nil {
		return err
	}
	m.client, m.peer, m.peers[m.number] = free[0], free[1], free[1]
	if p.proxied {
		proxy, err := testproxy.ListenTCP(free[2], m.peer)
		if err != nil {
			return err
		}
		n.proxies, m.peers[m.number] = append(n.proxies, proxy), free[2]
	}
	return nil
}

// certificateFlags makes a certificate for all nodes, and returns the flags with the paths of its files.
func certificateFlags(folder, certFlag, keyFlag, caFlag string) ([]string, error) {
	const lifetime = 365 * 24 * time.Hour
	if err := certfiles.CreateAuthority(folder, 2*lifetime); err != nil {
		return nil, err
	}
	addresses := []string{loopback}
	for h := range host(hostCount) {
		addresses = append(addresses, h.ip())
	}
	cert, key, err := certfiles.IssueCertificate(folder, "node", addresses, lifetime)
	return []string{certFlag, cert, keyFlag, key, caFlag, filepath.Join(folder, certfiles.AuthorityCertFile)}, err
}

// dappleCredentials returns the flags for certificates, or else for a cluster key.
func (o failoverOptions) dappleCredentials(ctx context.Context, binary, folder string) ([]string, error) {
	if o.Certificates {
		return certificateFlags(folder, "--cluster-tls-cert", "--cluster-tls-key", "--cluster-tls-ca")
	}
	key, err := exec.CommandContext(ctx, binary, "cluster-key").Output()
	if err != nil {
		return nil, err
	}
	file := filepath.Join(folder, "cluster-key")
	return []string{"--cluster-key-file", file}, os.WriteFile(file, key, 0o600)
}

func dappleForFailover(binary string) func(context.Context, string, placement) (*nodes, writeAt, error) {
	return func(ctx context.Context, folder string, o placement) (*nodes, writeAt, error) {
		flags, err := o.dappleCredentials(ctx, binary, folder)
		if err != nil {
			return nil, nil, err
		}
		if o.logsElections {
			flags = append(flags, "--log-level", "info")
		}
		n, err := o.start(ctx, folder, "/readyz", func(m member) (env, command []string) {
			return dappleCommand(binary, m, flags)
		})
		if err != nil {
			return n, nil, err
		}
		c, err := connect(n)
		if err != nil {
			return n, nil, err
		}
		defer c.Close()
		if err := loadLarge(ctx, c, 0); err != nil {
			return n, nil, err
		}
		token, written := c.Token(), new(atomic.Int64)
		return n, func(ctx context.Context, url string) error {
			body := fmt.Appendf(nil, `{"rse":%q,"files":[{"scope":"bench","name":%q,"bytes":1048576,"adler32":"0cc737eb"}]}`, largeRSE(0), appendName(nil, 1, int(written.Add(1))))
			_, err := askAs(ctx, token, http.MethodPost, url+"/replicas", body)
			return err
		}, nil
	}
}

func etcdForFailover(binary string) func(context.Context, string, placement) (*nodes, writeAt, error) {
	return func(ctx context.Context, folder string, o placement) (n *nodes, _ writeAt, err error) {
		var flags []string
		scheme, written := "http", new(atomic.Int64)
		if o.Certificates {
			scheme = "https"
			if flags, err = certificateFlags(folder, "--peer-cert-file", "--peer-key-file", "--peer-trusted-ca-file"); err != nil {
				return nil, nil, err
			}
		}
		n, err = o.start(ctx, folder, "/health", func(m member) (env, command []string) {
			return nil, append(etcdCommand(binary, scheme, m), flags...)
		})
		return n, func(ctx context.Context, url string) error {
			_, err := ask(ctx, http.MethodPost, url+etcdPut, appendPut(nil, 1, int(written.Add(1))))
			return err
		}, err
	}
}
