package addcmd

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// OpenForWriting returns the files below a folder that programs have open for writing. It sees only the programs that Linux
// shows to this user, and none on other systems. It does not access the files, whose disks may hang.
func OpenForWriting(folder string) map[string]bool {
	open := map[string]bool{}
	links, _ := filepath.Glob("/proc/[0-9]*/fd/*") // the pattern is valid
	for _, link := range links {
		file, err := os.Readlink(link)
		if err != nil || !strings.HasPrefix(file, folder) {
			continue
		}
		info, _ := os.ReadFile(strings.Replace(link, "/fd/", "/fdinfo/", 1)) // the file may be closed by now
		_, flags, _ := strings.Cut(string(info), "flags:")
		flags, _, _ = strings.Cut(flags, "\n")
		if mode, err := strconv.ParseInt(strings.TrimSpace(flags), 8, 0); err == nil && int(mode)&(os.O_WRONLY|os.O_RDWR) != 0 {
			open[file] = true
		}
	}
	return open
}

// InUse reports whether another program has a file open. The caller must have opened the file only once, by its
// absolute name. If the kernel does not tell, InUse sees only the programs that OpenForWriting sees.
func InUse(file *os.File, name string) bool {
	if open, known := askKernel(file); known {
		return open
	}
	return OpenForWriting(name)[name]
}
