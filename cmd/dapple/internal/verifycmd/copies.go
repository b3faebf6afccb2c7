package verifycmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/internal/findings"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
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
	// isFile is set if the DID is a file. scopes are those of the DID and its files.
	isFile bool
	scopes []string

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
	found, err := r.api.GetDID(ctx, r.did) // a list of replicas may skip a DID that does not exist
	if err != nil {
		return nil, err
	}
	r.isFile, r.scopes = found.Type == "FILE", []string{r.did.Scope}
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

// hasOldNodes reports whether the nodes lack the routes for verifications.
func (r *run) hasOldNodes(ctx context.Context) bool {
	for _, err := range r.api.Verification(ctx, client.VerificationQuery{Scope: r.did.Scope, Name: r.did.Name}) {
		if err != nil {
			return errors.Is(err, client.ErrNotFound)
		}
	}
	return false
}

// advise says what the run could not do, and what to do about its findings.
func (r *run) advise(ctx context.Context, s *cli.Streams, result *summary) {
	wait := "dapple rule wait " + filetree.Printable(locations.Quote(r.did.Scope+":"+r.did.Name))
	if left := r.right.Load() - result.Recorded; left > 0 {
		why := []string{"that needs an administrator or a mover of the RSE, in a cluster whose nodes are all upgraded"}
		if r.hasOldNodes(ctx) {
			why = []string{"upgrade all nodes, because this version cannot record it"}
		} else if folder, found := r.unrecorded.Load().(string); found {
			why = []string{"add --folder " + locations.Quote(folder), why[0]}
		}
		fmt.Fprintf(s.Err, "the time was not recorded for %s: %s\n", findings.Number(left, "copy/copies"), strings.Join(why, ". Besides, "))
	}
	if result.WithoutChecksum > 0 {
		fmt.Fprintf(s.Err, "%s had no checksum, so damage could not show; a recorded verification gives a file its checksum\n",
			findings.Number(result.WithoutChecksum, "file/files"))
	}
	if result.Damaged+result.Missing > 0 {
		fmt.Fprintf(s.Err, "to replace a copy with a good one: dapple replica bad RSE SCOPE:NAME --reason TEXT, and then %s\n", wait)
		fmt.Fprintf(s.Err, "if no RSE has a good copy, first upload your original to another RSE: dapple put FILE %s --rse RSE\n",
			locations.Quote(r.did.Scope+":DATASET"))
	} else if result.NotCopied > 0 {
		fmt.Fprintln(s.Err, "to make the copies:", wait)
	}
}
