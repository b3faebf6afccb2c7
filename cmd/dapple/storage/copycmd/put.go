package copycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// batchBytes is the total file size at which a batch of uploads may end before it has the maximum number of files,
// so that large files become available soon after their upload.
const batchBytes = 1 << 30

// batchMetaBytes limits the metadata of all files of a batch, so that their registration fits into one write.
const batchMetaBytes = 256 << 10

// Put is the command `dapple put`, which uploads local files to an RSE and registers them in a dataset.
type Put struct {
	cli.Caller    `embed:""`
	Arguments     []string `arg:"" name:"path-then-dataset" sep:"none" help:"Files or folders, and then the dataset as SCOPE:NAME."`
	RSE           string   `name:"rse" env:"-" help:"RSE to upload to; by default one that suits the dataset."`
	Prefix        string   `env:"-" help:"Folder to put in front of each file's name, such as run7." placeholder:"FOLDER"`
	Exclude       []string `env:"-" sep:"none" help:"Leave out files and subfolders that match, such as '*.tmp' or 'raw/cache'; may be repeated. System files in folders, such as .DS_Store, are always left out." placeholder:"PATTERN"`
	Name          *string  `env:"-" help:"Name for a single file; by default its base name." placeholder:"NAME"`
	Replace       bool     `env:"-" help:"Give changed files of the dataset their new content, at a non-deterministic RSE. The earlier content expires with the trash."`
	Meta          []string `env:"-" sep:"none" help:"Metadata to set on each file, also on unchanged ones; may be repeated. Other keys stay." placeholder:"KEY=VALUE"`
	MetaFile      *string  `env:"-" help:"File with such metadata as a JSON object. --meta overrides its keys." placeholder:"FILE"`
	IgnoreSkipped bool     `env:"-" help:"Do not fail for a symbolic link that leads out of the folder."`
	Options       options  `embed:""`
}

// upload holds the state of one run of `dapple put`, which uploads local files into a dataset.
type upload struct {
	*Put
	api      *client.Client
	report   *report
	storages *storages
	replicas *storage.Replicas
	usable   pfnFilter
	dataset  client.DIDName
	account  string
	writer   string
	inputs   []input
	links    filetree.Links
	to       *destination
	// passedOver has an error for each RSE that was not chosen as the destination because its storage could not be
	// verified as that RSE's, for example because its folder is not mounted on this host. Otherwise it says why the
	// destination is an RSE without a quota.
	passedOver []error
	// lacksQuota is set once the rule for a file was refused for quota.
	lacksQuota atomic.Bool
	// ruled has the dataset's active, non-expiring rules, by the RSEs that they may use.
	ruled       map[string][]client.Rule
	sources     sourceSearch
	trash       trashSum
	reportFault faultReporter

	meta      map[string]any
	metaBytes int
	// With --replace, taken has the names of all files so far. unread has those of the excluded or unreadable files and folders.
	taken, unread map[string]bool

	batch []*localFile
	names map[string]bool // names of the files in the current batch
	bytes int64           // total size of the current batch
}

// input is a file or folder that the user has named.
type input struct {
	path string
	// folder is the canonical path of a folder, and "" for a file.
	folder string
	size   int64
}

// Run uploads as many files as it can, and returns an error if any file failed.
func (c *Put) Run(ctx context.Context, s *cli.Streams) error {
	u := &upload{Put: c, storages: newStorages(c.Options.Stall), names: map[string]bool{}, taken: map[string]bool{}, unread: map[string]bool{}}
	if err := cmp.Or(u.parseArguments(), u.parseMetadata(s.Err)); err != nil {
		return cli.WithCode(cli.ExitUsage, err)
	}
	web, err := c.Options.checkFlags()
	if err != nil {
		return err
	}
	return c.Do(ctx, s, func(api *client.Client) (err error) {
		if err := locations.RefuseReadOnlyKey(ctx, api); err != nil {
			return err
		}

		u.api = api
		if u.replicas, err = c.Options.openReplicas(api, web); err != nil {
			return err
		}
		defer u.replicas.Close()
		u.reportFault = newFaultReporter(ctx, u.api, u.replicas)
		if u.usable, err = c.Options.usablePFNs(ctx, u.api); err != nil {
			return err
		}
		if u.to, err = u.chooseRSE(ctx); err != nil {
			return err
		}
		for _, cause := range u.passedOver {
			fmt.Fprintln(s.Err, "warning:", filetree.PrintableLine(cause.Error()))
		}

		var release func()
		u.writer, release = takeWriter()
		defer release()
		u.report = startReport(s, "uploaded")
		u.report.updateSummary(func(s *summary) { s.RSE = u.to.RSE.RSE })
		err = c.Options.guardDisks(ctx, u.uploadInputs)
		u.report.line.Stop()
		u.printReplacements()
		u.printFoundElsewhere()
		u.warnOfExposure()
		if err == nil {
			u.warnOfLeftovers(ctx)
			err = u.finishRules(ctx, s, web)
		}
		u.report.updateSummary(func(s *summary) { s.Complete = err == nil && s.Failed == 0 })
		return u.report.printSummary(c.Options.JSON, u.to.RSE.RSE, err)
	})
}

func (u *upload) parseArguments() (err error) {
	last := len(u.Arguments) - 1
	if last < 1 {
		return errors.New("a file and a dataset are needed: write dapple put FILE-OR-FOLDER... SCOPE:DATASET")
	}
	if u.dataset, err = parseDID(u.Arguments[last]); err != nil {
		return fmt.Errorf("%w: write dapple put FILE-OR-FOLDER... SCOPE:DATASET", err)
	}
	if prefix := strings.TrimSuffix(u.Prefix, "/"); u.Prefix != "" && !fs.ValidPath(prefix) {
		return fmt.Errorf("--prefix %q must be a relative path without . and .. in it, such as run7", u.Prefix)
	}
	if err := filetree.Patterns(u.Exclude).Check(); err != nil {
		return err
	}
	for _, name := range u.Arguments[:last] {
		info, err := filetree.Ask(name, func() (fs.FileInfo, error) { return os.Stat(name) })
		if err != nil {
			return err
		}
		one := input{path: name, size: info.Size()}
		switch {
		case info.IsDir():
			if one.folder, err = locations.Canonical(name); err != nil {
				return err
			}
			u.links.Stored = append(u.links.Stored, one.folder)
		case !info.Mode().IsRegular():
			return fmt.Errorf("%s is neither a regular file nor a folder", name)
		case !u.isExcluded(filepath.Base(name)):
			// A file may be readable without a canonical path, as /dev/stdin is if its file was deleted.
			if file, unknown := locations.Canonical(name); unknown == nil {
				u.links.Stored = append(u.links.Stored, file)
			}
		}
		u.inputs = append(u.inputs, one)
	}
	return u.checkName()
}

func (u *upload) checkName() error {
	switch {
	case u.Name == nil:
	case len(u.inputs) > 1 || u.inputs[0].folder != "":
		return errors.New("--name needs a single file: for a folder or several files, use --prefix")
	case *u.Name == "." || !fs.ValidPath(*u.Name):
		return fmt.Errorf("--name %q must be a relative path without . and .. in it, such as run7/table.csv", *u.Name)
	}
	return nil
}

func (u *upload) hasFolder() bool {
	return slices.ContainsFunc(u.inputs, func(in input) bool { return in.folder != "" })
}

// isExcluded reports whether --exclude leaves out a file or one of its folders. Its path is relative to an input folder.
func (u *upload) isExcluded(file string) bool {
	for name := file; name != "." && name != "/"; name = path.Dir(name) {
		if filetree.Patterns(u.Exclude).Match(name, name != file) {
			return true
		}
	}
	return false
}

// checkNameLength refuses a --prefix and a --name that no file can have.
func (u *upload) checkNameLength() error {
	name := u.Prefix
	if u.Name != nil {
		name = path.Join(name, *u.Name)
	}
	if len(name) > names.MaxNameBytes {
		return fmt.Errorf("--prefix and --name make a name of %d bytes, and a name may have %d", len(name), names.MaxNameBytes)
	}
	return nil
}

func (u *upload) uploadInputs(ctx context.Context) error {
	if err := u.checkNameLength(); err != nil {
		return err
	}
	if err := locations.EnsureDataset(ctx, u.api, u.dataset, u.report.printMessage); err != nil {
		return err
	}
	if err := u.keepDataset(ctx); err != nil {
		return err
	}
	for _, one := range u.inputs {
		var err error
		switch {
		case one.folder != "":
			err = u.addFolder(ctx, one)
		case filetree.Patterns(u.Exclude).Match(filepath.Base(one.path), false):
			u.report.updateSummary(func(s *summary) { s.Excluded++ })
		case u.Name != nil:
			err = u.addFile(ctx, one.path, *u.Name, one.size)
		default:
			err = u.addFile(ctx, one.path, filepath.Base(one.path), one.size)
		}
		if err != nil {
			return err
		}
	}
	return u.uploadBatch(ctx)
}

func (u *upload) addFolder(ctx context.Context, in input) error {
	for entry := range filetree.Walk(ctx, in.folder, u.Exclude, nil) {
		if u.Replace && (entry.Excluded || entry.Err != nil) {
			u.unread[path.Join(u.Prefix, entry.Path)] = true
		}
		if entry.Excluded {
			u.report.updateSummary(func(s *summary) { s.Excluded++ })
			continue
		}
		local := filepath.Join(in.path, filepath.FromSlash(entry.Path))
		file := filepath.Join(in.folder, filepath.FromSlash(entry.Path))
		if entry.Err == nil && entry.Skipped != "" {
			u.skipEntry(ctx, entry, file, local)
			continue
		}
		info, err := filetree.Await(ctx, file, func() (fs.FileInfo, error) { return os.Stat(file) })
		if entry.Err != nil {
			err = entry.Err
		}
		if err != nil {
			u.report.addFailure(local, err)
		} else if err := u.addFile(ctx, file, entry.Path, info.Size()); err != nil {
			return err
		}
	}
	return nil
}

// errLinkLeadsOut is the failure of a link whose data the upload lacks.
var errLinkLeadsOut = errors.New("it is a " + filetree.LinkLeadsOut + ": upload its target, and leave the link out with --exclude or --ignore-skipped")

// skipEntry reports an entry of a folder that is not a regular file. shown is its path as the user would write it.
func (u *upload) skipEntry(ctx context.Context, entry filetree.Entry, file, shown string) {
	if entry.Skipped == filetree.SymbolicLink && !u.IgnoreSkipped && u.links.LeadsOut(ctx, file) {
		u.report.addFailure(shown, errLinkLeadsOut)
		return
	}

	u.report.updateSummary(func(s *summary) {
		s.Skipped++
		if entry.Skipped == filetree.EmptyFolder {
			s.EmptyFolders++
		}
	})
	u.report.printNote("skipped %s: %s", shown, entry.Skipped)
}

// addFile puts a file into the batch. A second file of the same name goes into the next batch, where the
// catalogue shows whether it has the same content.
func (u *upload) addFile(ctx context.Context, file, name string, size int64) error {
	name = path.Join(u.Prefix, name)
	if u.Replace {
		if u.taken[name] {
			u.report.addFailure(file, conflictError("another file of this upload has the name "+name))
			return nil
		}
		u.taken[name] = true
	}
	full := len(u.batch) == batchFiles || len(u.batch)*u.metaBytes >= batchMetaBytes
	if u.names[name] || full || u.bytes >= batchBytes && len(u.batch) >= u.Options.Parallel {
		if err := u.uploadBatch(ctx); err != nil {
			return err
		}
	}
	u.batch = append(u.batch, &localFile{path: file, did: client.DIDName{Scope: u.dataset.Scope, Name: name}})
	u.names[name], u.bytes = true, u.bytes+size
	return nil
}
