package copycmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/tools/storage/progress"
)

// maxNamed is the maximum number of per-file failures that a command prints, and separately of per-file notes. The
// summary still counts all failures.
const maxNamed = 100

// conflictError is the error for a file whose name or path is already in use for other content.
type conflictError string

func (e conflictError) Error() string { return string(e) }

// deniedError is the error for a file whose content or metadata the account may not change.
type deniedError string

func (e deniedError) Error() string { return string(e) }

// summary is the result of a command, as --json prints it.
type summary struct {
	// RSE is the RSE at which dapple put has stored the files.
	RSE string `json:"rse,omitempty"`
	// Copied and Bytes count the files that were transferred, and Present those that needed no transfer.
	Copied  int64  `json:"copied"`
	Bytes   uint64 `json:"bytes"`
	Present int64  `json:"present"`
	// Replaced counts those of the copied files that had other content before.
	Replaced int64 `json:"replaced,omitempty"`
	// Complete is set if dapple put exits with 0.
	Complete bool `json:"complete,omitempty"`
	// Skipped counts the directory entries that dapple put has left out because they are not regular files.
	Skipped int64 `json:"skipped"`
	// EmptyFolders counts those of the skipped entries that are empty folders.
	EmptyFolders int64 `json:"empty_folders,omitempty"`
	// Excluded counts the files and folders that dapple put has left out because they match --exclude, or are
	// system files such as .DS_Store.
	Excluded int64 `json:"excluded,omitempty"`
	// Unverified counts the files that dapple get could check only by size, because the catalogue has no checksum.
	Unverified int64     `json:"unverified"`
	Failed     int64     `json:"failed"`
	Failures   []failure `json:"failures"`

	// presentAt counts those of the present files that dapple put has found at another RSE than its destination.
	presentAt map[string]int64
	// exposedAt has, by RSE, the files that only a stranger's rule keeps.
	exposedAt map[string]exposure
}

type failure struct {
	File  string `json:"file"`
	Error string `json:"error"`
}

// report counts the files that dapple put or dapple get handles, and prints progress, failures and a summary. It is
// safe for concurrent use.
type report struct {
	streams *cli.Streams
	verb    string // names the transfer in messages, such as "uploaded"
	line    *progress.Line
	// total is the number of files if it is known, and moved counts the bytes that were transferred.
	total, moved atomic.Int64

	mu        sync.Mutex
	sum       summary
	conflicts int64
	denials   int64
	notes     int
}

func startReport(s *cli.Streams, verb string) *report {
	r := &report{streams: s, verb: verb}
	r.sum = summary{Failures: []failure{}, presentAt: map[string]int64{}, exposedAt: map[string]exposure{}}
	began := time.Now()
	r.line = progress.Show(s.Err, func() string { return r.formatProgress(time.Since(began)) })
	return r
}

func (r *report) formatProgress(elapsed time.Duration) string {
	r.mu.Lock()
	done, failed := r.sum.Copied+r.sum.Present+r.sum.Failed, r.sum.Failed
	r.mu.Unlock()
	text, moved := formatFiles(done), r.moved.Load()
	if total := r.total.Load(); total > 0 {
		text = humanize.Comma(done) + " of " + formatFiles(total)
	}
	rate := float64(moved) / max(elapsed.Seconds(), 1)
	return fmt.Sprintf("%s, %s %s, %s/s, %d failed", text, humanize.Bytes(uint64(moved)), r.verb, humanize.Bytes(uint64(rate)), failed)
}

func (r *report) updateSummary(change func(*summary)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.sum)
}

// countFile counts a file as transferred if copied is set, and otherwise as already present.
func (r *report) countFile(copied bool, bytes uint64) {
	r.updateSummary(func(s *summary) {
		if copied {
			s.Copied, s.Bytes = s.Copied+1, s.Bytes+bytes
		} else {
			s.Present++
		}
	})
}

// printMessage prints a message. It escapes control characters, because the text may contain untrusted names.
func (r *report) printMessage(text string) {
	r.line.Println(r.streams.Err, filetree.PrintableLine(strings.ReplaceAll(text, "\n", "; ")))
}

// printNote prints a message about one file. Once maxNamed such messages have been printed, it only counts further
// ones.
func (r *report) printNote(format string, args ...any) {
	r.mu.Lock()
	r.notes++
	shown := r.notes <= maxNamed
	r.mu.Unlock()
	if shown {
		r.printMessage(fmt.Sprintf(format, args...))
	}
}

func (r *report) addFailure(file string, err error) {
	r.mu.Lock()
	r.sum.Failed++
	if errors.As(err, new(conflictError)) {
		r.conflicts++
	} else if errors.As(err, new(deniedError)) {
		r.denials++
	}
	shown := r.sum.Failed <= maxNamed
	if shown {
		r.sum.Failures = append(r.sum.Failures, failure{file, err.Error()})
	}
	r.mu.Unlock()
	if shown {
		r.printMessage(fmt.Sprintf("dapple: %s: %v", file, err))
	}
}

// printSummary prints the summary, and returns the error with which the command ends. where names the destination.
func (r *report) printSummary(asJSON bool, where string, err error) error {
	r.line.Stop()
	r.mu.Lock() // a goroutine that was abandoned on a hung disk may still update the report
	s, conflicts, denials := r.sum, r.conflicts, r.denials
	r.mu.Unlock()
	if err != nil && s.Copied+s.Present+s.Failed == 0 {
		return err
	}
	if asJSON {
		encoder := json.NewEncoder(r.streams.Out)
		encoder.SetIndent("", "  ")
		if failed := encoder.Encode(s); err == nil {
			err = failed
		}
	} else {
		fmt.Fprintf(r.streams.Out, "%s %s (%s) to %s, %s already there, %s failed\n",
			r.verb, formatFiles(s.Copied), humanize.Bytes(s.Bytes), where, humanize.Comma(s.Present), humanize.Comma(s.Failed))
	}
	if s.Excluded > 0 {
		fmt.Fprintf(r.streams.Err, "left out %s (system files, or matches of --exclude)\n", humanize.Comma(s.Excluded))
	}
	if s.Unverified > 0 {
		fmt.Fprintf(r.streams.Err, "the catalogue has no checksum for %s, so only the size was checked: dapple verify records checksums\n", formatFiles(s.Unverified))
	}
	if err != nil || s.Failed == 0 {
		return err
	}
	text := fmt.Sprintf("incomplete: %s of %s could not be %s", humanize.Comma(s.Failed), formatFiles(s.Copied+s.Present+s.Failed), r.verb)
	if s.Failed > maxNamed {
		text += fmt.Sprintf("; the first %d are named", maxNamed)
	}
	switch s.Failed {
	case denials:
		return cli.WithCode(cli.ExitDenied, errors.New(text))
	case conflicts:
		return cli.WithCode(cli.ExitConflict, errors.New(text))
	}
	return errors.New(text)
}

// formatFiles formats a number of files, such as "1 file".
func formatFiles(n int64) string {
	if n == 1 {
		return "1 file"
	}
	return humanize.Comma(n) + " files"
}
