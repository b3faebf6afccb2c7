package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

const (
	// longestSilence is how long a list may be silent in the loads that check it.
	longestSilence = 5 * time.Second
	// perSource is the number of clients at one address, a little below the node's limit.
	perSource = 1000
)

func crowdLoads() []crowdLoad {
	long := func(bytes int) string { return strings.Repeat("x", bytes) }
	header := crowdRequest{target: "/ping", padding: long(20_000)}
	idle := func(name string, r crowdRequest) crowdLoad {
		return crowdLoad{name: name, memory: 256, isOptional: true, usesTLS: true, run: listsAmidIdle(r)}
	}
	short := burst{clients: 1000, mustComplete: 150}
	other := func(name string, b burst) crowdLoad {
		return crowdLoad{name: name, memory: 256, isOptional: true, run: b.run}
	}
	return []crowdLoad{
		{name: "short lists", memory: 256, run: short.run},
		{name: "short lists with ample memory", memory: 768, run: burst{clients: 1000, mustComplete: 1000}.run},
		{name: "short uncompressed lists", memory: 256, run: burst{clients: 300, mustComplete: 280, uncompressed: true}.run},
		{name: "lists beside idle feeds", memory: 256, run: listsBesideFeeds},
		{name: "slow lists", memory: 256, run: slowLists},
		{name: "paused lists", memory: 256, run: pausedLists},
		{name: "idle connections", memory: 256, usesTLS: true, run: listBesideIdle(header)},

		other("short lists of two sources", burst{clients: 2000, mustComplete: 150}),
		other("short lists of many accounts", burst{clients: 1000, mustComplete: 150, accounts: crowdAccounts}),
		other("short lists that pause", burst{clients: 1000, mustComplete: 100, pause: 8 * time.Second}),
		other("burst of long lists", burst{clients: 2000, mustComplete: 20, accounts: 2, files: smallDataset}),
		{name: "short lists with TLS", memory: 256, isOptional: true, usesTLS: true, run: short.run},
		{name: "short lists amid long ones", memory: 256, isOptional: true, run: shortListsAmidLong},
		idle("idle after short requests", crowdRequest{target: "/ping"}),
		idle("idle after long headers", header),
		idle("idle after the longest headers", crowdRequest{target: "/ping", padding: long(60_000)}),
		idle("idle after long URLs", crowdRequest{target: "/ping?" + long(60_000)}),
		idle("idle after large bodies", crowdRequest{target: "/replicas/list", body: `{"dids":[]` + strings.Repeat(" ", 100_000) + `}`}),
	}
}

// burst is a load in which connected clients ask for a list at the same moment.
type burst struct {
	clients, mustComplete int
	// accounts is the number of accounts of the clients; 0 is one.
	accounts int
	// files is the size of the dataset whose replicas the clients list. With 0, they list all RSEs.
	files        int
	uncompressed bool
	// pause is how long each client waits between the header and the body of its response.
	pause time.Duration
}

func (b burst) run(ctx context.Context, c *crowd) error {
	clients := make([]*crowdClient, cmp.Or(c.Clients, b.clients))
	for i := range clients {
		clients[i] = c.newClient(ctx, 1+i/perSource)
		clients[i].token = c.tokens[i%max(b.accounts, 1)]
		if err := clients[i].connect(ctx, crowdRequest{target: "/ping"}); err != nil {
			return err
		}
	}

	lists := make([]*listing, len(clients))
	together(len(lists), func(i int) {
		lists[i] = clients[i].beginList(ctx, b.request(i))
		_ = timing.Sleep(ctx, b.pause) // the list fails if ctx has ended
		lists[i].finish()
	})
	c.part.Lists.add(lists...)
	return c.part.Lists.require(b.mustComplete * len(lists) / b.clients)
}

// request returns the list of the nth client. Half of the clients accept gzip, and the others zstd.
func (b burst) request(n int) crowdRequest {
	r := crowdRequest{target: "/rses/", lines: crowdRSEs}
	if b.files > 0 {
		r = listOfReplicas(b.files)
	}
	r.encoding = []string{"gzip", "zstd"}[n%2]
	if b.uncompressed {
		r.encoding = "identity"
	}
	return r
}

// shortListsAmidLong sends the short lists while six long ones of three accounts are under way.
func shortListsAmidLong(ctx context.Context, c *crowd) error {
	lists := c.beginLists(ctx, 6, 3, largeDataset)
	var crowding errgroup.Group
	crowded, stop := context.WithCancel(ctx)
	crowding.Go(func() error {
		defer stop()
		return burst{clients: 1000, mustComplete: 150}.run(ctx, c)
	})
	readSlowly(crowded, lists)

	failure := crowding.Wait()
	c.part.Lists.add(lists...)
	return cmp.Or(failure, c.part.Lists.require(len(lists)))
}

// beginLists begins lists of the dataset with so many files one after the other, and reads none of them.
func (c *crowd) beginLists(ctx context.Context, count, accounts, files int) []*listing {
	lists := make([]*listing, count)
	for i := range lists {
		client := c.newClient(ctx, 0)
		client.token = c.tokens[i%accounts]
		lists[i] = client.beginList(ctx, listOfReplicas(files))
	}
	return lists
}

// readSlowly reads each list at 30 KB per second until ctx ends, and then finishes it.
func readSlowly(ctx context.Context, lists []*listing) {
	together(len(lists), func(i int) {
		for lists[i].read(3000) && timing.Sleep(ctx, 100*time.Millisecond) == nil {
		}
		lists[i].finish()
	})
}

// finishLists reads the rest of all lists at once. They must all complete.
func (c *crowd) finishLists(lists []*listing) error {
	together(len(lists), func(i int) { lists[i].finish() })
	c.part.Lists.add(lists...)
	return c.part.Lists.require(len(lists))
}

func (c *crowd) requireNoSilence() error {
	if c.part.Lists.Silence >= longestSilence.Seconds() {
		return fmt.Errorf("no list may be silent for %s", longestSilence)
	}
	return nil
}

func listsBesideFeeds(ctx context.Context, c *crowd) error {
	for i := range 60 {
		reader := c.newClient(ctx, 1)
		reader.token = c.tokens[i%len(c.tokens)]
		feed, err := reader.send(ctx, crowdRequest{target: "/changes", encoding: "zstd"})
		if err != nil {
			return err
		}
		defer feed.Body.Close()
		if feed.StatusCode != http.StatusOK {
			return fmt.Errorf("feed %d: %s", i, feed.Status)
		}
	}

	failure := c.finishLists(c.beginLists(ctx, 6, 1, largeDataset))
	return cmp.Or(failure, c.requireNoSilence())
}

// slowLists reads slowly for only 15 s, because an uncompressed list would take minutes.
func slowLists(ctx context.Context, c *crowd) error {
	lists := c.beginLists(ctx, 100, crowdAccounts, mediumDataset)
	slowly, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	readSlowly(slowly, lists)

	c.part.Lists.add(lists...)
	return cmp.Or(c.part.Lists.require(len(lists)), c.requireNoSilence())
}

func pausedLists(ctx context.Context, c *crowd) error {
	lists := c.beginLists(ctx, 120, 2, smallDataset)
	if err := timing.Sleep(ctx, 5*time.Second); err != nil {
		return err
	}
	return c.finishLists(lists)
}

// listBesideIdle returns a load in which a list begins once many connections have each sent one request.
func listBesideIdle(r crowdRequest) func(context.Context, *crowd) error {
	return func(ctx context.Context, c *crowd) error {
		if err := c.openIdle(ctx, r); err != nil {
			return err
		}
		return c.finishLists(c.beginLists(ctx, 1, 1, largeDataset))
	}
}

// listsAmidIdle is like listBesideIdle, but four lists of two accounts are under way while the connections arrive.
func listsAmidIdle(r crowdRequest) func(context.Context, *crowd) error {
	return func(ctx context.Context, c *crowd) error {
		lists := c.beginLists(ctx, 4, 2, largeDataset)
		var opening errgroup.Group
		arriving, stop := context.WithCancel(ctx)
		opening.Go(func() error {
			defer stop()
			return c.openIdle(ctx, r)
		})
		readSlowly(arriving, lists)

		failure := opening.Wait()
		c.part.Lists.add(lists...)
		return cmp.Or(failure, c.part.Lists.require(len(lists)))
	}
}
