package importer

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/dump"
)

// position marks the progress of an import: everything up to this line of this source is imported.
type position struct {
	Source int `json:"source"` // counted from 0
	Line   int `json:"line"`
}

// covers reports whether a line of a source is at or before p, and so is already imported.
func (p position) covers(source, line int) bool {
	return source < p.Source || source == p.Source && line <= p.Line
}

// checkpoint keeps the position of an import in a file, so that a later run can resume. Windows of input
// lines finish in any order, so the saved position precedes the first unfinished one.
type checkpoint struct {
	// file is the path of the checkpoint file, or "" if the import keeps no checkpoint.
	file  string
	saved savedPosition
	// resumed is set if the checkpoint file existed when the import started.
	resumed bool
	refused func() int64 // how many items were refused so far

	mu sync.Mutex
	// windows holds the groups of input lines in input order, starting with the oldest unfinished group.
	windows []*windowEnd
}

// savedPosition is the content of the checkpoint file.
type savedPosition struct {
	// Sources identify the input files, so that an import does not resume with other files.
	Sources []savedSource `json:"sources"`
	// Dataset is the default dataset for lines that name none. A resumed import must use the same one.
	Dataset client.DIDName `json:"dataset"`
	// Options are the import's other settings that affect how input lines are interpreted. A resumed import must
	// use the same ones.
	Options string `json:"options,omitempty"`
	position
	// Refused is the number of items refused so far, so that a resumed import includes them in its
	// total.
	Refused int64 `json:"refused"`
}

type savedSource struct {
	Name    string `json:"name"`
	Version string `json:"version"`
}

type windowEnd struct {
	at    position
	ended bool
}

// openCheckpoint reads the checkpoint file. If the file does not exist, the import starts at the
// beginning.
func openCheckpoint(cfg Config, sources []Source, refused func() int64) (*checkpoint, error) {
	file := cfg.Checkpoint
	c := &checkpoint{file: file, refused: refused}
	if file == "" {
		return c, nil
	}
	now := make([]savedSource, len(sources))
	for i, s := range sources {
		if s.Version == "" {
			return nil, fmt.Errorf("%w: an import of %s cannot resume: save it to a file first, or import without a checkpoint", ErrConfig, s.Name)
		}
		now[i] = savedSource{s.Name, s.Version}
	}
	text, err := os.ReadFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		c.saved.Sources, c.saved.Dataset, c.saved.Options = now, cfg.Dataset, cfg.formatOptions()
		// Check that the checkpoint file can be written before anything is imported.
		probe, err := dump.Create(file)
		if err != nil {
			return nil, fmt.Errorf("%w: checkpoint: %w", ErrConfig, err)
		}
		probe.Discard()
		return c, nil
	case err != nil:
		return nil, fmt.Errorf("checkpoint: %w", err)
	}
	if err := json.Unmarshal(text, &c.saved); err != nil {
		return nil, fmt.Errorf("%w: %s is not a checkpoint of an import: %w", ErrConfig, file, err)
	}
	if n := c.saved.Source; n < 0 || n >= len(c.saved.Sources) {
		return nil, fmt.Errorf("%w: %s is not a checkpoint of an import: its position is in none of its sources", ErrConfig, file)
	}
	if c.saved.Options != cfg.formatOptions() {
		return nil, fmt.Errorf("%w: the checkpoint %s is of an import with %q, not %q; remove it to start at the beginning", ErrConfig, file, c.saved.Options, cfg.formatOptions())
	}
	c.resumed = true
	return c, c.checkSameInput(now, cfg.Dataset)
}

// checkSameInput returns an error if the checkpoint was made for other sources, other versions of
// them, or another dataset.
func (c *checkpoint) checkSameInput(now []savedSource, dataset client.DIDName) error {
	const advice = "remove the checkpoint to start at the beginning"
	if was, is := sourceNames(c.saved.Sources), sourceNames(now); !slices.Equal(was, is) {
		return fmt.Errorf("%w: the checkpoint %s is of an import of %q, not of %q; %s", ErrConfig, c.file, was, is, advice)
	}
	if was := c.saved.Dataset; was != dataset {
		return fmt.Errorf("%w: the checkpoint %s is of an import into the dataset %q, not %q; %s",
			ErrConfig, c.file, was.Scope+":"+was.Name, dataset.Scope+":"+dataset.Name, advice)
	}
	for i, was := range c.saved.Sources {
		if was != now[i] {
			return fmt.Errorf("%w: %s has changed since the checkpoint %s was made: it had %s, and has %s; %s",
				ErrConfig, was.Name, c.file, was.Version, now[i].Version, advice)
		}
	}
	return nil
}

func sourceNames(sources []savedSource) (all []string) {
	for _, s := range sources {
		all = append(all, s.Name)
	}
	return all
}

// beginWindow registers a window (a group of input lines imported together) that ends at a position. Call end once
// the window is imported, to advance the checkpoint.
func (c *checkpoint) beginWindow(at position) (end func() error) {
	w := &windowEnd{at: at}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.windows = append(c.windows, w)
	return func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		w.ended = true
		moved := false
		for len(c.windows) > 0 && c.windows[0].ended {
			c.saved.position, moved = c.windows[0].at, true
			c.windows = c.windows[1:]
		}
		if !moved || c.file == "" {
			return nil
		}
		return c.save()
	}
}

func (c *checkpoint) save() error {
	c.saved.Refused = c.refused()
	text, err := json.Marshal(c.saved)
	if err != nil {
		return err
	}
	f, err := dump.Create(c.file)
	if err != nil {
		return fmt.Errorf("checkpoint: %w", err)
	}
	_, _ = f.Write(append(text, '\n')) // Close returns the error
	if err := f.Close(); err != nil {
		return fmt.Errorf("checkpoint: %w", err)
	}
	return nil
}

// finish removes the checkpoint file after a complete import, so that the next import starts at the
// beginning.
func (c *checkpoint) finish() error {
	if c.file == "" {
		return nil
	}
	if err := os.Remove(c.file); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("checkpoint: %w", err)
	}
	return nil
}
