package replicas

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

const (
	// maxLinkLength allows for the longest PFN with every byte escaped, a cache's prefix and a signature.
	maxLinkLength = 4 * names.MaxPFN
	// maxLinkSteps bounds the search for scopes and names in the paths of one request. Later links match nothing.
	maxLinkSteps = 8 * rse.MaxMatchSteps
)

// linkFinder finds the replica for which a list, a metalink or a redirect gives out a URL, which we call a link.
// did.PFNFinder knows only PFNs, and cannot learn links, because apply uses it. Each request needs a new linkFinder.
type linkFinder struct {
	*linkIndex
	// owners has all RSEs, even if the finder searches only one.
	owners   *rse.PrefixIndex
	v        kv.View
	steps    int
	scopes   did.ScopeIDs
	file     did.DID
	readings []linkReading
	places   []linkPlace
}

// linkPlace is a path at an RSE to which a reading of a link may lead.
type linkPlace struct {
	reading *linkReading
	folder  *topFolder
	path    string
}

// linkedReplica is the replica that a link names.
type linkedReplica struct {
	did.FullName
	rse *rse.RSE
	// path is the replica's path at the RSE.
	path   string
	isLost bool
	fit    linkFit
}

func (r *linkedReplica) is(element *rse.RSE, scope, name string) bool {
	return r.rse.ID == element.ID && r.Scope == scope && r.Name == name
}

// newLinkFinder returns a finder for one RSE, or for all if rseName is "".
func newLinkFinder(v kv.View, rseName string) (*linkFinder, error) {
	all, err := sharedLinkIndex(v)
	if err != nil {
		return nil, err
	}

	f := &linkFinder{linkIndex: all, owners: &all.prefixes, v: v}
	if rseName == "" {
		return f, nil
	}

	element, err := rse.GetShared(v, rseName)
	if err != nil {
		return nil, err
	}
	f.linkIndex = newLinkIndex()
	f.addRSE(element, true)
	return f, nil
}

// placesOf returns the places to which a text may lead, without reading the catalogue. They are valid until the next call.
func (f *linkFinder) placesOf(text string) []linkPlace {
	f.places = f.places[:0]
	if len(text) > maxLinkLength {
		return nil
	}

	f.readings = readingsOf(text, f.readings)
	for i := range f.readings {
		reading := &f.readings[i]
		if reading.cached && f.isUnderOwnPrefix(text) { // the cache is an RSE, and the text names only its replica
			continue
		}

		for end := range min(len(reading.decoded)-1, f.longest) {
			if reading.decoded[end] != '/' {
				continue
			}
			for _, folder := range f.folders[reading.decoded[:end+1]] {
				f.places = append(f.places, linkPlace{reading, folder, reading.decoded[end+1:]})
			}
		}
	}
	return f.places
}

// isUnderOwnPrefix reports whether a text lies under the prefix of an RSE's protocol.
func (f *linkFinder) isUnderOwnPrefix(text string) bool {
	owners, _ := f.owners.Find(text)
	return len(owners) > 0
}

// isPFN reports whether the place is reached by the unchanged text, and did.PFNFinder understands that text.
func (p *linkPlace) isPFN(text string) bool {
	isUnchanged := p.reading.decoded == rse.FoldHost(text) && strings.HasPrefix(text, p.folder.prefix)
	return isUnchanged && p.folder.isSearched && !strings.ContainsAny(p.path, "?#")
}

// mayBeLink reports whether find may know a replica for a text that did.PFNFinder does not know. places are those of
// the text. It reads nothing, so that ordinary PFNs are not looked up twice.
func mayBeLink(text string, places []linkPlace) bool {
	if len(places) == 0 { // this node may not know the RSE yet
		return strings.HasPrefix(text, "https://") || hasLinkMarks(text)
	}

	for _, place := range places {
		isSamePFN := func(other linkPlace) bool {
			return other.folder.rse == place.folder.rse && other.path == place.path && other.isPFN(text)
		}
		if !slices.ContainsFunc(places, isSamePFN) {
			return true
		}
	}
	return false
}

// find returns the replica that a link names. It returns nil if the link fits none, or two equally well.
func (f *linkFinder) find(link string) (*linkedReplica, error) {
	var (
		best        linkedReplica
		isAmbiguous bool
	)
	for _, place := range f.placesOf(link) {
		replica, found, err := f.replicaAt(place)
		if err != nil {
			return nil, err
		}
		if !found {
			continue
		}

		pathName, err := account.HasPathNames(f.v, replica.Scope)
		if err != nil {
			return nil, err
		}

		replica.fit = place.reading.fitTo(replica.rse, place.folder.prefix+place.path, pathName)
		switch {
		case replica.fit == noFit:
		case replica.fit > best.fit:
			best, isAmbiguous = replica, false
		case replica.fit == best.fit && !best.is(replica.rse, replica.Scope, replica.Name):
			isAmbiguous = true
		}
	}

	if best.fit == noFit || isAmbiguous || f.steps > maxLinkSteps {
		return nil, nil
	}
	return &best, nil
}

// mayBeMisread reports whether did.PFNFinder may take a text for the PFN of another file than the one that it is a link of.
func mayBeMisread(text string) bool {
	return strings.Contains(text, "%") || strings.Contains(text, "&#")
}

// correct returns the replica that has exactly this link, if did.PFNFinder has matched another file that has neither this
// link nor this PFN. Otherwise it returns nil.
//
// did.PFNFinder tolerates wrong paths. For example, the hash in the escaped path of "day 1/log" does not fit, so it
// takes the last segment for the name. Without the correction, that link would declare the intact file "log" bad.
func (f *linkFinder) correct(text string, matched did.FullName) (*linkedReplica, error) {
	for _, place := range f.placesOf(text) { // spare ordinary PFNs with escapes a second lookup
		element := place.folder.rse
		switch {
		case !place.isPFN(text):
		case element.Deterministic && element.Path(matched.Scope, matched.Name) == place.path:
			return nil, nil
		case !element.Deterministic && !strings.Contains(text, "%25"): // only a link that is decoded twice leads astray
			return nil, nil
		}
	}

	replica, err := f.find(text)
	if replica == nil || replica.fit != exactFit || replica.FullName == matched {
		return nil, err
	}
	return replica, nil
}

// replicaAt returns the replica whose PFN is exactly that of a place.
func (f *linkFinder) replicaAt(place linkPlace) (replica linkedReplica, found bool, err error) {
	element := place.folder.rse
	if f.steps > maxLinkSteps {
		return replica, false, nil
	}
	if !element.Deterministic {
		return f.registeredAt(place)
	}

	steps, refusal := element.FilesAt(place.path, true, func(scope, name string) bool {
		f.steps += rse.LookSteps
		replica, found, err = f.loadReplica(place, did.FullName{Scope: scope, Name: name})
		return err == nil && !found
	})
	f.steps += steps
	if refusal != nil && command.CodeOf(refusal) != command.CodeInvalidPath { // that code means that the paths tell no names
		return replica, false, refusal
	}
	return replica, found, err
}

// registeredAt is replicaAt for a non-deterministic RSE.
func (f *linkFinder) registeredAt(place linkPlace) (replica linkedReplica, found bool, err error) {
	ref, found, err := did.FileAtPath(f.v, place.folder.rse.ID, "/"+strings.TrimLeft(place.path, "/"))
	if err != nil {
		return replica, false, err
	}
	if !found {
		return replica, false, nil
	}

	scope, err := kv.ScopeName(f.v, ref.Scope)
	if err != nil {
		return replica, false, err
	}
	return f.loadReplica(place, did.FullName{Scope: scope, Name: ref.Name})
}

// loadReplica returns a file's replica at the place's RSE, or false if it has none with exactly the place's PFN.
func (f *linkFinder) loadReplica(place linkPlace, file did.FullName) (replica linkedReplica, found bool, err error) {
	scope, found, err := f.scopes.Find(f.v, file.Scope)
	if found {
		found, err = did.LoadInto(f.v, kv.Ref{Scope: scope, Name: file.Name}, &f.file)
	}
	if err != nil {
		return replica, false, err
	}
	if !found {
		return replica, false, nil
	}

	element := place.folder.rse
	i, found := f.file.Replica(element.ID)
	if !found {
		return replica, false, nil
	}

	path := f.file.Replicas[i].Path
	if element.Deterministic {
		path = element.Path(file.Scope, file.Name)
	}
	isAtPlace := place.folder.protocol.PFN(path) == place.folder.prefix+place.path
	return linkedReplica{FullName: file, rse: element, path: path, isLost: f.file.Lost}, isAtPlace, nil
}
