package custody

import (
	"bytes"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/compat"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// rewriter is a run in which ann writes her outputs with dapple put --replace. Movers work between its requests.
type rewriter struct {
	pipeline
	// released is the program of the last release, or "".
	released string
}

func TestPutReplace(t *testing.T) {
	start, runs, released := newCommandTemplate(t), *runsFlag, programOfLastRelease(t)
	if runs == 0 {
		runs = 2 * protectionSeeds // a folder and a server, each with every protection
	}
	total := playSeeds(t, start, runs, func(r *run) { (&rewriter{pipeline{run: r}, released}).play() })
	require.GreaterOrEqual(t, total["oracle: purged, trash_days"], runs)
}

// programOfLastRelease returns "" in a plain go test, which must not need the repository's history.
func programOfLastRelease(t *testing.T) string {
	t.Helper()
	if (testrun.Long() || *runsFlag > 0) && compat.CanBuildPrevious() {
		return compat.PreviousProgram(t)
	}
	return ""
}

func (w *rewriter) play() {
	w.trash = true
	usual := w.usualProtection()
	w.addHome(&disk{name: "a", web: w.seed%2 == 0, trashDays: 7, protection: usual}, "")
	w.addHome(&disk{name: "b", web: w.oneIn(2), trashDays: 7, protection: pick(w.run, usual, usual, byDefault, scratchSpace)}, pick(w.run, "hash", "identity"))
	w.must(w.clients[root].SetRSEAttribute(w.t.Context(), w.homes[0].name, "application_folder."+ann, scopeOf(ann)))
	w.scan()
	alone, copied := &output{name: "alone.csv"}, &output{name: "copied.csv"}
	w.outputs = []*output{alone, copied}
	for _, o := range []*output{alone, alone, copied} {
		w.put(o, w.newData("out"))
	}
	w.toggleRule(copied)
	for step := range steps / 3 {
		if w.omit[step] {
			continue
		}
		w.begin(step)
		w.act(pick(w.run, alone, copied), copied)
		w.advance(w.rand.IntN(12))
		w.checkContent()
	}
	w.finish()
}

func (w *rewriter) act(o, copied *output) {
	switch n := w.rand.IntN(20); {
	case n < 3:
		w.put(o, pick(w.run, o.data, w.newData("out"), w.newData("out")))
	case n < 8:
		w.startMover(w.duties())
		w.put(o, w.newData("out"))
	case n < 10:
		w.startMover(w.duties())
		pick(w.run, w.killMover, w.freezeMover, w.finishMovers)()
	case n < 15:
		w.skip(4 * day)
	case n < 16:
		w.toggleRule(copied)
	case n < 19 && w.released != "":
		w.runMoverOfRelease()
	default:
		w.startMover(w.duties())
	}
}

var (
	sinceAsText   = regexp.MustCompile(`"(?:deleted|created)_at": ?"([^"]+)"`)
	sinceAsNumber = regexp.MustCompile(`"created_us": ?(\d+)`)
)

// runMoverOfRelease runs the mover of the last release. By its real clock, each entry and each quarantine is from the
// future, so it would touch no file at its path. It therefore gets the time that stands for an unknown one.
func (w *rewriter) runMoverOfRelease() {
	w.observe()
	w.scan()
	before := len(w.storedVersions())
	w.runReleasedMover(w.released, func(c call) {
		for _, match := range sinceAsText.FindAllSubmatch(c.answer.Body.Bytes(), -1) {
			copy(match[1], time.Unix(-1, 0).UTC().Format(time.RFC1123))
		}
		for _, match := range sinceAsNumber.FindAllSubmatch(c.answer.Body.Bytes(), -1) {
			copy(match[1], fmt.Sprintf("%*d", len(match[1]), 0))
		}
	})
	w.count("mover of the previous release: runs", 1)
	w.count("mover of the previous release: versions purged", before-len(w.storedVersions()))
}

// put gives an output some content.
func (w *rewriter) put(o *output, data string) {
	source, began := filepath.Join(w.bridge.home, "source"), time.Now()
	w.must(os.WriteFile(source, []byte(data), 0o644))
	w.observe()
	w.scan()
	w.overwritten, w.unregistered = o.data, data
	cmd := w.newCommand(ann, "put", source, scopeOf(ann)+":outputs", "--name", o.name, "--replace", "--rse", w.homes[0].name)
	said := w.serveProgramWith(cmd, w.letMoversWork)
	w.note("ann puts %q as %s -> %d %.1500s", data, o.name, cmd.ProcessState.ExitCode(), said)
	if !cmd.ProcessState.Success() {
		w.fail("harness", "put --replace of %s fails: %s", o.name, said)
	}
	w.observe()
	w.scan()
	if o.data != "" && o.data != data {
		w.count("replaced", 1)
		w.supersede(o.data, data)
		for _, place := range w.copies(o.data) {
			w.outdated[place] = began
		}
	}
	o.data, w.unregistered = data, ""
}

// letMoversWork runs before put gets a response. If put waits for a lease, that lease ends.
func (w *rewriter) letMoversWork(c call) {
	w.advance(w.rand.IntN(6))
	w.endAwaitedLeases(c)
}

// endAwaitedLeases lets the movers finish if a response says that a command must wait for one of them.
func (w *rewriter) endAwaitedLeases(c call) {
	if bytes.Contains(c.answer.Body.Bytes(), []byte("ReplicaIsLocked")) {
		w.finishMovers()
		time.Sleep(lease)
	}
}

// checkContent fails the run unless each output is available where put has written it, and all its available replicas
// hold its present content.
func (w *rewriter) checkContent() {
	w.observe()
	w.scan()
	for _, o := range w.outputs {
		file := w.listed(o)
		if file.States[w.homes[0].name] != "AVAILABLE" {
			w.fail("loss", "%s has the states %v", o.name, file.States)
		}
		for _, e := range those(w.homes, func(e *rse) bool { return file.States[e.name] == "AVAILABLE" }) {
			_, below, _ := strings.Cut(file.RSEs[e.name][0], "/"+e.folder+"/")
			if there := w.onDisks[path.Join(e.folder, below)]; there != o.data {
				w.fail("content", "%s is available at %s with %q instead of %q", o.name, e.name, there, o.data)
			}
		}
	}
}

// finish lets all trash fall due, and checks that one version of each output remains where put has written them.
func (w *rewriter) finish() {
	w.begin(steps)
	w.skip(4 * day)
	w.skip(4 * day)
	if w.released != "" {
		w.runMoverOfRelease()
	}
	w.playLastPhase()
	w.checkContent()
	if stored := w.storedVersions(); len(stored) != len(w.outputs) {
		w.fail("deletion", "%d outputs have the stored files %v", len(w.outputs), stored)
	}
}

// storedVersions returns the places of the files that put has written.
func (w *rewriter) storedVersions() (stored []string) {
	for place, data := range w.onDisks {
		if w.diskOf(place) == w.homes[0].disk && strings.HasPrefix(data, "out") {
			stored = append(stored, place)
		}
	}
	slices.Sort(stored)
	return stored
}
