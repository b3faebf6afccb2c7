package addcmd

import (
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/internal/text/units"
)

// nextRun ends the message about a file that may still be written to. Such a file is not registered, because a
// registered file cannot grow.
const nextRun = ", so it is left for the next run"

// unfinished recognises new files that another program may still write.
type unfinished struct {
	minAge time.Duration
	began  time.Time
	// open has the files that were open for writing when the run began.
	open map[string]bool
}

func findUnfinished(folder string, minAge time.Duration) unfinished {
	return unfinished{minAge: minAge, began: time.Now(), open: openForWriting(folder)}
}

// explainUnfinished returns the reason why a file may still be written to, or "" if it is finished. A modification time in the
// future comes from a wrong clock, and does not count as a write.
func (u *unfinished) explainUnfinished(local string, info fs.FileInfo) string {
	switch modified := info.ModTime(); {
	case u.open[local]:
		return "another program has it open for writing" + nextRun
	case time.Since(modified).Abs() < u.minAge, time.Since(changeTime(info)).Abs() < u.minAge: // the clock of a file server may be a little ahead
		return "it is younger than --min-age " + units.FormatDuration(u.minAge) + ", so it is left for a later run"
	case modified.After(u.began) && !modified.After(time.Now()):
		return "it was modified after this run began" + nextRun
	}
	return ""
}

// openForWriting returns the files below a folder that programs have open for writing. It sees only the programs that Linux
// shows to this user, and none on other systems. It does not access the files, whose disks may hang.
func openForWriting(folder string) map[string]bool {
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
