package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/openfiles"
	"github.com/dapple-catalogue/dapple/mover"
	"github.com/dapple-catalogue/dapple/storage"
	"github.com/dapple-catalogue/dapple/storagecheck"
)

// filesPerSlot is the number of descriptors per unit of --parallel: two for a copy, one each for a
// deletion and a quarantined file, and as many again for stalled jobs that have given up their slot.
const filesPerSlot = 8

// moverCmd copies and deletes files for a catalogue.
type moverCmd struct {
	Login    workSession   `embed:""`
	RSEs     string        `name:"rses" help:"RSE expression of where to write and delete; everywhere by default." placeholder:"EXPRESSION"`
	Copy     bool          `default:"true" negatable:"" help:"Make the copies that rules wait for."`
	Delete   bool          `default:"true" negatable:"" help:"Delete replicas that are no longer needed."`
	Dark     cli.Duration  `name:"delete-quarantined" help:"Also delete files that have been quarantined for this long, such as 7d." placeholder:"DURATION"`
	Scrub    cli.Duration  `name:"scrub-every" help:"Also read each file in full once in this time, such as 90d, to find damaged ones." placeholder:"DURATION"`
	Check    cli.Duration  `name:"check-every" help:"Also compare each storage with the catalogue, as dapple check does: declare lost files bad, and quarantine dark ones." placeholder:"DURATION"`
	Greedy   bool          `help:"Also delete replicas that may stay as a cache while there is space."`
	Folder   []string      `help:"Folder of this host that file:// may use; without one it may use none." placeholder:"PATH"`
	FolderOf string        `name:"folder-rses" help:"RSE expression of the RSEs whose files are in these folders; all by default." placeholder:"EXPRESSION"`
	Parallel int           `default:"8" help:"Number of concurrent copies, and of deletions."`
	Once     bool          `help:"End when nothing is left to do."`
	Stall    time.Duration `default:"2m" help:"How long a copy may make no progress before it fails."`
	Direct   bool          `name:"third-party" default:"true" negatable:"" help:"Let storages copy directly from each other if they can."`
	Storage  storageAccess `embed:"" prefix:"storage-"`
	Verbose  bool          `help:"Also log each file that was copied or deleted."`

	MaxLost storagecheck.Limit `default:"1%" help:"With --check-every, declare nothing if more files are lost: a number, or a share of the replicas at the RSE."`
}

// storageAccess is how a mover authenticates to storage, and which servers it trusts.
type storageAccess struct {
	CA        string `name:"ca" help:"File or folder with the authorities that sign the storage's certificates; those of the system by default." placeholder:"FILE"`
	Cert      string `help:"Client certificate for storage, or a grid proxy." placeholder:"FILE"`
	Key       string `help:"Key of the client certificate; in the same file by default." placeholder:"FILE"`
	TokenFile string `help:"File with a bearer token for storage. It is read again when it changes." placeholder:"FILE"`
	Tokens    string `name:"token-folder" help:"Folder with a token for each host that has its own, in files such as dcache.example.org." placeholder:"FOLDER"`
	Passwords string `name:"password-folder" help:"Folder with USER:PASSWORD for each WebDAV server that needs it, in files such as nas.example.org or nas.example.org:8443." placeholder:"FOLDER"`

	Hosts         []string `help:"Servers of storage that this mover may use, or domains such as .example.org; all by default." placeholder:"HOST"`
	TokenHosts    []string `help:"Hosts, or domains such as .example.org, to which the token may follow a redirect." placeholder:"HOST"`
	TokenOverHTTP bool     `name:"token-over-http" help:"Send tokens and passwords over http:// too, where others can read them."`
}

// Run works until it is interrupted.
func (m *moverCmd) Run(ctx context.Context, s *cli.Streams, v *service) error {
	level := slog.LevelInfo
	if m.Verbose {
		level = slog.LevelDebug
	}
	log := v.startLog(level, "text")
	limit := openfiles.Limit()
	if fit := openfiles.Tasks(limit, filesPerSlot); m.Parallel > fit {
		log.Warn("--parallel is lowered to fit the limit on open files: raise that limit (ulimit -n, LimitNOFILE)",
			"parallel", fit, "configured", m.Parallel, "open_files_limit", limit)
		m.Parallel = fit
	}
	web, err := m.Storage.open()
	if err != nil {
		return cli.WithCode(exitUsage, err)
	}
	return m.Login.do(s, func(catalogue *client.Client) error { return m.move(ctx, v, log, catalogue, web) })
}

// move copies and deletes files until ctx ends or, with --once, nothing is left.
func (m *moverCmd) move(ctx context.Context, v *service, log *slog.Logger, catalogue *client.Client, web storage.WebAccess) error {
	work, err := mover.New(mover.Config{
		Client: catalogue, Copy: m.Copy, Delete: m.Delete, Quarantined: time.Duration(m.Dark), Scrub: time.Duration(m.Scrub), RSEExpression: m.RSEs, Greedy: m.Greedy, Parallel: m.Parallel, Once: m.Once,
		Stall: m.Stall, NoThirdParty: !m.Direct, Folders: m.Folder, FolderRSEs: m.FolderOf, Hosts: m.Storage.Hosts, Web: web, Logger: log,
		OtherWork: m.Check > 0,
	})
	if errors.Is(err, mover.ErrConfig) {
		return cli.WithCode(exitUsage, err)
	}
	if err != nil {
		return err
	}
	ended := make(chan struct{})
	var totals checkTotals
	go func() {
		defer close(ended)
		working, stop := context.WithCancel(ctx)
		defer stop()
		var checks sync.WaitGroup
		checks.Go(func() { m.checkStorages(working, catalogue, log, &totals) })
		if err = work.Run(working); err != nil {
			stop()
		}
		checks.Wait()
	}()
	m.watch(v, work, ended)
	done := work.Progress()
	fmt.Fprintf(v.out, "%d copied, %d deleted, %d failed\n", done.Copied, done.Deleted, done.Failed)
	if done.Direct > 0 {
		fmt.Fprintf(v.out, "%d of the copies went directly from storage to storage\n", done.Direct)
	}
	if done.Damaged > 0 {
		fmt.Fprintf(v.out, "%d damaged replicas declared\n", done.Damaged)
	}
	if err == nil && m.Once && done.Failed > 0 {
		err = fmt.Errorf("%d jobs failed; they are tried again later", done.Failed)
	}
	if err == nil && m.Once && totals.failed.Load() > 0 {
		err = fmt.Errorf("%d storage checks failed; the log says why", totals.failed.Load())
	}
	return err
}

// watch shows the progress on a terminal until the mover ends.
func (m *moverCmd) watch(v *service, work *mover.Mover, ended <-chan struct{}) {
	if !isTerminal(v.stderr) {
		<-ended
		return
	}
	show, done := progressBar(v.err)
	defer done()
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	last := int64(0)
	for {
		select {
		case <-ended:
			return
		case <-ticks.C:
		}
		now := work.Progress()
		line := fmt.Sprintf("%d copied, %d deleted, %d failed, %.1f MB/s", now.Copied, now.Deleted, now.Failed, float64(now.Bytes-last)/1e6)
		if now.Hanging > 0 {
			line += fmt.Sprintf(", %d wait for a disk that does not answer", now.Hanging)
		}
		show(line, 0)
		last = now.Bytes
	}
}

// open reads the files.
func (a *storageAccess) open() (web storage.WebAccess, err error) {
	transport := storage.NewTransport()
	if transport.TLSClientConfig, err = cli.TLSConfig("storage-", a.CA, a.Cert, a.Key); err != nil {
		return web, err
	}
	tokens, err := openStorageTokens(a.TokenFile, a.Tokens)
	if err != nil {
		return web, err
	}
	web = storage.WebAccess{HTTP: &http.Client{Transport: transport}, Token: tokens.of, TokenHosts: a.TokenHosts, PlainToken: a.TokenOverHTTP}
	web.Password, err = openStoragePasswords(a.Passwords)
	return web, err
}
