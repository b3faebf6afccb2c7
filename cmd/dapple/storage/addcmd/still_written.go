package addcmd

import (
	"io/fs"
	"time"

	"github.com/dapple-catalogue/dapple/internal/inode"
	"github.com/dapple-catalogue/dapple/internal/units"
)

// nextRun ends the message about a file that may still be written to. Such a file is not registered, because a
// registered file cannot grow.
const nextRun = ", so it is left for the next run"

// laterRun ends the message about a file that is younger than --min-age.
const laterRun = ", so it is left for a later run"

// unfinished recognises new files that another program may still write.
type unfinished struct {
	minAge time.Duration
	began  time.Time
	// open has the files that were open for writing when the run began.
	open map[string]bool
}

func findUnfinished(folder string, minAge time.Duration) unfinished {
	return unfinished{minAge: minAge, began: time.Now(), open: OpenForWriting(folder)}
}

// isYoung reports whether a time is within --min-age of now. The clock of a file server may be a little ahead.
func (u *unfinished) isYoung(t time.Time) bool { return time.Since(t).Abs() < u.minAge }

// isYoungFile reports whether a file was written, moved or copied within --min-age.
func (u *unfinished) isYoungFile(info fs.FileInfo) bool {
	return u.isYoung(info.ModTime()) || u.isYoung(inode.ChangeTime(info))
}

// explainUnfinished returns the reason why a file may still be written to, or "" if it is finished. A modification time in the
// future comes from a wrong clock, and does not count as a write.
func (u *unfinished) explainUnfinished(local string, info fs.FileInfo) string {
	switch modified := info.ModTime(); {
	case u.open[local]:
		return "another program has it open for writing" + nextRun
	case u.isYoung(modified):
		return "it is younger than --min-age " + units.FormatDuration(u.minAge) + laterRun
	case u.isYoung(inode.ChangeTime(info)):
		return "it is younger than --min-age " + units.FormatDuration(u.minAge) + " by its change time, which chmod and chown renew" + laterRun
	case modified.After(u.began) && !modified.After(time.Now()):
		return "it was modified after this run began" + nextRun
	}
	return ""
}
