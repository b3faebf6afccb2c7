package cli

import (
	"bufio"
	"context"
	"errors"
	"io"
	"maps"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	// reportsCount is the period for which a report makes a replica suspicious.
	reportsCount = 5 * 24 * time.Hour
	// onlyCopy begins the reason of a declaration about a replica that a mover has found damaged, which does not expire.
	onlyCopy = "the only copy is damaged: "
)

// counts reports whether a declaration still makes its replica suspicious. One whose time cannot be read does.
func counts(d *client.Declaration, now time.Time) bool {
	if d.Reason != nil && strings.HasPrefix(*d.Reason, onlyCopy) {
		return true
	}
	created, err := time.Parse(time.RFC1123, d.CreatedAt)
	return err != nil || now.Sub(created) <= reportsCount
}

// suspicious returns the replicas whose copies cannot be relied on. Only their names and RSEs are set.
func (d *drain) suspicious(ctx context.Context) (map[client.Declaration]bool, error) {
	found, now := map[client.Declaration]bool{}, time.Now()
	for reported, err := range d.api.ListDeclarations(ctx, client.DeclarationQuery{State: "S", Details: true}) {
		if err != nil {
			return nil, err
		}
		if counts(&reported, now) {
			found[client.Declaration{Scope: reported.Scope, Name: reported.Name, RSE: reported.RSE}] = true
		}
	}
	return found, nil
}

// unvouched returns the replicas that only strangers have registered, in the same form, and their RSEs without a
// name. Nodes of 0.2.0 know none.
func (d *drain) unvouched(ctx context.Context) (map[client.Declaration]bool, error) {
	found := map[client.Declaration]bool{}
	for r, err := range d.api.UnvouchedReplicas(ctx, "") {
		if errors.Is(err, client.ErrNotFound) {
			break
		}
		if err != nil {
			return nil, err
		}
		found[client.Declaration{Scope: r.Scope, Name: r.Name, RSE: r.RSE}] = true
		found[client.Declaration{RSE: r.RSE}] = true
	}
	return found, nil
}

// lastCopies returns how many files have no good copy at another RSE, and the name of one. It counts replicas that are
// temporarily unavailable too: sites are often drained because they are down.
func (d *drain) lastCopies(ctx context.Context) (one string, n int, err error) {
	suspicious, err := d.suspicious(ctx)
	if err != nil {
		return "", 0, err
	}
	unvouched, err := d.unvouched(ctx)
	if err != nil {
		return "", 0, err
	}
	maps.Copy(suspicious, unvouched)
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
		if columns := strings.Split(line, "\t"); len(columns) > 2 { // RSE, scope, name and more
			files = append(files, client.DIDName{Scope: columns[1], Name: columns[2]})
		}
		if len(files) < atOnce && more || len(files) == 0 {
			continue
		}
		for file, err := range d.api.ListReplicas(ctx, client.ReplicaQuery{DIDs: files, AllStates: true, IgnoreAvailability: true, Versions: true}) {
			if err != nil {
				return "", 0, err
			}
			if d.isLast(&file, suspicious) && !unvouched[client.Declaration{Scope: file.Scope, Name: file.Name, RSE: d.RSE}] {
				one = file.Scope + ":" + file.Name
				n++
			}
		}
		files = files[:0]
	}
	return one, n, nil
}

// isLast reports whether the RSE has a copy of a file, and no other RSE has a good one.
func (d *drain) isLast(file *client.Replicas, suspicious map[client.Declaration]bool) bool {
	if here := file.States[d.RSE]; here != "AVAILABLE" && here != "TEMPORARY_UNAVAILABLE" {
		return false
	}
	for rse, state := range file.States {
		if file.Versions[rse] == 0 && suspicious[client.Declaration{RSE: rse}] { // it is in an archive, which may be a stranger's claim
			continue
		}
		if rse != d.RSE && state == "AVAILABLE" && d.readable[rse] && !suspicious[client.Declaration{Scope: file.Scope, Name: file.Name, RSE: rse}] {
			return false
		}
	}
	return true
}
