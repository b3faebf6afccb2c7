package copycmd

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
)

// mostWriters is the maximum number of concurrent upload runs of one user that get a writer id, which names their
// temporary files. Each run locks one file with such an id.
const mostWriters = 64

// takeWriter returns an id for storage.Content.Writer, which determines the temporary names of uploads, or "" if
// it cannot get one. The id is stored in the first unlocked file N.writer in the user's cache folder, which stays
// locked until release is called. So concurrent runs get different ids, and a run after a kill reuses the killed
// run's id.
func takeWriter() (writer string, release func()) {
	folder, err := os.UserCacheDir()
	if folder = filepath.Join(folder, "dapple"); err != nil || runtime.GOOS == "windows" || os.MkdirAll(folder, 0o700) != nil {
		return "", func() {}
	}
	for n := range mostWriters {
		file, err := os.OpenFile(filepath.Join(folder, fmt.Sprint(n, ".writer")), os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			break
		}
		if tryLock(file) {
			return readWriter(file), func() { _ = file.Close() }
		}
		_ = file.Close()
	}
	return "", func() {}
}

func readWriter(file *os.File) string {
	text, err := io.ReadAll(file)
	if err == nil && len(text) == 0 {
		text = []byte(rand.Text())
		_, err = file.Write(text)
	}
	// Make the host name part of the writer id. Hosts that share a home folder may not see each other's file locks,
	// and could otherwise use the same id at the same time.
	host, unknown := os.Hostname()
	if err != nil || unknown != nil {
		return ""
	}
	return host + " " + string(text)
}
