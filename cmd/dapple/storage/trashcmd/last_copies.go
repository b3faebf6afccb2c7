package trashcmd

import (
	"context"
	"fmt"
	"io"
	"iter"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
)

// lastCopies counts the listed entries that may be last copies.
type lastCopies struct {
	files int
	bytes uint64
	rses  map[string]bool
}

func (l *lastCopies) add(e *client.TrashEntry) {
	if !e.LastCopy {
		return
	}
	if l.rses == nil {
		l.rses = map[string]bool{}
	}
	l.files, l.bytes, l.rses[e.RSE] = l.files+1, l.bytes+e.Bytes, true
}

// counting passes on a list, and counts its entries.
func (l *lastCopies) counting(entries iter.Seq2[client.TrashEntry, error]) iter.Seq2[client.TrashEntry, error] {
	return func(yield func(client.TrashEntry, error) bool) {
		for e, err := range entries {
			if l.add(&e); !yield(e, err) {
				return
			}
		}
	}
}

func (l *lastCopies) String() string {
	switch l.files {
	case 0:
		return "none of the files is a last copy, as far as the catalogue knows"
	case 1:
		return fmt.Sprintf("1 file (%s) may be a last copy", humanize.Bytes(l.bytes))
	}
	return fmt.Sprintf("%s (%s) may be last copies", formatFiles(l.files), humanize.Bytes(l.bytes))
}

// printKeptSpace prints the count, and how much space the RSEs of these entries keep beyond their trash_days.
func (l *lastCopies) printKeptSpace(ctx context.Context, api *client.Client, w io.Writer) {
	if l.files == 0 {
		return
	}
	fmt.Fprintln(w, l)
	usages, _ := api.TrashUsages(ctx) // the list is complete without them
	for _, u := range usages {
		if l.rses[u.RSE] && u.KeptFiles > 0 {
			fmt.Fprintf(w, "%s keeps %s (%s) as last copies; the error of each entry says what would release it\n",
				u.RSE, formatFiles(int(u.KeptFiles)), humanize.Bytes(u.KeptBytes))
		}
	}
}

// warnOfLastCopies prints how many of the entries may be last copies.
func warnOfLastCopies(w io.Writer, entries []client.TrashEntry) {
	var last lastCopies
	var earlier []client.TrashEntry
	for i := range entries {
		if last.add(&entries[i]); entries[i].EarlierContent && !entries[i].LastCopy {
			earlier = append(earlier, entries[i])
		}
	}
	if last.files > 0 || len(earlier) == 0 {
		fmt.Fprintln(w, &last)
	}
	if len(earlier) > 0 {
		fmt.Fprintln(w, "earlier content of edited or replaced files, which may have no other copy:", describeEntries(earlier))
	}
}
