package main

import (
	"context"
	"crypto/md5" //nolint:gosec // PostgreSQL must compute the same names
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/valyala/fasthttp"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// lookupLarge is the workload that reads from a catalogue of real size. Its files have GUIDs, sizes and checksums that
// do not compress, and two replicas each. Every other dataset has numbered names, and the rest have the GUID in their names.
const lookupLarge = "lookup-large"

const largeRSEs, largeDataset = 20, 1000

func hexSum(kind string, id any) string {
	sum := md5.Sum(fmt.Append([]byte(kind), id)) //nolint:gosec // no secret
	return hex.EncodeToString(sum[:])
}

func largeName(i int) string {
	dataset := hexSum("dataset", i/largeDataset)[:8]
	if i/largeDataset%2 == 0 {
		return "data26.physics.AOD." + dataset + "._" + strconv.Itoa(1_000_000+i%largeDataset) + ".pool.root.1"
	}
	return "mc26.simulation." + dataset + "." + hexSum("file", i) + ".root"
}

// contentOf returns the size and the Adler-32 of a file. Both are random, so they do not compress.
func contentOf[ID int | string](file ID) (bytes int64, adler32 string) {
	sum := hexSum("content", file)
	bytes, _ = strconv.ParseInt(sum[8:16], 16, 64) // these are hexadecimal digits
	return bytes, sum[:8]
}

func largeFile(i int) client.NewFile {
	size, adler32 := contentOf(i)
	return client.NewFile{Scope: "bench", Name: largeName(i), Bytes: uint64(size), Adler32: adler32, Meta: map[string]any{"guid": hexSum("file", i)}}
}

// largeNameSQL is largeName for the number that an SQL expression has.
func largeNameSQL(i string) string {
	return fmt.Sprintf(`CASE WHEN %[1]s / 1000 %% 2 = 0
		THEN 'data26.physics.AOD.' || left(md5('dataset' || %[1]s / 1000), 8) || '._' || 1000000 + %[1]s %% 1000 || '.pool.root.1'
		ELSE 'mc26.simulation.' || left(md5('dataset' || %[1]s / 1000), 8) || '.' || md5('file' || %[1]s) || '.root' END`, i)
}

func largeRSE(number int) string { return fmt.Sprintf("SITE_%d", number%largeRSEs) }

// measureLarge loads Dapple, waits until it is idle, and looks up random files.
func measureLarge(ctx context.Context, n *nodes, w workload, d time.Duration) (httpload.Result, error) {
	c, err := connect(n)
	if err != nil {
		return httpload.Result{}, err
	}
	defer c.Close()
	if err := errors.Join(loadLarge(ctx, c, w.files), n.awaitIdle(ctx, w.idle)); err != nil {
		return httpload.Result{}, err
	}
	return w.runAs(ctx, c, n, d, "*/*", func(number int) httpload.Generator {
		numbers := random(number)
		return func(r *httpload.Request) bool {
			r.Set(http.MethodGet, 1, 1, "/replicas/bench/"+largeName(numbers.IntN(w.files)))
			return true
		}
	})
}

// measureBinaryList lists a dataset of such files in Dapple's binary format.
func measureBinaryList(ctx context.Context, n *nodes, w workload, d time.Duration) (httpload.Result, error) {
	c, err := connect(n)
	if err != nil {
		return httpload.Result{}, err
	}
	defer c.Close()
	dataset, files := client.DIDName{Scope: "bench", Name: "all"}, make([]client.DIDName, known)
	for i := range files {
		files[i] = client.DIDName{Scope: "bench", Name: largeName(i)}
	}
	if err := errors.Join(loadLarge(ctx, c, known), c.AddDID(ctx, dataset, "DATASET"), c.Attach(ctx, dataset, files), n.awaitIdle(ctx, w.idle)); err != nil {
		return httpload.Result{}, err
	}
	return w.runAs(ctx, c, n, d, "application/vnd.dapple.replicas+protobuf", func(int) httpload.Generator {
		return func(r *httpload.Request) bool {
			r.Set(http.MethodGet, known, 0, "/replicas/bench/all")
			return true
		}
	})
}

func connect(n *nodes) (*client.Client, error) {
	return client.New(client.Config{URLs: n.urls, Account: "root", User: "bench", Password: "bench", Attempts: 60})
}

// runAs runs a workload with the token of a client.
func (w workload) runAs(ctx context.Context, c *client.Client, n *nodes, d time.Duration, accept string, generate func(int) httpload.Generator) (httpload.Result, error) {
	clients, token := w.users(n.urls, nil, generate), c.Token()
	for i := range clients {
		clients[i].Prepare = func(_ context.Context, header *fasthttp.RequestHeader) error {
			header.Set("X-Rucio-Auth-Token", token)
			header.Set("Accept", accept)
			return nil
		}
	}
	closed := load(d)
	closed.Warmup += w.warming
	closed.Progress = w.meter.progress
	return httpload.Run(ctx, closed, clients)
}

func loadLarge(ctx context.Context, c *client.Client, files int) error {
	return errors.Join(c.AddScope(ctx, "root", "bench"), addLargeFiles(ctx, c, files))
}

// addLargeFiles adds the RSEs of lookupLarge, and registers each file at two of them. The scope must exist.
func addLargeFiles(ctx context.Context, c *client.Client, files int) (err error) {
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for i := 0; i < largeRSEs && err == nil; i++ {
		err = errors.Join(c.AddRSE(ctx, largeRSE(i), client.RSESettings{}), c.AddProtocol(ctx, largeRSE(i), client.Protocol{
			Scheme: "davs", Hostname: fmt.Sprintf("se%d.example.org", i), Port: 443, Prefix: "/data/", Impl: "rucio.rse.protocols.gfal.Default", WAN: on,
		}))
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4)
	for first := 0; first < files && err == nil && ctx.Err() == nil; first += largeDataset {
		group.Go(func() error {
			var batch []client.NewFile
			for i := first; i < min(first+largeDataset, files); i++ {
				batch = append(batch, largeFile(i))
			}
			dataset := first / largeDataset
			return errors.Join(c.AddReplicas(ctx, largeRSE(dataset), batch), c.AddReplicas(ctx, largeRSE(dataset+7), batch))
		})
	}
	return errors.Join(err, group.Wait())
}

// prepareLargePostgres makes a table with the same replicas, and returns the script that looks them up.
func prepareLargePostgres(ctx context.Context, n *nodes, w workload) (script string, err error) {
	err = runStatements(ctx, n.urls[0],
		"CREATE TABLE replicas (scope text, name text, rse text, bytes bigint, adler32 text, guid uuid)",
		fmt.Sprintf(`INSERT INTO replicas SELECT 'bench', %s, 'SITE_' || (i / 1000 + shift) %% %d, ('x' || substr(md5('content' || i), 9, 8))::bit(32)::bigint,
			left(md5('content' || i), 8), md5('file' || i)::uuid FROM generate_series(0, %d) i, unnest('{0,7}'::int[]) shift`, largeNameSQL("i"), largeRSEs, w.files-1),
		"ALTER TABLE replicas ADD PRIMARY KEY (scope, name, rse)", "VACUUM ANALYZE replicas", "CHECKPOINT",
		"CREATE EXTENSION pg_prewarm; SELECT pg_prewarm('replicas'), pg_prewarm('replicas_pkey')", genericPlans)
	if err != nil {
		return "", err
	}

	const lookup = "SELECT * FROM replicas WHERE scope = 'bench' AND name = "
	for _, i := range []int{0, w.files - 1} {
		found, err := countRows(ctx, n.urls[0], lookup+largeNameSQL(strconv.Itoa(i))+" AND name = '"+largeName(i)+"'")
		if err != nil || found != 2 {
			return "", errors.Join(err, fmt.Errorf("file %d has %d replicas instead of 2", i, found))
		}
	}
	return fmt.Sprintf("\\set i random(0, %d)\n", w.files-1) + lookup + largeNameSQL("(:i)::int"), n.awaitIdle(ctx, w.idle)
}

// awaitIdle waits until the servers have used less than a tenth of a core for some time.
func (n *nodes) awaitIdle(ctx context.Context, span time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Minute)
	defer cancel()
	for span > 0 {
		before, errBefore := n.processorTime()
		errPause := timing.Sleep(ctx, span)
		after, errAfter := n.processorTime()
		if err := errors.Join(errBefore, errPause, errAfter); err != nil || after-before < span/10 {
			return err
		}
	}
	return nil
}
