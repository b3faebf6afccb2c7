package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// The Go client repeats a write with its key until it has an answer. So in a soak every error is a finding, and the
// outcome of every write is known.

// soakClients has a client for each node. A client stays with the node that has answered last, so they are renewed
// after each fault.
type soakClients struct {
	all atomic.Pointer[[]*client.Client]
}

func (s *soakClients) renew(f *fleet) error {
	all, err := f.connectAll(soakNodes)
	if err != nil {
		return err
	}
	if old := s.all.Swap(&all); old != nil {
		for _, c := range *old {
			c.Close() // requests in flight go on
		}
	}
	return nil
}

// at returns the client of one node after the other.
func (s *soakClients) at(turn int) *client.Client { return (*s.all.Load())[turn%soakNodes] }

// fill loads the catalogue, unless an earlier slice has.
func (r *soakRun) fill(ctx context.Context) error {
	if r.report.Next > 0 {
		return r.checkAll(ctx)
	}
	if err := addPlaces(ctx, r.clients.at(0)); err != nil {
		return err
	}
	r.report.Next = r.cmd.Files / datasetFiles
	_, err := loadDatasets(ctx, *r.clients.all.Load(), 0, r.report.Next)
	return err
}

// churn adds a dataset, and deletes the oldest one after it has seen that nothing of it is lost.
func (r *soakRun) churn(ctx context.Context) error {
	c, oldest := r.clients.at(r.report.Next), r.report.Oldest
	if err := errors.Join(loadDataset(ctx, c, r.report.Next, nil), checkDataset(ctx, c, oldest)); err != nil {
		return err
	}
	names := make([]client.DIDName, datasetFiles)
	for i := range names {
		names[i] = client.DIDName{Scope: scope, Name: fileName(oldest, i)}
	}
	first, second := places(oldest)
	r.report.Oldest++
	r.report.Next++
	r.churned.Add(1)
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

// listAll returns a whole list. A list breaks off if its node ends: then it asks again.
func listAll(ctx context.Context, c *client.Client, query client.ReplicaQuery) (all []client.Replicas, err error) {
	for range soakNodes {
		all, err = nil, nil
		for f, broken := range c.ListReplicas(ctx, query) {
			all, err = append(all, f), broken
		}
		if _, answered := errors.AsType[*client.Error](err); err == nil || answered {
			break
		}
	}
	return all, err
}

// checkAll checks every dataset, that the RSEs count no other replicas, and that the older datasets are gone.
func (r *soakRun) checkAll(ctx context.Context) error {
	for d := r.report.Oldest; d < r.report.Next; d++ {
		if err := checkDataset(ctx, r.clients.at(d), d); err != nil {
			return err
		}
	}
	c, counted := r.clients.at(0), 0
	for i := range rseCount {
		n, err := replicasAt(ctx, c, rseName(i))
		if err != nil {
			return err
		}
		counted += n
	}
	if want := (r.report.Next - r.report.Oldest) * datasetReplicas; counted != want {
		return fmt.Errorf("the RSEs count %d replicas, and clients have left %d", counted, want)
	}
	for d := range r.report.Oldest {
		if err := insist(ctx, func(ctx context.Context) error { return checkExpired(ctx, c, d) }); err != nil {
			return err
		}
	}
	return nil
}

func checkExpired(ctx context.Context, c *client.Client, d int) error {
	_, err := c.GetDID(ctx, client.DIDName{Scope: scope, Name: datasetName(d)})
	if errors.Is(err, client.ErrNotFound) {
		return nil
	}
	return errors.Join(fmt.Errorf("%s has outlived its lifetime", datasetName(d)), err)
}

// replicasAt returns the catalogue's count of the replicas at an RSE.
func replicasAt(ctx context.Context, c *client.Client, rse string) (int, error) {
	for usage, err := range c.RSEUsage(ctx, rse) {
		if err != nil {
			return 0, err
		}
		if usage.Source == "rucio" && usage.Files != nil {
			return int(*usage.Files), nil
		}
	}
	return 0, fmt.Errorf("the usage of %s has no count of replicas", rse)
}
