package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"
)

// soakFault is something that happens to a node or to the cluster, from its beginning to its end.
type soakFault struct {
	name string
	// hits is how many nodes it happens to, and ends whether their processes end.
	hits   int
	ends   bool
	happen func(r *soakRun, ctx context.Context, p *process) error
}

// soakFaults are all kinds, as often as they come.
var soakFaults = []soakFault{
	{"kill", 1, true, (*soakRun).kill},
	{"kill", 1, true, (*soakRun).kill},
	{"restart", 1, true, (*soakRun).restart},
	{"empty disk", 1, true, (*soakRun).wipe},
	{"kill of all", soakNodes, true, (*soakRun).killAll},
	{"pause", 1, false, (*soakRun).freeze},
	{"pause", 1, false, (*soakRun).freeze},
	{"new leader", 0, false, (*soakRun).handOver},
	{"backup", 1, false, (*soakRun).backUp},
}

// disturb lets one fault follow another, and notes after each how the cluster has fared.
func (r *soakRun) disturb(ctx context.Context) error {
	r.user.take() // the upgrade does not count
	r.churned.Store(0)
	for end := time.Now().Add(r.cmd.Duration); time.Now().Before(end); {
		began := time.Now()
		fault, p := r.nextFault()
		what := fault.name
		if fault.hits == 1 {
			what += " at " + p.Name
		}
		if err := r.undergo(ctx, fault, p); err != nil {
			return during(what, err)
		}
		if err := pause(ctx, time.Until(began.Add(r.cmd.Every))); err != nil {
			return err
		}
		first, err := r.fleet.nodes[0].sample(ctx)
		if err != nil {
			return during("after "+what, err)
		}
		round := soakRound{Fault: fault.name, Seconds: time.Since(began).Seconds(), Memory: first.RSS, Disk: first.State + first.Log, Goroutines: first.Goroutines}
		round.Writes, round.Lookups = r.user.take()
		round.Churned = r.churned.Swap(0) * datasetReplicas
		r.report.Rounds = append(r.report.Rounds, round)
		fmt.Printf("%s %s: writes %s; n1 has %s of memory, %s on disk\n", began.UTC().Format(time.TimeOnly), what, round.Writes, size(round.Memory), size(round.Disk))
	}
	return nil
}

// undergo lets a fault happen, and waits until the cluster is whole again.
func (r *soakRun) undergo(ctx context.Context, fault soakFault, p *process) error {
	lasting, cancel := context.WithTimeout(ctx, 10*patience) // the recount of a backup takes minutes on a busy machine
	defer cancel()
	if err := fault.happen(r, lasting, p); err != nil {
		return err
	}
	return errors.Join(patiently(ctx, r.awaitWhole), r.clients.renew(r.fleet))
}

func (r *soakRun) nextFault() (soakFault, *process) {
	for {
		fault, at := soakFaults[r.rand.IntN(len(soakFaults))], r.rand.IntN(soakNodes)
		if endsFirst := fault.ends && (at == 0 || fault.hits == soakNodes); !endsFirst || !r.cmd.Spare {
			return fault, r.fleet.nodes[at]
		}
	}
}

// awaitWhole waits until all nodes are ready and vote.
func (r *soakRun) awaitWhole(ctx context.Context) error {
	for _, p := range r.fleet.nodes {
		if _, err := p.awaitReady(ctx); err != nil {
			return err
		}
	}
	return poll(ctx, func() (bool, error) {
		status, err := r.clients.at(0).ClusterStatus(ctx)
		return len(status.Members) == soakNodes && status.Voters.Writing == soakNodes, err
	})
}

// while returns how long a fault lasts: up to half the time between two.
func (r *soakRun) while() time.Duration {
	return time.Duration(r.rand.Int64N(int64(r.cmd.Every)/2 + 1))
}

func (r *soakRun) kill(ctx context.Context, p *process) error {
	return errors.Join(p.end(syscall.SIGKILL), pause(ctx, r.while()), p.start())
}

func (r *soakRun) restart(ctx context.Context, p *process) error {
	return errors.Join(p.end(syscall.SIGTERM), pause(ctx, r.while()), p.start())
}

func (r *soakRun) wipe(ctx context.Context, p *process) error {
	if err := r.fleet.compareDigests(ctx); err != nil { // while there is a state to compare
		return err
	}
	return errors.Join(p.end(syscall.SIGKILL), os.RemoveAll(p.Dir), pause(ctx, r.while()), p.start())
}

func (r *soakRun) killAll(context.Context, *process) (err error) {
	for _, p := range r.fleet.nodes {
		err = errors.Join(err, p.end(syscall.SIGKILL))
	}
	for _, p := range r.fleet.nodes {
		err = errors.Join(err, p.start())
	}
	return err
}

func (r *soakRun) freeze(ctx context.Context, p *process) error {
	return errors.Join(p.Running.Process.Signal(syscall.SIGSTOP), pause(ctx, r.while()), p.Running.Process.Signal(syscall.SIGCONT))
}

func (r *soakRun) handOver(ctx context.Context, _ *process) error {
	return insist(ctx, func(ctx context.Context) error { return r.clients.at(0).TransferLeader(ctx, "") })
}

// backUp makes a backup at a node. Its state must have the digest that the node has told, and pass a recount.
func (r *soakRun) backUp(ctx context.Context, p *process) error {
	file := filepath.Join(r.cmd.Dir, "soak.backup")
	if err := r.fleet.command(ctx, "cluster", "backup", "--url", p.URL(), "--user", user, file); err != nil {
		return err
	}
	if err := r.fleet.command(ctx, "cluster", "verify", file, "--state", r.cmd.Dir); err != nil {
		return err
	}
	return errors.Join(os.Remove(file), r.fleet.compareDigests(ctx))
}

// upgrade replaces the program of a release node by node, and takes that back once on the way. Then it sets what only
// this program knows.
func (r *soakRun) upgrade(ctx context.Context) error {
	if release := r.fleet.release; release != "" {
		order := r.rand.Perm(soakNodes)
		for _, step := range []struct {
			node    int
			release string
		}{{order[0], ""}, {order[1], ""}, {order[0], release}, {order[2], ""}, {order[0], ""}} {
			p := r.fleet.nodes[step.node]
			p.release = step.release
			if err := errors.Join(r.restart(ctx, p), patiently(ctx, r.awaitWhole)); err != nil {
				return err
			}
		}
		r.report.Upgrades++
	}
	for name, value := range soakSettings {
		err := insist(ctx, func(ctx context.Context) error { // until all members have told that they know it
			return r.clients.at(0).Call(ctx, http.MethodPut, []string{"cluster", "settings", name}, map[string]string{"value": value}, nil)
		})
		if err != nil {
			return fmt.Errorf("setting %s: %w", name, err)
		}
	}
	return nil
}

// insist repeats what a cluster may refuse for a while, and returns the last error if it does so for longer than patience.
func insist(ctx context.Context, do func(context.Context) error) error {
	return patiently(ctx, func(ctx context.Context) error {
		for {
			if err := do(ctx); err == nil || pause(ctx, 200*time.Millisecond) != nil {
				return err
			}
		}
	})
}

// stateDigest is the digest of a node's state at an index.
type stateDigest struct {
	Index  uint64
	Digest string
}

// compareDigests checks that all nodes have the same state at one index.
func (f *fleet) compareDigests(ctx context.Context) error {
	digests := make([]stateDigest, len(f.nodes))
	if err := insist(ctx, func(ctx context.Context) error { return f.readDigests(ctx, digests) }); err != nil {
		return err
	}
	if len(slices.Compact(slices.Clone(digests))) > 1 || digests[0].Digest == "" {
		return fmt.Errorf("the digests of the nodes are %+v", digests)
	}
	return nil
}

func (f *fleet) readDigests(ctx context.Context, into []stateDigest) error {
	r, err := f.newReader(ctx)
	if err != nil {
		return err
	}
	defer r.close()
	query := ""
	for i, url := range r.urls {
		if err := r.get(ctx, url+"/cluster/digest"+query, func(body io.Reader) error { return json.NewDecoder(body).Decode(&into[i]) }); err != nil {
			return err
		}
		query = fmt.Sprint("?index=", into[0].Index)
	}
	return nil
}
