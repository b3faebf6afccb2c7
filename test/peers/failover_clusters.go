package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/internal/security/authority"
)

// Inside the network namespace of withSlowLink, a packet for farHost arrives later at nearHost.
const loopback, nearHost, farHost = "127.0.0.1", "192.0.2.1", "192.0.2.2"

// placed returns a member whose peers reach it through the slow link, if there is one.
func (o failoverOptions) placed(m member) member {
	if o.RoundTrip > 0 {
		m.peer, m.peers = strings.Replace(m.peer, loopback, nearHost, 1), slices.Clone(m.peers)
		for i, peer := range m.peers {
			m.peers[i] = strings.Replace(peer, loopback, farHost, 1)
		}
	}
	return m
}

// certificateFlags makes a certificate for all nodes, and returns the flags with the paths of its files.
func certificateFlags(folder, certFlag, keyFlag, caFlag string) ([]string, error) {
	const lifetime = 365 * 24 * time.Hour
	if err := authority.Create(folder, 2*lifetime); err != nil {
		return nil, err
	}
	cert, key, err := authority.Issue(folder, "node", []string{loopback, farHost}, lifetime)
	return []string{certFlag, cert, keyFlag, key, caFlag, filepath.Join(folder, authority.CertFile)}, err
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

func dappleForFailover(binary string) func(context.Context, string, failoverOptions) (*nodes, writeAt, error) {
	return func(ctx context.Context, folder string, o failoverOptions) (*nodes, writeAt, error) {
		flags, err := o.dappleCredentials(ctx, binary, folder)
		if err != nil {
			return nil, nil, err
		}
		n, err := startCluster(ctx, o.Nodes, folder, "/readyz", func(m member) (env, command []string) {
			return dappleCommand(binary, o.placed(m), flags)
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
		token, written := c.Token(), 0
		return n, func(ctx context.Context, url string) error {
			written++
			body := fmt.Appendf(nil, `{"rse":%q,"files":[{"scope":"bench","name":%q,"bytes":1048576,"adler32":"0cc737eb"}]}`, largeRSE(0), appendName(nil, 1, written))
			_, err := askAs(ctx, token, http.MethodPost, url+"/replicas", body)
			return err
		}, nil
	}
}

func etcdForFailover(binary string) func(context.Context, string, failoverOptions) (*nodes, writeAt, error) {
	return func(ctx context.Context, folder string, o failoverOptions) (n *nodes, _ writeAt, err error) {
		var flags []string
		scheme, written := "http", 0
		if o.Certificates {
			scheme = "https"
			if flags, err = certificateFlags(folder, "--peer-cert-file", "--peer-key-file", "--peer-trusted-ca-file"); err != nil {
				return nil, nil, err
			}
		}
		n, err = startCluster(ctx, o.Nodes, folder, "/health", func(m member) (env, command []string) {
			return nil, append(etcdCommand(binary, scheme, o.placed(m)), flags...)
		})
		return n, func(ctx context.Context, url string) error {
			written++
			_, err := ask(ctx, http.MethodPost, url+etcdPut, appendPut(nil, 1, written))
			return err
		}, err
	}
}
