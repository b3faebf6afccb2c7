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

// keptFiles is how many files the user has at a time: more than it registers from before a fault until after it.
const keptFiles = 1000

// soakUser registers single files, looks each up at another node, and deletes it later. Its latencies are the soak's.
type soakUser struct {
	clients *soakClients
	files   []client.DIDName
	written int

	mu              sync.Mutex
	writes, lookups *hdrhistogram.Histogram
}

func (u *soakUser) begin(clients *soakClients) {
	u.clients, u.writes, u.lookups = clients, newHistogram(), newHistogram()
}

func (u *soakUser) step(ctx context.Context) error {
	u.written++
	writer, reader := u.clients.at(u.written), u.clients.at(u.written+1)
	file := client.DIDName{Scope: scope, Name: fmt.Sprintf("single.%d", time.Now().UnixNano())}
	began := time.Now()
	if err := writer.AddReplicas(ctx, rseName(0), []client.NewFile{{Scope: scope, Name: file.Name, Bytes: 1, Adler32: "00000001"}}); err != nil {
		return err
	}
	registered := time.Now()
	query := client.ReplicaQuery{DIDs: []client.DIDName{file}}
	found, err := listAll(ctx, reader, query)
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
	return u.clients.at(0).DeleteReplicas(ctx, rseName(0), u.files)
}
