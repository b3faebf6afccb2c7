package addcmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/findings"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// run holds the state of one run of dapple add. One goroutine lists files, several read them, and one registers
// them. Only the catalogue records the progress, so a killed run needs no cleanup.
type run struct {
	api        *client.Client
	dataset    client.DIDName
	folder     string
	prefix     string
	parallel   int
	exclude    filetree.Patterns
	dryRun     bool
	unfinished unfinished
	links      filetree.Links
	target
	report *findings.Report
	stamps *stamps
	// differences collects the changed and missing files during the first pass of --accept. It is nil otherwise.
	differences *differences
	// accepted has the files that --accept has registered again. They count as added, and not as unchanged.
	accepted map[client.DIDName]bool
	// toRecord has a key for the DID of each file that differs from the catalogue, or that the catalogue has
	// recorded as damaged, missing or changed. After the scan, the run updates the recorded condition of these
	// files.
	toRecord sync.Map
	// renames and uncopied collect what the advice at the end of the run needs.
	renames  renames
	uncopied uncopied
	counts
}

type counts struct {
	added, unchanged, excluded, read, bytesAdded, bytesRead atomic.Int64
	// unprefixed counts the already catalogued files whose names lack the prefix of --prefix.
	unprefixed atomic.Int64
	// asides counts the originals that a killed dapple free has left under a temporary name.
	asides atomic.Int64
}

// file is a file of the folder or of the catalogue. Its fields are exported so that cli.Spool can encode them.
type file struct {
	// Path is the file's path below the prefix of the RSE.
	Path string
	// DID is empty unless the catalogue has a replica at Path. If it has one, the embedded Sums hold the size and
	// checksums that the catalogue has recorded.
	DID client.DIDName
	filetree.Sums
	Available, InDataset bool
	// Awaited is set if the replica is still COPYING or UNAVAILABLE.
	Awaited bool
	// Unavailable is set if the replica is UNAVAILABLE. Unless a rule needs the replica, nothing ends that state.
	Unavailable bool
	// BeingDeleted is set if a mover has begun to delete the replica, or has failed to.
	BeingDeleted bool
	// Doubted is set if the catalogue has recorded the replica as damaged, missing or changed.
	Doubted bool
	// Copied is set if the file is not in the dataset, and is in the folder only as the copy of a file from another RSE.
	Copied bool
}

// lookupSize is the maximum number of paths that one request looks up.
const lookupSize = 1000

func (r *run) scanFolder(ctx context.Context) error {
	r.stamps = openStamps(r.place.ID)
	defer r.stamps.close()
	group, ctx := errgroup.WithContext(ctx)
	files, ready := make(chan file, lookupSize), make(chan readFile, largestBatch)
	group.Go(func() error {
		defer close(files)
		return r.listFiles(ctx, func(f file) error { return sendValue(ctx, files, f) })
	})
	group.Go(func() error {
		defer close(ready)
		var readers sync.WaitGroup
		for range r.parallel {
			readers.Go(func() {
				for f := range files {
					if one, wanted := r.examineFile(ctx, &f); ctx.Err() != nil || wanted && sendValue(ctx, ready, one) != nil {
						return
					}
				}
			})
		}
		readers.Wait()
		return ctx.Err()
	})
	group.Go(func() error { return r.registerAll(ctx, ready) })
	return group.Wait()
}

func sendValue[T any](ctx context.Context, to chan<- T, value T) error {
	select {
	case to <- value:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// visitMembers visits the files that the dataset has in the folder, and returns the sorted keys of their paths.
func (r *run) visitMembers(ctx context.Context, visit func(file) error) (listed keys, _ error) {
	if !r.hadFiles || r.lacksDataset {
		return nil, nil
	}

	for f, err := range cli.Spool(r.listReplicas(ctx, []client.DIDName{r.dataset})) {
		if err != nil {
			return nil, err
		}

		f.InDataset = true
		listed = append(listed, keyOf(f.Path))
		if err := visit(f); err != nil {
			return nil, err
		}
	}

	listed.sort()
	return listed, nil
}

// listFiles visits the files that the dataset has in the folder, and then the other files of the folder.
func (r *run) listFiles(ctx context.Context, visit func(file) error) error {
	listed, err := r.visitMembers(ctx, visit)
	if err != nil {
		return err
	}

	var paths []string
	for e := range filetree.Walk(ctx, r.folder, r.exclude, r.explainSkip) {
		path := strings.TrimSuffix(r.below+e.Path, "/.")
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case len(listed) > 0 && listed.has(keyOf(path)):
		case IsAside(path):
			r.asides.Add(1)
			r.addFinding(notAdded, path, explainAside(r.localPath(path)))
		case e.Excluded:
			if r.excluded.Add(1); r.dryRun {
				r.addFinding(excluded, path, "")
			}
		case errors.Is(e.Err, filetree.ErrName) && r.differences != nil:
			// Such a name hides no catalogued file, so it must not stop --accept. The second scan reports it.
		case e.Err != nil:
			r.addFinding(notAdded, path, e.Err.Error())
		case e.Skipped == filetree.SymbolicLink && r.links.LeadsOut(ctx, r.localPath(path)):
			r.addFinding(skipped, path, filetree.LinkLeadsOut)
			r.noteUncopied(causeLink, path)
		case e.Skipped != "":
			r.addFinding(skipped, path, e.Skipped)
		default:
			paths = append(paths, path)
		}
		if len(paths) == lookupSize {
			if err := r.lookUpPaths(ctx, paths, visit); err != nil {
				return err
			}
			paths = paths[:0]
		}
	}
	return r.lookUpPaths(ctx, paths, visit)
}

// explainSkip returns the reason to skip a subfolder that is the root folder of another RSE, or "" for any other
// subfolder. One stored file must not be a replica at two RSEs.
func (r *run) explainSkip(path string) (why string) {
	folder := r.localPath(r.below + path)
	p, found := r.nested[folder]
	switch {
	case !found:
		return ""
	case p.Deterministic:
		return fmt.Sprintf("it is the RSE %s; a copy there is not a second copy of this folder's files", p.Name)
	}
	return fmt.Sprintf("it is the RSE %s; this adds its files: %s",
		p.Name, shell.Command("dapple add %s %s", folder, r.dataset.Scope+":"+r.dataset.Name))
}

// listReplicas lists the replicas that the files of DIDs have in the folder.
func (r *run) listReplicas(ctx context.Context, dids []client.DIDName) iter.Seq2[file, error] {
	query := client.ReplicaQuery{DIDs: dids, RSEs: r.place.Name, Schemes: []string{"file"}, Domain: "all", AllStates: true, IgnoreAvailability: true, Verdicts: true, OnlyOwn: true}
	return func(yield func(file, error) bool) {
		for one, err := range r.api.ListReplicas(ctx, query) {
			path, within := r.pathOf(one.RSEs[r.place.Name])
			f := file{
				Path: path, DID: client.DIDName{Scope: one.Scope, Name: one.Name}, Available: one.States[r.place.Name] == "AVAILABLE",
				Awaited:      slices.Contains([]string{"COPYING", "UNAVAILABLE"}, one.States[r.place.Name]),
				Unavailable:  one.States[r.place.Name] == "UNAVAILABLE",
				BeingDeleted: one.States[r.place.Name] == "BEING_DELETED",
				Doubted:      slices.Contains([]client.Verdict{client.VerdictSuspect, client.VerdictChanged}, one.Verdicts[r.place.Name]),
				Sums:         filetree.Sums{Bytes: one.Bytes, Adler32: strings.ToLower(one.Adler32), MD5: strings.ToLower(one.MD5), SHA256: strings.ToLower(one.SHA256)},
			}
			if (within || err != nil) && !yield(f, err) {
				return
			}
		}
	}
}

// lookUpPaths looks up paths in the catalogue and calls visit for each. The paths belong to files of the scanned
// folder that are not in the destination dataset yet. A file that is already registered, by a killed run or for
// another dataset, keeps its DID.
func (r *run) lookUpPaths(ctx context.Context, paths []string, visit func(file) error) error {
	known, err := r.findKnownFiles(ctx, paths)
	if err != nil {
		return err
	}
	for _, path := range paths {
		f := known[path]
		f.Path = path
		if err := visit(f); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) findKnownFiles(ctx context.Context, paths []string) (map[string]file, error) {
	if !r.hadFiles || len(paths) == 0 {
		return nil, nil
	}
	pfns := make([]string, len(paths))
	for i, path := range paths {
		pfns[i] = r.address + path
	}
	var dids []client.DIDName
	for found, err := range r.api.DIDsOfPFNsAt(ctx, r.place.Name, pfns) {
		if errors.Is(err, client.ErrInvalid) { // one path is too long, or they are too many
			return r.findKnownInHalves(ctx, paths)
		}
		if err != nil {
			return nil, err
		}
		for _, did := range found {
			dids = append(dids, did)
		}
	}
	known := map[string]file{}
	if len(dids) == 0 {
		return known, nil
	}
	held, err := locations.Replicas(ctx, r.api, dids)
	if err != nil {
		return nil, err
	}
	for f, err := range r.listReplicas(ctx, dids) {
		if err != nil {
			return nil, err
		}
		f.Copied = f.Available && held[f.DID][r.place.Name].Copied
		known[f.Path] = f
	}
	return known, nil
}

func (r *run) findKnownInHalves(ctx context.Context, paths []string) (map[string]file, error) {
	known := map[string]file{}
	for half := range slices.Chunk(paths, (len(paths)+1)/2) {
		// Treat a single invalid path as unknown. Registering it later reports the error.
		if len(paths) == 1 {
			break
		}
		some, err := r.findKnownFiles(ctx, half)
		if err != nil {
			return nil, err
		}
		maps.Copy(known, some)
	}
	return known, nil
}

func (r *run) addFinding(result, path, reason string) {
	// With --accept, the folder is scanned twice. The first scan, which collects the changed and missing files,
	// reports only files that could not be added. The second scan reports the other findings.
	if r.differences == nil || result == notAdded {
		r.report.Add(findings.Finding{Result: result, Path: path, Reason: reason})
	}
}

// examineFile returns a file with its checksums if it is to be registered or attached. Otherwise it reports or counts the file.
func (r *run) examineFile(ctx context.Context, f *file) (one readFile, wanted bool) {
	if f.DID.Name == "" {
		f.DID = client.DIDName{Scope: r.dataset.Scope, Name: r.prefix + f.Path}
		content, ok := r.readNew(ctx, f.Path)
		return readFile{*f, content}, ok
	}
	content, same := r.compareFile(ctx, f)
	if f.Available && (!same || f.Doubted) {
		r.toRecord.Store(f.DID, true)
	}
	if same && f.Unavailable {
		r.reportUnavailable(f)
		return one, false
	}
	if same && f.Copied {
		r.addFinding(skipped, f.Path, fmt.Sprintf("Dapple has copied it here; to include it: %s",
			shell.Command("dapple did attach %s %s", r.dataset.Scope+":"+r.dataset.Name, f.DID.Scope+":"+f.DID.Name)))
		return one, false
	}
	if r.prefix != "" && f.DID.Name != r.prefix+f.Path {
		r.unprefixed.Add(1)
	}
	if same && f.InDataset && (f.MD5 != "" || !f.Available) {
		if !r.accepted[f.DID] {
			r.unchanged.Add(1)
		}
		return one, false
	}
	return readFile{*f, content}, same
}

// reportUnavailable reports an intact file whose replica does not count as a copy. add does not change the state,
// because an administrator may have set it on purpose.
func (r *run) reportUnavailable(f *file) {
	if r.differences != nil { // the file must not stop --accept, whose second scan reports it
		return
	}
	r.addFinding(notAdded, f.Path, fmt.Sprintf("it matches the catalogue, but its replica is UNAVAILABLE; to use it: %s",
		shell.Command("dapple replica state %s %s AVAILABLE", r.place.Name, f.DID.Scope+":"+f.DID.Name)))
}

// readNew computes the checksums of a file that the catalogue lacks. It returns false if the file is unreadable or
// may still be written to. A dry run only opens the file.
func (r *run) readNew(ctx context.Context, path string) (content filetree.File, ok bool) {
	local := r.localPath(path)
	info, err := filetree.Await(ctx, local, func() (fs.FileInfo, error) { return os.Lstat(local) })
	if err == nil {
		if why := r.unfinished.explainUnfinished(local, info); why != "" {
			r.addFinding(skipped, path, why)
			r.noteUnfinished(path, info)
			return content, false
		}
		if content.Bytes = uint64(info.Size()); !r.dryRun {
			content, err = r.hashFile(ctx, path, true)
		} else {
			var opened *os.File
			if opened, err = filetree.Await(ctx, local, func() (*os.File, error) { return os.Open(local) }); err == nil {
				err = opened.Close()
			}
		}
	}
	switch {
	case err == nil || ctx.Err() != nil:
	case errors.Is(err, filetree.ErrChanging):
		r.addFinding(skipped, path, filetree.ErrChanging.Error()+nextRun)
	default:
		r.addFinding(notAdded, path, filetree.Cause(err).Error())
	}
	return content, err == nil
}

// compareFile reports whether a file on the disk has the size and checksums that the catalogue has for it. It skips
// reading the file if a cache from earlier runs shows that the file is unchanged, unless the catalogue has recorded
// the replica as damaged, missing, changed or unavailable.
func (r *run) compareFile(ctx context.Context, f *file) (content filetree.File, same bool) {
	local := r.localPath(f.Path)
	info, err := filetree.Await(ctx, local, func() (fs.FileInfo, error) { return os.Lstat(local) })
	switch {
	case errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR):
		if f.Available { // an unavailable replica has not been copied yet, so it is not missing
			r.addFinding(missing, f.Path, "")
			r.differences.add(f, missing)
			r.renames.addMissing(f)
		}
	case err != nil:
		r.addFinding(notAdded, f.Path, filetree.Cause(err).Error())
	case !info.Mode().IsRegular():
		r.addFinding(changed, f.Path, "it is no longer a regular file")
	case uint64(info.Size()) != f.Bytes:
		r.reportDifference(f, fmt.Sprintf("it has %d bytes, the catalogue says %d", info.Size(), f.Bytes))
	default:
		if content = (filetree.File{Sums: f.Sums, Modified: info.ModTime()}); !f.Doubted && !f.Unavailable && r.stamps.has(f.Path, content) {
			return content, true
		}
		content, err = r.hashFile(ctx, f.Path, f.SHA256 != "")
		if same = err == nil; !same && ctx.Err() == nil {
			r.addFinding(notAdded, f.Path, filetree.Cause(err).Error())
		}
		if same && (checksumDiffers(f.MD5, content.MD5) || checksumDiffers(f.Adler32, content.Adler32) || checksumDiffers(f.SHA256, content.SHA256)) {
			r.reportDifference(f, "its checksum differs from the catalogue")
			return content, false
		}
	}
	return content, same
}

// reportDifference reports a file whose content differs from the catalogue's record for its path. how describes the
// difference.
func (r *run) reportDifference(f *file, how string) {
	if r.differences != nil {
		found := *f
		found.Available = f.Available || f.BeingDeleted // see resumeReplacements
		r.differences.add(&found, changed)
	} else if f.Awaited {
		r.addFinding(notAdded, f.Path, fmt.Sprintf("a copy of %s:%s, which differs, is to get this path; to keep your file, rename it", f.DID.Scope, f.DID.Name))
	} else {
		r.addFinding(changed, f.Path, how)
	}
}

func checksumDiffers(known, found string) bool { return known != "" && known != found }

// hashFile reads a file, and stamps it. withSHA256 says whether the catalogue has or will get its SHA-256: a stamp
// is found only by the catalogue's checksums.
func (r *run) hashFile(ctx context.Context, path string, withSHA256 bool) (filetree.File, error) {
	content, err := filetree.Read(ctx, r.localPath(path), func(n int) { r.bytesRead.Add(int64(n)) })
	if !withSHA256 {
		content.SHA256 = ""
	}
	if err == nil {
		r.read.Add(1)
		r.stamps.add(path, content)
	}
	return content, err
}
