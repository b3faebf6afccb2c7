package renaming

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
	"github.com/dapple-catalogue/dapple/tools/storage/progress"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// parallelReads is the number of copies that are read at a time.
const parallelReads = 8

// copyAt names the copy of a file at an RSE.
type copyAt struct {
	file client.DIDName
	rse  string
}

// checkCopies leaves the files whose original is not intact. An old name waits unless the new one has as many
// intact copies outside the folder, which rules keep.
func (p *Plan) checkCopies(ctx context.Context) error {
	files := p.With(Renamed)
	toRead := make([]client.Replicas, len(files))
	for i, f := range files {
		kept := slices.DeleteFunc(slices.Sorted(maps.Keys(f.after.Verdicts)), func(rse string) bool {
			return rse == f.folder || f.after.Verdicts[rse] != client.VerdictGood || !f.isKeptAt(rse)
		})
		if len(kept) < f.neededCopies() {
			f.waitFor(len(kept), f.adviseOnCopies())
			kept = nil // the next run reads them
		}
		if !f.isFreed() {
			kept = append(kept, f.folder)
		}
		toRead[i] = f.withOnly(kept)
	}
	results, err := p.readCopies(ctx, toRead)
	if err != nil {
		return err
	}
	for i, f := range files {
		f.judgeCopies(slices.Sorted(maps.Keys(toRead[i].RSEs)), results)
	}
	return nil
}

// isFreed reports whether dapple free has removed the file from the folder under its new name.
func (f *File) isFreed() bool { return f.after.States[f.folder] == "" }

// isKeptAt reports whether a rule keeps the new name's copy at an RSE, and is no weaker than the old name's rules: it
// lasts and is trusted, or is one of them.
func (f *File) isKeptAt(rse string) bool {
	olds := f.before.Keepers.Rules
	return slices.ContainsFunc(f.after.Keepers.Rules, func(rule client.KeepingRule) bool {
		isOld := slices.ContainsFunc(olds, func(old client.KeepingRule) bool { return old.ID == rule.ID })
		return slices.Contains(rule.RSEs, rse) && (rule.Lasts() && rule.Trusted || isOld || len(olds) == 0)
	})
}

// neededCopies counts the old name's good copies outside the folder. It includes those at a storage that is away or
// closed, because they are good again once it is back. A freed file needs at least one.
func (f *File) neededCopies() (n int) {
	for rse, verdict := range f.before.Verdicts {
		if state := f.before.States[rse]; rse != f.folder && (state == "AVAILABLE" || state == "TEMPORARY_UNAVAILABLE") &&
			verdict != client.VerdictSuspect && verdict != client.VerdictUnvouched {
			n++
		}
	}
	if f.isFreed() {
		return max(n, 1)
	}
	return n
}

func (f *File) waitFor(has int, advice string) {
	f.stay(Waits, "%s has %d of %d copies outside %s: %s", Text(f.New), has, f.neededCopies(), f.folder, advice)
}

// adviseOnCopies says why the catalogue has too few good copies of the new name under a rule.
func (f *File) adviseOnCopies() string {
	for _, rse := range slices.Sorted(maps.Keys(f.after.Verdicts)) {
		switch verdict := f.after.Verdicts[rse]; {
		case rse == f.folder, verdict == client.VerdictGood:
		case f.after.States[rse] != "AVAILABLE" && f.mayBeInTheWay(rse):
			return "a mover has yet to copy it to " + rse + "; if the old copy is in its way, " + detour
		case f.after.States[rse] == "COPYING":
			return "a mover has yet to copy it to " + rse
		case f.after.States[rse] == "UNAVAILABLE":
			return fmt.Sprintf("its copy to %s has failed; %s shows the cause. If an old copy is in its way, %s",
				rse, shell.Command("dapple rule wait %s", f.ruleAt(rse)), detour)
		default:
			return fmt.Sprintf("its copy at %s is %s; see %s", rse, verdict, shell.Command("dapple verify %s", f.New.Scope+":"+f.New.Name))
		}
	}
	return "no rule keeps more so far; if its datasets have no such rule, add one without a lifetime"
}

// ruleAt returns the id of a rule that wants the new name's copy at an RSE, or the new name if there is none.
func (f *File) ruleAt(rse string) string {
	for _, rule := range f.after.Keepers.Rules {
		if slices.Contains(rule.RSEs, rse) {
			return rule.ID
		}
	}
	return Text(f.New)
}

// withOnly returns the new name's replicas at some RSEs. It adds the checksums that only the old name has, so that
// a copy is right only if it has the old content.
func (f *File) withOnly(rses []string) client.Replicas {
	listed, sums := *f.after, completeSums(f.after, f.before)
	listed.Adler32, listed.MD5, listed.SHA256, listed.RSEs = sums.Adler32, sums.MD5, sums.SHA256, map[string][]string{}
	for _, rse := range rses {
		listed.RSEs[rse] = f.after.RSEs[rse]
	}
	return listed
}

// judgeCopies decides on a file by the results of reading its copies. A copy without a result is not intact.
func (f *File) judgeCopies(rses []string, results map[copyAt]error) {
	intact, fault := 0, ""
	for _, rse := range rses {
		cause, wasRead := results[copyAt{f.New, rse}]
		if !wasRead {
			cause = errors.New("it is no longer available")
		} else if cause == nil && rse != f.folder {
			cause = removal.CheckNoLink(f.after.RSEs[rse], slices.Concat(f.after.RSEs[f.folder], f.before.RSEs[rse]))
		}
		switch {
		case cause != nil && rse == f.folder:
			f.stay(Left, "%s does not have its content at %s: %v", Text(f.New), rse, cause)
			return
		case cause != nil:
			fault = fmt.Sprintf("the copy at %s does not count: %v; see %s", rse, cause, shell.Command("dapple verify %s", f.New.Scope+":"+f.New.Name))
		case rse != f.folder:
			intact++
		}
	}
	if f.Fate == Renamed && intact < f.neededCopies() {
		f.waitFor(intact, fault)
	}
}

// readCopies reads the copies in full, and returns nil for each intact one and the cause for each other. It records
// nothing, because the catalogue does not have all these checksums for the new names.
func (p *Plan) readCopies(ctx context.Context, files []client.Replicas) (map[copyAt]error, error) {
	reader, err := mover.New(mover.Config{
		Client: p.host.API, OtherWork: true, Parallel: parallelReads, Folders: p.after.Folders,
		Hosts: p.host.Hosts, Web: p.host.Web, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return nil, err
	}
	line := progress.Show(p.host.Err, func() string { return humanize.Bytes(uint64(reader.Findings().Bytes)) + " read" })
	defer line.Stop()
	var mu sync.Mutex
	results := map[copyAt]error{}
	_, err = reader.Verify(ctx, mover.Verification{
		Files: func(yield func(client.Replicas, error) bool) {
			for i := 0; i < len(files) && yield(files[i], nil); i++ {
			}
		},
		Records: func(string) bool { return false },
		Found: func(file client.DIDName, rse string, result mover.Result, cause error) {
			if result != mover.Right {
				cause = cmp.Or(p.after.Unreached[rse], cause)
			}
			mu.Lock()
			defer mu.Unlock()
			results[copyAt{file, rse}] = cause
		},
	})
	return results, cmp.Or(err, ctx.Err())
}
