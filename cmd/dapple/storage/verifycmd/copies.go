package verifycmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/findings"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// notCopied is the result for a copy that a rule or an upload has registered, but not written yet.
const notCopied mover.Result = "not_copied"

// copyAt names the copy of a file at an RSE.
type copyAt struct {
	file client.DIDName
	rse  string
}

// run holds the state of one invocation of dapple verify.
type run struct {
	api        *client.Client
	did        client.DIDName
	expression string
	report     *findings.Report
	reading    mover.Config
	// differing counts the copies that were read and found damaged or changed.
	differing copyCounts
	// isFile is set if the DID is a file.
	isFile bool
	// owner is the account that owns the DID.
	owner string
	// selected caches the names of RSEs by expression. ignoredRules has the ids of the strangers' rules that lack copies.
	selected     map[string]map[string]bool
	ignoredRules map[string]bool

	// These maps are keyed by RSE. away has the error for a folder that is not mounted. unnamed has the path of a
	// folder that the user has not named. closed is true for an RSE that is closed for reading.
	away    map[string]error
	unnamed map[string]string
	closed  map[string]bool
	// attributes has the attributes of each RSE with a mounted folder.
	attributes map[string]map[string]any
	// edited is set if a file in a catalogued folder is changed or missing.
	edited atomic.Bool
	// metIOError is set if the read of a copy has failed with an I/O error.
	metIOError atomic.Bool
	// skipped counts the copies that were not read because their storage is not mounted. reportedAway has a key
	// for each of their RSEs.
	skipped      atomic.Int64
	reportedAway sync.Map
	// claims has a copyAt key for each unvouched copy: one that an untrusted account has registered, and no mover
	// has read. It also has the missing copies that only strangers' rules want. ignoredClaims counts the findings
	// about such copies, which are not printed.
	claims        sync.Map
	ignoredClaims atomic.Int64

	listed, withoutChecksum int64
	right, read             atomic.Int64
	// unrecorded is the path of one folder whose verification results were not recorded in the catalogue. That
	// happens if the user has never given the folder to a command, so it may only happen to have the path of an
	// RSE.
	unrecorded atomic.Value
}

// surveyFolders returns the local folders that hold copies of the DID. more are the folders of --folder. All of
// these folders are read, but results are recorded in the catalogue only for folders that the user has named,
// because this host may have unrelated files at an RSE's path.
func (r *run) surveyFolders(ctx context.Context, more []string) (folders []string, err error) {
	found, err := r.api.GetDID(ctx, r.did) // fails for an unknown DID, which a replica list would skip
	if err != nil {
		return nil, err
	}
	r.isFile, r.owner = found.Type == "FILE", found.Account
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
	r.away, r.unnamed, r.closed = map[string]error{}, map[string]string{}, map[string]bool{}
	r.attributes = map[string]map[string]any{}
	holders := map[string]string{}
	for file, err := range r.api.ListReplicas(ctx, r.replicaQuery(r.did)) {
		if err != nil {
			return nil, err
		}
		maps.Copy(holders, file.States)
	}
	places, err := locations.Lookup(ctx, r.api, slices.Sorted(maps.Keys(holders)))
	for _, p := range places {
		if r.closed[p.Name] = !p.Readable; p.Folder == "" || !p.Readable {
			continue
		}
		// An emptied folder without a marker is not away. Its files are missing, and must become suspect.
		if err := p.CheckMounted(ctx, r.api, named...); err == nil || errors.Is(err, marker.ErrEmpty) && p.IsWithin(named) {
			if folders = append(folders, p.Folder); !p.IsWithin(named) {
				r.unnamed[p.Name] = p.Folder
			}
			if r.attributes[p.Name], err = r.api.RSEAttributes(ctx, p.Name); err != nil {
				return nil, err
			}
		} else if !slices.ContainsFunc(p.Protocols, func(other client.Protocol) bool { return other.Scheme != "file" }) {
			r.away[p.Name] = err
		}
	}
	return folders, err
}

// recordsAt reports whether the results of verifying the copies at an RSE are recorded in the catalogue.
func (r *run) recordsAt(rse string) bool { return r.unnamed[rse] == "" }

// hasMarker reports whether an RSE's folder has the marker file that identifies the RSE's storage. Damaged or
// missing copies there are then recorded in the catalogue, even if the user has never given the folder to a
// command. Intact copies are not recorded in that case, because the folder may be a clone on another host.
func (r *run) hasMarker(rse string) bool { return r.attributes[rse][marker.Attribute] != nil }

// listAway returns the comma-separated names of the RSEs whose copies were skipped because their storage is not
// mounted.
func (r *run) listAway() string {
	var names []string
	for rse := range r.reportedAway.Range {
		names = append(names, rse.(string))
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

// addFinding prints what is wrong with a copy. It prints an unmounted storage only once. A finding about an
// unvouched copy (see run.claims) is only counted, and does not change the exit code.
func (r *run) addFinding(file client.DIDName, rse string, result mover.Result, reason string) {
	if _, claimed := r.claims.Load(copyAt{file, rse}); claimed {
		r.ignoredClaims.Add(1)
		return
	}
	finding := findings.Finding{Result: string(result), DID: file.Scope + ":" + file.Name, RSE: rse, Reason: reason}
	if result == mover.Away {
		r.skipped.Add(1)
		if _, again := r.reportedAway.LoadOrStore(rse, true); again {
			return
		}
		finding.DID = ""
	}
	r.report.Add(finding)
}

// takeResult counts the result of verifying one copy of a file, and reports the copy unless it is intact.
func (r *run) takeResult(file client.DIDName, rse string, result mover.Result, cause error) {
	if result != mover.Missing && result != mover.Unreadable && result != mover.Away {
		r.read.Add(1)
	}
	if folder := r.unnamed[rse]; folder != "" {
		r.unrecorded.Store(folder)
	}
	if (result == mover.Changed || result == mover.Missing) && r.attributes[rse][locations.InPlace] == true {
		r.edited.Store(true)
	}
	if result == mover.Damaged || result == mover.Changed {
		r.differing.add(file)
	}
	if result == mover.Unreadable && errors.Is(cause, syscall.EIO) {
		r.metIOError.Store(true)
	}
	if result == mover.Right {
		r.right.Add(1)
	} else {
		r.addFinding(file, rse, result, cause.Error())
	}
}

// printAdvice says what the run could not do, and what to do about its findings.
func (r *run) printAdvice(ctx context.Context, s *cli.Streams, result *summary) {
	wait := shell.Command("dapple rule wait %s", r.did.Scope+":"+r.did.Name)
	explained, err := r.adviseOnSHA256(ctx, s)
	if err != nil {
		fmt.Fprintln(s.Err, "warning: the damaged files were not checked for a wrong SHA-256:", err)
	}
	if r.edited.Load() {
		fmt.Fprintln(s.Err, "if you have edited or deleted originals on purpose, repeat your dapple add with --accept")
		fmt.Fprintf(s.Err, "to get deleted originals back: %s\n", shell.Command("dapple get %s FOLDER", r.did.Scope+":"+r.did.Name))
	}
	if left := r.right.Load() - result.Recorded; left > 0 {
		why := []string{"that needs an administrator or a mover of the RSE"}
		if folder, found := r.unrecorded.Load().(string); found {
			why = []string{"add --folder " + shell.Quote(folder), why[0]}
		}
		fmt.Fprintf(s.Err, "the time was not recorded for %s: %s\n", cli.FormatNumber(left, "copy/copies"), strings.Join(why, ". Besides, "))
	}
	if result.WithoutChecksum > 0 {
		fmt.Fprintf(s.Err, "%s had no checksum, so damage could not show; a recorded verification gives a file its checksum\n",
			cli.FormatNumber(result.WithoutChecksum, "file/files"))
	}
	if ignored := r.ignoredClaims.Load(); ignored > 0 {
		fmt.Fprintf(s.Err, "note: left out %s that only a stranger has registered\n", cli.FormatNumber(ignored, "copy/copies"))
	}
	if ignored := len(r.ignoredRules); ignored > 0 {
		fmt.Fprintf(s.Err, "note: left out %s of another account, for which copies are missing\n", cli.FormatNumber(int64(ignored), "rule/rules"))
	}
	if r.metIOError.Load() {
		fmt.Fprintln(s.Err, findings.UnreadableAdvice)
	}
	if result.Damaged+result.Missing+result.Changed > explained {
		r.adviseOnWithdrawn(ctx, s)
		fmt.Fprintln(s.Err, "to replace damaged and missing copies with good ones, run a mover or, for folders:", wait)
		fmt.Fprintln(s.Err, "a changed file, and any file in a catalogued folder, is replaced only after: dapple replica bad RSE SCOPE:NAME --reason TEXT")
		fmt.Fprintln(s.Err, "if no rule keeps that file in its folder, move the file away instead, and run: dapple get DATASET FOLDER")
		fmt.Fprintf(s.Err, "if no RSE has a good copy, first try dapple trash restore, or upload your original to another RSE: %s\n",
			shell.Command("dapple put FILE %s --rse RSE", r.did.Scope+":DATASET"))
	} else if result.NotCopied > 0 {
		fmt.Fprintln(s.Err, "to make the copies:", wait)
	}
}
