package cataloguecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// A restore waits up to restorePatience for a change that the cluster has begun, and looks every restorePause.
const (
	// filesAtOnce is the maximum number of files that one request of a restore names.
	filesAtOnce     = 1000
	restorePatience = time.Minute
	restorePause    = 200 * time.Millisecond
)

// adviceIfIntact follows the reason why a replica is in doubt.
const adviceIfIntact = "; if the stored file is intact, register it with dapple replica add, and run this command again"

// restorePlan has the selected replicas and attachments that the catalogue lacks.
type restorePlan struct {
	history  *deletionHistory
	replicas []*deletedReplica
	datasets []*datasetRestore
	problems []restoreProblem
	// found has the files that the catalogue has now.
	found map[client.DIDName]*presentFile

	// selected counts the selected replicas whose deletion may have left the stored file, and unstored the others.
	selected, unstored int
	// These count what needs no work, or is left out.
	present, deletedAgain, registeredAgain int
	// owners counts the files to create by their former owners.
	owners map[string]int
	// isUnsettled is set if a file has left the catalogue after the history was read.
	isUnsettled bool
}

type datasetRestore struct {
	*formerDataset
	files []*deletedFile
}

// restoreProblem is something that a restore should bring back, and cannot.
type restoreProblem struct {
	item, reason string
	isDenied     bool
}

// presentFile is a DID that has the name of a deleted file.
type presentFile struct {
	content       fileContent
	kind          string
	availability  string
	isConstituent bool
	rses, parents []string
}

// isBeingRemoved reports whether the cluster removes the file in steps, as it does if files are in many datasets. A
// registration cancels that.
func (f *presentFile) isBeingRemoved() bool {
	return f.kind == "FILE" && len(f.rses) == 0 && !f.isConstituent && f.availability == "AVAILABLE"
}

// planRestore reads the history up to the present, and compares it with the catalogue.
func planRestore(ctx context.Context, api *client.Client, h *deletionHistory) (*restorePlan, error) {
	for deadline := time.Now().Add(restorePatience); ; {
		if err := h.read(ctx, api); err != nil {
			return nil, err
		}

		p := &restorePlan{history: h, found: map[client.DIDName]*presentFile{}, owners: map[string]int{}}
		for some := range slices.Chunk(h.inOrder, filesAtOnce) {
			if err := p.lookUp(ctx, api, some); err != nil {
				return nil, err
			}
		}
		p.planFiles()

		if !p.isUnsettled || time.Now().After(deadline) {
			return p, nil
		}
		if err := timing.Sleep(ctx, restorePause); err != nil {
			return nil, err
		}
	}
}

func (p *restorePlan) hasWork() bool {
	return len(p.replicas) > 0 || slices.ContainsFunc(p.datasets, func(d *datasetRestore) bool { return !d.isDeleted })
}

// contentOf returns the content to name in a request about a file. It adds no checksum to a file that exists.
func (p *restorePlan) contentOf(f *deletedFile) fileContent {
	if present := p.found[f.name]; present != nil && !present.isBeingRemoved() {
		return present.content
	}
	return f.content
}

// lookUp adds the files that exist to p.found.
func (p *restorePlan) lookUp(ctx context.Context, api *client.Client, files []*deletedFile) error {
	names := make([]client.DIDName, len(files))
	for i, f := range files {
		names[i] = f.name
	}

	type builtIn struct {
		client.DIDName
		Bytes                      uint64
		Adler32, MD5, Availability string
		Constituent                bool
		Type                       string `json:"did_type"`
	}
	var existing []client.DIDName
	body := map[string]any{"dids": names, "plugin": client.FixedMetadata}
	for d, err := range client.Lines[builtIn](ctx, api, []string{"dids", "bulkmeta"}, nil, body) {
		if err != nil {
			return err
		}
		content := fileContent{bytes: d.Bytes, adler32: d.Adler32, md5: d.MD5}
		p.found[d.DIDName] = &presentFile{content: content, kind: d.Type, availability: d.Availability, isConstituent: d.Constituent}
		if d.Type == "FILE" {
			existing = append(existing, d.DIDName)
		}
	}

	if len(existing) == 0 {
		return nil
	}
	return p.lookUpReplicas(ctx, api, existing)
}

func (p *restorePlan) lookUpReplicas(ctx context.Context, api *client.Client, files []client.DIDName) error {
	query := client.ReplicaQuery{DIDs: files, AllStates: true, IgnoreAvailability: true, OnlyOwn: true, Parents: true}
	for listed, err := range api.ListReplicas(ctx, query) {
		if errors.Is(err, client.ErrNotFound) { // the files were deleted just now, and look as if they were being removed
			return nil
		}
		if err != nil {
			return err
		}

		if f := p.found[client.DIDName{Scope: listed.Scope, Name: listed.Name}]; f != nil {
			f.content.sha256, f.parents, f.rses = listed.SHA256, listed.Parents, slices.Collect(maps.Keys(listed.States))
		}
	}
	return nil
}

func (p *restorePlan) planFiles() {
	datasets := map[*formerDataset]*datasetRestore{}
	for _, f := range p.history.inOrder {
		if !p.planReplicas(f) {
			continue
		}
		p.planRecord(f)

		present := p.found[f.name]
		for d := range f.datasets {
			if present != nil && slices.Contains(present.parents, cli.DIDName(d.name).String()) {
				continue
			}
			if datasets[d] == nil {
				datasets[d] = &datasetRestore{formerDataset: d}
			}
			datasets[d].files = append(datasets[d].files, f)
		}
	}

	byName := func(a, b *datasetRestore) int {
		return cmp.Or(cmp.Compare(a.name.Scope, b.name.Scope), cmp.Compare(a.name.Name, b.name.Name))
	}
	p.datasets = slices.SortedFunc(maps.Values(datasets), byName)
}

// planReplicas plans the selected replicas of a file. It reports whether the file will have one of them.
func (p *restorePlan) planReplicas(f *deletedFile) (isBack bool) {
	present := p.found[f.name]
	hasContent := present != nil && present.content.equals(f.content)

	for _, r := range f.replicas {
		isAtSelectedRSE := p.history.rses == nil || p.history.rses[r.site.name]
		if !isAtSelectedRSE || (!r.isSelected && !r.followsSelected) {
			continue
		}
		if r.cause != client.CauseRequest && r.cause != "" {
			p.unstored++
			continue
		}

		p.selected++
		switch {
		case hasContent && !r.isOutdated && slices.Contains(present.rses, r.site.name):
			p.present++
			isBack = isBack || r.isSelected
		case !r.isSelected:
			p.deletedAgain++
		default:
			isBack = p.planReplica(r, present) || isBack
		}
	}
	return isBack
}

// planReplica plans a missing replica, or records why it cannot come back.
func (p *restorePlan) planReplica(r *deletedReplica, present *presentFile) bool {
	reason := r.obstacle(present)

	lacksRecord := present == nil && r.file.record == nil
	if reason == "" && lacksRecord {
		p.isUnsettled = true
		reason = "the feed lacks the record of its file"
	}
	if reason != "" {
		p.addProblem(r.describe(), reason)
		return false
	}

	p.replicas = append(p.replicas, r)
	return true
}

// obstacle returns why a replica must not be registered again, or "".
func (r *deletedReplica) obstacle(present *presentFile) string {
	switch {
	case r.cause == "":
		return fmt.Sprintf("it was deleted below feature level %d, so the feed lacks its record", client.DeletionEventsLevel)
	case r.isOutdated:
		return "the name had other content later"
	case present != nil && present.kind != "FILE":
		return "a dataset or container has the name now"
	case present != nil && !present.isBeingRemoved() && !present.content.equals(r.file.content):
		return "the name has other content now"
	case present != nil && present.availability == "WITHDRAWN":
		return "the file's content is being replaced"
	case r.isPathTaken:
		return "another file had its path later"
	case r.site.isDeleted:
		return "the RSE was deleted"
	case r.isIncomplete:
		return "the deletion was so large that the feed lacks its path"
	case r.isDoubted:
		return "it was suspect, changed or not vouched for" + adviceIfIntact
	case r.state == "BAD" && present != nil && present.availability == "LOST":
		return "it was bad, and its file is lost" + adviceIfIntact
	}
	return ""
}

// planRecord notes what becomes of the metadata and the contents of a file that has left the catalogue.
func (p *restorePlan) planRecord(f *deletedFile) {
	if f.record == nil {
		return
	}

	if f.record.isIncomplete {
		p.problems = append(p.problems, f.lackOfMetadata())
	}
	if f.constituents > 0 {
		p.addProblem("the files inside the archive "+cli.DIDName(f.name).String(), "attach them to it again")
	}

	if p.found[f.name] != nil {
		p.registeredAgain++
		return
	}
	p.owners[f.record.owner]++
}

func (p *restorePlan) addProblem(item, reason string) {
	p.problems = append(p.problems, restoreProblem{item: item, reason: reason})
}

func (f *deletedFile) lackOfMetadata() restoreProblem {
	return restoreProblem{item: "the metadata of " + cli.DIDName(f.name).String(), reason: "the deletion was so large that the feed lacks it"}
}

func (r *deletedReplica) describe() string {
	return cli.DIDName(r.file.name).String() + " at " + r.site.name
}

func (d *datasetRestore) describe() string {
	files := cli.DIDName(d.files[0].name).String()
	if more := len(d.files) - 1; more > 0 {
		files += fmt.Sprintf(" and %d more", more)
	}
	return files + " in " + cli.DIDName(d.name).String()
}
