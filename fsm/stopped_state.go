package fsm

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/fsm/disk"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// Stopped is the state of a stopped node, opened read-only.
type Stopped struct {
	// Index and Term are those of the last entry whose effect is in the state.
	Index, Term uint64
	// Keys is the number of keys in the tables. A key with several versions is counted more than once.
	Keys uint64
	// Members is the Raft membership as of the entry at Index.
	Members []raft.Server

	folder *folder
	cache  *pebble.Cache
	store  *store    // the node's Pebble database; nil if it cannot be opened
	reader *dbReader // reads the store; nil until the store has passed verification
}

// OpenStopped verifies every block of every table of a stopped node's state, and opens it. It changes
// nothing in the folder. If files are damaged, it returns an error per file in damage, and no state.
// err says why the state could not be verified. progress receives the completed fraction.
func OpenStopped(ctx context.Context, dir string, progress func(part float64)) (s *Stopped, damage []error, err error) {
	return openChecked(dir, func(s *Stopped, known []error) ([]error, error) { return s.verifyTables(ctx, known, progress) })
}

// OpenStoppedUnverified is OpenStopped without reading every table, and returns damage as its error.
func OpenStoppedUnverified(dir string) (*Stopped, error) {
	s, damage, err := openChecked(dir, func(*Stopped, []error) ([]error, error) { return nil, nil })
	return s, errors.Join(append(damage, err)...)
}

// tableCheck verifies the tables of a stopped node's store, and returns an error for each damaged one. It skips
// tables for which known already has an error.
type tableCheck func(s *Stopped, known []error) (damage []error, err error)

func openChecked(dir string, check tableCheck) (s *Stopped, damage []error, err error) {
	fs := disk.ReadOnly(vfs.Default)
	lock, err := fs.Lock(fs.PathJoin(dir, disk.LockFile))
	if err != nil {
		return nil, nil, lockError(err)
	}
	s = &Stopped{folder: &folder{fs: withoutLogs{fs}, dir: dir, lock: lock}, cache: pebble.NewCache(DefaultCacheBytes)}
	damage, err = s.openAndVerify(check)
	if len(damage) > 0 || err != nil {
		return nil, damage, errors.Join(err, s.Close())
	}
	return s, nil, nil
}

// withoutLogs is a file system that hides Pebble's write-ahead log files. They are empty, and a node removes
// them when it starts.
type withoutLogs struct{ vfs.FS }

func (f withoutLogs) List(dir string) ([]string, error) {
	names, err := f.FS.List(dir)
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, ".log") }), err
}

// openAndVerify opens the live store and verifies its tables. It returns an error for each damaged file.
func (s *Stopped) openAndVerify(check tableCheck) (damage []error, err error) {
	names, err := s.folder.fs.List(s.folder.dir)
	if err == nil {
		err = s.folder.findLive(names)
	}
	if err == nil && s.folder.current == "" {
		err = fmt.Errorf("the file %s does not exist", currentFile)
	}
	if err != nil {
		return []error{damagedFile(s.folder.dir, err)}, nil
	}
	s.store, err = openStore(s.folder, s.folder.current, readOnly(s.folder.fs, s.cache, func(error) {}))
	if err != nil {
		damage = s.explainOpenError(err)
	}
	bad, err := check(s, damage)
	if damage = append(damage, bad...); err != nil || len(damage) > 0 {
		return damage, err
	}
	s.reader = &dbReader{db: s.store.db, again: true}
	st, err := loadState(s.reader)
	if err != nil {
		return []error{damagedFile(s.folder.path(s.folder.current), err)}, nil
	}
	s.Index, s.Term, s.Members = st.applied.index, st.applied.term, st.members.servers
	return nil, nil
}

// damagedFile returns an error that names a file of the store.
func damagedFile(path string, err error) error {
	return &fileError{path, halt.Damaged(halt.ErrStoreDamaged, err)}
}

type fileError struct {
	path string
	err  error
}

func (e *fileError) Error() string { return e.path + ": " + e.err.Error() }
func (e *fileError) Unwrap() error { return e.err }

// tableMismatch matches Pebble's message for a table that is missing or has the wrong size.
var tableMismatch = regexp.MustCompile(`(?m)^(?:.*: )?L\d+: (\d+): (.*)$`)

// explainOpenError converts the error from opening the store into an error per damaged file.
func (s *Stopped) explainOpenError(err error) (damage []error) {
	for _, table := range tableMismatch.FindAllStringSubmatch(err.Error(), -1) {
		damage = append(damage, damagedFile(s.tablePath(table[1]+tableSuffix), errors.New(table[2])))
	}
	if len(damage) == 0 {
		damage = []error{damagedFile(s.folder.dir, err)}
	}
	return damage
}

const tableSuffix = ".sst"

func (s *Stopped) tablePath(name string) string {
	return s.folder.fs.PathJoin(s.folder.path(s.folder.current), name)
}

// verifyTables verifies the tables of the store, except for those that are known to be damaged.
func (s *Stopped) verifyTables(ctx context.Context, known []error, progress func(part float64)) (damage []error, err error) {
	tables, err := s.tablePaths()
	if err != nil {
		return nil, err
	}
	for i, table := range tables {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(known, func(err error) bool {
			file, ok := errors.AsType[*fileError](err)
			return ok && file.path == table
		}) {
			continue
		}
		if err := s.verifyTable(ctx, table); err != nil {
			damage = append(damage, damagedFile(table, err))
		}
		progress(float64(i+1) / float64(len(tables)))
	}
	return damage, nil
}

// tablePaths returns the paths of the store's SSTable files, as Pebble reports them. It falls back to listing the
// folder only if the store cannot be opened, because a crash may leave a partial file there that the store does not
// use.
func (s *Stopped) tablePaths() (paths []string, err error) {
	if s.store == nil {
		files, err := s.folder.fs.List(s.folder.path(s.folder.current))
		for _, file := range files {
			if strings.HasSuffix(file, tableSuffix) {
				paths = append(paths, s.tablePath(file))
			}
		}
		return paths, halt.Classify(err)
	}
	levels, err := s.store.db.SSTables()
	for _, level := range levels {
		for _, table := range level {
			paths = append(paths, s.tablePath(table.BackingSSTNum.String()+tableSuffix))
		}
	}
	return paths, err
}

// verifyTable reads every block of a table and compares its checksum.
func (s *Stopped) verifyTable(ctx context.Context, path string) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = pebbleError("%v", p)
		}
	}()
	file, err := s.folder.fs.Open(path, vfs.SequentialReadsOption)
	if err != nil {
		return err
	}
	content, err := sstable.NewSimpleReadable(file)
	if err != nil {
		return errors.Join(err, file.Close())
	}
	table, err := sstable.NewReader(ctx, content, sstable.ReaderOptions{})
	if err != nil {
		return errors.Join(err, content.Close())
	}
	err = table.ValidateBlockChecksums()
	if err == nil {
		var about sstable.Properties
		about, err = table.ReadPropertiesBlock(ctx, nil)
		s.Keys += about.NumEntries
	}
	return errors.Join(err, table.Close())
}

// View returns a read-only key-value view of the stopped node's catalogue. The view must not be used concurrently,
// nor after Close.
func (s *Stopped) View() kv.View { return s.reader }

// Close closes the store and unlocks the folder.
func (s *Stopped) Close() (err error) {
	if s.reader != nil {
		err = s.reader.releaseIterators()
	}
	if s.store != nil {
		err = errors.Join(err, s.store.close())
	}
	s.cache.Unref()
	return errors.Join(err, s.folder.close())
}
