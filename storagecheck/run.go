package storagecheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/dump"
	"github.com/dapple-catalogue/dapple/internal/files/marker"
	"github.com/dapple-catalogue/dapple/storage"
)

// Config says what to compare. Client, RSE, Listing or ListingName, Lost and Dark are required.
//
// The catalogue changes while the storage is listed, so its state is needed from before and from after
// that. Without Before, After and ListedAt, Run asks the catalogue, lists the storage and asks again.
type Config struct {
	Client *client.Client
	RSE    string
	// Listing lists the storage.
	Listing storage.Listing
	// ListingName is a file with a listing that was made earlier, and replaces Listing. Run compares the sizes and checksums
	// in it too, and calls Differs, if set, for each file that differs from the catalogue's.
	ListingName string
	Differs     func(file client.DIDName, why string)
	// Exists, if set, is asked for each file that the listing lacks. A file is lost only if the storage
	// says that it does not have it. Doubtful is called with the others, one at a time: err is nil for a
	// file that is there although it was not listed, and otherwise says why the storage gave no result.
	Exists   storage.Exists
	Doubtful func(path string, err error)
	// MaxLost, if set, ends Run with ErrTooMany when more files are lost.
	MaxLost *Limit
	// Witnesses, if set, gets some of the listed files, for DeclareLost.
	Witnesses *Witnesses
	// Folders are those in which the RSE keeps its files, as the listing names them. Without any, they
	// are the prefixes of the RSE's protocols.
	Folders []string
	// Before and After are files with replica dumps from before and after the storage was listed.
	Before, After string
	// ListedAt is the start time of a listing that was made earlier. The catalogue is then asked once, and
	// replicas whose state, path or existence has changed since are left out.
	ListedAt time.Time
	// MinAge is the age from which on a file can be dark, if the listing knows it: a younger one may
	// still be registered.
	MinAge time.Duration
	// Progress, if set, is called now and then with the current step and its number of files, one call at a time.
	Progress func(step string, files int64)
	// Lost gets a line for each lost file: scope, name and path, separated by tabs. Dark gets the path
	// of each dark file, as pathLine writes it. Both are in ascending order of path.
	Lost, Dark io.Writer
}

// Summary counts what a check has seen.
type Summary struct {
	// Replicas are available in the catalogue, in its later state.
	Replicas int64 `json:"replicas"`
	// Listed are the files in the storage of the RSE, Elsewhere those outside of its folders.
	Listed    int64 `json:"listed"`
	Elsewhere int64 `json:"elsewhere"`
	Lost      int64 `json:"lost"`
	Dark      int64 `json:"dark"`
	// Changed are the replicas that are left out because they have changed since the storage was listed.
	Changed int64 `json:"changed"`
	// Unlisted counts files that exist although the storage does not list them. Unknown counts unlisted
	// files whose existence the storage could not confirm or deny.
	Unlisted int64 `json:"unlisted"`
	Unknown  int64 `json:"unknown"`
	// Trashed are the files in the trash. They do not count as listed, and are never dark.
	Trashed int64 `json:"trashed,omitempty"`
	// Foreign are the listed files that belong to another RSE with an overlapping prefix. They are not dark.
	Foreign int64 `json:"foreign,omitempty"`
	// Differing are the files that have another size or checksum in the listing than in the catalogue. Uncompared have
	// a rounded size there, or a checksum of a kind that the catalogue lacks.
	Differing  int64 `json:"differing,omitempty"`
	Uncompared int64 `json:"uncompared,omitempty"`
	// Pathless are the available replicas without a path. Their files look dark.
	Pathless int64 `json:"pathless,omitempty"`
}

// ErrConfig is returned, wrapped, by Run for incompatible settings.
var ErrConfig = errors.New("wrong setting")

// check is a comparison under way.
type check struct {
	Config
	ctx     context.Context // the context of Run
	folders folders
	others  overlaps
	dark    darkPaths
	summary Summary
	changed *changedFiles
	prover  prover
	listed  Witnesses
	missing []*entry // unlisted files to query at the storage, in ascending order
	asked   int64
	step    string
	files   int64 // number of files in the current step

	// settled is the cutoff for dark files: a file written later is too new to be dark.
	settled time.Time
	// listedPath and knownPath are examples from the listing and the catalogue; matched is set once both have a path.
	listedPath, knownPath string
	matched               bool
	// spelling is nil unless the listing is in a file. measures is set if that has sizes or checksums.
	spelling *spelling
	measures bool
	unsure   []*entry // files whose checksums must be fetched from the catalogue
}

// The steps of a check, as passed to Progress.
const (
	stepCatalogue = "reading the catalogue"
	stepStorage   = "listing the storage"
	stepCompare   = "comparing"
	stepAsk       = "asking for files that are not listed"
)

// progressFiles is the number of files between two calls of Progress.
const progressFiles = 50_000

func (c *check) begin(step string) {
	c.step, c.files = step, -1
	c.count()
}

// count counts a file of the current step.
func (c *check) count() {
	if c.files++; c.files%progressFiles == 0 && c.Progress != nil {
		c.Progress(c.step, c.files)
	}
}

// Run compares the storage of an RSE with the catalogue. It needs temporary disk space for all paths, but
// its memory use is constant.
func Run(ctx context.Context, cfg Config) (Summary, error) {
	if (cfg.Before == "") != (cfg.After == "") {
		return Summary{}, fmt.Errorf("%w: a dump from before the listing and one from after it are needed, not only one", ErrConfig)
	}
	c := &check{Config: cfg, ctx: ctx, changed: &changedFiles{}}
	c.prover = prover{exists: cfg.Exists, control: func(ctx context.Context) error { return c.listed.check(ctx, cfg.Exists) }}
	rse, err := cfg.Client.GetRSE(ctx, cfg.RSE) // also to see that it exists
	if err != nil {
		return Summary{}, err
	}
	names := cfg.Folders
	for _, p := range rse.Protocols {
		if len(cfg.Folders) == 0 {
			names = append(names, p.Prefix)
		}
	}
	if len(names) == 0 {
		names = []string{"/"}
	}
	c.folders = newFolders(names)
	if c.others, err = findOverlaps(ctx, cfg.Client, &rse); err != nil {
		return Summary{}, err
	}
	if err = comparePaths(ctx, c.read, c.judge); err == nil {
		err = c.passTo("")
	}
	if err == nil {
		err = c.checkMatched()
	}
	if err == nil {
		err = errors.Join(c.prove(), c.weighUnsure())
	}
	if cfg.Witnesses != nil {
		*cfg.Witnesses = c.listed
	}
	return c.summary, err
}

// read adds the records of the storage and of the catalogue.
func (c *check) read(ctx context.Context, add func(record) error) (err error) {
	if c.ListingName != "" {
		err = c.readListed(ctx, add)
	} else {
		err = c.readCatalogues(ctx, add, func() error { return c.readStorage(ctx, add) })
	}
	switch {
	case err != nil:
		return err
	case c.summary.Listed == 0 && c.summary.Elsewhere > 0:
		return fmt.Errorf("no listed file is in %s, where %s keeps its files:%sname the folder of the RSE in the listing with --prefix",
			strings.Join(c.folders, " or "), c.RSE, c.sides())
	case c.summary.Listed == 0 && c.summary.Replicas > 0:
		return fmt.Errorf("the storage has no file, but the catalogue has %d replicas at %s: make sure that the storage is mounted and the listing complete",
			c.summary.Replicas, c.RSE)
	}
	c.begin(stepCompare)
	return nil
}

// readCatalogues adds the records of the catalogue from before and after a listing, and calls list between the two.
func (c *check) readCatalogues(ctx context.Context, add func(record) error, list func() error) error {
	once := c.Before == "" && !c.ListedAt.IsZero()
	if !once {
		if err := c.readCatalogue(ctx, before, c.Before, add); err != nil {
			return err
		}
	}
	if err := list(); err != nil {
		return err
	}
	last := after
	if once {
		last = both
	}
	if err := c.readCatalogue(ctx, last, c.After, add); err != nil {
		return err
	}
	for _, other := range c.others.outer {
		if err := c.readOuter(ctx, other, add); err != nil {
			return err
		}
	}
	return nil
}

// readCatalogue adds the records of a replica dump: of a file, or of the catalogue as it is now.
func (c *check) readCatalogue(ctx context.Context, from source, name string, add func(record) error) (err error) {
	var text io.ReadCloser
	isFile := name != ""
	if isFile {
		text, err = dump.Open(name)
	} else {
		name = "catalogue"
		// Use a linearizable read: a lagging node would not know files that are already in the storage.
		text, err = c.Client.Reading(client.Reads{Level: client.Linearizable}).DumpReplicas(ctx, c.RSE)
	}
	if err != nil {
		return err
	}
	defer text.Close()
	lines := replicas{name: name, rse: c.RSE, from: from, isFile: isFile, measures: c.measures && from != before}
	if from == both {
		lines.changed = c.ListedAt
	}
	c.begin(stepCatalogue)
	count, doubtful, err := lines.read(text, func(r record) error { c.see(r); return add(r) })
	if from != before {
		c.summary.Replicas, c.summary.Pathless = count, lines.pathless
	}
	if err == nil && doubtful {
		c.changed, err = readChanges(ctx, c.Client, c.RSE, c.ListedAt)
	}
	return err
}

// see counts a record from the catalogue for progress reports, and uses its path to detect the listing's
// base folder.
func (c *check) see(r record) {
	path, said, _ := strings.Cut(string(r), "\x00")
	if source(said[0]) == catalogued {
		return
	}
	c.count()
	c.knownPath = cmp.Or(c.knownPath, path)
	if c.spelling != nil {
		c.spelling.see(path)
	}
}

// readStorage adds the records of the listing.
func (c *check) readStorage(ctx context.Context, add func(record) error) error {
	c.settled = time.Now().Add(-c.MinAge)
	c.begin(stepStorage)
	return c.Listing(ctx, func(f storage.File) error {
		_, err := c.addStored(f, add)
		return err
	})
}

// addStored adds the record of a listed file. It returns the path by which the file is compared, or "" if it is not.
func (c *check) addStored(f storage.File, add func(record) error) (string, error) {
	c.count()
	if strings.HasSuffix(f.Path, "/") { // some listings also name folders
		return "", nil
	}
	if c.summary.Listed < exampleAfter {
		c.listedPath = f.Path
	}
	relative, own, found := c.folders.relative(f.Path)
	switch {
	case !found:
		c.summary.Elsewhere++
		return "", nil
	case relative == "": // the folder itself
		return "", nil
	case strings.Contains(own, "\x00"):
		return "", fmt.Errorf("the path %.100q has a zero byte: list one path per line", own)
	case inTrash(relative):
		if !strings.HasSuffix(relative, storage.TrashFolder) && !strings.HasSuffix(relative, marker.Path) {
			c.summary.Trashed++
		}
		return "", add(storageRecord(relative, own, false)) // an older release may have registered it
	}
	c.summary.Listed++
	c.listed.add(own, c.summary.Listed)
	isRecent := f.Modified.After(c.settled)     // a recent file may still be registered
	isLine := !strings.ContainsAny(own, "\r\n") // a line break would corrupt the list of dark files
	return relative, add(storageRecord(relative, own, !isRecent && !f.Alias && isLine))
}

// exampleAfter is the number of listed files skipped before an example is chosen, because the first may be titles or folders.
const exampleAfter = 10

// judge classifies a path as lost, dark, changed or consistent.
func (c *check) judge(e *entry) (err error) {
	c.count()
	if err := c.passTo(e.path); err != nil {
		return err
	}
	e.settle(c.changed)
	c.matched = c.matched || len(e.stored) > 0 && e.before+e.after != ""
	switch {
	case e.after == unsettled:
		c.summary.Changed++
	case e.lost():
		missing := *e
		if c.missing = append(c.missing, &missing); len(c.missing) == askedTogether {
			err = c.prove()
		}
	case e.dark() && (e.foreign || c.others.isInner(e.path)):
		c.summary.Foreign += int64(len(e.stored))
	case e.dark():
		c.dark.add(e)
	default:
		err = c.weigh(e)
	}
	return err
}

// prove queries the storage for the files that the listing lacks, and writes those that it confirms
// missing to the list of lost files.
func (c *check) prove() error {
	missing := c.missing
	c.missing = nil
	answers := make([]answer, len(missing))
	if c.Exists != nil && len(missing) > 0 {
		if c.MaxLost != nil {
			if err := c.MaxLost.Check(c.summary.Lost, c.summary.Replicas); err != nil {
				return err
			}
		}
		paths := make([]string, len(missing))
		for i, e := range missing {
			paths[i] = e.own
		}
		if c.Progress != nil {
			c.Progress(stepAsk, c.asked)
		}
		c.asked += int64(len(missing))
		var err error
		if answers, err = c.prover.ask(c.ctx, paths); err != nil {
			return err
		}
	}
	for i, e := range missing {
		switch {
		case answers[i].err != nil:
			c.summary.Unknown++
		case answers[i].there:
			c.summary.Unlisted++
		default:
			c.summary.Lost++
			if _, err := fmt.Fprintf(c.Lost, "%s\t%s\t%s\n", e.scope, e.name, e.path); err != nil {
				return err
			}
			continue
		}
		if c.Doubtful != nil {
			c.Doubtful(e.own, answers[i].err)
		}
	}
	return nil
}
