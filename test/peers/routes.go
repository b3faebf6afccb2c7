package main

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// routes names the measurement of the core routes in a large catalogue: a first import, and then steps on samples of its files.
const routes = "routes"

const (
	// maxSample is the largest number of files in one round of a step.
	maxSample = 50_000
	// stepIdle is the time for which a server must be idle before and after a step.
	stepIdle = 300 * time.Millisecond
)

// routeOptions are the flags of the measurement routes.
type routeOptions struct {
	Ascending bool `help:"Let the names ascend, and each request name neighbours."`
}

// catalogue is a system's way to serve the core routes. Each method is one request, and fails unless it finds or changes all its files.
type catalogue interface {
	// register adds replicas at the first RSE, and addCopies at the second.
	register(ctx context.Context, names []string) error
	addCopies(ctx context.Context, names []string) error
	lookUp(ctx context.Context, names []string) error
	lookUpOne(ctx context.Context, names []string) error
	findByPFN(ctx context.Context, names []string) error
	// setState and deleteCopies change the replicas at the second RSE.
	setState(ctx context.Context, names []string) error
	deleteCopies(ctx context.Context, names []string) error
	declareBad(ctx context.Context, names []string) error

	// tidyUp starts the upkeep that an import leaves behind, and deferUpkeep keeps such work out of the next step.
	tidyUp(ctx context.Context) error
	deferUpkeep(ctx context.Context) error
	close(ctx context.Context)
}

// request is a method of catalogue.
type request func(catalogue, context.Context, []string) error

// step is a row of the table. Each round of each step has files of its own.
type step struct {
	workload
	send request
	// perRequest is the number of files in a request.
	perRequest int
	// hasCopies gives the files a second replica before the measurement. isNew takes names that the import did not have.
	hasCopies, isNew bool
}

func costPerFile(name, title string) workload {
	return workload{name: name, title: title, metric: metric{unit: "µs of CPU time per file", less: true}}
}

func importRow() workload { return costPerFile("import", "first import, with its upkeep") }

func allSteps() []step {
	return []step{
		{workload: costPerFile("look-up", "1,000 files per request"), send: catalogue.lookUp, perRequest: bulkItems},
		{workload: costPerFile("look-up-one", "one file per GET"), send: catalogue.lookUpOne, perRequest: 1},
		{workload: costPerFile("find-by-pfn", "names of PFNs"), send: catalogue.findByPFN, perRequest: bulkItems},
		{workload: costPerFile("register-later", "new files after a pause"), send: catalogue.register, perRequest: bulkItems, isNew: true},
		{workload: costPerFile("second-replica", "a replica of an existing file"), send: catalogue.addCopies, perRequest: bulkItems},
		{workload: costPerFile("set-state", "a new replica's state"), send: catalogue.setState, perRequest: bulkItems, hasCopies: true},
		{workload: costPerFile("delete-replica", "deletion of a new replica"), send: catalogue.deleteCopies, perRequest: bulkItems, hasCopies: true},
		{workload: costPerFile("look-up-changed", "files that have just changed"), send: catalogue.lookUp, perRequest: bulkItems, hasCopies: true},
		{workload: costPerFile("declare-bad", "declaration by PFN"), send: catalogue.declareBad, perRequest: bulkItems},
	}
}

// routeTimer measures the core routes.
type routeTimer struct {
	routeOptions
	files, rounds int
	steps         []step
	// sample is the number of files in one round of a step.
	sample int
}

// measureRoutes runs the import, and the named steps or else all.
func (c *options) measureRoutes(ctx context.Context, names []string) error {
	steps, err := choose(allSteps(), names, func(s step) string { return s.name })
	if err != nil {
		return err
	}

	t := routeTimer{routeOptions: c.Routes, files: c.Files, rounds: c.Rounds, steps: steps}
	t.sample = min(maxSample, t.files/(t.rounds*len(steps))/bulkItems*bulkItems)
	if t.sample == 0 {
		return fmt.Errorf("%s needs at least %d files for these steps and rounds", routes, t.rounds*len(steps)*bulkItems)
	}

	rows := []workload{importRow()}
	for _, s := range steps {
		rows = append(rows, s.workload)
	}
	return c.sideBySide(ctx, routes, rows, func(results *comparison, servers []server) error { return t.measure(ctx, results, servers) })
}

func (t routeTimer) measure(ctx context.Context, results *comparison, servers []server) error {
	var catalogues []catalogue
	for _, s := range servers {
		c, err := s.openCatalogue(ctx, s.nodes)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		defer c.close(ctx)
		catalogues = append(catalogues, c)

		if err := t.importFiles(ctx, results, s, c); err != nil {
			return fmt.Errorf("%s import: %w", s.name, err)
		}
	}

	unused := t.shuffled()
	for _, step := range t.steps {
		for range t.rounds {
			sample := unused[:t.sample]
			unused = unused[t.sample:]

			for i, s := range servers {
				took, err := t.timeStep(ctx, s, catalogues[i], step, sample)
				if err != nil {
					return fmt.Errorf("%s %s: %w", s.name, step.name, err)
				}
				results.keep(step.workload, s, took)
			}
		}
	}
	return nil
}

// importFiles measures the first import, and then warms the caches with lookups.
func (t routeTimer) importFiles(ctx context.Context, results *comparison, s server, c catalogue) error {
	all := make([]int, t.files)
	for i := range all {
		all[i] = i
	}

	took, err := s.cost(func() error {
		if err := t.sendAll(ctx, c, catalogue.register, all, bulkItems); err != nil {
			return err
		}
		if err := c.tidyUp(ctx); err != nil {
			return err
		}
		return s.awaitIdle(ctx, time.Second)
	})
	if err != nil {
		return err
	}
	results.keep(importRow(), s, microsPerFile(took, t.files))

	return t.sendAll(ctx, c, catalogue.lookUp, t.shuffled()[t.files-t.files/10:], bulkItems)
}

// timeStep returns the microseconds of CPU time per file, until the server is idle again.
func (t routeTimer) timeStep(ctx context.Context, s server, c catalogue, step step, files []int) (float64, error) {
	if step.perRequest == 1 { // which takes ten times as long per file
		files = files[:len(files)/10]
	}
	if step.isNew {
		files = slices.Clone(files)
		for i := range files {
			files[i] += t.files
		}
	}

	if step.hasCopies {
		if err := t.sendAll(ctx, c, catalogue.addCopies, files, bulkItems); err != nil {
			return 0, err
		}
	}
	if err := c.deferUpkeep(ctx); err != nil {
		return 0, err
	}
	if err := s.awaitIdle(ctx, stepIdle); err != nil {
		return 0, err
	}

	took, err := s.cost(func() error {
		if err := t.sendAll(ctx, c, step.send, files, step.perRequest); err != nil {
			return err
		}
		return s.awaitIdle(ctx, stepIdle)
	})
	return microsPerFile(took, len(files)), err
}

func microsPerFile(took time.Duration, files int) float64 {
	return float64(took.Microseconds()) / float64(files)
}

// sendAll sends one request after another.
func (t routeTimer) sendAll(ctx context.Context, c catalogue, send request, files []int, perRequest int) error {
	for batch := range slices.Chunk(files, perRequest) {
		names := make([]string, len(batch))
		for i, file := range batch {
			names[i] = t.name(file)
		}
		if err := send(c, ctx, names); err != nil {
			return err
		}
	}
	return nil
}

// name returns a name that begins with a hash, as UUIDs and content addresses do, or with the file's number.
func (t routeTimer) name(file int) string {
	if t.Ascending {
		return fmt.Sprintf("%032d.parquet", file)
	}
	return hexSum("name", file) + ".parquet"
}

// shuffled returns the imported files in random order, because a fixed stride would hit the same few pages of PostgreSQL's table.
// With ascending names, the files of a request stay together.
func (t routeTimer) shuffled() []int {
	together := 1
	if t.Ascending {
		together = bulkItems
	}

	var files []int
	for _, group := range random(0).Perm((t.files + together - 1) / together) {
		for file := group * together; file < min((group+1)*together, t.files); file++ {
			files = append(files, file)
		}
	}
	return files
}
