package client_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
)

// This example registers a file and looks up its URL.
func Example() {
	url, stop := startExampleNode() // in your program, the URL of a running node
	defer stop()
	ctx := context.Background()

	c, err := client.New(client.Config{URLs: []string{url}, User: "ddmlab", Password: "secret", Account: "root"})
	must(err)
	defer c.Close()

	must(c.AddReplicas(ctx, "SITE_DISK", []client.NewFile{{Scope: "lab", Name: "run1.csv", Bytes: 1000, Adler32: "0cc737eb"}}))

	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "lab", Name: "run1.csv"}}}
	for file, err := range c.ListReplicas(ctx, query) {
		must(err)
		fmt.Println(file.Name, file.Bytes, file.RSEs["SITE_DISK"])
	}
	// Output: run1.csv 1000 [davs://se.example.org:443/data/lab/run1.csv]
}

func ExampleError() {
	c, stop := exampleClient()
	defer stop()

	_, err := c.GetDID(context.Background(), client.DIDName{Scope: "lab", Name: "missing"})
	fmt.Println(errors.Is(err, client.ErrNotFound))

	var refusal *client.Error
	if errors.As(err, &refusal) {
		fmt.Println(refusal.Status, refusal.Class)
	}
	// Output:
	// true
	// 404 DataIdentifierNotFound
}

// A write that is repeated with its key succeeds again. Without the key, it is a conflict.
func ExampleClient_WithKey() {
	c, stop := exampleClient()
	defer stop()
	ctx, dataset := context.Background(), client.DIDName{Scope: "lab", Name: "run1"}

	once := c.WithKey("create-run1")
	fmt.Println(once.AddDID(ctx, dataset, "DATASET"))
	fmt.Println(once.AddDID(ctx, dataset, "DATASET"))
	fmt.Println(errors.Is(c.AddDID(ctx, dataset, "DATASET"), client.ErrConflict))
	// Output:
	// <nil>
	// <nil>
	// true
}

// This example changes a replica only if no other client has changed it since it was read.
func ExampleClient_UpdateStates() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()
	must(c.AddReplicas(ctx, "SITE_DISK", []client.NewFile{{Scope: "lab", Name: "run1.csv", Bytes: 1000}}))

	var version uint64
	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "lab", Name: "run1.csv"}}, Versions: true}
	for file, err := range c.ListReplicas(ctx, query) {
		must(err)
		version = file.Versions["SITE_DISK"]
	}
	change := []client.NewState{{Scope: "lab", Name: "run1.csv", State: "U", IfVersion: version}}
	fmt.Println(c.UpdateStates(ctx, "SITE_DISK", change))
	// The first update has given the replica a new version.
	fmt.Println(errors.Is(c.UpdateStates(ctx, "SITE_DISK", change), client.ErrVersion))
	// Output:
	// <nil>
	// true
}

func ExampleClient_Changes() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()
	must(c.AddReplicas(ctx, "SITE_DISK", []client.NewFile{{Scope: "lab", Name: "run1.csv", Bytes: 1000}}))

	// Without Present, the loop waits for new events until ctx ends.
	for change, err := range c.Changes(ctx, client.ChangeQuery{Kinds: "replica", Present: true}) {
		must(err)
		fmt.Println(change.Kind, change.Name, change.RSE, change.New)
	}
	// Output: replica.added run1.csv SITE_DISK AVAILABLE
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// exampleClient returns a client for a new example node, and a function that stops both.
func exampleClient() (*client.Client, func()) {
	url, stop := startExampleNode()
	c := rootClient(url)
	return c, func() {
		c.Close()
		stop()
	}
}

func rootClient(url string) *client.Client {
	c, err := client.New(client.Config{URLs: []string{url}, User: "ddmlab", Password: "secret", Account: "root"})
	must(err)
	return c
}

// startExampleNode starts a single node with the scope lab and the RSE SITE_DISK.
func startExampleNode() (url string, stop func()) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	dir, err := os.MkdirTemp("", "dapple-example-")
	must(err)
	var listen net.ListenConfig
	clients, err := listen.Listen(ctx, "tcp", "127.0.0.1:0")
	must(err)
	peers, err := listen.Listen(ctx, "tcp", "127.0.0.1:0")
	must(err)
	url = "http://" + clients.Addr().String()
	cfg := node.Config{
		NodeID: "example", DataDir: dir, BootstrapExpect: 1, RootUser: "ddmlab", RootPassword: "secret",
		HTTPAddr: clients.Addr().String(), HTTPAdvertise: url, HTTPListener: clients,
		ClusterAddr: peers.Addr().String(), ClusterAdvertise: peers.Addr().String(), ClusterListener: peers,
		Logger: slog.New(slog.DiscardHandler),
	}
	cfg.ClusterLimits.MinFreeDisk = -1
	n, err := node.Start(ctx, cfg)
	must(err)

	c := rootClient(url)
	defer c.Close()
	for _, err := c.Whoami(ctx); err != nil; _, err = c.Whoami(ctx) { // until the cluster has formed
		must(ctx.Err())
		time.Sleep(50 * time.Millisecond)
	}
	must(c.AddScope(ctx, "root", "lab"))
	must(c.AddRSE(ctx, "SITE_DISK", client.RSESettings{}))
	must(c.SetRSEAttribute(ctx, "SITE_DISK", "lfn2pfn_algorithm", "identity"))
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	must(c.AddProtocol(ctx, "SITE_DISK", client.Protocol{
		Scheme: "davs", Hostname: "se.example.org", Port: 443, Prefix: "/data", Impl: "rucio.rse.protocols.gfal.Default", LAN: on, WAN: on,
	}))
	return url, func() {
		defer cancel()
		must(errors.Join(n.Close(ctx), os.RemoveAll(dir)))
	}
}
