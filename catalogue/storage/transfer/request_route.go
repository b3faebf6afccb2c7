package transfer

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Route holds the possible sources and the destination of a copy.
type Route struct {
	job  *command.Job // the copy job, which has the name of the file
	to   origin
	from []origin // the possible sources of the copy, the nearest first

	operations Operations
	// needsSHA256 is set if only a SHA-256 can show that the copy is intact.
	needsSHA256 bool
	// Barred says why access restrictions on the source or destination RSEs forbid the copy, or is "" if they do
	// not.
	Barred string
	// Rules is the number of rules that were read to decide whether the copy may use restricted RSEs. Callers count
	// it against their work limit.
	Rules int
}

// Route returns the sources and the destination of a request. file is the file's record, and job holds its name.
func (r *Request) Route(v kv.View, file *did.DID, job *command.Job) (*Route, error) {
	element, err := rse.SharedByID(v, r.RSE)
	if err != nil {
		return nil, err
	}
	route := &Route{job: job, to: origin{element: element, replica: &did.Replica{}}, needsSHA256: file.HasOnlySHA256()}
	if i, found := file.Replica(r.RSE); found {
		route.to.replica = &file.Replicas[i]
	}
	if route.operations, err = CopyOperations(v); err != nil {
		return nil, err
	}
	if route.from, err = r.sourceReplicas(v, file, route.operations.Read); err != nil {
		return nil, err
	}
	if reached, err := kv.Reached(v, kv.Level10); err != nil || !reached {
		return route, err
	}
	return route, route.applyRestrictions(r.newPrivilege(v, file))
}

// applyRestrictions drops the sources at read-restricted RSEs that the copy has no privilege to use. If that drops
// all sources, or the copy may not write to its destination, it stores the reason in c.Barred.
func (c *Route) applyRestrictions(p *privilege) error {
	defer func() { c.Rules = p.read }()
	if may, err := p.allows(c.to.element, attributeRestrictedWrite); err != nil || !may {
		c.from, c.Barred = nil, restrictionMessage("to", c.to.element, attributeRestrictedWrite)
		return err
	}
	var open []origin
	for _, o := range c.from {
		may, err := p.allows(o.element, attributeRestrictedRead)
		if err != nil {
			return err
		}
		if may {
			open = append(open, o)
		}
	}
	if len(open) == 0 && len(c.from) > 0 {
		c.Barred = restrictionMessage("from", c.from[0].element, attributeRestrictedRead)
	}
	c.from = open
	return nil
}

// CanMake reports whether the mover can check and write a copy, and read one of its sources. If the file has no
// source, writing is enough: the mover then reports the failure.
func (m *Mover) CanMake(c *Route) bool {
	if c.Barred != "" || !m.canCheck(c) || !m.canWrite(c) {
		return false
	}
	return len(c.from) == 0 || slices.ContainsFunc(c.from, func(o origin) bool { return m.canRead(c, o) })
}

func (m *Mover) canCheck(c *Route) bool { return m.SHA256 || !c.needsSHA256 }

func (m *Mover) canWrite(c *Route) bool {
	return m.CanUse(c.to.element, c.operations.Write, c.job, c.to.replica)
}

func (m *Mover) canRead(c *Route, o origin) bool {
	return m.CanUse(o.element, c.operations.Read, c.job, o.replica)
}

// IsNear reports whether the mover has the copy's destination RSE, or one of its source RSEs, in a local folder.
func (m *Mover) IsNear(c *Route) bool {
	return m.hasFolderOf(c.to.element) || slices.ContainsFunc(c.from, func(o origin) bool { return m.hasFolderOf(o.element) })
}

// Neighbours finds the active movers that have a copy's source or destination in their own folders.
type Neighbours struct {
	movers []*Mover
	owners map[uint32][]*Mover // caches, by RSE id, the movers that have the RSE in a local folder
}

// neighbourTime is the time, in microseconds, for which a mover counts as active after it last asked for copy jobs.
// An idle mover asks every few seconds.
const neighbourTime = 2 * askedStep

// NewNeighbours collects the movers that have RSEs in local folders and are active, that is, have asked for copy
// jobs within neighbourTime.
func NewNeighbours(v kv.View, now int64) (*Neighbours, error) {
	all, err := Movers(v)
	return &Neighbours{
		movers: slices.DeleteFunc(all, func(m *Mover) bool { return len(m.Folders) == 0 || now-m.Asked > neighbourTime }),
		owners: map[uint32][]*Mover{},
	}, err
}

// CanMake reports whether a mover that has the copy's source or destination in a local folder can make the copy.
func (n *Neighbours) CanMake(c *Route) bool {
	may := func(m *Mover) bool { return m.selects(m.Expression, c.to.element) && m.CanMake(c) }
	return slices.ContainsFunc(n.ownersOf(c.to.element), may) ||
		slices.ContainsFunc(c.from, func(o origin) bool { return slices.ContainsFunc(n.ownersOf(o.element), may) })
}

func (n *Neighbours) ownersOf(element *rse.RSE) []*Mover {
	owners, known := n.owners[element.ID]
	if !known {
		for _, m := range n.movers {
			if m.hasFolderOf(element) {
				owners = append(owners, m)
			}
		}
		n.owners[element.ID] = owners
	}
	return owners
}
