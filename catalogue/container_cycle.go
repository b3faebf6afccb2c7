package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// checkCycles refuses new attachments between containers if they form a cycle. It first searches upwards from
// the parents of the new attachments. If that exceeds the work limit, it searches downwards from their
// children. A container with few descendants can therefore always be attached.
func (c *didChanges) checkCycles() error {
	edges, up, down := c.newContainerEdges()
	if len(edges) == 0 {
		return nil
	}
	work := c.work
	// Give the cycle search enough extra budget to scan the parent and the child of each new attachment once, so
	// that the number of attachments alone cannot exhaust it.
	work.Left += 2 * did.ScanWork * len(c.written)
	above := did.NewCycleSearch(c.storedParents, up, work)
	below := did.NewCycleSearch(c.storedChildren, down, work)
	defer func() { kv.CountObjects(c.v, above.Visited+below.Visited) }()
	told := true
	for _, e := range edges {
		cycle, known, err := above.From(e.parent)
		if err != nil || cycle != nil {
			return c.refuseCycle(edges, cycle, err)
		}
		if told = known; !told {
			break
		}
	}
	for i := 0; i < len(edges) && !told; i++ {
		cycle, known, err := below.From(edges[i].child)
		if err != nil || cycle != nil {
			return c.refuseCycle(edges, cycle, err)
		}
		if !known {
			return c.refuseTooDeep(edges[i])
		}
	}
	return nil
}

// newContainerEdges returns the new attachments that can be part of a cycle. up and down are the adjacency lists of
// all new attachments between containers, from child to parents and from parent to children.
func (c *didChanges) newContainerEdges() (edges []edge, up, down map[kv.Ref][]kv.Ref) {
	up, down = map[kv.Ref][]kv.Ref{}, map[kv.Ref][]kv.Ref{}
	for _, e := range c.written {
		if c.edges[e] && c.dids[e.child].did.Type == command.TypeContainer {
			up[e.child] = append(up[e.child], e.parent)
			down[e.parent] = append(down[e.parent], e.child)
		}
	}
	for _, e := range c.written {
		if c.edges[e] && c.dids[e.child].did.Type == command.TypeContainer && (!c.dids[e.child].empty || len(down[e.child]) > 0) {
			edges = append(edges, e)
		}
	}
	return edges, up, down
}

func (c *didChanges) storedParents(ref kv.Ref, visit func(kv.Ref) (bool, error)) error {
	if d, known := c.dids[ref]; known {
		return did.ScanParentRefs(c.v, ref, d.did, visit)
	}
	d, err := did.MustLoad(c.v, ref)
	if err != nil {
		return err
	}
	return did.ScanParentRefs(c.v, ref, d, visit)
}

// storedChildren visits the stored children of a collection for the cycle search. It stops at the first file, because a
// collection with files is a dataset, and a dataset cannot be part of a cycle.
func (c *didChanges) storedChildren(ref kv.Ref, visit func(kv.Ref) (bool, error)) error {
	return did.ScanChildRefs(c.v, ref, func(child kv.Ref, t command.DIDType) (bool, error) {
		if t == command.TypeFile {
			return false, nil
		}
		return visit(child)
	})
}

// refuseCycle returns an error that names the first of the new parent-child attachments (edges) that is part of a
// cycle of containers.
func (c *didChanges) refuseCycle(edges []edge, cycle map[kv.Ref]bool, err error) error {
	for _, e := range edges {
		if err != nil || !cycle[e.parent] || !cycle[e.child] {
			continue
		}
		parent, child, err := c.namesOf(e)
		if err != nil {
			return err
		}
		return command.Errorf(command.CodeUnsupportedOperation, "Circular attachment detected. %s is already a parent of %s", child, parent)
	}
	return err
}

func (c *didChanges) namesOf(e edge) (parent, child did.FullName, err error) {
	if parent, err = did.NameOf(c.v, c.names, e.parent); err == nil {
		child, err = did.NameOf(c.v, c.names, e.child)
	}
	return parent, child, err
}

func (c *didChanges) refuseTooDeep(e edge) error {
	parent, child, err := c.namesOf(e)
	if err != nil {
		return err
	}
	return command.Errorf(command.CodeTooManyItems, "%s cannot be attached to %s: about %d collections or more are above the one and below the other; "+
		"attach fewer at once, or to containers that are less deep", child, parent, did.MaxExtraWork/did.ScanWork)
}
