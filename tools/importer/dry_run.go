package importer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// File is a parsed file of a list, as Preview and Rehearse report it.
type File struct {
	client.NewFile
	Replicas []Replica
	Datasets []client.DIDName
}

// Replica is one copy of a File.
type Replica struct{ RSE, State, PFN string }

// ErrUnreached is returned, wrapped, by Rehearse, the dry run of an import, if it cannot query the cluster. No
// input has been read in that case, so the caller can still pass the same sources to Preview, which needs no
// cluster.
var ErrUnreached = errors.New("the cluster cannot be asked")

// reachTimeout is the maximum time that Rehearse waits for the cluster's first responses.
const reachTimeout = 10 * time.Second

// Preview reads the sources as Run does and calls visit for each file, but contacts no cluster. It
// refuses only the items that every cluster would refuse.
func Preview(ctx context.Context, cfg Config, visit func(File), sources ...Source) (Summary, error) {
	r, err := newRehearsingRun(cfg, visit, sources)
	if err != nil {
		return Summary{}, err
	}
	r.canSetDates = true
	return r.runRehearsal(ctx)
}

// Rehearse is like Preview, but also compares the files with the catalogue. It writes nothing, and refuses the items that
// Run would refuse.
func Rehearse(ctx context.Context, cfg Config, visit func(File), sources ...Source) (Summary, error) {
	r, err := newRehearsingRun(cfg, visit, sources)
	if err != nil {
		return Summary{}, err
	}
	reaching, stop := context.WithTimeout(ctx, reachTimeout)
	defer stop()
	if err := r.connect(reaching, len(r.cfg.Targets)); err != nil {
		return Summary{}, fmt.Errorf("%w: %w", ErrUnreached, err)
	}
	defer r.close()
	if err = r.readCluster(reaching); err == nil {
		err = r.destinations.readSettings(reaching)
	}
	if err != nil {
		return Summary{}, fmt.Errorf("%w: %w", ErrUnreached, err)
	}
	r.destinations.rehearsal = r.rehearsal
	return r.runRehearsal(ctx)
}

func newRehearsingRun(cfg Config, visit func(File), sources []Source) (*importRun, error) {
	cfg.Checkpoint = ""
	r, err := newRun(cfg, sources)
	if err == nil {
		r.rehearsal, err = newRehearsal(r, visit)
	}
	return r, err
}

func (r *importRun) runRehearsal(ctx context.Context) (Summary, error) {
	if err := r.rehearsal.readSchemas(); err != nil {
		return Summary{}, err
	}
	return r.run(ctx)
}

// previewOf converts an item to the File that Preview and Rehearse pass to their callback.
func previewOf(i *item) File {
	file := File{NewFile: i.file, Datasets: i.datasets}
	if len(i.meta) > 0 {
		file.Meta = maps.Clone(i.meta)
		maps.Copy(file.Meta, i.file.Meta)
	}
	for _, one := range i.replicas {
		// Show the PFN of a local file without its empty host and port 0.
		if rest, found := strings.CutPrefix(one.pfn, "file://:0/"); found {
			one.pfn = "file:///" + rest
		}
		file.Replicas = append(file.Replicas, Replica{one.rse, one.state, one.pfn})
	}
	return file
}
