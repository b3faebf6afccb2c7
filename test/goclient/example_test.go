package goclient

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

	if refusal, ok := errors.AsType[*client.Error](err); ok {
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

// This example puts a file into a dataset, and adds a rule that keeps one copy of the dataset.
func ExampleClient_AddRules() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()
	file, dataset := client.DIDName{Scope: "lab", Name: "run1.csv"}, client.DIDName{Scope: "lab", Name: "run1"}
	must(c.AddReplicas(ctx, "SITE_DISK", []client.NewFile{{Scope: file.Scope, Name: file.Name, Bytes: 1000}}))
	must(c.AddDID(ctx, dataset, "DATASET"))
	must(c.Attach(ctx, dataset, []client.DIDName{file}))

	// Every account needs a quota at the RSEs of its rules. -1 means unlimited.
	must(c.SetAccountLimit(ctx, "root", "SITE_DISK", -1))
	ids, err := c.AddRules(ctx, []client.DIDName{dataset}, client.NewRule{Copies: 1, RSEExpression: "SITE_DISK"})
	must(err)

	rule, err := c.GetRule(ctx, ids[0])
	must(err)
	fmt.Println(rule.State, rule.LocksOK)
	// Output: OK 1
}

// This example finds datasets by their metadata.
func ExampleClient_SearchDIDs() {
	c, stop := exampleClient()
	defer stop()
	ctx := context.Background()
	for name, organism := range map[string]string{"run1": "mouse", "run2": "zebrafish"} {
		dataset := client.DIDName{Scope: "lab", Name: name}
		must(c.AddDID(ctx, dataset, "DATASET"))
		must(c.SetMetadata(ctx, dataset, map[string]any{"organism": organism}))
	}

	search := client.DIDSearch{Scope: "lab", Conditions: map[string]string{"organism": "mouse"}}
	for found, err := range c.SearchDIDs(ctx, search) {
		must(err)
		fmt.Println(found.Name)
	}
	// Output: run1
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
