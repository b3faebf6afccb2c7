package rse

import (
	"slices"
	"strings"
)

// PrefixIndex finds the RSEs that a PFN may belong to, without examining the other RSEs on its host. It is a tree
// whose first level has the hosts of the protocols, and whose further levels have the folders of their prefixes.
// The zero value is an empty index.
type PrefixIndex struct {
	root prefixNode
	rses []*RSE
}

type prefixNode struct {
	children map[string]*prefixNode
	// protocols are those whose prefix ends at this node.
	protocols []indexedProtocol
}

type indexedProtocol struct {
	*Protocol
	rse int // position in PrefixIndex.rses
}

// Add adds an RSE with all its protocols.
func (x *PrefixIndex) Add(r *RSE) {
	for i := range r.Protocols {
		p := indexedProtocol{&r.Protocols[i], len(x.rses)}
		x.root.child(lowerASCII(p.Host())).add(p)
		if lowerASCII(p.Host()) == defaultHostname { // a PFN may omit this host
			x.root.child("").add(p)
		}
	}
	x.rses = append(x.rses, r)
}

func (n *prefixNode) add(p indexedProtocol) {
	for folder := range strings.FieldsFuncSeq(p.Prefix, isSlash) {
		n = n.child(folder)
	}
	n.protocols = append(n.protocols, p)
}

// child returns the child of a name, which it adds if necessary.
func (n *prefixNode) child(name string) *prefixNode {
	if n.children == nil {
		n.children = map[string]*prefixNode{}
	}
	if n.children[name] == nil {
		n.children[name] = &prefixNode{}
	}
	return n.children[name]
}

func isSlash(r rune) bool { return r == '/' }

// Find returns the RSEs at which WholePathOfPFN finds a path, in the order in which they were added. They include
// all RSEs at which PathOfPFN finds one. valid is false if the text is no PFN.
func (x *PrefixIndex) Find(pfn string) (rses []*RSE, valid bool) {
	parsed, err := parsePFN(pfn, "")
	if err != nil {
		return nil, false
	}
	var found []int
	node := x.root.children[lowerASCII(parsed.Host)]
	for folder := range strings.FieldsFuncSeq(parsed.Path, isSlash) {
		if node == nil {
			break
		}
		for _, p := range node.protocols {
			if _, fits := p.pathOf(&parsed, false); fits {
				found = append(found, p.rse)
			}
		}
		node = node.children[folder]
	}
	slices.Sort(found)
	for _, i := range slices.Compact(found) {
		rses = append(rses, x.rses[i])
	}
	return rses, true
}
