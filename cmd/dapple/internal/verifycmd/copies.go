package verifycmd

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/internal/findings"
	"github.com/dapple-catalogue/dapple/internal/locations"
	"github.com/dapple-catalogue/dapple/internal/spool"
	"github.com/dapple-catalogue/dapple/mover"
)

// notCopied is a copy that a rule or an upload has announced.
const notCopied mover.Result = "not_copied"

// run is one run of the command.
type run struct {
	api        *client.Client
	did        client.DIDName
	expression string
	report     *findings.Report

	// away says why the copies at an RSE cannot be read. unnamed has the folders that the user has not named, by RSE.
	away    map[string]error
	unnamed map[string]string

	listed, withoutChecksum int64
	right, read             atomic.Int64
	// unrecorded is a folder in which a copy was read without a record, because the user has not named it.
	unrecorded atomic.Value
}

// survey returns the folders of this host that have copies of the DID. Reading needs no permission from the user, but
// another host may have other files at the same path. So only the results in named folders are recorded.
func (r *run) survey(ctx context.Context, more []string) (folders []string, err error) {
	if _, err := r.api.GetDID(ctx, r.did); err != nil { // a list of replicas may skip a DID that does not exist
		return nil, err
	}
	named, err := locations.Named(r.api)
	if err != nil {
		return nil, err
	}
	for _, folder := range more {
		resolved, err := locations.Canonical(folder)
		if err != nil {
			return nil, cli.WithCode(cli.ExitUsage, fmt.Errorf("--folder: %w", err))
		}
		named = append(named, resolved)
	}
	all, err := locations.All(ctx, r.api)
	r.away, r.unnamed = map[string]error{}, map[string]string{}
	for _, p := range all {
		if !p.Readable {
			r.away[p.Name] = errors.New("the RSE is closed for reading")
		}
		if p.Folder == "" || !p.Readable {
			continue
		}
		if err := p.CheckMounted(ctx, r.api); err != nil {
			if !slices.ContainsFunc(p.Protocols, func(other client.Protocol) bool { return other.Scheme != "file" }) {
				r.away[p.Name] = err
			}
		} else if folders = append(folders, p.Folder); !p.IsWithin(named) {
			r.unnamed[p.Name] = p.Folder
		}
	}
	return folders, err
}

func (r *run) records(rse string) bool { return r.unnamed[rse] == "" }

// files lists the files with the copies to read, and reports the other copies.
func (r *run) files(ctx context.Context) iter.Seq2[client.Replicas, error] {
	query := client.ReplicaQuery{
		DIDs: []client.DIDName{r.did}, RSEs: r.expression, Domain: "all", AllStates: true, IgnoreAvailability: true, Versions: true, OnlyOwn: true,
	}
	return func(yield func(client.Replicas, error) bool) {
		for file, err := range spool.All(r.api.ListReplicas(ctx, query)) {
			if err == nil {
				file.RSEs = r.toRead(&file)
			}
			if !yield(file, err) {
				return
			}
		}
	}
}

// toRead returns the PFNs of the copies that should be readable, by RSE.
func (r *run) toRead(file *client.Replicas) map[string][]string {
	did, pfns := client.DIDName{Scope: file.Scope, Name: file.Name}, map[string][]string{}
	maps.DeleteFunc(file.States, func(_, state string) bool { return state == "BEING_DELETED" })
	if len(file.States) == 0 && r.expression != "" {
		return nil
	}
	if r.listed++; len(file.States) == 0 {
		r.note(did, "", mover.Missing, "the catalogue has no copy of it")
	}
	if file.Adler32 == "" && file.MD5 == "" {
		r.withoutChecksum++
	}
	for _, rse := range slices.Sorted(maps.Keys(file.States)) {
		switch state := file.States[rse]; {
		case state == "COPYING":
			r.note(did, rse, notCopied, "")
		case state == "BAD":
			r.note(did, rse, mover.Damaged, "it was declared bad")
		case state == "UNAVAILABLE":
			r.note(did, rse, mover.Missing, "the catalogue says that it is unavailable")
		case state != "AVAILABLE":
			r.note(did, rse, mover.Unreadable, "its state is "+state)
		case r.away[rse] != nil:
			r.note(did, rse, mover.Unreadable, r.away[rse].Error())
		default:
			pfns[rse] = file.RSEs[rse]
		}
	}
	return pfns
}

func (r *run) note(file client.DIDName, rse string, result mover.Result, reason string) {
	r.report.Add(findings.Finding{Result: string(result), DID: file.Scope + ":" + file.Name, RSE: rse, Reason: reason})
}

// found takes the result of a copy that was to be read.
func (r *run) found(file client.DIDName, rse string, result mover.Result, cause error) {
	if result != mover.Missing && result != mover.Unreadable {
		r.read.Add(1)
	}
	if folder := r.unnamed[rse]; folder != "" {
		r.unrecorded.Store(folder)
	}
	if result == mover.Right {
		r.right.Add(1)
	} else {
		r.note(file, rse, result, cause.Error())
	}
}

// advise says what the run could not do, and what to do about its findings.
func (r *run) advise(s *cli.Streams, result *summary) {
	wait := "dapple rule wait " + locations.Quote(r.did.Scope+":"+r.did.Name)
	if left := r.right.Load() - result.Recorded; left > 0 {
		why := []string{"that needs an administrator or a mover of the RSE"}
		if folder, found := r.unrecorded.Load().(string); found {
			why = append(why, "--folder "+locations.Quote(folder))
		}
		fmt.Fprintf(s.Err, "the time was not recorded for %s: %s\n", findings.Number(left, "copy/copies"), strings.Join(why, ", and "))
	}
	if result.WithoutChecksum > 0 {
		fmt.Fprintf(s.Err, "%s had no checksum, so damage could not show; a recorded verification gives a file its checksum\n",
			findings.Number(result.WithoutChecksum, "file/files"))
	}
	if result.Damaged+result.Missing > 0 {
		fmt.Fprintf(s.Err, "to replace a copy with a good one: dapple replica bad RSE SCOPE:NAME --reason TEXT, and then %s\n", wait)
	} else if result.NotCopied > 0 {
		fmt.Fprintln(s.Err, "to make the copies:", wait)
	}
}
