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
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/listing"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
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
	// Columns says what the columns of that file mean, as TITLE=MEANING.
	Columns []string
	// Refused, if set, is called for each doubtful row of that file. Its file is neither lost nor dark, and is not
	// compared. With Lenient, Run uses as much of such a row as it can, and does not count it as refused.
	Refused func(text string)
	Lenient bool
	// Warning, if set, is called once for each column or kind of row in that file that Run does not understand.
	Warning func(text string)
	// Compared, if set, is called at the end of a successful Run. It counts each listed path once: by checksum if the
	// listing and the catalogue have one of the same algorithm, else by size if both have that, and else by name.
	Compared func(byChecksum, bySize, byName int64)
	// Exists, if set, is called for each file that the listing lacks. A file is lost only if the
	// storage confirms that it is missing. Doubtful is called for the other files, one at a time:
	// err is nil if the file exists although it was not listed, and otherwise says why the storage
	// gave no result.
	Exists   storage.Exists
	Doubtful func(path string, err error)
	// MaxLost, if set, ends Run with ErrTooMany when more files are lost.
	MaxLost *Limit
	// Suspect makes Run report the lost files as suspicious, so that no purge relies on them. It needs Exists. Run then
	// queries all missing files before it fails because of MaxLost or an empty storage.
	Suspect bool
	// Witnesses, if set, receives a sample of the files found in the storage. Before a missing file is declared
	// lost, these files are looked up again to check that the storage is still mounted.
	Witnesses *Witnesses
	// Folders are the RSE's root folders, as the listing names them. The default is the prefixes of
	// the RSE's protocols.
	Folders []string
	// Before and After are files with replica dumps from before and after the storage was listed.
	Before, After string
	// ListedAt is set if the storage was listed before this check, and is the time at which that listing began. The
	// catalogue is then read only once, and replicas whose state, path or existence has changed since that time are
	// not compared.
	ListedAt time.Time
	// MinAge is the minimum age of a file that is reported as dark (unknown to the catalogue), because a client may be
	// about to register a younger one. It applies only if the listing has modification times.
	MinAge time.Duration
	// Progress, if set, is called now and then with the current step and its number of files, one call at a time.
	Progress func(step string, files int64)
	// Lost gets a line for each file that is in the catalogue but missing from the storage: scope, name and path,
	// separated by tabs. Dark gets the path of each stored file that the catalogue does not know, quoted if a
	// script could misread it. Both are in ascending order of path.
	Lost, Dark io.Writer
}

// Summary counts the files and replicas that a comparison of an RSE's storage with the catalogue has found.
type Summary struct {
	// Replicas counts the RSE's available replicas, as the catalogue had them after the storage was listed.
	Replicas int64 `json:"replicas"`
	// Listed counts the listed files in the RSE's folders. Elsewhere counts those outside them.
	Listed    int64 `json:"listed"`
	Elsewhere int64 `json:"elsewhere"`
	Lost      int64 `json:"lost"`
	Dark      int64 `json:"dark"`
	// Changed counts the replicas that are left out because they have changed since the storage was
	// listed.
	Changed int64 `json:"changed"`
	// Unlisted counts files that exist although the storage does not list them. Unknown counts unlisted
	// files whose existence the storage could not confirm or deny.
	Unlisted int64 `json:"unlisted"`
	Unknown  int64 `json:"unknown"`
	// Trashed counts the files in the RSE's trash folder, and the files of trash entries that still lie at their paths.
	// They are not included in Listed, and are never reported as dark (unknown to the catalogue).
	Trashed int64 `json:"trashed,omitempty"`
	// Foreign counts the stored files that belong to another RSE with an overlapping path prefix. They are not
	// reported as dark (unknown to the catalogue).
	Foreign int64 `json:"foreign,omitempty"`
	// Differing counts the files whose size or checksum in the listing differs from the catalogue.
	// Uncompared counts those with a rounded or unreadable value, or with a kind of checksum that the
	// catalogue lacks.
	Differing  int64 `json:"differing,omitempty"`
	Uncompared int64 `json:"uncompared,omitempty"`
	// Refused counts the doubtful rows of the listing.
	Refused int64 `json:"refused,omitempty"`
	// Pathless counts the available replicas for which the catalogue has no path. The check cannot match them with
	// their stored files, which therefore look dark (unknown to the catalogue).
	Pathless int64 `json:"pathless,omitempty"`
	// Unreported says why lost files were not reported as suspicious despite Config.Suspect, or is nil.
	Unreported error `json:"-"`
}

// ErrConfig is returned, wrapped, by Run for incompatible settings.
var ErrConfig = errors.New("wrong setting")

// check holds the state of one comparison of an RSE's storage with the catalogue.
type check struct {
	Config
	ctx      context.Context // the context of Run
	folders  folders
	sites    *listing.Sites
	hosts    listingHosts
	others   overlaps
	dark     darkPaths
	summary  Summary
	compared comparedFiles
	changed  *changedFiles
	prover   prover
	listed   Witnesses
	// missing holds the catalogued files that the storage's listing lacks, in ascending order. The storage is asked
	// about each of them before it counts as lost.
	missing []*entry
	// suspected holds the files that an earlier check or a mover has reported as missing. It is nil until needed.
	suspected map[client.DIDName]bool
	// refusal is the error with which the check ends once it has reported all missing files.
	refusal error
	asked   int64
	step    string
	files   int64 // number of files in the current step

	// darkCutoff is the latest modification time at which a file without a replica is reported as dark (unknown to
	// the catalogue). A client may be about to register a newer file.
	darkCutoff time.Time
	// listedPath and knownPath are example paths from the storage's listing and from the catalogue. matched is set
	// once any path has occurred in both.
	listedPath, knownPath string
	matched               bool
	// mapping translates the paths in a listing of the storage that was saved to a file earlier. It is nil if the
	// storage is listed live. measures is set if that file has sizes or checksums.
	mapping       *pathMapping
	measures      bool
	unlabelled    unlabelledChecksums
	doubts        listingDoubts
	needChecksums []queuedFile // files whose checksums must be fetched from the catalogue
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

func (c *check) beginStep(step string) {
	c.step, c.files = step, -1
	c.countFile()
}

// countFile counts one more file in the current step of the check, and reports progress every progressFiles files.
func (c *check) countFile() {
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
	// A lagging node would not know files that are already in the storage.
	cfg.Client = cfg.Client.Reading(client.Reads{Level: client.Linearizable})
	c := &check{Config: cfg, ctx: ctx, changed: &changedFiles{}}
	c.prover = prover{exists: cfg.Exists, healthCheck: c.checkHealth}
	c.Suspect = cfg.Suspect && cfg.Exists != nil
	rse, err := cfg.Client.GetRSE(ctx, cfg.RSE) // this also checks that the RSE exists
	if err != nil {
		return Summary{}, err
	}
	var names []string
	for _, name := range cfg.Folders {
		names = append(names, listing.FromWindows(name))
	}
	for _, p := range rse.Protocols {
		if len(cfg.Folders) == 0 {
			names = append(names, p.Prefix)
		}
	}
	if len(names) == 0 {
		names = []string{"/"}
	}
	c.folders = newFolders(names)
	if c.sites, err = listing.ReadSites(ctx, cfg.Client); err != nil {
		return Summary{}, err
	}
	c.hosts = newListingHosts(rse.Protocols)
	c.others = findOverlaps(&rse, c.sites.RSEs)
	if err = comparePaths(ctx, c.readBothSides, c.classifyPath); err == nil {
		err = c.flushDarkBefore("")
	}
	if err == nil {
		err = c.checkMatched()
	}
	if err == nil {
		err = errors.Join(c.confirmLost(), c.releaseUnlabelled(), c.compareQueued())
	}
	if cfg.Witnesses != nil {
		*cfg.Witnesses = c.listed
	}

	err = cmp.Or(c.refusal, err)
	if err == nil && cfg.Compared != nil {
		cfg.Compared(c.compared[depthChecksum], c.compared[depthSize], c.compared[depthName])
	}
	return c.summary, err
}

// checkHealth returns an error if the storage's responses cannot be trusted. An empty storage has no file by which to
// test that, so its responses only make files suspect.
func (c *check) checkHealth(ctx context.Context) error {
	if c.refusal != nil && len(c.listed) == 0 {
		return nil
	}
	return c.listed.checkAnyExists(ctx, c.Exists)
}

// readBothSides calls add with a record for each file in the RSE's storage, and for each of its replicas in the
// catalogue.
func (c *check) readBothSides(ctx context.Context, add func(record) error) (err error) {
	if c.ListingName != "" {
		err = c.readListed(ctx, add)
	} else {
		err = c.readCatalogues(ctx, add, func() error { return c.readStorage(ctx, add) })
	}
	switch {
	case err != nil:
		return err
	case c.summary.Listed == 0 && c.summary.Refused > 0:
		return errAllRefused
	case c.summary.Listed == 0 && c.summary.Elsewhere > 0:
		return fmt.Errorf("no listed file is in %s, where %s keeps its files:%sname the folder of the RSE in the listing with --prefix",
			strings.Join(c.folders, " or "), c.RSE, c.formatExamples())
	case c.summary.Listed == 0 && c.summary.Replicas > 0:
		return c.refuse(fmt.Errorf("the storage has no file, but the catalogue has %d replicas at %s: make sure that the storage is mounted and the listing complete",
			c.summary.Replicas, c.RSE))
	}
	c.beginStep(stepCompare)
	return nil
}

// readCatalogues adds the records of the catalogue from before and after a listing, and calls list between the two.
func (c *check) readCatalogues(ctx context.Context, add func(record) error, list func() error) error {
	once := c.Before == "" && !c.ListedAt.IsZero()
	if !once {
		if err := c.readCatalogue(ctx, before, c.Before, add); err != nil {
			return err
		}
		// A file that is purged during the listing has no entry afterwards.
		if err := c.readTrash(ctx, add); err != nil {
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
	return c.readTrash(ctx, add)
}

// readTrash adds a record for each file in the checked folder that a trash entry of any RSE names. It must run after
// the replicas are read, or it would miss a file that is replaced between the two.
func (c *check) readTrash(ctx context.Context, add func(record) error) error {
	read := func(at outerRSE, by source) error {
		return mover.EachInTrash(ctx, c.Client, client.TrashQuery{RSEExpression: at.name}, func(path string) error { return at.addUse(by, path, add) })
	}
	for _, other := range c.others.outer {
		if err := read(other, foreign); err != nil {
			return err
		}
	}
	return read(outerRSE{name: c.RSE}, trashed)
}

// readCatalogue adds the records of the replica dump in the file name or, if name is "", of the
// live catalogue.
func (c *check) readCatalogue(ctx context.Context, from source, name string, add func(record) error) (err error) {
	var text io.ReadCloser
	isFile := name != ""
	if isFile {
		text, err = dump.Open(name)
	} else {
		name = "catalogue"
		text, err = c.Client.DumpReplicas(ctx, c.RSE)
	}
	if err != nil {
		return err
	}
	defer text.Close()
	lines := dumpReader{name: name, rse: c.RSE, from: from, isFile: isFile, measures: c.measures && from != before}
	if from == both {
		lines.cutoff = c.ListedAt
	}
	c.beginStep(stepCatalogue)
	count, doubtful, err := lines.readDump(text, func(r record) error { c.noteCatalogueRecord(r); return add(r) })
	if from != before {
		c.summary.Replicas, c.summary.Pathless = count, lines.pathless
	}
	if err == nil && doubtful {
		c.changed, err = readChanges(ctx, c.Client, c.RSE, c.ListedAt)
	}
	return err
}

// noteCatalogueRecord counts a replica from the catalogue for progress reports. It also uses the replica's path to
// detect the folder to which the paths in the storage's listing are relative.
func (c *check) noteCatalogueRecord(r record) {
	path, said, _ := strings.Cut(string(r), "\x00")
	if source(said[0]) == catalogued {
		return
	}
	c.countFile()
	c.knownPath = cmp.Or(c.knownPath, path)
	if c.mapping != nil {
		c.mapping.countMatches(path)
	}
}

// readStorage lists the storage, and passes a record for each file in the RSE's folders to add.
func (c *check) readStorage(ctx context.Context, add func(record) error) error {
	c.darkCutoff = time.Now().Add(-c.MinAge)
	c.beginStep(stepStorage)
	return c.Listing(ctx, func(f storage.File) error {
		_, err := c.addStored(f, add)
		return err
	})
}

// addStored adds the record of a listed file. It returns the file's cleaned relative path, or "" if
// the file is left out of the comparison.
func (c *check) addStored(f storage.File, add func(record) error) (string, error) {
	c.countFile()
	if strings.HasSuffix(f.Path, "/") { // some listings also name folders
		return "", nil
	}
	if c.summary.Listed < exampleAfter {
		c.listedPath = f.Path
	}
	relative, own, found := c.folders.relativePath(f.Path)
	switch {
	case !found:
		c.summary.Elsewhere++
		return "", nil
	case relative == "": // the path is the RSE's root folder, not a file in it
		return "", nil
	case strings.Contains(own, "\x00"):
		return "", fmt.Errorf("the path %.100q has a zero byte: list one path per line", own)
	case inTrash(relative):
		if !strings.HasSuffix(relative, storage.TrashFolder) && !strings.HasSuffix(relative, marker.Path) {
			c.summary.Trashed++
		}
		// An older release may have registered a replica in the trash folder, so record that the file exists. But
		// never report a file in the trash as dark (unknown to the catalogue).
		return "", add(storageRecord(relative, own, false))
	}
	c.summary.Listed++
	c.listed.add(own, c.summary.Listed)
	// Do not report a recently modified file as unknown to the catalogue: a client may be about to register it.
	isRecent := f.Modified.After(c.darkCutoff)
	isLine := !strings.ContainsAny(own, "\r\n") // the report of uncatalogued files has one path per line
	return relative, add(storageRecord(relative, own, !isRecent && !f.Alias && isLine))
}

// exampleAfter bounds how far into the storage's listing the check goes to pick an example path for its messages.
// It avoids the first lines, which may be titles or folders.
const exampleAfter = 10

// classifyPath classifies a path as lost (only in the catalogue), dark (only in the storage), changed during the
// check, or consistent.
func (c *check) classifyPath(e *entry) (err error) {
	c.countFile()
	if err := c.flushDarkBefore(e.path); err != nil {
		return err
	}
	e.resolveUpdated(c.changed)
	c.matched = c.matched || len(e.stored) > 0 && e.before+e.after != ""
	switch {
	case e.after == stateChanged:
		c.summary.Changed++
	case e.isLost():
		missing := *e
		if c.missing = append(c.missing, &missing); len(c.missing) == askBatch {
			err = c.confirmLost()
		}
	case e.trashed && e.isUnregistered():
		c.summary.Listed -= int64(len(e.stored))
		c.summary.Trashed += int64(len(e.stored))
		return nil
	case e.isDark() && (e.foreign || c.others.isInner(e.path)):
		c.summary.Foreign += int64(len(e.stored))
	case e.isDark():
		c.dark.add(e)
		return nil // it is counted once it is known to be no folder
	case e.listed != (measure{}) && e.before == available && e.after == available:
		return c.compareOrHold(e)
	}

	c.countCompared(e, depthName)
	return err
}

// confirmLost queries the storage for the files that the listing lacks, and writes those that it
// confirms missing to the list of lost files.
func (c *check) confirmLost() error {
	missing := c.missing
	c.missing = nil
	answers := make([]existence, len(missing))
	if c.Exists != nil && len(missing) > 0 {
		if c.MaxLost != nil {
			if err := c.refuse(c.MaxLost.Check(c.summary.Lost, c.summary.Replicas)); err != nil {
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
		if answers, err = c.prover.queryPaths(c.ctx, paths); err != nil {
			return err
		}
	}
	var lost []client.DIDName
	for i, e := range missing {
		switch {
		case answers[i].err != nil:
			c.summary.Unknown++
		case answers[i].there:
			c.summary.Unlisted++
		default:
			c.summary.Lost++
			lost = append(lost, client.DIDName{Scope: e.scope, Name: e.name})
			if _, err := fmt.Fprintf(c.Lost, "%s\t%s\t%s\n", e.scope, e.name, e.path); err != nil {
				return err
			}
			continue
		}
		if c.Doubtful != nil {
			c.Doubtful(e.own, answers[i].err)
		}
	}
	c.reportSuspects(lost)
	return nil
}
