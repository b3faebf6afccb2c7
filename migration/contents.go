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

	// contentsSize is the number of collections whose contents are in memory at a time, per client.
	contentsSize = 50
	// attachSize is the maximum number of DIDs attached with one request. A server takes 10,000 at least.
	attachSize = 5000
)

// didSet is the set of DIDs in a collection.
type didSet map[client.DIDName]bool

// compareContents compares what is attached to the collections of a scope, and whether they are open.
func (r *run) compareContents(ctx context.Context, scope string) error {
	list, err := listNames(ctx, r.source, scope, "collection")
	if err != nil {
		return sourceError(err)
	}
	defer list.close()
	return r.eachBatch(ctx, list, scope, contentsSize, r.compareContentBatch)
}

// content is a collection that exists on both sides.
type content struct {
	did             client.DIDName
	open, wantsOpen bool
	container       bool
	missing         []client.DIDName
}

func (r *run) compareContentBatch(ctx context.Context, dids []client.DIDName) error {
	there, here, err := fromBoth(ctx, r, func(ctx context.Context, api *client.Client) (contents, error) {
		return r.readContents(ctx, api, dids)
	})
	if err != nil {
		return err
	}
	var all []*content
	for _, did := range dids {
		want, is := there.fixed[did.Name], here.fixed[did.Name]
		if want == nil || is == nil || r.ended.has(did) {
			for child := range there.children[did.Name] {
				r.skip(kindAttachment, nameOf(child)+" in "+nameOf(did), "its collection is left out, or missing at the target")
			}
			continue
		}
		c := &content{did: did, open: is.is(keyOpen), wantsOpen: want.is(keyOpen), container: want.text("did_type") == typeContainer}
		from, to := there.children[did.Name], here.children[did.Name]
		c.missing = without(from, to)
		r.see(kindAttachment, len(from))
		gone, err := r.detachable(ctx, did, without(to, from))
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

// contents holds one side's metadata and children of some collections, by name.
type contents struct {
	metadata
	children map[string]didSet
}

// readContents lists what is attached to collections.
func (r *run) readContents(ctx context.Context, api *client.Client, dids []client.DIDName) (contents, error) {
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

// without returns what is in one set and not in another one.
func without(set, other didSet) (rest []client.DIDName) {
	for did := range set {
		if !other[did] {
			rest = append(rest, did)
		}
	}
	return rest
}

// leaveOutUnknown drops children that the target does not have: files without replicas, and DIDs that are newer than the
// list. The next run attaches them if it can.
func (r *run) leaveOutUnknown(ctx context.Context, all []*content) error {
	var children []client.DIDName
	for _, c := range all {
		children = append(children, c.missing...)
	}
	known, err := r.existing(ctx, children)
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
				r.differ(Difference{
					Kind: kindAttachment, Item: child.Scope + ":" + child.Name + " in " + c.did.Scope + ":" + c.did.Name, Change: Add,
				})
			}
		}
		if len(some) < len(c.missing) {
			r.alter(kindCollection, nameOf(c.did), "it lacks DIDs that are left out, so its length and size differ")
		}
		c.missing = some
		if c.open != c.wantsOpen {
			state := map[bool]string{true: "open", false: "closed"}
			r.differ(Difference{
				Kind: kindCollection, Item: c.did.Scope + ":" + c.did.Name, Change: Update, Detail: state[c.open] + " instead of " + state[c.wantsOpen],
			})
		}
	}
	return nil
}

// existing returns which of some DIDs the target has, without lost files: they are in no dataset and have no rules.
func (r *run) existing(ctx context.Context, dids []client.DIDName) (didSet, error) {
	if r.system.rucio {
		return r.attachable(ctx, r.target, dids)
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

// changeContents attaches what is missing, and opens and closes collections. Only open ones take content.
func (r *run) changeContents(ctx context.Context, all []*content) error {
	if !r.copies {
		return nil
	}
	err := r.setOpen(ctx, all, true, func(c *content) bool { return !c.open && (c.wantsOpen || len(c.missing) > 0) })
	if err != nil {
		return err
	}
	var attachments []client.Attachment
	n := 0
	attach := func() error {
		some := attachments
		attachments, n = nil, 0
		return r.attach(ctx, some)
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
	return r.setOpen(ctx, all, false, func(c *content) bool { return !c.container && c.mustClose() })
}

func (c *content) mustClose() bool { return c.open && !c.wantsOpen }

// closeContainers comes after the contents of all scopes, because a container keeps the length and size that it has when it is closed.
func (r *run) closeContainers(ctx context.Context) error {
	return targetError(r.setOpen(ctx, slices.Collect(maps.Values(r.closing.snapshot())), false, (*content).mustClose))
}

// attach attaches children. If a request is refused, each collection, and then each child, is tried alone.
func (r *run) attach(ctx context.Context, attachments []client.Attachment) error {
	change := func(some []client.Attachment) error { return r.target.AttachMany(ctx, some, true) }
	var single []client.Attachment
	err := inParts(attachments, change, func(a client.Attachment, _ error) {
		for _, child := range a.Children {
			single = append(single, client.Attachment{Scope: a.Scope, Name: a.Name, Children: []client.DIDName{child}})
		}
	})
	if err != nil {
		return err
	}
	return inParts(single, change, func(a client.Attachment, err error) {
		r.refuseNew(kindAttachment, a.Children[0].Scope+":"+a.Children[0].Name+" in "+a.Scope+":"+a.Name, err)
	})
}

// setOpen opens or closes the collections that need it, and notes that they are.
func (r *run) setOpen(ctx context.Context, all []*content, open bool, needs func(*content) bool) error {
	g, changing := errgroup.WithContext(ctx)
	g.SetLimit(r.cfg.Clients)
	for _, c := range all {
		if !needs(c) {
			continue
		}
		g.Go(func() error {
			err := r.target.SetOpen(changing, c.did, open)
			if err != nil && isRefusal(err) {
				r.refuse(kindCollection, c.did.Scope+":"+c.did.Name, err)
				return nil
			}
			c.open = open
			return err
		})
	}
	return g.Wait()
}

// detachLater removes children that the source's collection no longer holds.
func (r *run) detachLater(c *content, gone []client.DIDName) {
	for _, child := range gone {
		item := nameOf(child) + " in " + nameOf(c.did)
		r.remove(rankAttachment, removal{kind: kindAttachment, item: item, did: child, parent: c.did, do: func(ctx context.Context) error {
			err := r.target.Detach(ctx, c.did, []client.DIDName{child})
			if errors.Is(err, client.ErrConflict) {
				return nil // a monotonic collection loses a child only when that is deleted
			}
			return err
		}})
	}
}
