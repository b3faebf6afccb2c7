package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

const (
	etcdPut   = "/v3/kv/put"
	etcdTxn   = "/v3/kv/txn"
	etcdRange = "/v3/kv/range"
	// etcdValue is what Dapple keeps of a replica, as text, about 150 bytes.
	etcdValue = `{"rse":"BENCH_0001","bytes":1048576,"adler32":"0cc737eb","md5":"d41d8cd98f00b204e9800998ecf8427e","state":"A","lock_cnt":0,"created_at":1700000000}`
)

// etcd speaks by its gateway for JSON, as the others are asked by HTTP and JSON.
func etcd(ctx context.Context) (system, error) {
	binary, err := buildEtcd(ctx)
	return system{
		name: "etcd", runs: []string{"register", "register-bulk", bulkUnordered, "lookup", "lookup-local", writeRead, "list", "register-half"},
		leaderGauge: "etcd_server_is_leader",
		start:       func(ctx context.Context, folder string) (*nodes, error) { return startEtcd(ctx, binary, folder) }, measure: measureEtcd,
		startFailover: etcdForFailover(binary),
	}, err
}

func startEtcd(ctx context.Context, binary, folder string) (*nodes, error) {
	return startCluster(ctx, clusterSize, folder, "/health", func(m member) (env, command []string) {
		return nil, etcdCommand(binary, "http", m)
	})
}

// etcdCommand returns the command line of a member. scheme is that of the traffic between members.
func etcdCommand(binary, scheme string, m member) []string {
	var all []string
	for i, peer := range m.peers {
		all = append(all, fmt.Sprintf("n%d=%s://%s", i+1, scheme, peer))
	}
	client := "http://" + m.client
	return []string{
		binary, "--name", m.name, "--data-dir", m.folder, "--log-level", "error", "--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", scheme + "://" + m.peer, "--initial-advertise-peer-urls", scheme + "://" + m.peers[m.number],
		"--initial-cluster", strings.Join(all, ","), "--initial-cluster-state", "new",
	}
}

func measureEtcd(ctx context.Context, n *nodes, w workload, d time.Duration) (httpload.Result, error) {
	switch w.name {
	case "register", "register-half":
		return w.run(ctx, n.urls, d, nil, etcdPutting)
	case writeRead:
		return w.runPairs(n.urls, d, etcdPair(ctx))
	case "register-bulk", bulkUnordered:
		return w.run(ctx, n.urls, d, containing(`"succeeded":true`), etcdPuttingMany(w.names()))
	}
	if err := seedEtcd(ctx, n); err != nil {
		return httpload.Result{}, err
	}
	generate := etcdGetting
	if w.local {
		generate = etcdGettingLocal
	}
	if w.name == "list" {
		generate = etcdListing
	}
	return w.run(ctx, n.urls, d, containing(`"kvs":[`), generate)
}

// seedEtcd writes the keys that reads find.
func seedEtcd(ctx context.Context, n *nodes) error {
	for first := 0; first < known; first += etcdBulk {
		body := appendTxn(nil, appendName, seeded, first, min(etcdBulk, known-first))
		if _, err := ask(ctx, http.MethodPost, n.urls[0]+etcdTxn, body); err != nil {
			return err
		}
	}
	return n.settle(ctx, func() (int, error) {
		text, err := ask(ctx, http.MethodPost, n.urls[0]+etcdRange, appendAll(nil))
		return bytes.Count(text, []byte(`"mod_revision"`)), err
	})
}

func etcdPutting(client int) httpload.Generator {
	i := 0
	return func(r *httpload.Request) bool {
		r.Set(http.MethodPost, 1, 0, etcdPut)
		r.Body = appendPut(r.Body, client+1, i)
		i++
		return true
	}
}

func etcdPuttingMany(names naming) func(client int) httpload.Generator {
	return func(client int) httpload.Generator {
		i := 0
		return func(r *httpload.Request) bool {
			r.Set(http.MethodPost, etcdBulk, 0, etcdTxn)
			r.Body = appendTxn(r.Body, names, client+1, i, etcdBulk)
			i += etcdBulk
			return true
		}
	}
}

func etcdGetting(client int) httpload.Generator {
	numbers := random(client)
	return func(r *httpload.Request) bool {
		r.Set(http.MethodPost, 1, 0, etcdRange)
		r.Body = append(r.Body, `{"key":`...)
		r.Body = append(appendKey(r.Body, seeded, numbers.IntN(known)), '}')
		return true
	}
}

func etcdGettingLocal(client int) httpload.Generator {
	get := etcdGetting(client)
	return func(r *httpload.Request) bool {
		more := get(r)
		r.Body = append(r.Body[:len(r.Body)-1], `,"serializable":true}`...)
		return more
	}
}

func etcdListing(int) httpload.Generator {
	return func(r *httpload.Request) bool {
		r.Set(http.MethodPost, known, 0, etcdRange)
		r.Body = appendAll(r.Body)
		return true
	}
}

// appendAll appends a request for all keys that reads look up.
func appendAll(b []byte) []byte {
	b = append(b, `{"key":`...)
	b = appendKey(b, seeded, 0)
	b = append(b, `,"range_end":`...)
	return append(appendKey(b, seeded, known), '}')
}

func appendTxn(b []byte, names naming, series, first, count int) []byte {
	var name []byte
	b = append(b, `{"success":[`...)
	for i := range count {
		if i > 0 {
			b = append(b, ',')
		}
		name = names(name[:0], series, first+i)
		b = append(appendNamedPut(append(b, `{"request_put":`...), name), '}')
	}
	return append(b, "]}"...)
}

func appendPut(b []byte, series, i int) []byte {
	return appendNamedPut(b, appendName(make([]byte, 0, 80), series, i))
}

func appendNamedPut(b, name []byte) []byte {
	b = appendBase64(append(b, `{"key":`...), name)
	return append(appendBase64(append(b, `,"value":`...), []byte(etcdValue)), '}')
}

func appendKey(b []byte, series, i int) []byte {
	return appendBase64(b, appendName(make([]byte, 0, 80), series, i))
}

func appendBase64(b, text []byte) []byte {
	return append(base64.StdEncoding.AppendEncode(append(b, '"'), text), '"')
}

// containing makes a check that a success says so.
func containing(part string) func([]byte) error {
	want := []byte(part)
	return func(head []byte) error {
		if !bytes.Contains(head, want) {
			return errors.New(string(head))
		}
		return nil
	}
}
