package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

// countLastCopies returns the number of files that have no good copy at another RSE, and the name
// of one such file. It includes temporarily unavailable replicas, because sites are often drained
// while they are down.
func (d *drain) countLastCopies(ctx context.Context, others *otherStorages) (one string, n int, err error) {
	dump, err := d.api.DumpReplicas(ctx, d.RSE)
	if err != nil {
		return "", 0, err
	}
	defer dump.Close()
	const atOnce = 1000
	var files []client.DIDName
	lines := bufio.NewReader(dump)
	for more := true; more; {
		line, err := lines.ReadString('\n')
		if more = err == nil; !more && !errors.Is(err, io.EOF) {
			return "", 0, err
		}
		if columns := strings.Split(line, "\t"); len(columns) > 2 { // a line of the replica dump begins with RSE, scope and name
			files = append(files, client.DIDName{Scope: columns[1], Name: columns[2]})
		}
		if len(files) < atOnce && more || len(files) == 0 {
			continue
		}
		for file, err := range d.api.ListReplicas(ctx, client.ReplicaQuery{DIDs: files, AllStates: true, IgnoreAvailability: true, Verdicts: true}) {
			if err != nil {
				return "", 0, err
			}
			if len(file.Verdicts) < len(file.States) {
				return "", 0, fmt.Errorf("the nodes do not say which copies are good: %w", client.ErrNeedsUpgrade)
			}
			if d.hasLastCopy(ctx, others, &file) {
				one = file.Scope + ":" + file.Name
				n++
			}
		}
		files = files[:0]
	}
	return one, n, nil
}

// hasLastCopy reports whether the RSE has a copy of a file, and no other RSE has a good one on a storage that works.
func (d *drain) hasLastCopy(ctx context.Context, others *otherStorages, file *client.Replicas) bool {
	if here := file.States[d.RSE]; here != "AVAILABLE" && here != "TEMPORARY_UNAVAILABLE" || file.Verdicts[d.RSE] == client.VerdictUnvouched {
		return false
	}
	var unseen []string
	for rse, verdict := range file.Verdicts {
		if rse == d.RSE || verdict != client.VerdictGood {
			continue
		}
		switch look := d.lookAt(ctx, others, rse); {
		case look.seen:
			return false
		case look.fault == nil:
			unseen = append(unseen, rse)
		}
	}
	for _, rse := range unseen {
		others.unseenFiles[rse]++
	}
	return len(unseen) == 0
}

// otherStorages holds what a drain has found out about the storages that keep the other copies.
type otherStorages struct {
	all     []client.MarkedStorage
	servers locations.Servers
	looks   map[string]markerLook // by RSE
	// unseenFiles counts, by RSE, the files that have good copies only where the drain has seen no marker.
	unseenFiles map[string]int
}

// markerLook is the result of locations.LookForMarker.
type markerLook struct {
	seen  bool
	fault error
}

func (d *drain) listOtherStorages(ctx context.Context) (*otherStorages, error) {
	web, err := d.Storage.OpenForUser(TLSConfig, ReadSecret)
	if err != nil { // the variables may be meant for a mover, and a drain can do without them
		fmt.Fprintln(d.progress, "warning: markers on servers are read without a login:", err)
	}
	others := &otherStorages{servers: locations.Servers{Web: web, Hosts: d.Storage.Hosts}, looks: map[string]markerLook{}, unseenFiles: map[string]int{}}
	others.all, err = d.api.MarkedStorages(ctx)
	return others, err
}

// lookAt looks for the marker of an RSE once per drain, and prints why a storage does not count.
func (d *drain) lookAt(ctx context.Context, others *otherStorages, rse string) markerLook {
	look, known := others.looks[rse]
	if known {
		return look
	}
	if i := slices.IndexFunc(others.all, func(s client.MarkedStorage) bool { return s.RSE == rse }); i >= 0 {
		look.seen, look.fault = locations.LookForMarker(ctx, d.api, &others.all[i], others.servers)
	}
	if look.fault != nil {
		fmt.Fprintf(d.progress, "the copies at %s do not count: %v\n", rse, look.fault)
	}
	others.looks[rse] = look
	return look
}
