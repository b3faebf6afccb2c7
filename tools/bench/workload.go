package bench

import (
	"context"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// workload describes a kind of load. batch and files are the defaults for Config.Batch and Config.Files, and
// replicas is the number of replicas per file.
type workload struct {
	batch, files, replicas int
	minFiles               int  // the fewest files that setup must register for this workload (Config.Files)
	ordered                bool // each request uses the next batch of the files registered during setup, all at one RSE
	dataset                int  // files per dataset, or allFiles for a single dataset
	dappleOnly             bool // uses an API route that Dapple has and Rucio lacks
	needsQuota             bool // the account needs quota at the RSEs
	generate               func(p *plan, client int) httpload.Generator
	// background, if set, runs concurrently with the requests, which stop when it returns. All files are then at one RSE.
	background func(ctx context.Context, p *plan, c *client.Client) ([]Step, error)
}

const (
	allFiles     = -1
	mixedDataset = 100
)

var workloads = map[string]workload{
	"register":      {batch: 1, replicas: 1, generate: generateRegistrations},
	"register-bulk": {batch: 1000, replicas: 1, generate: generateRegistrations},
	"state":         {batch: 1000, files: 10000, replicas: 1, ordered: true, generate: generateStateChanges},
	"delete":        {batch: 1000, files: 100000, replicas: 1, ordered: true, generate: generateDeletions},
	"rules":         {batch: 1, files: 100000, replicas: 1, needsQuota: true, generate: generateRules},
	"dataset-rule":  {batch: 1, files: 1_000_000, replicas: 1, dataset: allFiles, needsQuota: true, generate: generateRegistrations, background: runDatasetRule},
	"lookup":        {files: 10000, replicas: 2, generate: generateLookups},
	"list":          {files: 10000, replicas: 2, dataset: allFiles, generate: generateListings},
	"exists":        {batch: 1000, files: 10000, replicas: 2, dappleOnly: true, generate: generateExistenceChecks},
	"mixed":         {files: 10000, replicas: 2, minFiles: mixedDataset, dataset: mixedDataset, generate: generateMix},

	"register-bulk-unordered": {batch: 1000, replicas: 1, generate: generateUnorderedRegistrations},
}

// Workloads returns the names of all workloads.
func Workloads() []string { return slices.Sorted(maps.Keys(workloads)) }

// minFilesFor returns the number of files that one request needs: a full batch if the workload processes its files
// in order, and otherwise 1.
func (w workload) minFilesFor(batch int) int {
	if w.ordered {
		return batch
	}
	return 1
}

// plan holds the state that the clients of a run share.
type plan struct {
	Config
	workload workload
	run      string
	over     atomic.Bool  // set when the workload's background task has finished, which stops the requests
	used     atomic.Int64 // how many batches of the files registered during setup the clients have consumed
}

// chunkSize returns the number of files that the benchmark's setup phase registers at one RSE before it moves to
// the next RSE. It is a whole number of batches.
func (p *plan) chunkSize() int {
	if !p.workload.ordered || p.Batch >= setupBatch {
		return max(p.Batch, setupBatch)
	}
	return setupBatch / p.Batch * p.Batch
}

// rseOf returns the number of the RSE that holds a replica of the i-th file registered during the benchmark's
// setup. copied selects the replica: 0 for the file's first one, 1 for its second, and so on.
func (p *plan) rseOf(i, copied int) int { return (i/p.chunkSize() + copied) % p.RSEs }

// datasetSize returns the number of files in each of the benchmark's datasets, or 0 if the workload uses no
// datasets.
func (p *plan) datasetSize() int {
	if p.workload.dataset == allFiles {
		return p.Files
	}
	return p.workload.dataset
}

func (p *plan) newRandom(client int) *rand.Rand { return rand.New(rand.NewPCG(uint64(client), 1)) }

// generateRegistrations generates requests that register new files. Successive requests cycle through the RSEs.
func generateRegistrations(p *plan, client int) httpload.Generator {
	n, batch := 0, max(p.Batch, 1)
	return func(r *httpload.Request) bool {
		r.Set(http.MethodPost, batch, 0, replicasPath)
		r.Body = appendAtRSE(r.Body, (client+n)%p.RSEs)
		r.Body = appendItems(r.Body, p.run, client+1, batch, numberedFrom(n*batch), newFileTail)
		n++
		return true
	}
}

// generateUnorderedRegistrations is generateRegistrations with names that are spread over the whole scope.
func generateUnorderedRegistrations(p *plan, client int) httpload.Generator {
	n := 0
	return func(r *httpload.Request) bool {
		r.Set(http.MethodPost, p.Batch, 0, replicasPath)
		r.Body = appendAtRSE(r.Body, (client+n)%p.RSEs)
		r.Body = appendNamedItems(r.Body, p.Batch, newFileTail, func(b []byte, _ int) []byte { return appendUnorderedName(b, p.run) })
		n++
		return true
	}
}

// generateStateChanges makes replicas unavailable and available in turn.
func generateStateChanges(p *plan, client int) httpload.Generator {
	random, n := p.newRandom(client), 0
	return func(r *httpload.Request) bool {
		tail := unavailableTail
		if n%2 == 1 {
			tail = availableTail
		}
		n++
		first := random.IntN(p.Files/p.Batch) * p.Batch
		p.setBatchRequest(r, http.MethodPut, first, tail)
		return true
	}
}

// generateDeletions generates requests that delete the files registered during the benchmark's setup, until none
// is left.
func generateDeletions(p *plan, _ int) httpload.Generator {
	return func(r *httpload.Request) bool {
		first := int(p.used.Add(1)-1) * p.Batch
		if first+p.Batch > p.Files {
			return false
		}
		p.setBatchRequest(r, http.MethodDelete, first, plainTail)
		return true
	}
}

// generateRules creates one rule for each file registered during the benchmark's setup, at the RSE that already
// has the file, until no file is left.
func generateRules(p *plan, _ int) httpload.Generator {
	return func(r *httpload.Request) bool {
		n := int(p.used.Add(1) - 1)
		if n >= p.Files {
			return false
		}
		r.Set(http.MethodPost, 1, 0, rulesPath)
		r.Body = appendItems(append(r.Body, `{"account":null,"copies":1,"dids":[`...), p.run, 0, 1, numberedFrom(n), plainTail)
		r.Body = append(r.Body[:len(r.Body)-1], `,"rse_expression":"`...)
		r.Body = append(appendRSE(r.Body, p.rseOf(n, 0)), `"}`...)
		return true
	}
}

// setBatchRequest makes r a request about one batch of the files registered during the benchmark's setup, starting
// at the file number first.
func (p *plan) setBatchRequest(r *httpload.Request, method string, first int, tail string) {
	r.Set(method, p.Batch, 0, replicasPath)
	r.Body = appendAtRSE(r.Body, p.rseOf(first, 0))
	r.Body = appendItems(r.Body, p.run, 0, p.Batch, numberedFrom(first), tail)
}

// generateLookups lists the replicas of random files.
func generateLookups(p *plan, client int) httpload.Generator {
	random := p.newRandom(client)
	return func(r *httpload.Request) bool {
		r.Set(http.MethodGet, 1, 1, replicasPath+"/"+scope+"/")
		r.Path = appendName(r.Path, p.run, 0, random.IntN(p.Files))
		return true
	}
}

// generateListings lists the replicas of random datasets.
func generateListings(p *plan, client int) httpload.Generator {
	random, size := p.newRandom(client), p.datasetSize()
	return func(r *httpload.Request) bool {
		r.Set(http.MethodGet, size, size, replicasPath+"/"+scope+"/")
		r.Path = appendDataset(r.Path, p.run, random.IntN(p.Files/size))
		return true
	}
}

// generateExistenceChecks asks whether batches of random files exist.
func generateExistenceChecks(p *plan, client int) httpload.Generator {
	random := p.newRandom(client)
	number := func(int) int { return random.IntN(p.Files) }
	return func(r *httpload.Request) bool {
		r.Set(http.MethodPost, p.Batch, p.Batch, existsPath)
		r.Body = appendItems(append(r.Body, `{"dids":[`...), p.run, 0, p.Batch, number, plainTail)
		return true
	}
}

const (
	replicasPath = "/replicas"
	existsPath   = "/replicas/exists"
	rulesPath    = "/rules/"
)

// generateMix mixes 80 % lookups, 15 % listings and 5 % registrations.
func generateMix(p *plan, client int) httpload.Generator {
	random := p.newRandom(client)
	look, list, write := generateLookups(p, client), generateListings(p, client), generateRegistrations(p, client)
	return func(r *httpload.Request) bool {
		switch n := random.IntN(100); {
		case n < 80:
			return look(r)
		case n < 95:
			return list(r)
		default:
			return write(r)
		}
	}
}
