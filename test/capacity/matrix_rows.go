package main

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
)

// matrixClients is a little below the connections that a node with 256 MiB accepts.
const matrixClients = 1900

// selectedRows run by default.
var selectedRows = []string{
	"lookups/http1/1", "lookups/http1/5", "generated-1k/http1/5", "generated-64k/http1/2", "generated-1m/http1/5",
	"lists-21/http2/5", "bodies-100/http2/2", "headers/tls/5", "headers/http2/2", "register-100/http1/5",
}

// matrixLoad is a kind of crowd.
type matrixLoad struct {
	kind      string
	protocols []protocol
	// Each connection has so many requests at once, and the crowd comes in so many waves.
	connections, streams, waves int
	// mustSucceed is set if the node may refuse no request.
	mustSucceed bool
	// request returns the nth request, which the named account sends.
	request func(site *matrixSite, account string, n int) matrixRequest
}

// matrixRow is a load with one protocol and one number of accounts.
type matrixRow struct {
	matrixLoad
	protocol protocol
	accounts int
}

func (r matrixRow) name() string { return fmt.Sprintf("%s/%s/%d", r.kind, r.protocol, r.accounts) }

func matrixRows() (rows []matrixRow) {
	for _, load := range matrixLoads() {
		for _, protocol := range load.protocols {
			for _, accounts := range []int{1, 2, matrixAccounts} {
				rows = append(rows, matrixRow{load, protocol, accounts})
			}
		}
	}
	return rows
}

func matrixLoads() []matrixLoad {
	plain, multiplexed, all := []protocol{plainHTTP1}, []protocol{tlsHTTP2}, []protocol{plainHTTP1, tlsHTTP1, tlsHTTP2}

	lookup := func(site *matrixSite, _ string, _ int) matrixRequest { return site.bulkLookup }
	shortList := func(site *matrixSite, _ string, _ int) matrixRequest { return site.shortList }
	padding := strings.Repeat("x", 60_000)
	padded := func(site *matrixSite, _ string, _ int) matrixRequest {
		r := site.bulkLookup
		r.padding = padding
		return r
	}

	loads := []matrixLoad{
		{kind: "lookups", protocols: []protocol{plainHTTP1, tlsHTTP1}, connections: matrixClients, streams: 1, waves: 4, mustSucceed: true, request: lookup},
		{kind: "lookups", protocols: multiplexed, connections: matrixClients, streams: 1, waves: 4, request: lookup},
		{kind: "lists-21", protocols: multiplexed, connections: matrixClients, streams: 21, waves: 1, request: shortList},
		{kind: "lists-100", protocols: multiplexed, connections: 400, streams: 100, waves: 1, request: shortList},
		{kind: "lists-250", protocols: multiplexed, connections: 160, streams: 250, waves: 1, request: shortList},
		{kind: "bodies-100", protocols: multiplexed, connections: 400, streams: 100, waves: 1, request: lookup},
		{kind: "bodies-250", protocols: multiplexed, connections: 160, streams: 250, waves: 1, request: lookup},
		{kind: "headers", protocols: all, connections: matrixClients, streams: 1, waves: 2, request: padded},
		{kind: "headers-100", protocols: multiplexed, connections: 19, streams: 100, waves: 2, request: padded},
		{kind: "register-1", protocols: all, connections: matrixClients, streams: 1, waves: 2, request: newFiles(1)},
		{kind: "register-100", protocols: all, connections: matrixClients, streams: 1, waves: 1, request: newFiles(100)},
	}

	for _, size := range responseSizes {
		generated := func(site *matrixSite, _ string, n int) matrixRequest {
			reads := site.generated[size.name]
			return reads[n%len(reads)]
		}
		loads = append(loads, matrixLoad{
			kind: "generated-" + size.name, protocols: plain, connections: matrixClients, streams: 1, waves: size.waves, request: generated,
		})
	}
	return loads
}

// newFiles returns requests that each register so many new files in the account's scope.
func newFiles(files int) func(*matrixSite, string, int) matrixRequest {
	return func(_ *matrixSite, account string, n int) matrixRequest {
		body := fmt.Sprintf(`{"rse":%q,"files":%s}`, hostileRSE, filesAsJSON(account, (1+n)*matrixFiles, files, sizeAndChecksum))
		return matrixRequest{method: "POST", target: "/replicas", body: body, length: anyLength}
	}
}

// send sends the row's crowd beside another account's lookups, and counts the responses in part.
func (r matrixRow) send(ctx context.Context, site *matrixSite, part *matrixPart) error {
	connections := make([]*matrixConnection, r.connections)
	var opening errgroup.Group
	opening.SetLimit(16)
	for i := range connections {
		connections[i] = site.newConnection(r.protocol, i)
		defer connections[i].close()
		opening.Go(func() error { return connections[i].ping(ctx) })
	}
	if err := opening.Wait(); err != nil {
		return fmt.Errorf("connect the clients: %w", err)
	}

	stop, err := site.watchBystander(ctx, r.protocol, &part.Bystander)
	if err != nil {
		return err
	}

	for wave := range r.waves {
		part.Crowd.add(r.sendWave(ctx, site, connections, wave)...)
		if ctx.Err() != nil {
			break
		}
	}
	stop()

	for _, c := range connections {
		if c.hasBroken.Load() {
			part.Crowd.Connections++
		}
	}
	return nil
}

// sendWave sends a request on every stream at the same moment. Half of the requests of each account accept gzip.
func (r matrixRow) sendWave(ctx context.Context, site *matrixSite, connections []*matrixConnection, wave int) []matrixResponse {
	responses := make([]matrixResponse, r.connections*r.streams)
	var prepared sync.WaitGroup
	prepared.Add(len(responses))

	together(len(responses), func(n int) {
		client := n % r.connections
		account, acceptsGzip := client%r.accounts, client/r.accounts%2 == 1
		request := r.request(site, matrixAccount(account), wave*len(responses)+n)
		prepared.Done()

		prepared.Wait()
		responses[n] = connections[client].send(ctx, request, site.tokens[account], acceptsGzip)
	})
	return responses
}
