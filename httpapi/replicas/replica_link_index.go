package replicas

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// linkIndex has the texts with which the links of RSEs begin. Requests share the index of all RSEs through
// kv.ReferenceCache, so it must not change once it is built.
type linkIndex struct {
	// folders has the top folder of each protocol, under each text with which its links can begin. Hosts are in lower case.
	folders map[string][]*topFolder
	// longest is the length of the longest key in folders.
	longest int
	// prefixes finds the RSEs under whose own prefix a text lies. It includes the staging areas.
	prefixes rse.PrefixIndex
}

// topFolder is the folder below which one protocol reaches the files of an RSE.
type topFolder struct {
	rse      *rse.RSE
	protocol *rse.Protocol
	// prefix is the text with which the protocol's PFNs begin.
	prefix string
	// isSearched is false if did.PFNFinder skips the RSE, or does not understand the prefix's unusual web service.
	isSearched bool
}

func newLinkIndex() *linkIndex { return &linkIndex{folders: map[string][]*topFolder{}} }

// sharedLinkIndex returns the index of all RSEs.
func sharedLinkIndex(v kv.View) (*linkIndex, error) {
	return kv.Cached(kv.CacheOf(v), kv.CacheLinkIndex, struct{}{}, func() (*linkIndex, error) { return indexAllRSEs(v) })
}

func indexAllRSEs(v kv.View) (*linkIndex, error) {
	elements, err := kv.Collect(rse.AllShared(v))
	if err != nil {
		return nil, err
	}

	index := newLinkIndex()
	for _, element := range elements {
		index.addRSE(element, !element.Staging)
	}
	return index, nil
}

func (x *linkIndex) addRSE(element *rse.RSE, isSearched bool) {
	x.prefixes.Add(element)

	for i := range element.Protocols {
		p := &element.Protocols[i]
		folder := &topFolder{rse: element, protocol: p, prefix: p.PFN(""), isSearched: isSearched}
		if isSearched && p.ExtendedAttributes != "" {
			path, _ := element.PathOfPFN(folder.prefix+"file", true)
			folder.isSearched = path == "/file"
		}

		prefix := rse.FoldHost(folder.prefix)
		redirect := browserURL(prefix)
		for _, start := range slices.Compact([]string{prefix, redirect, withoutHTTPSPort(redirect)}) {
			x.folders[start] = append(x.folders[start], folder)
			x.longest = max(x.longest, len(start))
		}
	}
}
