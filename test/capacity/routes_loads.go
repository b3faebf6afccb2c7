package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// routeLoads returns the loads of known faults, and then one for each route that routesWithoutCrowd does not excuse. The
// reads come first, and the deletions last.
func routeLoads() ([]routeLoad, error) {
	operations, err := requests.ReadOperations()
	if err != nil {
		return nil, err
	}

	rank := func(o *requests.Operation) int {
		if isRead(o) {
			return -1
		}
		return slices.Index([]string{http.MethodPost, http.MethodPut, http.MethodDelete}, o.Method)
	}
	slices.SortStableFunc(operations, func(a, b *requests.Operation) int { return cmp.Compare(rank(a), rank(b)) })

	loads := []routeLoad{
		{"reports of failed links", reportFailedLinks},
		{"reads of large metadata", readLargeMetadata},
		{"lookups beside slow declarations", lookUpBesideDeclarations},
	}
	for _, o := range operations {
		if !isExcused(o) {
			loads = append(loads, routeLoad{o.String(), func(ctx context.Context, c *routeCrowd) error { return c.crowdRoute(ctx, o) }})
		}
	}
	return loads, nil
}

func isRead(o *requests.Operation) bool {
	return o.Method == http.MethodGet || slices.ContainsFunc(o.Parameters, func(p requests.Parameter) bool { return p.Name == "consistency" })
}

// crowdRoute sends one request alone, and then the same from all clients. They use the ordinary accounts, or root if the
// first request lacks a permission.
func (c *routeCrowd) crowdRoute(ctx context.Context, o *requests.Operation) error {
	all := make([]routeRequest, len(c.users))
	for i, user := range c.users {
		var err error
		if all[i], err = ordinaryRequest(o, user); err != nil {
			return err
		}
	}

	alone := c.clients[0].send(ctx, all[0])
	asRoot := alone.status == http.StatusUnauthorized
	if asRoot {
		c.part.Note = "as root"
		for i := range all {
			all[i].token = c.root.token
		}
		alone = c.clients[0].send(ctx, all[0])
	}

	// A write may meet the effect of an earlier one.
	isOutcome := func(got routeResponse) bool {
		isRepeated := !isRead(o) && (got.status == http.StatusNotFound || got.status == http.StatusConflict)
		return got.status < http.StatusBadRequest || isRepeated || got.status == errorStatuses[o.String()]
	}
	if alone.err != nil {
		return fmt.Errorf("%s fails even alone: %w", all[0].target, alone.err)
	}
	if !isOutcome(alone) {
		return fmt.Errorf("%s fails even alone, with %s; give the route better values in routes_requests.go", all[0].target, alone)
	}

	if isRead(o) {
		if err := c.clearReferenceCache(ctx); err != nil {
			return err
		}
	}

	accepts := func(got routeResponse) bool {
		// Nothing limits the work of an administrator's writes, so they can exceed --write-timeout.
		hasTimedOut := asRoot && !isRead(o) && got.status == http.StatusGatewayTimeout
		return isOutcome(got) || got.isRefusal || hasTimedOut
	}
	return c.sendAtOnce(ctx, len(c.clients), func(n int) routeRequest { return all[n%len(all)] }, accepts)
}

// clearReferenceCache changes an RSE, so that the crowd finds no index that an earlier request has built.
func (c *routeCrowd) clearReferenceCache(ctx context.Context) error {
	return c.root.post(ctx, 0, "/rses/"+spareRSE+"/attr/load", object{"value": strconv.FormatInt(time.Now().UnixNano(), 10)})
}

func hasStatus(status int) func(routeResponse) bool {
	return func(got routeResponse) bool { return got.status == status }
}

func declarationOf(user routeUser, urls ...string) (routeRequest, error) {
	body, err := json.Marshal(object{"pfns": urls, "reason": "download failed"})
	return routeRequest{method: http.MethodPost, target: "/replicas/suspicious", token: user.token, body: body}, err
}

// reportFailedLinks lets the jobs of one account report the same link, as they do when a storage fails.
func reportFailedLinks(ctx context.Context, c *routeCrowd) error {
	const jobs = 400
	report, err := declarationOf(c.users[0], c.users[0].url("https"))
	if err != nil {
		return err
	}
	return c.sendAtOnce(ctx, jobs, func(int) routeRequest { return report }, hasStatus(http.StatusCreated))
}

func readLargeMetadata(ctx context.Context, c *routeCrowd) error {
	user := c.users[0]
	read := routeRequest{method: http.MethodGet, target: "/dids/" + user.name + "/file/meta?plugin=JSON", token: user.token}
	return c.sendAtOnce(ctx, len(c.clients), func(int) routeRequest { return read }, hasStatus(http.StatusOK))
}

// lookUpBesideDeclarations lets one account send more slow declarations than it has turns. They have long links with
// every mark, and name nothing. Meanwhile, another account looks up a file's replicas and its record.
func lookUpBesideDeclarations(ctx context.Context, c *routeCrowd) error {
	const declarations, links, longestLookup = 40, 40, time.Second

	link := "root://cache.example.org//" + c.users[0].url("https") + strings.Repeat("/a%20?&", 2000) + "?xrdcl.unzip=f&#multirange=false&nconnections=1"
	slow, err := declarationOf(c.users[0], slices.Repeat([]string{link}, links)...)
	if err != nil {
		return err
	}

	declaring, stop := context.WithCancel(ctx)
	var crowding errgroup.Group
	crowding.Go(func() error {
		defer stop()
		return c.sendAtOnce(ctx, declarations, func(int) routeRequest { return slow },
			func(got routeResponse) bool { return got.status < http.StatusInternalServerError || got.isRefusal })
	})

	longest, err := c.timeLookups(ctx, declaring.Done())
	if err := cmp.Or(crowding.Wait(), err); err != nil {
		return err
	}

	c.part.Note = fmt.Sprintf("longest lookup %.2f s", longest.Seconds())
	if longest >= longestLookup {
		return fmt.Errorf("no lookup may take %s", longestLookup)
	}
	return nil
}

// timeLookups returns the time of the longest lookup of the second account until a channel is closed.
func (c *routeCrowd) timeLookups(ctx context.Context, until <-chan struct{}) (longest time.Duration, err error) {
	user, client := c.users[1], newRouteClient(c.node.URL(), 0)
	defer client.web.CloseIdleConnections()

	for {
		for _, kind := range []string{"/replicas/", "/dids/"} {
			began := time.Now()
			got := client.send(ctx, routeRequest{method: http.MethodGet, target: kind + user.name + "/file", token: user.token})
			if got.status != http.StatusOK {
				return 0, fmt.Errorf("a lookup has failed with: %s", got)
			}
			longest = max(longest, time.Since(began))
		}

		select {
		case <-until:
			return longest, nil
		case <-time.After(10 * time.Millisecond):
		}
	}
}
