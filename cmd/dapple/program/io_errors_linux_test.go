package program

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// failingDisk is a FUSE file system on which the reads of chosen files fail with EIO, although their bytes are intact.
type failingDisk struct {
	*fs.LoopbackNode
	// broken has the inode numbers of these files.
	broken *sync.Map
}

func (d *failingDisk) WrapChild(_ context.Context, child fs.InodeEmbedder) fs.InodeEmbedder {
	return &failingDisk{child.(*fs.LoopbackNode), d.broken}
}

// Open makes the kernel send every read to this process.
func (d *failingDisk) Open(ctx context.Context, flags uint32) (fs.FileHandle, uint32, syscall.Errno) {
	file, _, errno := d.LoopbackNode.Open(ctx, flags)
	return file, fuse.FOPEN_DIRECT_IO, errno
}

func (d *failingDisk) Read(ctx context.Context, file fs.FileHandle, to []byte, offset int64) (fuse.ReadResult, syscall.Errno) {
	if _, broken := d.broken.Load(d.StableAttr().Ino); broken {
		return nil, syscall.EIO
	}
	return file.(fs.FileReader).Read(ctx, to, offset)
}

// breakFile makes the copy of lab:NAME unreadable.
func (d *failingDisk) breakFile(t *testing.T, name string) {
	t.Helper()
	var info syscall.Stat_t
	require.NoError(t, syscall.Stat("failing/lab/"+name, &info))
	d.broken.Store(info.Ino, true)
}

// newFailingDisk returns a laboratory whose RSE FAILING has a copy of each file. There, one report that counts makes
// a replica bad.
func newFailingDisk(t *testing.T, files map[string]string) (*laboratory, *failingDisk) {
	t.Helper()
	l := newLaboratory(t, files)
	root, err := fs.NewLoopbackRoot(t.TempDir())
	require.NoError(t, err)
	disk := &failingDisk{root.(*fs.LoopbackNode), &sync.Map{}}
	at, err := filepath.Abs("failing")
	require.NoError(t, err)
	require.NoError(t, os.Mkdir(at, 0o755))
	_, err = fs.Mount(at, disk, &fs.Options{MountOptions: fuse.MountOptions{DirectMountStrict: true}})
	if err != nil {
		t.Skipf("SKIP: a disk with I/O errors needs root and FUSE: %v", err)
	}
	t.Cleanup(func() { require.NoError(t, syscall.Unmount(at, syscall.MNT_DETACH|syscall.MNT_FORCE)) })
	l.prints("add data lab:all")
	l.prints("rse add FAILING failing --keep-last-copies")
	l.prints("rse attribute FAILING trash_days=0 enable_suspicious_file_recovery=true suspicious_file_nattempts=1")
	l.prints("rule add lab:all 1 FAILING --wait")
	return l, disk
}

func (l *laboratory) requireOnlySuspicious(reports int) {
	l.t.Helper()
	listed := l.prints("replica list-bad --state SUSPICIOUS")
	require.Equal(l.t, reports, strings.Count(listed, "FAILING"), listed)
	require.NotContains(l.t, l.prints("replica list-bad"), "FAILING")
}

const scrubAll = "mover --once --named-folders --scrub-every 1ms"

func TestScrubReportsEachIOErrorOnce(t *testing.T) {
	testrun.Slow(t)
	files := map[string]string{}
	for i := range 25 {
		files[fmt.Sprintf("f%02d", i)] = fmt.Sprint("content ", i)
	}
	l, disk := newFailingDisk(t, files)
	const advice = "If an I/O error persists, let a mover replace that copy: dapple replica bad"
	for _, broken := range []int{1, 23} {
		for i := range broken {
			disk.breakFile(t, fmt.Sprintf("f%02d", i))
		}
		for range 3 {
			l.expect(scrubAll, cli.ExitFindings, fmt.Sprint(broken, " files could not be read; the log says why. ", advice))
			l.requireOnlySuspicious(broken)
			l.expect("verify lab:all", cli.ExitFindings, advice)
		}
	}

	l.prints("replica bad FAILING lab:f00 --reason unreadable")
	l.expect(scrubAll+" --no-fail-on-findings", 0, "1 copied, 0 deleted, 0 failed")
	l.prints("verify lab:f00")
	disk.broken.Clear()
	l.prints(scrubAll)
	require.Equal(t, files, l.disk("failing/lab"))
}

func TestNoReaderReliesOnACopyWithAnIOError(t *testing.T) {
	l, disk := newFailingDisk(t, map[string]string{"freed": "1", "fetched": "2", "purged": "3", "copied": "4"})
	l.prints("rse add GOOD good --keep-last-copies")
	l.prints("rse attribute GOOD trash_days=0")
	l.prints("rule add lab:freed 2 GOOD|FAILING --wait")
	l.prints("free data/fetched data/purged data/copied --yes")
	l.prints("did add lab:spare lab:purged")
	l.prints("rule add lab:spare 1 GOOD --wait")
	for _, name := range []string{"freed", "fetched", "purged", "copied"} {
		disk.breakFile(t, name)
	}

	l.expect("free data/freed --yes", cli.ExitFindings, "only 1 of the 2 copies that its rule asks for: its copy at FAILING has an I/O error")
	require.FileExists(t, "data/freed")

	for range 2 {
		_, _, said := l.run("get lab:fetched out")
		require.Contains(t, said, "input/output error")
		l.requireOnlySuspicious(1)
	}

	l.prints("did delete lab:spare")
	require.Eventually(t, func() bool {
		_, _, said := l.run("mover --once --named-folders")
		return strings.Contains(said, "it may be the last intact copy")
	}, time.Minute, 100*time.Millisecond)
	require.Contains(t, l.prints("trash list"), "lab:purged")
	l.requireOnlySuspicious(2)

	l.prints("rule add lab:copied 1 GOOD")
	l.run("mover --once --named-folders")
	l.requireOnlySuspicious(3)
}

func TestFreeRefusesACopyInMemory(t *testing.T) {
	l := newLaboratory(t, map[string]string{"f": "1"})
	var here syscall.Statfs_t
	require.NoError(t, syscall.Statfs("data", &here))
	if here.Type == unix.TMPFS_MAGIC {
		t.Skip("SKIP: the temporary folder is in memory too")
	}
	memory := t.TempDir()
	if err := syscall.Mount("tmpfs", memory, "tmpfs", 0, "size=4m"); err != nil {
		t.Skipf("SKIP: mounting a tmpfs needs root: %v", err)
	}
	t.Cleanup(func() { require.NoError(t, syscall.Unmount(memory, syscall.MNT_DETACH)) })
	l.prints("add data lab:all")
	l.prints("rse add MEMORY " + memory)
	l.prints("rule add lab:all 1 MEMORY --wait")
	l.expect("free data --yes", cli.ExitFindings, "its copy at MEMORY does not count: it is on a file system in memory")
	require.FileExists(t, "data/f")
}
