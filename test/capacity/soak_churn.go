package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/dapple-catalogue/dapple/client"
)

// The Go client repeats a write with its key until it has an answer. So in a soak every error is a finding, and the
// outcome of every write is known.

// fill loads the catalogue, unless an earlier slice has.
func (r *soakRun) fill(ctx context.Context) error {
	if r.report.Next > 0 {
		return r.checkAll(ctx)
	}
	if err := addPlaces(ctx, r.clients[0]); err != nil {
		return err
	}
	r.report.Next = r.cmd.Files / datasetFiles
	_, err := loadDatasets(ctx, r.clients, 0, r.report.Next)
	return err
}

// churn adds a dataset, and deletes the oldest one after it has seen that nothing of it is lost.
func (r *soakRun) churn(ctx context.Context) error {
	c, oldest := r.clients[r.report.Next%soakNodes], r.report.Oldest
	if err := errors.Join(loadDataset(ctx, c, r.report.Next), checkDataset(ctx, c, oldest)); err != nil {
		return err
	}
	names := make([]client.DIDName, datasetFiles)
	for i := range names {
		names[i] = client.DIDName{Scope: scope, Name: fileName(oldest, i)}
	}
	first, second := places(oldest)
	r.report.Oldest++
	r.report.Next++
	return errors.Join(
		c.SetLifetime(ctx, client.DIDName{Scope: scope, Name: datasetName(oldest)}, new(time.Duration)),
		c.DeleteReplicas(ctx, rseName(first), names), c.DeleteReplicas(ctx, rseName(second), names),
	)
}

// checkDataset checks that a dataset has its files as they were loaded, and these their two replicas.
func checkDataset(ctx context.Context, c *client.Client, d int) error {
	missing := map[string]client.NewFile{}
	for _, f := range datasetOf(d) {
		missing[f.Name] = f
	}
	first, second := places(d)
	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: scope, Name: datasetName(d)}}, AllStates: true}
	found, err := listAll(ctx, c, query)
	if err != nil {
		return fmt.Errorf("list %s: %w", datasetName(d), err)
	}
	for _, f := range found {
		want, known := missing[f.Name]
		available := len(f.States) == 2 && f.States[rseName(first)] == "AVAILABLE" && f.States[rseName(second)] == "AVAILABLE"
		if !known || !available || f.Bytes != want.Bytes || f.Adler32 != want.Adler32 {
			return fmt.Errorf("%s has %+v, and no client has written that", datasetName(d), f)
		}
		delete(missing, f.Name)
	}
	if len(missing) > 0 {
		return fmt.Errorf("%s has lost %d files", datasetName(d), len(missing))
	}
	return nil
}

// listAll returns a whole list with every acknowledged write. A list breaks off if its node ends, so it tries each node.
func listAll(ctx context.Context, c *client.Client, query client.ReplicaQuery) (all []client.Replicas, err error) {
	for range soakNodes {
		all, err = nil, nil
		for f, broken := range c.Reading(client.Reads{Level: client.Linearizable}).ListReplicas(ctx, query) {
			all, err = append(all, f), broken
		}
		if err == nil || errors.Is(err, client.ErrNotFound) {
			break
		}
	}
	return all, err
}

// checkAll checks every dataset, and that the RSEs count no other replicas.
func (r *soakRun) checkAll(ctx context.Context) error {
	for d := r.report.Oldest; d < r.report.Next; d++ {
		if err := checkDataset(ctx, r.clients[d%soakNodes], d); err != nil {
			return err
		}
	}
	counted := 0
	for i := range rseCount {
		for usage, err := range r.clients[0].Reading(client.Reads{Level: client.Linearizable}).RSEUsage(ctx, rseName(i)) {
			if err != nil {
				return err
			}
			if usage.Source == "rucio" && usage.Files != nil {
				counted += int(*usage.Files)
			}
		}
	}
	if want := (r.report.Next - r.report.Oldest) * datasetReplicas; counted != want {
		return fmt.Errorf("the RSEs count %d replicas, and clients have left %d", counted, want)
	}
	return nil
}

// keptFiles is how many files the user has at a time: more than it registers from before a fault until after it.
const keptFiles = 1000

// soakUser registers single files, looks each up at another node, and deletes it later. Its latencies are the soak's.
type soakUser struct {
	clients []*client.Client
	files   []client.DIDName
	written int

	mu              sync.Mutex
	writes, lookups *hdrhistogram.Histogram
}

func (u *soakUser) begin(clients []*client.Client) {
	u.clients, u.writes, u.lookups = clients, newHistogram(), newHistogram()
}

func (u *soakUser) step(ctx context.Context) error {
	u.written++
	writer, reader := u.clients[u.written%soakNodes], u.clients[(u.written+1)%soakNodes]
	file := client.DIDName{Scope: scope, Name: fmt.Sprintf("single.%d", time.Now().UnixNano())}
	began := time.Now()
	if err := writer.AddReplicas(ctx, rseName(0), []client.NewFile{{Scope: scope, Name: file.Name, Bytes: 1, Adler32: "00000001"}}); err != nil {
		return err
	}
	registered := time.Now()
	found, err := listAll(ctx, reader, client.ReplicaQuery{DIDs: []client.DIDName{file}})
	if err != nil {
		return fmt.Errorf("look up %s: %w", file.Name, err)
	}
	if len(found) != 1 {
		return fmt.Errorf("%s was acknowledged, and a lookup finds %d files", file.Name, len(found))
	}
	u.mu.Lock()
	observe(u.writes, registered.Sub(began))
	observe(u.lookups, time.Since(registered))
	u.mu.Unlock()
	if u.files = append(u.files, file); len(u.files) <= keptFiles {
		return nil
	}
	oldest := u.files[:1]
	u.files = u.files[1:]
	return writer.DeleteReplicas(ctx, rseName(0), oldest) // it is refused if the file is lost
}

// take returns the latencies since it was last called.
func (u *soakUser) take() (writes, lookups latencies) {
	u.mu.Lock()
	defer u.mu.Unlock()
	writes, lookups = latenciesOf(u.writes), latenciesOf(u.lookups)
	u.writes.Reset()
	u.lookups.Reset()
	return writes, lookups
}

// end deletes the files that are left.
func (u *soakUser) end(ctx context.Context) error {
	if len(u.files) == 0 {
		return errors.New("no single write was acknowledged")
	}
	return u.clients[0].DeleteReplicas(ctx, rseName(0), u.files)
}
