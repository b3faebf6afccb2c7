package importer

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// File is one file of a list as an import understands it.
type File struct {
	client.NewFile
	Replicas []Replica
	Datasets []client.DIDName
}

// Replica is one copy of a File.
type Replica struct{ RSE, State, PFN string }

// Preview reads the sources as Run does and visits each file, but asks no cluster.
func Preview(ctx context.Context, cfg Config, visit func(File), sources ...Source) (Summary, error) {
	r := &importRun{cfg: cfg, sources: sources}
	r.tally.start, r.tally.refusedTo = time.Now(), cfg.Refused
	for n := range sources {
		err := r.read(ctx, n, func(i *item, _ int) {
			file := File{NewFile: i.file, Datasets: i.datasets}
			for _, one := range i.replicas {
				file.Replicas = append(file.Replicas, Replica{one.rse, one.state, one.pfn})
			}
			r.tally.file(i)
			r.tally.replicas.Add(int64(len(i.replicas)))
			visit(file)
		})
		if err != nil {
			return r.tally.summary(), err
		}
	}
	return r.tally.summary(), nil
}
