package node

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/logfile"
)

// checkDataFolder checks that the node can use or create its data folder, and that the folder is not another node's.
// It takes no lock, and does not look for damage.
func (c Config) checkDataFolder() error {
	if err := checkFolderAccess(c.DataDir); err != nil {
		return inSetting("data-dir", err)
	}
	if err := checkOwnEntries(c.DataDir); err != nil {
		return inSetting("data-dir", err)
	}

	own, err := nodefile.LoadIdentity(c.DataDir)
	switch {
	case errors.Is(err, nodefile.ErrNoIdentity):
		return c.checkFirstStart()
	case err != nil:
		return inSetting("data-dir", err)
	case own.Name != c.NodeID:
		return fmt.Errorf("data-dir: %s belongs to node %q, but node-id is %q", c.DataDir, own.Name, c.NodeID)
	case own.Cluster == "":
		return c.checkFirstStart()
	}
	return nil
}

// checkOwnEntries returns an error if the process may not write one of the node's files, or narrow its permissions.
func checkOwnEntries(dir string) error {
	err := walkOwnEntries(dir, func(_ *os.Root, name string, info os.FileInfo) error {
		path := filepath.Join(dir, name)
		stat, known := info.Sys().(*syscall.Stat_t)
		mayChangeMode := !known || os.Geteuid() == 0 || int(stat.Uid) == os.Geteuid()
		if info.Mode().Perm()&othersBits != 0 && !mayChangeMode {
			return fmt.Errorf("%s belongs to another user, so the node cannot make it private (user id %d)", path, os.Geteuid())
		}
		return checkAccess(path, unix.R_OK|unix.W_OK)
	})
	return unlessGone(err)
}

// checkLogFile returns an error if the process could not append to a log file, or create it. An empty path passes.
func (c Config) checkLogFile(path string) error {
	if path == "" {
		return nil
	}
	if logfile.IsStream(path) {
		return checkAccess(path, unix.W_OK)
	}
	if err := logfile.CheckRegular(path); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}

	if err := checkAccess(path, unix.W_OK); !errors.Is(err, os.ErrNotExist) {
		return err
	}

	target := followLinks(path)
	folder, name := filepath.Split(target)
	if name == "" {
		return fmt.Errorf("%s is the path of a folder: name a file in it", target)
	}
	if c.becomesFolder(target) {
		return fmt.Errorf("%s will be the data folder or a folder above it: name a file", target)
	}
	if target == path {
		return checkFolderAccess(filepath.Dir(path))
	}

	// A node creates the missing target of a link, but not its folder, unless that is the data folder.
	if isSamePath(folder, c.DataDir) {
		return nil
	}
	if err := checkAccess(cmp.Or(folder, "."), unix.W_OK|unix.X_OK); err != nil {
		return fmt.Errorf("%s is a link whose target is missing, and cannot be created: %w", path, err)
	}
	return nil
}

// becomesFolder reports whether the node creates a folder at a missing path, when it creates its data folder.
func (c Config) becomesFolder(path string) bool {
	below, err := filepath.Rel(resolveMissing(path), resolveMissing(filepath.Clean(c.DataDir)))
	return err == nil && filepath.IsLocal(below)
}

// resolveMissing is resolvePath for a path whose last parts need not exist.
func resolveMissing(path string) string {
	if resolved, err := resolvePath(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolveMissing(parent), filepath.Base(path))
	}
	return path
}

// logSetting is a setting that names a log file.
type logSetting struct{ name, path string }

// rotatedLogs returns the settings that name a log which the node rotates.
func (c Config) rotatedLogs() []logSetting {
	all := []logSetting{{"audit-log", c.AuditLog}, {"access-log", c.AccessLog}, {"trace-file", c.TraceFile}}
	return slices.DeleteFunc(all, func(log logSetting) bool { return log.path == "" || logfile.IsStream(log.path) })
}

// warnOfLogFolders warns of each log that the node can write, but cannot rotate.
func (c Config) warnOfLogFolders() {
	for _, log := range c.rotatedLogs() {
		target, err := filepath.EvalSymlinks(log.path)
		if err != nil {
			continue // the node must create the file, which needs the same right
		}

		if err := checkAccess(filepath.Dir(target), unix.W_OK|unix.X_OK); err != nil {
			c.Logger.Warn("the folder of a log is not writable, so the log cannot be rotated, and loses its lines from 100 MiB on",
				"setting", log.name, "file", target, "error", halt.ExplainReadOnly(err))
		}
	}
}

// checkLogsNotReadOnly returns an error if a log lies on a read-only file system. The errors from opening such a log
// have only the text of that cause, and may blame a rename.
func (c Config) checkLogsNotReadOnly() error {
	for _, log := range c.rotatedLogs() {
		if err := c.checkLogFile(log.path); errors.Is(err, unix.EROFS) {
			return inSetting(log.name, err)
		}
	}
	return nil
}

// followLinks returns the path at the end of a chain of links, which must have no loop. It cleans no path, because
// ".." after a link to a folder leads to the parent of that link's target.
func followLinks(path string) string {
	target, err := os.Readlink(path)
	if err != nil {
		return path
	}
	if !filepath.IsAbs(target) {
		folder, _ := filepath.Split(path)
		target = folder + target
	}
	return followLinks(target)
}

func isSamePath(a, b string) bool {
	absoluteA, errA := filepath.Abs(a)
	absoluteB, errB := filepath.Abs(b)
	return errors.Join(errA, errB) == nil && absoluteA == absoluteB
}

// checkFolderAccess returns an error if the process could not create files in a folder, which it may have to create.
func checkFolderAccess(dir string) error {
	info, err := os.Stat(dir)
	parent := filepath.Dir(filepath.Clean(dir))
	switch {
	case errors.Is(err, os.ErrNotExist) && isLink(dir):
		return fmt.Errorf("%s is a link whose target is missing", dir)
	case errors.Is(err, os.ErrNotExist) && parent != dir:
		return checkFolderAccess(parent)
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a folder", dir)
	}
	return checkAccess(dir, unix.W_OK|unix.X_OK)
}

func isLink(path string) bool {
	_, err := os.Readlink(filepath.Clean(path))
	return err == nil
}

func checkAccess(path string, mode uint32) error {
	err := unix.Access(path, mode)
	if errors.Is(err, unix.EACCES) && isOnReadOnlyMount(path) {
		err = unix.EROFS // access reports the permissions first, but no owner could write there
	}
	if errors.Is(err, unix.EROFS) {
		return fmt.Errorf("cannot write to %s: %w", path, err)
	}
	if err != nil {
		return fmt.Errorf("this user cannot write to %s: %w (user id %d)", path, err, os.Getuid())
	}
	return nil
}

func isOnReadOnlyMount(path string) bool {
	const readOnly = 1 // ST_RDONLY on Linux, MNT_RDONLY on macOS
	var mount unix.Statfs_t
	if err := unix.Statfs(path, &mount); err != nil {
		return false
	}
	return mount.Flags&readOnly != 0
}
