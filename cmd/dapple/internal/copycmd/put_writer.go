package copycmd

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
)

// mostWriters bounds the search for a file that no other run has locked.
const mostWriters = 64

// takeWriter returns a storage.Content.Writer, or "" if there is none. It is the content of the first of some files in
// the cache that no other run has locked, so the run after a kill gets the same one.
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
	host, unknown := os.Hostname() // hosts may share a home, but not its locks
	if err != nil || unknown != nil {
		return ""
	}
	return host + " " + string(text)
}
