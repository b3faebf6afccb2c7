package console

import (
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	// lateWithdrawal is the time in the trash after which a withdrawn file needs attention. Until then, the command
	// that has withdrawn it may still be running.
	lateWithdrawal = time.Hour
	// countedWithdrawals is the maximum number of held trash entries that the overview reads, the oldest first.
	countedWithdrawals = 100
)

// readWithdrawn returns the oldest entries that the trash holds for withdrawn files. Such a file may have left the
// catalogue and its datasets, so that nothing else shows it.
func readWithdrawn(p *page) ([]client.TrashEntry, error) {
	query := url.Values{"withdrawn": {"true"}, "page_size": {strconv.Itoa(countedWithdrawals)}}
	held, _, err := readList[client.TrashEntry](p.shown(), "/trash", query)
	return held, err
}

// withdrawnConcerns returns a concern per file of which the trash has held a copy for too long.
func withdrawnConcerns(held []client.TrashEntry, now time.Time) (found []concern) {
	for _, e := range held {
		file := e.Scope + ":" + e.Name
		deleted, err := time.Parse(time.RFC1123, e.DeletedAt)
		isRecent := err == nil && now.Sub(deleted) < lateWithdrawal
		isListed := slices.ContainsFunc(found, func(c concern) bool { return c.Where == file })
		if !e.Withdrawn || isRecent || isListed {
			continue
		}
		found = append(found, concern{
			Tone: toneNow, Label: "File withdrawn", Where: file, Text: "is held in the trash, because a change of its content has not finished",
			Why: "Reason: " + e.Reason, Since: e.DeletedAt,
			Path: Root + "trash?file=" + url.QueryEscape(file), Link: "Show trash",
		})
	}
	return found
}
