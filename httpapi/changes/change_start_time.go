package changes

import (
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// readSince parses the position at which the reader starts. A number is a revision, and any other text a time.
func (f *feedReader) readSince(text string) error {
	if revision, err := strconv.ParseUint(text, 10, 64); err == nil {
		f.since.Store(revision)
		f.oldest = revision == 0
		return nil
	}

	micros, err := rucio.ParseTime("since", text)
	if err != nil {
		return command.Errorf(command.CodeInvalidValue,
			"'since' must be a revision, a non-negative integer, or a time such as 2026-01-31T06:00:00Z, not '%.64s'", text)
	}
	f.fromTime, f.notBefore = true, max(micros, 0)
	return nil
}

// startAtTime moves the reader to the first event at or after its time. It returns CodeChangesGone if such an event may
// have been trimmed.
func (f *feedReader) startAtTime(v state.View) error {
	completeFrom, err := changes.CompleteFrom(v)
	if err != nil {
		return err
	}
	since, err := changes.RevisionBefore(v, f.notBefore)
	if err != nil {
		return err
	}
	f.since.Store(since)
	if f.notBefore >= completeFrom {
		return nil
	}

	feed, err := changes.GetFeed(v)
	if err != nil {
		return err
	}
	gone, err := f.newGoneError(v, feed.Through)
	if err != nil {
		return err
	}
	gone.completeFrom = time.UnixMicro(completeFrom)
	return gone
}
