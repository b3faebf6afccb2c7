package storedpath

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Question is a query for the replicas that are stored at a file's PFNs. Find fills in the result.
type Question struct {
	// PFNs are the URLs of the file.
	PFNs []string
	// RSE and File name the replica that the caller already knows to be stored at the PFNs, if there is one. It is
	// left out of the result.
	RSE  uint32
	File kv.Ref
	// Found is set by Find to the replicas that are stored at the PFNs, except the one that the caller already knows.
	Found []Replica
}

// Replica is a replica that is stored at a queried PFN.
type Replica struct {
	did.FullName
	File  kv.Ref
	RSE   *rse.RSE
	State command.ReplicaState
	// PFN is the queried URL at which the replica was found.
	PFN string
}

// root is the top folder of an RSE's files, as one of its protocols names it.
type root struct {
	rse  *rse.RSE
	path string
}

// lookup is a search for the replicas that are stored at one path of one RSE.
type lookup struct {
	*Question
	root
	pfn, rest string
}

type finder struct {
	v      kv.View
	roots  map[string][]root // the top folders of all RSEs, keyed by the server in their URLs
	scopes did.ScopeIDs
	names  kv.ScopeNames
	d      did.DID
	// opaque holds the lookups whose paths do not reveal the file's name, by RSE and path.
	opaque map[*rse.RSE]map[string][]lookup
}

// Find looks up the replicas that are stored at each question's PFNs, and sets Found. If an RSE builds its paths
// from only a hash of the file name, the name cannot be derived from a path, and Find scans all DIDs once.
func Find(v kv.View, questions []Question) error {
	if len(questions) == 0 {
		return nil
	}
	roots, err := loadRoots(v)
	if err != nil {
		return err
	}
	f := finder{v: v, roots: roots, names: kv.ScopeNames{}, opaque: map[*rse.RSE]map[string][]lookup{}}
	for i := range questions {
		if err := f.answerQuestion(&questions[i]); err != nil {
			return err
		}
	}
	return f.scanOpaque()
}

// PFNs returns the PFN of a path for each protocol of an RSE.
func PFNs(element *rse.RSE, path string) []string {
	all := make([]string, len(element.Protocols))
	for i := range element.Protocols {
		all[i] = element.Protocols[i].PFN(path)
	}
	return all
}

// Questions returns, for each PFN, a query for the replicas that are stored there. The parameter name is the name
// of an RSE, or "". If a PFN belongs to that RSE, its query also covers the same path under all the RSE's
// protocols.
func Questions(v kv.View, name string, pfns []string) ([]Question, error) {
	element := &rse.RSE{}
	if name != "" {
		var err error
		if element, err = rse.GetShared(v, name); err != nil {
			return nil, err
		}
	}
	all := make([]Question, len(pfns))
	for i, pfn := range pfns {
		if len(pfn) > 2*names.MaxPFN {
			return nil, command.Errorf(command.CodeInvalidPath, "PFN '%.256s' is longer than %d characters", pfn, 2*names.MaxPFN)
		}
		all[i].PFNs = []string{pfn}
		for j := range element.Protocols {
			if path, found := strings.CutPrefix(rse.FoldHost(pfn), rse.FoldHost(element.Protocols[j].PFN(""))); found {
				all[i].PFNs = append(all[i].PFNs, PFNs(element, path)...)
				break
			}
		}
	}
	return all, nil
}

// Folders returns the local folders of all RSEs (the prefixes of their file:// protocols) in ascending order.
func Folders(v kv.View) ([]string, error) {
	roots, err := loadRoots(v)
	folders := []string{}
	for _, r := range roots[""] {
		folders = append(folders, r.path)
	}
	slices.Sort(folders)
	return slices.Compact(folders), err
}

// loadRoots returns the top folders of all RSEs by their server. The result is shared, and must not be modified.
func loadRoots(v kv.View) (map[string][]root, error) {
	return kv.Cached(kv.CacheOf(v), kv.CacheStorageRoots, struct{}{}, func() (map[string][]root, error) { return indexRoots(v) })
}

func indexRoots(v kv.View) (map[string][]root, error) {
	elements, err := kv.Collect(rse.AllShared(v))
	if err != nil {
		return nil, err
	}

	roots := map[string][]root{}
	for _, r := range elements {
		for i := range r.Protocols {
			p := locationOf(r.Protocols[i].PFN(""))
			roots[p.server] = append(roots[p.server], root{r, p.path})
		}
	}
	return roots, nil
}

func (f *finder) answerQuestion(q *Question) error {
	var asked []root // the RSEs and relative paths that were already looked up
	for _, pfn := range q.PFNs {
		p := locationOf(pfn)
		for _, r := range f.roots[p.server] {
			rest, inside := cutFolder(p.path, r.path)
			if !inside || slices.Contains(asked, root{r.rse, rest}) {
				continue
			}
			asked = append(asked, root{r.rse, rest})
			if err := f.lookUpPath(lookup{q, r, pfn, rest}); err != nil {
				return err
			}
		}
	}
	return nil
}

func (f *finder) lookUpPath(l lookup) (err error) {
	own := l.rse.ID == l.RSE
	switch {
	case !l.rse.Deterministic:
		return f.lookAtPath(l, own)
	case own && !l.rse.SharesPaths():
		return nil
	}
	var asked []did.FullName
	l.rse.Candidates(l.rest, func(scope, name string) {
		one := did.FullName{Scope: scope, Name: strings.TrimLeft(name, "/")}
		switch {
		case err != nil || slices.Contains(asked, one):
		case name != "":
			err = f.lookInScopes(l, one)
		case !own:
			// The path contains only a hash of the file name, so only a scan of all DIDs can find the file. Queue the
			// path for that scan. If the caller has already named the file at this path, no scan is needed, because no
			// other name has the same hash.
			if f.opaque[l.rse] == nil {
				f.opaque[l.rse] = map[string][]lookup{}
			}
			f.opaque[l.rse][l.rest] = append(f.opaque[l.rse][l.rest], l)
		}
		asked = append(asked, one)
	})
	return err
}

func (f *finder) lookAtPath(l lookup, own bool) error {
	var known kv.Ref
	if own {
		known = l.File
	}
	other, found, err := did.OtherAtPath(f.v, l.rse, known, l.rest)
	if err != nil || !found {
		return err
	}
	return f.addIfAtPath(l, other)
}

// lookInScopes looks for a name in its scope, or in all scopes if the path does not reveal the scope.
func (f *finder) lookInScopes(l lookup, name did.FullName) error {
	parts := strings.Split(name.Name, "/")
	if name.Scope != "" {
		id, found, err := f.scopes.Find(f.v, name.Scope)
		if err != nil || !found {
			return err
		}
		return f.findSpellings(l, kv.Ref{Scope: id}, parts)
	}
	for scope, err := range account.AllScopes(f.v) {
		if err == nil {
			err = f.findSpellings(l, kv.Ref{Scope: scope.ID}, parts)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// findSpellings finds the files whose names differ only in repeated slashes, and so lead to the same stored path.
// Such a name is the prefix in the parameter begun, followed by the path components in parts, with any number of
// slashes before, between and after them. It follows only prefixes with which some DID's name begins.
func (f *finder) findSpellings(l lookup, begun kv.Ref, parts []string) error {
	for {
		var err error
		switch next := begun; {
		case len(parts) == 0:
			err = f.addIfAtPath(l, begun)
		case begun.Name == "" || strings.HasSuffix(begun.Name, "/"):
			next.Name += parts[0]
			err = f.findSpellings(l, next, parts[1:])
		}
		if err != nil {
			return err
		}
		begun.Name += "/"
		if more, err := kv.HasPrefix(f.v, did.Key(begun)); err != nil || !more {
			return err
		}
	}
}

// addIfAtPath adds a file's replica at the lookup's RSE to the results, if it is stored at the path being looked
// up.
func (f *finder) addIfAtPath(l lookup, file kv.Ref) error {
	if l.rse.ID == l.RSE && file == l.File {
		return nil
	}
	found, err := did.LoadInto(f.v, file, &f.d)
	if err != nil || !found {
		return err
	}
	i, found := f.d.Replica(l.rse.ID)
	if !found || slices.ContainsFunc(l.Found, func(r Replica) bool { return r.RSE == l.rse && r.File == file }) {
		return nil
	}
	name, err := did.NameOf(f.v, f.names, file)
	if err == nil && (!l.rse.Deterministic || cleanPath(l.rse.Path(name.Scope, name.Name)) == l.rest) {
		l.Found = append(l.Found, Replica{name, file, l.rse, f.d.Replicas[i].State, l.pfn})
	}
	return err
}

// scanOpaque finds the files at the queued paths that do not reveal a file name, such as hashed paths. It scans all
// DIDs, and computes their paths at the RSEs concerned.
func (f *finder) scanOpaque() error {
	if len(f.opaque) == 0 {
		return nil
	}
	var d did.DID
	table := []byte{kv.TableDID}
	return f.v.Scan(table, kv.PrefixEnd(table), func(key, value []byte) (bool, error) {
		file, err := kv.ParseRef(key[1:])
		if err == nil {
			err = did.ParseRecordInto(&d, value)
		}
		for element, paths := range f.opaque {
			if _, there := d.Replica(element.ID); there && err == nil {
				err = f.addOpaque(element, paths, file)
			}
		}
		return true, err
	})
}

func (f *finder) addOpaque(element *rse.RSE, paths map[string][]lookup, file kv.Ref) error {
	name, err := did.NameOf(f.v, f.names, file)
	if err != nil {
		return err
	}
	for _, l := range paths[cleanPath(element.Path(name.Scope, name.Name))] {
		if err := f.addIfAtPath(l, file); err != nil {
			return err
		}
	}
	return nil
}
