package notify

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/internal/durable"
)

// cursor is a target's position in the change feed.
type cursor struct {
	// Revision is the revision of the change feed after which delivery to the notification target resumes.
	Revision uint64 `json:"revision"`
	// Late holds messages from before the cursor's revision that must still be sent, because the notification target
	// has asked to get them again later.
	Late []Message `json:"late,omitempty"`
}

// cursors stores the cursors of all targets in the state file. The lock is a separate file, because each change
// replaces the state file.
type cursors struct {
	path string
	lock *os.File

	mu sync.Mutex
	of map[string]cursor
}

// openCursors locks and reads the file that stores each notification target's position in the change feed. A missing
// file counts as empty.
func openCursors(path string) (*cursors, error) {
	lock, err := os.OpenFile(path+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	p := &cursors{path: path, lock: lock, of: map[string]cursor{}}
	if err = unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		err = fmt.Errorf("%s is in use by another dapple notify: stop that one first", path)
	}
	if err == nil {
		err = p.readStateFile()
	}
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return p, nil
}

func (p *cursors) readStateFile() error {
	text, err := os.ReadFile(p.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &p.of); err != nil || p.of == nil {
		return fmt.Errorf("%s is not a state file of dapple notify, which has the revision of each target: "+
			"restore it, or remove it to continue with new events only", p.path)
	}
	return nil
}

func (p *cursors) getCursor(target string) (at cursor, known bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at, known = p.of[target]
	return at, known
}

// saveCursor stores a target's cursor. It replaces the file atomically, and returns when it is on disk.
func (p *cursors) saveCursor(target string, at cursor) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	next := maps.Clone(p.of)
	next[target] = at
	text, err := json.Marshal(next)
	if err != nil {
		return err
	}
	if err := durable.WriteFile(p.path, append(text, '\n')); err != nil {
		return fmt.Errorf("state file: %w", err)
	}
	p.of = next
	return nil
}
