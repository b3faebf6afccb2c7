package draincmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// leftovers counts the files for which a drained RSE is still needed, and names one of each kind.
type leftovers struct {
	// lastCopies are the files that have no good copy at another RSE.
	lastCopies int
	lastCopy   string
	// originals are the files whose original the RSE has. application has registered the named one.
	originals             int
	original, application string
	// unkept are the files that the RSE would keep, and whose other copies can all end.
	unkept     int
	unkeptFile string
}

// findLeftovers examines the files of the RSE. It includes temporarily unavailable replicas, because sites are often
// drained while they are down, and trashed copies of files that are still in the catalogue.
func (d *drain) findLeftovers(ctx context.Context, others *otherStorages, trashed map[client.DIDName]bool) (*leftovers, error) {
	applications, err := d.applicationsAt(ctx, d.RSE)
	if err != nil {
		return nil, err
	}
	dump, err := d.api.DumpReplicas(ctx, d.RSE)
	if err != nil {
		return nil, err
	}
	defer dump.Close()
	left := &leftovers{}
	const atOnce = 1000
	files := slices.Collect(maps.Keys(trashed))
	lines := bufio.NewReader(dump)
	for more := true; more; {
		line, err := lines.ReadString('\n')
		if more = err == nil; !more && !errors.Is(err, io.EOF) {
			return nil, err
		}
		// A line of the replica dump begins with RSE, scope and name.
		if columns := strings.Split(line, "\t"); len(columns) > 2 && !trashed[client.DIDName{Scope: columns[1], Name: columns[2]}] {
			files = append(files, client.DIDName{Scope: columns[1], Name: columns[2]})
		}
		if len(files) < atOnce && more {
			continue
		}
		for some := range slices.Chunk(files, atOnce) {
			if err := d.countLeftovers(ctx, some, len(applications) > 0, others, trashed, left); err != nil {
				return nil, err
			}
		}
		files = files[:0]
	}
	return left, nil
}

func (d *drain) countLeftovers(ctx context.Context, files []client.DIDName, hasApplications bool,
	others *otherStorages, trashed map[client.DIDName]bool, left *leftovers,
) error {
	held, err := locations.Replicas(ctx, d.api, files)
	if err != nil {
		return err
	}
	query := client.ReplicaQuery{DIDs: files, AllStates: true, IgnoreAvailability: true, Verdicts: true}
	for file, err := range locations.ListWithKeepers(ctx, d.api, query) {
		switch {
		case errors.Is(err, client.ErrNotFound): // all these files have been deleted
		case err != nil:
			return err
		case len(file.Verdicts) < len(file.States):
			return errors.New("the node does not say which copies are good")
		case hasApplications && file.Keepers.Originals[d.RSE] != "":
			left.original, left.application = file.Scope+":"+file.Name, file.Keepers.Originals[d.RSE]
			left.originals++
		case d.hasLastCopy(others, &file, trashed[client.DIDName{Scope: file.Scope, Name: file.Name}]):
			left.lastCopy = file.Scope + ":" + file.Name
			left.lastCopies++
		default:
			isUnkept, err := d.leavesUnkept(ctx, others, &file, held[removal.NameOf(&file)])
			if err != nil {
				return err
			}
			if isUnkept {
				left.unkeptFile = file.Scope + ":" + file.Name
				left.unkept++
			}
		}
	}
	return nil
}

// leavesUnkept reports whether the RSE has a copy that it would keep, and nothing keeps a good copy elsewhere as well.
func (d *drain) leavesUnkept(ctx context.Context, others *otherStorages, file *client.Replicas, held map[string]locations.Replica) (bool, error) {
	if !d.hasCopy(file) {
		return false, nil
	}

	good := slices.DeleteFunc(others.goodCopies(file, d.RSE), others.hasFault)
	for _, rse := range good {
		keeps := func(rule client.KeepingRule) bool {
			return rule.Lasts() && rule.Trusted && slices.Contains(rule.RSEs, rse)
		}
		if held[rse].Stays() || slices.ContainsFunc(file.Keepers.Rules, keeps) {
			return false, nil
		}
	}

	// The copy that movers keep of a file that outlives its rules may be the one at this RSE.
	if held[d.RSE].Stays() || file.Keepers.OutlivesRules {
		return true, nil
	}
	if !d.keepsLastCopies {
		return false, nil
	}

	// No rule keeps the file for good, so only an RSE's protection does.
	for _, rse := range good {
		protection, known := others.protections[rse]
		if !known {
			var err error
			if protection, err = keeping.ProtectionAsOther(ctx, d.api, rse); err != nil {
				return false, err
			}
			others.protections[rse] = protection
		}
		if protection != keeping.Unprotected {
			return false, nil
		}
	}
	return true, nil
}

// hasCopy reports whether the RSE has a replica with data, for which an account has vouched.
func (d *drain) hasCopy(file *client.Replicas) bool {
	state := file.States[d.RSE]
	isOnItsWayToTrash := state == "BEING_DELETED" && d.keepsLastCopies
	hasData := state == "AVAILABLE" || state == "TEMPORARY_UNAVAILABLE" || isOnItsWayToTrash
	return hasData && file.Verdicts[d.RSE] != client.VerdictUnvouched
}

// hasLastCopy reports whether the RSE has a copy of a file, and no other RSE has a good one on a storage that works.
// An edited file is a last copy, because the other RSEs have only its earlier content.
func (d *drain) hasLastCopy(others *otherStorages, file *client.Replicas, inTrash bool) bool {
	if file.Verdicts[d.RSE] == client.VerdictChanged {
		return true
	}
	if !inTrash && !d.hasCopy(file) {
		return false
	}
	var unseen []string
	for _, rse := range others.goodCopies(file, d.RSE) {
		if look := others.looks[rse]; look == nil {
			unseen = append(unseen, rse)
		} else if seen, fault := look(); seen {
			return false
		} else if fault == nil {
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
	// looks has, by RSE, a function that calls locations.LookForMarker once, and prints why a storage does not count.
	looks map[string]func() (seen bool, fault error)
	// unseenFiles counts, by RSE, the files that have good copies only where the drain has seen no marker.
	unseenFiles map[string]int
	volatile    map[string]bool
	// protections caches keeping.ProtectionAsOther by RSE.
	protections map[string]keeping.Protection
}

// goodCopies returns the RSEs that have a good copy of a file, without the drained one and the volatile ones.
func (o *otherStorages) goodCopies(file *client.Replicas, drained string) (rses []string) {
	for rse, verdict := range file.Verdicts {
		if rse != drained && verdict == client.VerdictGood && !o.volatile[rse] {
			rses = append(rses, rse)
		}
	}
	return rses
}

// hasFault reports whether the look for the marker of an RSE has shown that its storage does not work.
func (o *otherStorages) hasFault(rse string) bool {
	look := o.looks[rse]
	if look == nil {
		return false
	}

	_, fault := look()
	return fault != nil
}

func (d *drain) listOtherStorages(ctx context.Context) (*otherStorages, error) {
	web, err := d.Storage.OpenForUser(cli.ReadSecret)
	if err != nil { // the variables may be meant for a mover, and a drain can do without them
		fmt.Fprintln(d.progress, "warning: markers on servers are read without a login:", err)
	}
	others := &otherStorages{looks: map[string]func() (bool, error){}, unseenFiles: map[string]int{}, protections: map[string]keeping.Protection{}}
	if others.volatile, err = keeping.VolatileRSEs(ctx, d.api); err != nil {
		return nil, err
	}

	all, err := d.api.MarkedStorages(ctx)
	for _, s := range all {
		others.looks[s.RSE] = sync.OnceValues(func() (bool, error) {
			seen, fault := locations.LookForMarker(ctx, d.api, &s, locations.Servers{Web: web, Hosts: d.Storage.Hosts})
			if fault != nil {
				fmt.Fprintf(d.progress, "the copies at %s do not count: %v\n", s.RSE, fault)
			}
			return seen, fault
		})
		if s.Away && s.RSE != d.RSE { // if it is back, the look records that before the verdicts are read
			_, _ = others.looks[s.RSE]()
		}
	}
	return others, err
}
