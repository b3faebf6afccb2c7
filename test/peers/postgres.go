package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/prometheus/procfs"

	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// postgresPrograms is the folder with PostgreSQL's programs.
type postgresPrograms string

// postgres is a primary with two standbys. A commit waits until one of them has it on disk, as with three nodes of Raft.
func postgres(s schema) (system, error) {
	programs, err := findPostgres()
	if err != nil {
		return system{}, err
	}

	runs := []string{"register", "register-bulk", bulkUnordered, bulkMeta, bulkKeys, "lookup", "lookup-single", "list", "list-binary", routes}
	if s.bare { // these two have tables of their own
		runs = append(runs, lookupLarge, queries)
	}

	account, err := postgresAccount()
	return system{
		name: s.system, runs: runs, openCatalogue: s.openCatalogue, openSearch: openPostgresSearch,
		measure: func(ctx context.Context, n *nodes, w workload, d time.Duration) (httpload.Result, error) {
			return programs.measure(ctx, n, s, w, d)
		},
		start: func(ctx context.Context, folder string) (*nodes, error) {
			return programs.start(ctx, folder, account, clusterSize)
		},
		startSingle: func(ctx context.Context, folder string) (*nodes, error) {
			return programs.start(ctx, folder, account, 1)
		},
	}, err
}

// findPostgres looks in the folder that POSTGRES_BIN names, or else in those of Debian's packages, the newest first.
func findPostgres() (postgresPrograms, error) {
	pattern := os.Getenv("POSTGRES_BIN")
	if pattern == "" {
		pattern = "/usr/lib/postgresql/*/bin"
	}
	folders, err := filepath.Glob(pattern)
	if err != nil {
		return "", fmt.Errorf("POSTGRES_BIN: %w", err)
	}
	for _, folder := range slices.Backward(folders) {
		programs := postgresPrograms(folder)
		if !slices.ContainsFunc([]string{"initdb", "postgres", "pg_basebackup", "pgbench"}, programs.lacks) {
			return programs, nil
		}
	}
	return "", fmt.Errorf("no server with pgbench in %s; install Debian's postgresql, or set POSTGRES_BIN", pattern)
}

func (p postgresPrograms) path(name string) string { return filepath.Join(string(p), name) }

func (p postgresPrograms) lacks(name string) bool {
	_, err := exec.LookPath(p.path(name))
	return err != nil
}

// postgresAccount returns the user to run the servers as, or nil for our own. PostgreSQL refuses to run as root.
func postgresAccount() (*syscall.Credential, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	account, err := user.Lookup("postgres")
	if err != nil {
		return nil, fmt.Errorf("it does not run as root, and needs the user postgres: %w", err)
	}
	uid, uidErr := strconv.ParseUint(account.Uid, 10, 32)
	gid, gidErr := strconv.ParseUint(account.Gid, 10, 32)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, errors.Join(uidErr, gidErr)
}

// start starts size servers: the primary and its copies. It waits until all standbys count for commits. The first URL is the primary's.
func (p postgresPrograms) start(ctx context.Context, folder string, account *syscall.Credential, size int) (*nodes, error) {
	n := &nodes{folder: folder, account: account, endSignal: syscall.SIGINT} // after SIGTERM it would wait for its clients
	if account != nil {
		if err := os.Chown(folder, int(account.Uid), int(account.Gid)); err != nil {
			return n, err
		}
	}
	addresses, err := n.addresses(size)
	if err != nil {
		return n, err
	}
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	for i, address := range addresses {
		n.urls = append(n.urls, "postgres://postgres@"+address+"/postgres?sslmode=disable")
		if err := p.startServer(ctx, n, i, size, address); err != nil {
			return n, err
		}
	}
	return n, n.await(ctx, func() error {
		standbys, err := countRows(ctx, n.urls[0], "SELECT FROM pg_stat_replication WHERE sync_state = 'quorum' AND state = 'streaming'")
		if err == nil && standbys != size-1 {
			err = fmt.Errorf("%d of %d standbys are synchronous", standbys, size-1)
		}
		return err
	})
}

// startServer makes the folder of the primary (number 0) or of a standby, starts the server and waits until it answers.
func (p postgresPrograms) startServer(ctx context.Context, n *nodes, number, size int, address string) error {
	name := fmt.Sprintf("n%d", number+1)
	data := filepath.Join(n.folder, name)
	line := []string{"initdb", "--username", "postgres", "--auth", "trust", "--encoding", "UTF8", "--locale", "C"}
	if number > 0 {
		line = []string{"pg_basebackup", "--dbname", n.urls[0], "--checkpoint", "fast", "--write-recovery-conf", "--create-slot", "--slot", name}
	}
	cmd := exec.CommandContext(ctx, p.path(line[0]), append(line[1:], "--pgdata", data)...)
	cmd.Dir, cmd.SysProcAttr = n.folder, &syscall.SysProcAttr{Credential: n.account}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s in %s: %w: %s", line[0], n.folder, err, out)
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	standbys := "ANY 1 (n2, n3)"
	if size == 1 {
		standbys = ""
	}
	err = n.launch(name, nil, p.path("postgres"), "-D", data, "-h", host, "-p", port, "-k", "", "--cluster_name="+name,
		"--synchronous_standby_names="+standbys, "--shared_buffers="+sharedBuffers(), "--max_wal_size=16GB", "--jit=off")
	if err != nil {
		return err
	}
	return n.await(ctx, func() error {
		_, err := countRows(ctx, n.urls[number], "SELECT")
		return err
	})
}

// genericPlans spares later connections the planning of each execution of a prepared statement.
const genericPlans = "ALTER DATABASE postgres SET plan_cache_mode = force_generic_plan"

// sharedBuffers returns an eighth of the machine's memory, so that PostgreSQL's cache is not smaller than Dapple's.
func sharedBuffers() string {
	const withoutProc = "512MB"
	proc, err := procfs.NewDefaultFS()
	if err != nil {
		return withoutProc
	}
	memory, err := proc.Meminfo()
	if err != nil {
		return withoutProc
	}
	return fmt.Sprintf("%dkB", *memory.MemTotal/8)
}

// countRows runs a statement on a connection of its own, and returns how many rows it returned or changed.
func countRows(ctx context.Context, url, statement string) (int, error) {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return 0, err
	}
	tag, err := conn.Exec(ctx, statement)
	return int(tag.RowsAffected()), errors.Join(err, conn.Close(ctx))
}
