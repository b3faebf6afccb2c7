package cataloguecmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// deletionKinds are the events that a restore reads. The present state of the catalogue stands in for all registrations,
// which are most of a feed.
const deletionKinds = "replica.deleted,did.deleted,attachment.removed,constituent.removed,rse.changed,rse.deleted"

// deletionHistory follows each file from its first selected deletion on, through the events of all accounts and of the
// cluster itself.
type deletionHistory struct {
	query   client.ChangeQuery
	selects func(*client.Change) bool
	// rses has the present names of the selected RSEs, or is nil for all.
	rses map[string]bool

	files    map[client.DIDName]*deletedFile
	inOrder  []*deletedFile
	datasets map[client.DIDName]*formerDataset
	sites    map[string]*deletionSite
	paths    map[sitePath]*deletedReplica

	// clusterTime is the time that the node gave at the end of the last read, and readAt this host's time then.
	clusterTime, readAt time.Time
}

// deletionSite is an RSE under its present name.
type deletionSite struct {
	name      string
	isDeleted bool
}

type sitePath struct {
	site *deletionSite
	path string
}

// fileContent is the size and the checksums of a file.
type fileContent struct {
	bytes                uint64
	adler32, md5, sha256 string
}

func contentOf(e *client.Change) fileContent { return fileContent{e.Bytes, e.Adler32, e.MD5, e.SHA256} }

// equals reports whether two contents agree. If either has a checksum, they need one of the same kind.
func (c fileContent) equals(other fileContent) bool {
	isCompared := false
	for _, sums := range [][2]string{{c.adler32, other.adler32}, {c.md5, other.md5}, {c.sha256, other.sha256}} {
		if sums[0] == "" || sums[1] == "" {
			continue
		}
		if !strings.EqualFold(sums[0], sums[1]) {
			return false
		}
		isCompared = true
	}
	return c == other || (isCompared && c.bytes == other.bytes)
}

// deletedFile is a name whose replicas were deleted. All fields except replicas belong to its last deleted content.
type deletedFile struct {
	name    client.DIDName
	content fileContent
	// replicas has the last deletion at each RSE.
	replicas []*deletedReplica
	// record is nil unless the file has left the catalogue.
	record *deletedRecord
	// datasets are those that the file has left with its last replica.
	datasets map[*formerDataset]bool
	// constituents is the number of files that it contained as an archive.
	constituents int
}

type deletedRecord struct {
	owner        string
	created      time.Time
	meta         json.RawMessage
	isIncomplete bool
}

type deletedReplica struct {
	file                        *deletedFile
	site                        *deletionSite
	state, path, cause, account string
	time, tombstone             time.Time
	isDoubted, isIncomplete     bool

	// isSelected is set if the user has selected this deletion, and followsSelected if an earlier one at the RSE.
	isSelected, followsSelected bool
	// isOutdated is set if the name had other content later, and isPathTaken if another file had the path later.
	isOutdated, isPathTaken bool
}

// formerDataset is a dataset that a deleted file has left.
type formerDataset struct {
	name client.DIDName
	// isEmptied is set if the dataset expires because it has lost its last file. awaitsExpiry is set until it has.
	isEmptied, awaitsExpiry bool
	// isDeleted is set if it was deleted for any other cause. The name may then belong to a new dataset.
	isDeleted bool
}

func newDeletionHistory(since time.Time, selects func(*client.Change) bool) *deletionHistory {
	return &deletionHistory{
		query:   client.ChangeQuery{SinceTime: since, Kinds: deletionKinds, Present: true, Heartbeats: true},
		selects: selects,
		files:   map[client.DIDName]*deletedFile{}, datasets: map[client.DIDName]*formerDataset{},
		sites: map[string]*deletionSite{}, paths: map[sitePath]*deletedReplica{},
	}
}

// now returns the cluster's time, by which lifetimes and tombstones pass.
func (h *deletionHistory) now() time.Time { return h.clusterTime.Add(time.Since(h.readAt)) }

// read continues the history up to the present. Only the first call selects deletions, so that a restore does no more
// than it has shown.
func (h *deletionHistory) read(ctx context.Context, api *client.Client) error {
	for e, err := range api.Changes(ctx, h.query) {
		if errors.Is(err, client.ErrChangesGone) {
			return fmt.Errorf("%w. Only a backup has what was deleted earlier", cli.ExplainError(err))
		}
		if err != nil {
			return err
		}

		h.query.Since = e.Revision
		h.addEvent(&e)
	}

	h.selects = func(*client.Change) bool { return false }
	return nil
}

func (h *deletionHistory) addEvent(e *client.Change) {
	name := client.DIDName{Scope: e.Scope, Name: e.Name}
	switch e.Kind {
	case client.KindHeartbeat:
		h.clusterTime, h.readAt = e.Time, time.Now()
	case "replica.deleted":
		h.addReplica(name, e)
	case "did.deleted":
		h.addDID(name, e)
	case "attachment.removed":
		h.addDetachment(name, e)
	case "constituent.removed":
		if f := h.files[name]; f != nil {
			f.constituents++
		}
	case "rse.changed":
		if site := h.sites[e.Old]; site != nil && e.Type == "name" {
			delete(h.sites, e.Old)
			site.name, h.sites[e.New] = e.New, site
		}
	case "rse.deleted":
		if site := h.sites[e.RSE]; site != nil {
			site.isDeleted = true
			delete(h.sites, e.RSE)
		}
	}
}

func (h *deletionHistory) addReplica(name client.DIDName, e *client.Change) {
	if h.sites[e.RSE] == nil {
		h.sites[e.RSE] = &deletionSite{name: e.RSE}
	}
	place := sitePath{h.sites[e.RSE], e.Path}
	if earlier := h.paths[place]; earlier != nil && earlier.file.name != name {
		earlier.isPathTaken = true
	}

	f, isSelected := h.files[name], h.selects(e)
	if f == nil && !isSelected {
		return
	}
	if f == nil {
		f = &deletedFile{name: name}
		h.files[name], h.inOrder = f, append(h.inOrder, f)
	}
	f.setContent(contentOf(e))

	r := &deletedReplica{
		file: f, site: place.site, state: e.Old, path: e.Path, cause: e.Cause, account: e.Account, time: e.Time, tombstone: e.Tombstone,
		isDoubted: e.Doubted, isIncomplete: e.Incomplete, isSelected: isSelected,
	}
	if r.path != "" {
		h.paths[place] = r
	}

	for i, earlier := range f.replicas {
		if earlier.site == r.site {
			r.followsSelected = earlier.followsSelected || (earlier.isSelected && earlier.cause == client.CauseRequest)
			f.replicas[i] = r
			return
		}
	}
	f.replicas = append(f.replicas, r)
}

// setContent records the content of a deletion. If the name had other content before, that content cannot come back.
func (f *deletedFile) setContent(content fileContent) {
	if !f.content.equals(content) {
		for _, r := range f.replicas {
			r.isOutdated = true
		}
		f.record, f.datasets, f.constituents = nil, nil, 0
	}
	f.content = content
}

func (h *deletionHistory) addDID(name client.DIDName, e *client.Change) {
	if f := h.files[name]; f != nil && e.Type == "FILE" {
		f.setContent(contentOf(e))
		f.record = &deletedRecord{owner: e.Owner, created: e.CreatedAt, meta: e.Meta, isIncomplete: e.Incomplete}
	}

	d := h.datasets[name]
	switch {
	case d == nil:
	case d.awaitsExpiry:
		d.awaitsExpiry = false
	default:
		d.isDeleted = true
		delete(h.datasets, name)
	}
}

func (h *deletionHistory) addDetachment(dataset client.DIDName, e *client.Change) {
	d, f := h.datasets[dataset], h.files[client.DIDName{Scope: e.ChildScope, Name: e.ChildName}]
	switch {
	case f == nil:
	case e.Cause == "": // the file was detached on purpose, after it had come back
		delete(f.datasets, d)
	default:
		if d == nil {
			d = &formerDataset{name: dataset}
			h.datasets[dataset] = d
		}
		if f.datasets == nil {
			f.datasets = map[*formerDataset]bool{}
		}
		f.datasets[d] = true
	}

	if d != nil {
		// A dataset that loses a file has not expired, even if it was emptied before.
		d.isEmptied, d.awaitsExpiry = e.Emptied, e.Emptied
	}
}
