package copycmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"os"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/watchdog"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// Get is `dapple get`.
type Get struct {
	cli.Viewer `embed:""`
	Arguments  []string `arg:"" name:"did-then-folder" sep:"none" help:"Files, datasets or containers as SCOPE:NAME, and then the folder to write to. A * in a name selects files, and stands for any text."`
	Where      []string `env:"-" sep:"none" help:"Only files that meet this condition, as in dapple ls -r. Each DID is then a dataset, a container, a pattern, or else SCOPE[:PREFIX]." placeholder:"KEY=VALUE"`
	RSEs       string   `name:"rses" env:"-" help:"Download only from the RSEs of this expression; by default from any RSE." placeholder:"EXPRESSION"`
	Overwrite  bool     `env:"-" help:"Replace files in the folder that have other content."`
	IgnoreLost bool     `env:"-" help:"Do not fail if lost files have left the dataset, or if files were deleted from a closed dataset."`
	Options    options  `embed:""`
}

// download holds the state of one run of the command `dapple get`.
type download struct {
	*Get
	api      *client.Client
	report   *report
	storages *storages
	target   *os.Root
	// conditions is the JSON object of --where, or nil.
	conditions json.RawMessage
	// busy is called before each file operation in the download folder, and done after it, so that a watchdog
	// notices if the disk hangs.
	busy func() (done func())
	// named and anywhere both open replicas to download. named opens local files only in the folders that the user
	// has named, while anywhere opens any file of this host.
	named, anywhere *storage.Replicas
	usable          pfnFilter
	// lost is the error to return at the end if a requested dataset is incomplete because a file was lost.
	lost error
	// absent has a key for each RSE at which a file was missing on this host. It limits the warnings to one per
	// RSE.
	absent      sync.Map
	reads       readReports
	reportFault faultReporter
}

// Run downloads as many files as it can, and returns an error if any file failed.
func (c *Get) Run(ctx context.Context, s *cli.Streams) error {
	dids, folder, err := c.parseArguments()
	if err != nil {
		return cli.WithCode(cli.ExitUsage, fmt.Errorf("%w: write dapple get SCOPE:NAME... FOLDER", err))
	}
	if c.Overwrite && c.ReadsOldData() { // old checksums could replace a file with its earlier content
		return cli.ErrChangeByOldData
	}
	conditions, err := where.ForFiles(c.Where, time.Local)
	if err != nil {
		return cli.WithCode(cli.ExitUsage, fmt.Errorf("--where %w", err))
	}
	web, err := c.Options.checkFlags()
	if err != nil {
		return err
	}
	return c.View(ctx, s, func(api *client.Client) (err error) {
		d := &download{Get: c, api: api, conditions: conditions, storages: newStorages(c.Options.Stall)}
		if d.named, err = c.Options.openReplicas(api, web); err != nil {
			return err
		}
		defer d.named.Close()
		if d.anywhere, err = storage.OpenReplicas([]string{"/"}, web); err != nil {
			return err
		}
		defer d.anywhere.Close()
		d.reportFault = newFaultReporter(ctx, api, d.anywhere)
		if c.ReadsOldData() { // a copy that differs from old data may be good
			d.reportFault = func(*client.Replicas, string, string, string) {}
		}
		if d.usable, err = c.Options.usablePFNs(ctx, api); err != nil {
			return err
		}
		d.report = startReport(s, "downloaded")
		stopped := c.Options.guardDisks(ctx, func(ctx context.Context) error { return d.downloadDIDs(ctx, dids, folder) })
		if err := d.report.printSummary(c.Options.JSON, folder, stopped); err != nil {
			if stopped == nil && d.lost != nil {
				fmt.Fprintln(s.Err, "warning:", d.lost)
			}
			return err
		}
		return d.lost
	})
}

func (c *Get) parseArguments() (dids []client.DIDName, folder string, err error) {
	last := len(c.Arguments) - 1
	if last < 1 || c.Arguments[last] == "" {
		return nil, "", errors.New("a DID and a folder are needed")
	}
	parse := parseDID
	if len(c.Where) > 0 {
		parse = parsePrefix
	}
	for _, text := range c.Arguments[:last] {
		did, err := parse(text)
		if err != nil {
			return nil, "", err
		}
		dids = append(dids, did)
	}
	if folder = c.Arguments[last]; folder == "-" {
		return nil, "", errors.New("get cannot write to standard output, and a folder of that name is ./-")
	}
	// Refuse a target folder that looks like SCOPE:NAME. A single letter before the colon is a Windows drive, not a
	// scope.
	if did, err := parseDID(folder); err == nil && len(did.Scope) > 1 {
		return nil, "", fmt.Errorf("the last argument looks like a DID, and a folder of that name is ./%s", folder)
	}
	return dids, folder, nil
}

func (d *download) downloadDIDs(ctx context.Context, dids []client.DIDName, folder string) error {
	list, err := d.listFiles(ctx, dids)
	if err != nil {
		return err
	}
	defer list.close()
	d.busy = func() func() { return watchdog.Busy(ctx, folder) }
	if err := d.openTarget(folder); err != nil {
		return err
	}
	// Closing the folder cannot lose data: each downloaded file is closed and checked separately.
	defer func() { _ = d.target.Close() }()

	// A collection counts as read even if the target folder has all its files.
	for _, did := range list.collections {
		d.addTrace(ctx, map[string]string{"eventType": "touch", "datasetScope": did.Scope, "dataset": did.Name})
	}
	err = d.fetchAll(ctx, list)
	d.sendTraces(ctx, d.reads.pending)
	return err
}

func (d *download) openTarget(folder string) (err error) {
	defer d.busy()()
	if info, err := os.Stat(folder); err == nil && !info.IsDir() {
		return fmt.Errorf("%s is a file, but the target must be a folder, such as ./copy", folder)
	}
	if err = os.MkdirAll(folder, os.ModePerm); err == nil {
		d.target, err = os.OpenRoot(folder)
	}
	return err
}

func (d *download) fetchAll(ctx context.Context, list *fileList) error {
	group, ctx := errgroup.WithContext(ctx)
	queue := make(chan *client.Replicas, batchFiles)
	group.Go(func() error {
		defer close(queue)
		return list.visitBatches(func(batch []client.DIDName) error { return d.enqueueFiles(ctx, batch, queue) })
	})
	for range d.Options.Parallel {
		group.Go(func() error { return d.fetchQueued(ctx, queue) })
	}
	for i := 0; i < len(list.collections) && d.lost == nil && !d.IgnoreLost; i++ {
		d.lost = locations.CheckNoneLost(ctx, d.api, list.collections[i], d.report.printMessage)
	}
	return group.Wait()
}

// enqueueFiles looks up the replicas of a batch of files, and sends them to queue. It asks by file name, because the
// replica list of a dataset omits files that have no replica.
func (d *download) enqueueFiles(ctx context.Context, batch []client.DIDName, queue chan<- *client.Replicas) error {
	found, err := replicasOf(ctx, d.api, client.ReplicaQuery{DIDs: batch, RSEs: d.RSEs, Schemes: append(storage.Schemes[:], "file"), Verdicts: true})
	if err != nil {
		return err
	}
	for _, name := range batch {
		f := found[name]
		if f == nil {
			d.report.addFailure(didText(name), errors.New("the file was deleted from the catalogue during the download"))
			continue
		}
		select {
		case queue <- f:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// replicasOf returns the replicas of the files that a query names, by file. It omits files that do not exist.
func replicasOf(ctx context.Context, api *client.Client, q client.ReplicaQuery) (map[client.DIDName]*client.Replicas, error) {
	q.OnlyOwn = true
	return byName(api.ListReplicas(ctx, q))
}

// byName collects a list of files with their replicas.
func byName(files iter.Seq2[client.Replicas, error]) (map[client.DIDName]*client.Replicas, error) {
	found := map[client.DIDName]*client.Replicas{}
	for f, err := range files {
		if hasClass(err, "DataIdentifierNotFound") { // none of the files exists
			break
		} else if err != nil {
			return nil, err
		}
		found[client.DIDName{Scope: f.Scope, Name: f.Name}] = &f
	}
	return found, nil
}

func hasClass(err error, class string) bool {
	answered, ok := errors.AsType[*client.Error](err)
	return ok && answered.Class == class
}

func (d *download) fetchQueued(ctx context.Context, queue <-chan *client.Replicas) error {
	var last subfolder
	defer last.close()
	for f := range queue {
		copied, err := d.fetchFile(ctx, f, &last)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case errors.As(err, new(targetError)) && storage.IsFull(err):
			return fmt.Errorf("the disk of %s is full; free some space, and run the command again: %w", d.target.Name(), err)
		case err != nil:
			d.report.addFailure(f.Scope+":"+f.Name, err)
			continue
		case !hasChecksum(f):
			d.report.updateSummary(func(s *summary) { s.Unverified++ })
		}
		d.report.countFile(copied, f.Bytes)
	}
	return nil
}
