package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/pfnquery"
	"github.com/dapple-catalogue/dapple/catalogue/signedurl"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
)

// rememberedFiles is the size of a dry run's caches. An input line is checked for conflicts with at most this many
// earlier files.
const rememberedFiles = 200_000

// rehearsal replaces the writes of an import in a dry run. It repeats the server's checks, using the
// server's own code where that needs no catalogue. It is not safe for concurrent use.
type rehearsal struct {
	run   *importRun
	visit func(File)
	// schemas holds the cluster's rules for valid DID names, or all known sets of rules if the dry run has no
	// cluster.
	schemas []*names.Schema
	// earlier caches the files and datasets that the import would have added or found. paths caches
	// the file that owns each path, by RSE and path.
	earlier *lru.Cache[client.DIDName, knownDID]
	paths   *lru.Cache[[2]string, client.DIDName]
	// added holds the scopes and RSEs that the import would have created. denied caches the result of each
	// permission check: the error, or nil if the action is allowed.
	added  map[string]bool
	denied map[string]error
}

func newRehearsal(run *importRun, visit func(File)) (*rehearsal, error) {
	earlier, err := lru.New[client.DIDName, knownDID](rememberedFiles)
	if err != nil {
		return nil, err
	}
	paths, err := lru.New[[2]string, client.DIDName](rememberedFiles)
	return &rehearsal{run: run, visit: visit, earlier: earlier, paths: paths, added: map[string]bool{}, denied: map[string]error{}}, err
}

func (h *rehearsal) readSchemas() (err error) {
	var settings *clusterMirror
	if h.run.destinations != nil {
		settings = h.run.destinations.settings
	}
	h.schemas, err = mirrorSchemas(settings)
	return err
}

// checkAnySchema returns nil if check accepts any of the name schemas, and otherwise the error for
// the first schema.
func (h *rehearsal) checkAnySchema(check func(*names.Schema) error) (first error) {
	for _, schema := range h.schemas {
		err := check(schema)
		if err == nil {
			return nil
		}
		first = cmp.Or(first, err)
	}
	return itemError{first}
}

// checkPermission returns an error if the importing account lacks the permission for an action on objects, such as
// scopes or RSEs. It skips the check if the import has yet to create one of the objects, or if the node refuses the
// permission query.
func (h *rehearsal) checkPermission(ctx context.Context, action string, objects ...string) error {
	if h.run.destinations == nil || slices.ContainsFunc(objects, func(o string) bool { return h.added[o] }) {
		return nil
	}
	question := strings.Join(append([]string{action}, objects...), " ")
	if err, asked := h.denied[question]; asked {
		return err
	}
	answer, err := h.run.nextClient().May(ctx, h.run.cfg.Account, action, objects...)
	if err != nil && !isItemRefused(err) {
		return fmt.Errorf("ask for the permission %s: %w", question, err)
	}
	if h.denied[question] = nil; err == nil && !answer.Allowed {
		h.denied[question] = itemError{fmt.Errorf("account %s lacks the permission %s: %s", h.run.cfg.Account, question, answer.Because)}
	}
	return h.denied[question]
}

func (h *rehearsal) addScope(ctx context.Context, scope string) error {
	err := cmp.Or(asItemError(h.schemas[0].CheckScope(scope)), h.checkPermission(ctx, "add_scope", h.run.cfg.Account))
	h.added[scope] = err == nil
	return err
}

func (h *rehearsal) addRSE(ctx context.Context, rse string) error {
	err := cmp.Or(asItemError(h.schemas[0].CheckRSE(rse)), h.checkPermission(ctx, "add_rse"))
	h.added[rse] = err == nil
	return err
}

// handleCheckResult takes the error from checking an item, and returns true if it is nil. If the error is a refusal,
// it reports the item as refused. It returns any other error, which ends the run.
func (h *rehearsal) handleCheckResult(i *item, where string, err error) (bool, error) {
	if isItemRefused(err) {
		h.run.refuseItem(i, where, err)
		return false, nil
	}
	return err == nil, err
}

// checkWindow checks that the server would accept a group of items: their replicas, dataset attachments and
// metadata. A dry run calls it instead of importing the group. It writes nothing.
func (h *rehearsal) checkWindow(ctx context.Context, items []*item, accepted map[*item]bool) error {
	for some := range slices.Chunk(items, h.run.cfg.Batch) {
		if err := h.checkRegistration(ctx, some, accepted); err != nil {
			return err
		}
	}
	pairs, _ := listMemberships(items, accepted)
	for len(pairs) > 0 {
		end := slices.IndexFunc(pairs, func(p membership) bool { return p.dataset != pairs[0].dataset })
		if end < 0 {
			end = len(pairs)
		}
		end = min(end, h.run.cfg.Batch)
		if err := h.checkAttachments(ctx, pairs[:end]); err != nil {
			return err
		}
		pairs = pairs[end:]
	}
	for _, d := range h.run.mergeMetadata(items, accepted) {
		ok, err := h.handleCheckResult(d.item, metadataLabel, h.checkPermission(ctx, "set_metadata", d.item.file.Scope))
		if err != nil {
			return err
		}
		if ok {
			h.run.tally.described.Add(1)
		}
	}
	for _, i := range items {
		if accepted[i] {
			h.run.tally.countFile(i)
			h.visit(previewOf(i))
		}
	}
	return nil
}

// lookUpItems adds the catalogue's entries for the items' files, datasets and paths to the caches.
func (h *rehearsal) lookUpItems(ctx context.Context, items []*item) error {
	var dids []client.DIDName
	pfns := map[string][]string{}
	for _, i := range items {
		for _, d := range append([]client.DIDName{i.didName()}, i.datasets...) {
			if !h.added[d.Scope] && !h.earlier.Contains(d) && (d == i.didName() || !slices.Contains(dids[max(0, len(dids)-8):], d)) {
				dids = append(dids, d)
			}
		}
		for _, one := range i.replicas {
			if _, ok := storedPath(&one); ok {
				pfns[one.rse] = append(pfns[one.rse], one.pfn)
			}
		}
	}
	known, err := h.run.lookUpDIDs(ctx, dids)
	err = cmp.Or(err, h.run.lookUpSHA256(ctx, items, known))
	for name, d := range known {
		h.earlier.Add(name, d)
	}
	for rse, some := range pfns {
		err = errors.Join(err, h.lookUpPaths(ctx, rse, some))
	}
	return errors.Join(err, h.lookUpMovedFiles(ctx, items))
}

func (h *rehearsal) lookUpPaths(ctx context.Context, rse string, pfns []string) error {
	for owners, err := range h.run.nextClient().DIDsOfPFNsAt(ctx, rse, pfns) {
		// If the server refuses the lookup, assume that none of the paths belongs to a registered file.
		if isItemRefused(err) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("look paths up at %s: %w", rse, err)
		}
		for pfn, owner := range owners {
			if path, ok := storedPath(&replica{pfn: pfn, at: h.run.destinations.rseDetails[rse]}); ok {
				h.paths.Add([2]string{rse, path}, owner)
			}
		}
	}
	return nil
}

// storedPath returns the path that a non-deterministic RSE would store for a replica.
func storedPath(one *replica) (string, bool) {
	if one.at == nil || one.at.Deterministic || one.pfn == "" {
		return "", false
	}
	return one.at.PathOfPFN(strings.ReplaceAll(one.pfn, "?", "%3F"), true)
}

// checkRegistration checks that the server would accept the replicas of the items.
func (h *rehearsal) checkRegistration(ctx context.Context, items []*item, accepted map[*item]bool) error {
	if err := h.lookUpItems(ctx, items); err != nil {
		return err
	}
	kept := map[string][]client.DIDName{}
	for _, i := range items {
		for n := range i.replicas {
			one := &i.replicas[n]
			err := cmp.Or(h.checkReplica(ctx, i, one), h.checkPermission(ctx, "add_replicas", one.rse, i.file.Scope), h.checkFile(ctx, i))
			if ok, err := h.handleCheckResult(i, "at "+one.rse, err); err != nil {
				return err
			} else if !ok {
				continue
			}

			isKept := h.keepsOtherPath(i, one)
			if isKept {
				kept[one.rse] = append(kept[one.rse], i.didName())
			}
			if isKept && !h.run.cfg.Lenient {
				h.run.refuseItem(i, "at "+one.rse, errOtherPFN)
				continue
			}

			accepted[i] = true
			h.run.tally.replicas.Add(1)
			d, _ := h.earlier.Get(i.didName())
			d.register(&i.file)
			if path, ok := storedPath(one); ok && !isKept {
				h.paths.Add([2]string{one.rse, path}, i.didName())
				d.addRSEs(one.rse)
			}
			h.earlier.Add(i.didName(), d)
		}
	}
	h.reportKept(ctx, kept)
	return nil
}

func (h *rehearsal) checkFile(ctx context.Context, i *item) error {
	f := &i.file
	if err := names.CheckChecksums(&command.NewFile{Scope: f.Scope, Name: f.Name, Adler32: f.Adler32, Md5: f.MD5}); err != nil {
		return itemError{err}
	}
	if text, given := f.Meta["created_at"].(string); given {
		if at, _ := time.Parse(apiTimeLayout, text); at.UnixMicro() <= 0 || at.After(time.Now()) {
			return itemError{fmt.Errorf("created_at must be after 1970 and not in the future: %s", text)}
		}
	}
	if known, found := h.earlier.Get(i.didName()); found {
		return asItemError(known.checkAgrees(f))
	}
	return cmp.Or(h.checkName(i, command.TypeFile, i.didName()), h.checkPermission(ctx, "add_dids", f.Scope))
}

// checkName checks the name of a new DID.
func (h *rehearsal) checkName(i *item, t command.DIDType, d client.DIDName) error {
	pathNames := h.run.cfg.PathNames || slices.Contains(i.pathScopes, d.Scope)
	if h.run.destinations != nil {
		pathNames = h.run.destinations.scopes[d.Scope].PathNames
	} else if err := h.checkAnySchema(func(s *names.Schema) error { return s.CheckScope(d.Scope) }); err != nil {
		return err
	}
	if pathNames {
		return asItemError(names.CheckPathName(d.Name))
	}
	check := func(s *names.Schema) error { return cmp.Or(s.CheckDID(t, d.Name), s.CheckSegments("name", d.Name)) }
	err := h.checkAnySchema(check)
	if err == nil && check(h.schemas[0]) != nil {
		h.run.addWarning(i, "the default name schema refuses names; whether the cluster does is not known", d.Name)
	}
	return err
}

func (h *rehearsal) checkReplica(ctx context.Context, i *item, one *replica) error {
	at := one.at
	switch {
	case at == nil:
		return h.checkAnySchema(func(s *names.Schema) error { return s.CheckRSE(one.rse) })
	case !at.AvailableWrite:
		return itemError{fmt.Errorf("%s is closed for writing", at.Name)}
	case at.Volatile:
		return itemError{fmt.Errorf("%s is volatile, and takes no replicas", at.Name)}
	case losesQuery(i, one):
		return itemError{errors.New("the PFN has a query that is not only a signature, and a replica cannot store it")}
	case at.Deterministic && one.pfn != "" && !at.AcceptsPFN(i.file.Scope, i.file.Name, one.pfn) &&
		!at.AcceptsPFN(i.file.Scope, i.file.Name, signedurl.Strip(one.pfn)):
		return itemError{fmt.Errorf("the PFN %s does not match the expected PFNs of %s", one.pfn, at.Name)}
	case at.Deterministic:
		return asItemError(at.CheckTemplatePath(i.file.Scope, i.file.Name))
	case one.pfn == "":
		return itemError{fmt.Errorf("%s is not deterministic, so the replica needs a path or a PFN: %s", at.Name, adviceLocation)}
	}
	path, ok := storedPath(one)
	if !ok {
		return itemError{fmt.Errorf("the PFN %s belongs to no protocol of %s", one.pfn, at.Name)}
	}
	if owner, taken := h.paths.Get([2]string{one.rse, path}); taken && owner != i.didName() && !h.keepsOtherPath(i, one) {
		elsewhere, err := h.isAtOtherPath(ctx, i, one, owner)
		if err != nil {
			return err
		}
		if !elsewhere {
			return itemError{fmt.Errorf("the path %s belongs to another file, %s:%s", path, owner.Scope, owner.Name)}
		}
	}
	return asItemError(h.schemas[0].CheckPath(path))
}

// losesQuery reports whether the server would refuse a replica for the query of its PFN.
func losesQuery(i *item, one *replica) bool {
	if one.at.Deterministic {
		return pfnquery.IsLostWithSignature(one.pfn, i.file.Name)
	}
	return pfnquery.IsLost(one.pfn, i.file.Name, i.pathNames)
}

// isAtOtherPath reports whether the file that a lookup has found at a replica's PFN is another stored file. The lookup
// decodes escapes, but in scopes whose names are paths, a%20b and "a b" are two files.
func (h *rehearsal) isAtOtherPath(ctx context.Context, i *item, one *replica, owner client.DIDName) (bool, error) {
	if !i.pathNames || !h.run.destinations.scopes[owner.Scope].PathNames {
		return false, nil
	}
	known := map[client.DIDName]knownDID{}
	if err := h.run.lookUpReplicas(ctx, []client.DIDName{owner}, known, "http", "https", "dav", "davs"); err != nil {
		return false, err
	}
	own, _ := one.at.WholePathOfPFN(one.pfn)
	return slices.ContainsFunc(known[owner].pfns, func(pfn string) bool {
		other, _ := one.at.WholePathOfPFN(pfn)
		return !samePath(own, other) && names.PlainPath(own) == names.PlainPath(other)
	}), nil
}

// checkAttachments checks that the server would attach the files to their dataset. All pairs have
// the same dataset.
func (h *rehearsal) checkAttachments(ctx context.Context, pairs []membership) error {
	dataset := pairs[0].dataset
	known, found := h.earlier.Get(dataset)
	err := h.checkPermission(ctx, "attach_dids_to_dids", dataset.Scope)
	switch {
	case !found:
		if err = cmp.Or(h.checkName(pairs[0].item, command.TypeDataset, dataset), h.checkPermission(ctx, "add_did", dataset.Scope), err); err == nil {
			h.earlier.Add(dataset, knownDID{Type: "DATASET", Open: true})
			h.run.tally.datasets.Add(1)
		}
	case known.Type != "DATASET":
		err = itemError{fmt.Errorf("it is a %s, not a dataset", known.Type)}
	case !known.Open && err == nil:
		return h.run.refuseUnattached(ctx, pairs, errors.New("the dataset is closed: "+adviceClosed))
	}
	if err == nil {
		h.run.tally.attached.Add(int64(len(pairs)))
	}
	for _, p := range pairs {
		if _, err := h.handleCheckResult(p.item, p.describeTarget(), err); err != nil {
			return err
		}
	}
	return nil
}
