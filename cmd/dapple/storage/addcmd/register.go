package addcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// readFile is a file together with the size, checksums and modification time that it has on the disk.
type readFile struct {
	file
	content filetree.File
}

const (
	// These limits bound the batches in which files are registered. A batch is sent when it has smallestBatch files
	// and no more are ready, or when its first file has waited for batchTime.
	smallestBatch, largestBatch = 1000, 2000
	batchTime                   = time.Second
)

func (r *run) registerAll(ctx context.Context, ready <-chan readFile) error {
	var batch []readFile
	for first := range ready {
		if batch == nil && !r.lacksDataset {
			if err := r.checkOpen(ctx); err != nil {
				return err
			}
		}
		batch = fillBatch(append(batch[:0], first), ready)
		r.stamps.flush()
		if r.dryRun {
			r.reportDryRun(batch)
			continue
		}
		if err := r.registerFiles(ctx, r.dropEditedFiles(ctx, batch)); err != nil {
			return err
		}
	}
	return nil
}

// reportDryRun reports the files that a real run would add.
func (r *run) reportDryRun(batch []readFile) {
	for _, f := range batch {
		// A file that is already in the dataset counts as unchanged: a real run would only add its MD5.
		if f.InDataset {
			r.unchanged.Add(1)
			continue
		}
		r.addFinding(newFile, f.Path, "")
		r.added.Add(1)
		r.bytesAdded.Add(int64(f.content.Bytes))
	}
}

func fillBatch(batch []readFile, ready <-chan readFile) []readFile {
	for due := time.After(batchTime); len(batch) < smallestBatch || len(batch) < largestBatch && len(ready) > 0; {
		select {
		case f, open := <-ready:
			if !open {
				return batch
			}
			batch = append(batch, f)
		case <-due:
			return batch
		}
	}
	return batch
}

func (r *run) checkOpen(ctx context.Context) error {
	dataset, err := r.api.GetDID(ctx, r.dataset)
	if name := r.dataset.Scope + ":" + r.dataset.Name; err == nil && !dataset.Open {
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("%s is closed; to add the new files, first run: %s",
			name, shell.Command("dapple did reopen %s", name)))
	}
	return err
}

// dropEditedFiles returns the batch without the files that were edited since they were read. Movers would mistake
// an edit from before the registration for damage, and overwrite it in a repair.
func (r *run) dropEditedFiles(ctx context.Context, batch []readFile) []readFile {
	return slices.DeleteFunc(batch, func(f readFile) bool {
		edited := !f.content.Unchanged(ctx, r.localPath(f.Path))
		if edited {
			r.addFinding(skipped, f.Path, filetree.ErrChanging.Error()+nextRun)
		}
		return edited
	})
}

// registerFiles adds the files' replicas to the catalogue, and attaches the accepted files to the dataset.
func (r *run) registerFiles(ctx context.Context, batch []readFile) error {
	if len(batch) == 0 {
		return nil
	}
	files := make([]client.NewFile, len(batch))
	for i, f := range batch {
		files[i] = client.NewFile{
			Scope: f.DID.Scope, Name: f.DID.Name, Bytes: f.content.Bytes, PFN: r.address + f.Path,
			Adler32: f.content.Adler32, MD5: f.content.MD5, SHA256: f.content.SHA256,
		}
	}
	results, err := r.api.AddExistingReplicas(client.HandlingKept(ctx, "pfn"), r.place.Name, files) // a kept path is a finding
	answer := (*client.Error)(nil)
	switch {
	case errors.Is(err, client.ErrInvalid) && len(batch) > 1:
		// One name is invalid, or the request is too large. Retry each half separately.
		if err := r.registerFiles(ctx, batch[:len(batch)/2]); err != nil {
			return err
		}
		return r.registerFiles(ctx, batch[len(batch)/2:])
	case errors.Is(err, client.ErrInvalid) && errors.As(err, &answer):
		r.addFinding(notAdded, batch[0].Path, answer.Message)
		return nil
	case errors.Is(err, client.ErrDenied) && errors.As(err, &answer):
		return cli.WithCode(cli.ExitDenied, fmt.Errorf("your account may not register files at %s: ask an administrator to run this command, "+
			"or to change the permission add_replicas (%s)", r.place.Name, answer.Message))
	case err != nil:
		return err
	case len(results) != len(batch):
		return fmt.Errorf("register %d files: the response has %d items", len(batch), len(results))
	}
	return r.attachFiles(ctx, batch, results)
}

func (r *run) attachFiles(ctx context.Context, batch []readFile, results []client.Added) error {
	var (
		children []client.DIDName
		bytes    uint64
	)
	unkept, err := r.protectFiles(ctx, batch, results)
	if err != nil {
		return err
	}
	for i, f := range batch {
		switch result := results[i]; {
		case result.Status != http.StatusCreated || result.PathKept:
			r.addFinding(notAdded, f.Path, reasonOf(&result))
		case unkept[f.DID] != nil:
			r.addFinding(notAdded, f.Path, unkept[f.DID].Error())
		case f.InDataset: // the file was registered again only to add its MD5
			r.unchanged.Add(1)
		default:
			children, bytes = append(children, f.DID), bytes+f.content.Bytes
		}
	}
	if len(children) == 0 {
		return nil
	}
	if err := r.api.AttachMany(ctx, []client.Attachment{{Scope: r.dataset.Scope, Name: r.dataset.Name, Children: children}}, true); err != nil {
		return err
	}
	r.renames.addNew(children)
	r.added.Add(int64(len(children)))
	r.bytesAdded.Add(int64(bytes))
	return nil
}

// protectFiles protects the files that are new to the dataset from deletion. It adds a rule for each file whose replica
// movers may delete, either now or once an older rule is removed. It returns the files that it cannot protect,
// with the causes.
func (r *run) protectFiles(ctx context.Context, batch []readFile, results []client.Added) (map[client.DIDName]error, error) {
	if !r.place.Deletable {
		return nil, nil
	}
	var files []client.DIDName
	for i, f := range batch {
		if !f.InDataset && results[i].Status == http.StatusCreated && !results[i].PathKept {
			files = append(files, f.DID)
		}
	}
	if len(files) == 0 {
		return nil, nil
	}
	me, err := r.api.Whoami(ctx)
	if err != nil {
		return nil, err
	}
	rule := client.NewRule{Copies: 1, RSEExpression: r.place.Name, Account: me.Account, Comment: "Keeps what dapple add has catalogued"}
	unkept, err := keeping.Expiring(ctx, r.api, files)
	if err != nil {
		return nil, err
	}
	held, err := locations.Replicas(ctx, r.api, files)
	for file, byRSE := range held {
		if here := byRSE[r.place.Name]; here.State == "BAD" {
			unkept[file] = fmt.Errorf("its replica is %s, so movers may delete it; to keep your file, rename it", here.State)
		} else if unkept[file] == nil && !here.Stays() {
			unkept[file] = keeping.Keep(ctx, r.api, file, rule)
		}
	}
	return unkept, err
}

func reasonOf(result *client.Added) string {
	const hint = "; --prefix gives the new files other names"
	switch {
	case result.PathKept:
		return result.Scope + ":" + result.Name + " exists with another path at this RSE" + hint
	case result.Status == http.StatusConflict:
		return result.Message + hint
	}
	return result.Message
}
