package custody

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// backup is a backup of the catalogue, with the wishes that the ledger had at that time.
type backup struct {
	data     []byte
	made     time.Time
	files    map[*file]file
	rules    []*rule
	datasets map[*dataset][]*file
	stock    stock
}

// backUpOrRestore makes a backup, or restores the last one. A node distrusts its clock after a pause of a week, so an
// older backup is replaced.
func (r *run) backUpOrRestore() {
	r.skip(time.Second) // movers and uploads end
	if r.backup == nil || time.Since(r.backup.made) > 6*day {
		r.backUp()
		return
	}
	r.restoreBackup()
}

func (r *run) backUp() {
	r.note("root makes a backup")
	body, err := r.clients[root].Backup(r.t.Context())
	r.must(err)
	data, err := io.ReadAll(body)
	r.must(errors.Join(err, body.Close()))
	r.scan()
	b := &backup{data, time.Now(), map[*file]file{}, slices.Clone(r.rules), map[*dataset][]*file{}, r.takeStock()}
	b.stock.missing = those(b.stock.missing, func(c copyAt) bool { return c.file.alibis[c.place()] == nil })
	for _, f := range r.files {
		b.files[f] = file{pins: maps.Clone(f.pins), tombstone: f.tombstone, givenUp: f.givenUp, loose: maps.Clone(f.loose)}
	}
	for _, d := range r.datasets {
		b.datasets[d] = slices.Clone(d.files)
	}
	r.backup = b
}

// restoreBackup replaces the cluster by one from the backup. Movers then run, and must remove nothing. Before root resumes
// deletions, it adds the later rules again. It recovers the missing copies as the manual says, or forgets to do so.
func (r *run) restoreBackup() {
	r.endDiskFaults()
	r.scan()
	r.loadBackup()
	later := those(r.rules, func(u *rule) bool { return !slices.Contains(r.backup.rules, u) })
	r.rewindLedger()
	r.markAgain()

	r.paused = true
	r.startMover(r.someDuties())
	r.startMover(mover.Config{Copy: true, Delete: true, Greedy: true, Quarantined: time.Second})
	r.finishMovers()
	if r.oneIn(2) {
		r.recoverMissing()
	}
	for _, u := range later {
		if slices.Contains(r.usable(), u.file) {
			again := *u
			r.addRuleFor(&again)
		}
	}
	r.resumeDeletions()
}

// loadBackup starts a new node from the backup, and logs all accounts in.
func (r *run) loadBackup() {
	r.note("root restores the backup")
	r.count("root: backups restored", 1)
	ctx := r.t.Context()
	r.must(r.server.stop())
	r.must(os.RemoveAll(r.server.dir))
	_, err := node.Restorer{}.Restore(ctx, bytes.NewReader(r.backup.data), r.server.dir, "node1")
	r.must(err)
	r.must(r.server.start())
	r.tokens = map[string]string{}
	for _, account := range accounts {
		r.tokens[account], err = logIn(ctx, r.server, account)
		r.must(err)
		r.clients[account] = r.newClient(account, r.server)
	}
}

func (r *run) resumeDeletions() {
	r.paused = false
	r.note("root resumes deletions")
	r.must(r.clients[root].Call(r.t.Context(), "DELETE", []string{"cluster", "settings", "pause-deletions"}, map[string]bool{"original_ended": true}, nil))
}

// rewindLedger makes the ledger want what it wanted at the time of the backup. Later files are dark now.
func (r *run) rewindLedger() {
	b := r.backup
	r.files = those(r.files, func(f *file) bool { return b.files[f].pins != nil })
	for _, f := range r.files {
		f.pins, f.tombstone, f.givenUp = maps.Clone(b.files[f].pins), b.files[f].tombstone, b.files[f].givenUp
		maps.Copy(f.loose, b.files[f].loose)
		r.deleted[f.data] = r.deleted[f.data] && f.givenUp
		clear(f.alibis)
		clear(f.edits)
	}
	r.rules = slices.Clone(b.rules)
	r.datasets = those(r.datasets, func(d *dataset) bool { _, known := b.datasets[d]; return known })
	for _, d := range r.datasets {
		d.files = slices.Clone(b.datasets[d])
	}
	r.acceptDamage(b.stock)
}

// recoverMissing moves each missing file back from the trash with mv, or else verifies it.
func (r *run) recoverMissing() {
	for _, c := range r.takeStock().missing {
		f, place := c.file, c.place()
		trashed := pick(r, those(r.holders(f.data), func(holder string) bool { return origin(holder) == place })...)
		switch _, taken := r.onDisks[place]; {
		case trashed != "" && !taken:
			r.note("root moves %s back", trashed)
			r.count("root: files moved back by hand", 1)
			to := r.onDisk(c.rse.spelledPlace(f.scope, f.name))
			r.must(os.MkdirAll(filepath.Dir(to), 0o755))
			r.must(os.Rename(r.onDisk(trashed), to))
			r.onDisks = r.readDisks()
		case !r.isAt(f, place):
			r.verifyCopy(c)
		}
	}
}
