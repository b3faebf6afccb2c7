package migration

import (
	"context"
	"errors"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	kindAttachment = "attachment"

	typeContainer = "CONTAINER"

	// contentsSize is the number of collections whose lists of children each concurrent worker of a migration holds
	// in memory at a time.
	contentsSize = 50
	// attachSize is the maximum number of DIDs attached with one request. It is below the 10,000 per request that
	// every server accepts.
	attachSize = 5000
)

// didSet is a set of DIDs.
type didSet map[client.DIDName]bool

// compareContents compares what is attached to the collections of a scope, and whether they are open.
func (r *collectionCopier) compareContents(ctx context.Context, scope string) error {
	list, err := listNames(ctx, r.source, scope, "collection")
	if err != nil {
		return sourceError(err)
	}
	defer list.close()
	return r.eachBatch(ctx, list, scope, contentsSize, r.compareContentBatch)
}

// contentDiff holds the differences in content and open state of a collection that exists on both sides.
type contentDiff struct {
	did             client.DIDName
	open, wantsOpen bool
	container       bool
	missing         []client.DIDName
}

func (r *collectionCopier) compareContentBatch(ctx context.Context, dids []client.DIDName) error {
	there, here, err := fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) (contents, error) {
		return r.readContents(ctx, api, dids)
	})
	if err != nil {
		return err
	}
	var all []*contentDiff
	for _, did := range dids {
		want, is := there.fixed[did.Name], here.fixed[did.Name]
		if want == nil || is == nil || r.ended.has(did) {
			for child := range there.children[did.Name] {
				r.countSkipped(kindAttachment, nameOf(child)+" in "+nameOf(did), "its collection is left out, or missing at the target")
			}
			continue
		}
		c := &contentDiff{did: did, open: is.isTrue(keyOpen), wantsOpen: want.isTrue(keyOpen), container: want.text("did_type") == typeContainer}
		from, to := there.children[did.Name], here.children[did.Name]
		c.missing = setDifference(from, to)
		r.countCompared(kindAttachment, len(from))
		gone, err := r.detachableChildren(ctx, did, setDifference(to, from))
		if err != nil {
			return err
		}
		r.detachLater(c, gone)
		all = append(all, c)
	}
	if err := r.leaveOutUnknown(ctx, all); err != nil {
		return targetError(err)
	}
	return targetError(r.changeContents(ctx, all))
}

// contents holds the metadata and the children of some collections, by collection name, as read from either the
// source or the target of the migration.
type contents struct {
	metadata
	children map[string]didSet
}

// readContents reads the metadata and the children of collections from one server.
func (r *collectionCopier) readContents(ctx context.Context, api *client.Client, dids []client.DIDName) (contents, error) {
	known, err := r.readMetadata(ctx, api, dids, false)
	all := map[string]didSet{}
	found := contents{known, all}
	if err != nil {
		return found, err
	}
	var datasets []client.DIDName
	for _, did := range dids {
		all[did.Name] = didSet{}
		switch {
		case known.fixed[did.Name] == nil:
		case known.fixed[did.Name].text("did_type") != typeContainer:
			datasets = append(datasets, did)
		default:
			for child, err := range api.ListContent(ctx, did) {
				if errors.Is(err, client.ErrNotFound) { // deleted since it was listed
					break
				}
				if err != nil {
					return found, err
				}
				all[did.Name][client.DIDName{Scope: child.Scope, Name: child.Name}] = true
			}
		}
	}
	if len(datasets) == 0 {
		return found, nil
	}
	for file, err := range api.FilesOfMany(ctx, datasets) {
		if err != nil {
			return found, err
		}
		all[file.ParentName][client.DIDName{Scope: file.Scope, Name: file.Name}] = true
	}
	return found, nil
}

// setDifference returns the DIDs that are in set but not in other.
func setDifference(set, other didSet) (rest []client.DIDName) {
	for did := range set {
		if !other[did] {
			rest = append(rest, did)
		}
	}
	return rest
}

// leaveOutUnknown removes from each collection's list of children to attach the DIDs that do not exist at the
// target, such as files without replicas and DIDs created during the run. It reports each remaining child as a
// missing attachment. The next run attaches the removed children if it can.
func (r *collectionCopier) leaveOutUnknown(ctx context.Context, all []*contentDiff) error {
	var children []client.DIDName
	for _, c := range all {
		children = append(children, c.missing...)
	}
	known, err := r.existingDIDs(ctx, children)
	if err != nil {
		return err
	}
	for _, c := range all {
		some := c.missing[:0]
		for _, child := range c.missing {
			if !known[child] || r.ended.has(child) {
				r.leaveOut(kindAttachment, nameOf(child)+" in "+nameOf(c.did), "the attached DID is left out, lost, or missing at the target")
			} else {
				some = append(some, child)
				r.reportDifference(Difference{
					Kind: kindAttachment, Item: child.Scope + ":" + child.Name + " in " + c.did.Scope + ":" + c.did.Name, Change: Add,
				})
			}
		}
		if len(some) < len(c.missing) {
			r.noteInexact(kindCollection, nameOf(c.did), "it lacks DIDs that are left out, so its length and size differ")
		}
		c.missing = some
		if c.open != c.wantsOpen {
			state := map[bool]string{true: "open", false: "closed"}
			r.reportDifference(Difference{
				Kind: kindCollection, Item: c.did.Scope + ":" + c.did.Name, Change: Update, Detail: state[c.open] + " instead of " + state[c.wantsOpen],
			})
		}
	}
	return nil
}

// existingDIDs returns those of the DIDs that the target has. It omits lost files, which are in no dataset and have no rules.
func (r *run) existingDIDs(ctx context.Context, dids []client.DIDName) (didSet, error) {
	if r.system.rucio {
		return r.existingByMetadata(ctx, r.target, dids)
	}
	known := didSet{}
	var bare []client.DIDName
	for some := range slices.Chunk(dids, attachSize) {
		for found, err := range r.target.Exists(ctx, some, "") {
			if err != nil {
				return nil, err
			}
			did := client.DIDName{Scope: found.Scope, Name: found.Name}
			if found.Exists {
				known[did] = true
			}
			if found.Type == typeFile && len(found.RSEs) == 0 {
				bare = append(bare, did)
			}
		}
	}
	return known, r.leaveOutLost(ctx, known, bare)
}

// changeContents attaches the missing children, and opens and closes collections. Only open collections accept children.
func (r *collectionCopier) changeContents(ctx context.Context, all []*contentDiff) error {
	if !r.copies {
		return nil
	}
	err := r.setOpen(ctx, all, true, func(c *contentDiff) bool { return !c.open && (c.wantsOpen || len(c.missing) > 0) })
	if err != nil {
		return err
	}
	var attachments []client.Attachment
	n := 0
	attach := func() error {
		some := attachments
		attachments, n = nil, 0
		return r.attachChildren(ctx, some)
	}
	for _, c := range all {
		for len(c.missing) > 0 {
			part := c.missing[:min(len(c.missing), attachSize-n)]
			c.missing = c.missing[len(part):]
			attachments = append(attachments, client.Attachment{Scope: c.did.Scope, Name: c.did.Name, Children: part})
			if n += len(part); n == attachSize {
				if err := attach(); err != nil {
					return err
				}
			}
		}
	}
	if err := attach(); err != nil {
		return err
	}
	for _, c := range all {
		if c.container && c.mustClose() {
			r.closing.put(c.did, c)
		}
	}
	return r.setOpen(ctx, all, false, func(c *contentDiff) bool { return !c.container && c.mustClose() })
}

func (c *contentDiff) mustClose() bool { return c.open && !c.wantsOpen }

// closeContainers closes the containers that are closed at the source. It runs after the contents of all scopes
// are copied, because closing a container fixes its length and size.
func (r *collectionCopier) closeContainers(ctx context.Context) error {
	return targetError(r.setOpen(ctx, slices.Collect(maps.Values(r.closing.snapshot())), false, (*contentDiff).mustClose))
}

// attachChildren attaches DIDs at the target. If a request is refused, it tries each collection, and then each child, alone.
func (r *collectionCopier) attachChildren(ctx context.Context, attachments []client.Attachment) error {
	change := func(some []client.Attachment) error { return r.target.AttachMany(ctx, some, true) }
	var single []client.Attachment
	err := sendBisecting(attachments, change, func(a client.Attachment, _ error) {
		for _, child := range a.Children {
			single = append(single, client.Attachment{Scope: a.Scope, Name: a.Name, Children: []client.DIDName{child}})
		}
	})
	if err != nil {
		return err
	}
	return sendBisecting(single, change, func(a client.Attachment, err error) {
		r.reportRefusedAdd(kindAttachment, a.Children[0].Scope+":"+a.Children[0].Name+" in "+a.Scope+":"+a.Name, err)
	})
}

// setOpen opens or closes the collections for which needs returns true, and records their new state.
func (r *collectionCopier) setOpen(ctx context.Context, all []*contentDiff, open bool, needs func(*contentDiff) bool) error {
	g, changing := errgroup.WithContext(ctx)
	g.SetLimit(r.cfg.Clients)
	for _, c := range all {
		if !needs(c) {
			continue
		}
		g.Go(func() error {
			err := r.target.SetOpen(changing, c.did, open)
			if err != nil && isItemRefused(err) {
				r.reportRefusal(kindCollection, c.did.Scope+":"+c.did.Name, err)
				return nil
			}
			c.open = open
			return err
		})
	}
	return g.Wait()
}

// detachLater queues the removal of children that the source's collection no longer has.
func (r *collectionCopier) detachLater(c *contentDiff, gone []client.DIDName) {
	for _, child := range gone {
		item := nameOf(child) + " in " + nameOf(c.did)
		r.queueRemoval(rankAttachment, removal{kind: kindAttachment, item: item, did: child, parent: c.did, do: func(ctx context.Context) error {
			err := r.target.Detach(ctx, c.did, []client.DIDName{child})
			if errors.Is(err, client.ErrConflict) {
				// Ignore the refusal: nothing can be detached from a monotonic collection. The child leaves it only when
				// the child itself is deleted.
				return nil
			}
			return err
		}})
	}
}
