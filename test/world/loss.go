package world

import (
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// loss is a way in which a node loses what its disk has. A run has one: with a second one, a write
// could be lost that only these two nodes have.
type loss string

const (
	newDisk    loss = "new disk"
	flippedBit loss = "flipped bit"
	tornFile   loss = "torn file"
	oldFolder  loss = "old folder"
)

// losses are all kinds, as often as they come.
var losses = []loss{flippedBit, newDisk, tornFile, newDisk, flippedBit, oldFolder}

// lossSteps ends all other faults, and lets a node lose data. It waits for a removal that is under
// way: the member that goes would join again.
func (w *world) lossSteps() []step {
	m := w.target()
	var old folder
	if w.plan.loss == oldFolder {
		old = w.copyFolder(m.folder, 100)
	}
	due := time.Now().Add(upTo(w.rand, faultTime))
	return []step{{string(w.plan.loss), func() bool {
		if time.Now().Before(due) || slices.ContainsFunc(w.members, func(other *member) bool { return other.leaving.Load() }) {
			return false
		}
		w.repair()
		if w.plan.loss != oldFolder {
			m = w.target()
		}
		if slices.Contains(w.members, m) {
			w.lose(m, old)
		}
		return true
	}}}
}

// lose lets a node lose data, and starts it again. A node with an empty disk is a new server, so
// faults may go on at once. Any other node may need the others to learn what it has lost.
func (w *world) lose(m *member, old folder) {
	w.log.Info("FAULT", "what", w.plan.loss, "at", m.name)
	if w.plan.loss == newDisk {
		m.crashInto(killed, w.emptyFolder())
		m.startAsNew()
		return
	}
	w.awaitCaughtUp("before the fault '" + string(w.plan.loss) + "'")
	m.damaged.Store(true)
	switch {
	case w.plan.loss == oldFolder:
		m.crashInto(killed, old)
	case w.rand.IntN(2) == 0:
		m.stop()
		w.damage(m.folder)
	default:
		m.crash(unplugged, 0)
		w.damage(m.folder)
	}
	m.startAsNew()
	w.awaitCaughtUp("after the fault '" + string(w.plan.loss) + "' of " + m.name)
}

// startAsNew starts a node that may join as a new server. It gets the newest program, because the
// feature level may rise while it is no member.
func (m *member) startAsNew() {
	m.isOld = false
	m.joining = true
	m.start()
}

// catchUpTime is how long a node may take to find damage, join again and get the state.
const catchUpTime = 30 * time.Second

// awaitCaughtUp checks that each member soon answers linearizable reads.
func (w *world) awaitCaughtUp(when string) {
	for _, m := range w.members {
		if !w.supervise(catchUpTime, func() bool { return w.operator.caughtUp(m) }) {
			w.abort("progress", "%s does not catch up within %s %s", m.name, catchUpTime, when)
		}
	}
}

// knowsDamage reports whether the node's folder was damaged, and its error says so.
func (m *member) knowsDamage(err error) bool {
	causes := []error{halt.ErrLogDamaged, halt.ErrStoreDamaged, halt.ErrFolderIncomplete, halt.ErrRolledBack}
	return m.damaged.Load() && slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// rejoin does what the runbook says for a node that has found damage and is down.
func (m *member) rejoin(cause error) {
	m.world.log.Info("DAMAGE FOUND", "at", m.name, "error", cause)
	m.folder = m.world.emptyFolder()
	m.damaged.Store(false)
	m.startAsNew()
}

// damage flips a bit in one file of a folder, or cuts off its end.
func (w *world) damage(f folder) {
	disk, path := w.pickFile(f)
	content := w.readFile(disk, path)
	at := w.rand.IntN(len(content))
	for i := 0; content[at] == 0 && i < 100; i++ { // much of Raft's log is unused
		at = w.rand.IntN(len(content))
	}
	w.log.Info("DAMAGE", "file", path, "at", at, "of", len(content))
	if w.plan.loss == tornFile {
		content = content[:at]
	} else {
		content[at] ^= 1 << w.rand.IntN(8)
	}
	file, err := disk.Create(path, vfs.WriteCategoryUnspecified)
	w.must(err)
	_, err = file.Write(content)
	w.must(errors.Join(err, file.Sync(), file.Close(), syncFolders(disk, filepath.Dir(path))))
}

// pickFile returns Raft's log, a small file beside it, or a file of the state. The file is not empty.
func (w *world) pickFile(f folder) (disk vfs.FS, path string) {
	disk = vfs.Default
	var paths []string
	switch w.rand.IntN(5) {
	case 0, 1:
		journal := filepath.Join(f.dir, raftlog.JournalName)
		if _, err := disk.Stat(journal); err == nil && w.rand.IntN(3) == 0 {
			return disk, journal
		}
		return disk, filepath.Join(f.dir, raftlog.FileName)
	case 2:
		paths = slices.DeleteFunc(w.filesBelow(disk, f.dir), func(path string) bool { return !strings.HasSuffix(path, ".json") })
	default:
		disk = f.state
		paths = w.filesBelow(disk, f.dir)
		tables := slices.DeleteFunc(slices.Clone(paths), func(path string) bool { return !strings.HasSuffix(path, ".sst") })
		paths = slices.Concat(paths, tables, tables) // most other files of the state are hardly read
	}
	return disk, paths[w.rand.IntN(len(paths))]
}

// filesBelow returns the files below dir that are not empty, in order.
func (w *world) filesBelow(disk vfs.FS, dir string) (paths []string) {
	names, err := disk.List(dir)
	w.must(err)
	slices.Sort(names)
	for _, name := range names {
		path := filepath.Join(dir, name)
		info, err := disk.Stat(path)
		w.must(err)
		if info.IsDir() {
			paths = append(paths, w.filesBelow(disk, path)...)
		} else if info.Size() > 0 {
			paths = append(paths, path)
		}
	}
	return paths
}

func (w *world) readFile(disk vfs.FS, path string) []byte {
	file, err := disk.Open(path)
	w.must(err)
	content, err := io.ReadAll(file)
	w.must(errors.Join(err, file.Close()))
	return content
}
