package transfer

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Obstacles explains why a queued transfer is not being carried out by any mover (a process that copies files).
type Obstacles struct {
	now int64
	// known is set if the catalogue has recorded the abilities of all active movers. Only then does the lack of a
	// suitable recorded mover prove that no mover can make a copy.
	known        bool
	all, working []*Mover
}

// NewObstacles reads the catalogue's records of movers and their abilities, from which it can explain why no mover
// makes a waiting copy.
func NewObstacles(v kv.View) (*Obstacles, error) {
	o := &Obstacles{}
	remembered, err := kv.Reached(v, kv.Level9)
	if err != nil || !remembered {
		return o, err
	}
	if _, o.now, err = kv.Clock(v); err != nil {
		return nil, err
	}
	o.all, err = Movers(v)
	o.known = len(o.all) < maxMovers
	for _, m := range o.all {
		if o.now-m.Asked < activeWindow {
			o.working = append(o.working, m)
		}
	}
	return o, err
}

// Of returns why none of the movers that have recently asked for jobs can make the copy c, or "" if one can.
func (o *Obstacles) Of(c *Route) string {
	if c.Barred != "" {
		return c.Barred
	}
	can := func(m *Mover) bool { return m.selects(m.Expression, c.to.element) && m.CanMake(c) }
	if !o.known || len(c.from) == 0 || slices.ContainsFunc(o.working, can) {
		return ""
	}
	from, to := c.from[0].element.Name, c.to.element.Name
	able := slices.DeleteFunc(slices.Clone(o.all), func(m *Mover) bool { return !can(m) })
	switch {
	case len(o.all) == 0:
		return "no mover has asked for work yet: start one with `dapple mover`"
	case len(o.working) == 0:
		return "no mover has asked for work since " + lastAsked(o.all)
	case len(able) > 0:
		return fmt.Sprintf("no mover that can copy from %s to %s has asked for work since %s", from, to, lastAsked(able))
	}
	return o.explainMissingAbility(c)
}

// lastAsked formats the latest time at which any of the movers asked for copies.
func lastAsked(movers []*Mover) string {
	last := slices.MaxFunc(movers, func(a, b *Mover) int { return cmp.Compare(a.Asked, b.Asked) })
	return time.UnixMicro(last.Asked).UTC().Format("2006-01-02 15:04 UTC")
}

// explainMissingAbility returns a message that says why no active mover can do the transfer c: none serves the
// destination RSE, none can check the file, none can write to the RSE, or none of those can read the source.
func (o *Obstacles) explainMissingAbility(c *Route) string {
	to, from := c.to.element, c.from[0].element
	there := slices.DeleteFunc(slices.Clone(o.working), func(m *Mover) bool { return !m.selects(m.Expression, to) })
	if len(there) == 0 {
		return fmt.Sprintf("no mover can copy to %s: none has it in its --rses", to.Name)
	}
	if there = slices.DeleteFunc(there, func(m *Mover) bool { return !m.canCheck(c) }); len(there) == 0 {
		return fmt.Sprintf("no mover can copy to %s: the file has only a SHA-256, which needs a mover of 0.6.0 or later", to.Name)
	}
	writing := slices.DeleteFunc(slices.Clone(there), func(m *Mover) bool { return !m.canWrite(c) })
	if len(writing) == 0 {
		return fmt.Sprintf("no mover can copy from %s to %s: none %s", from.Name, to.Name, describeNeeds(there, to, c.operations.Write))
	}
	return fmt.Sprintf("no mover can copy from %s to %s: none that can write there %s", from.Name, to.Name, describeNeeds(writing, from, c.operations.Read))
}

// describeNeeds returns the part of a message that says what the movers would need for an operation at an RSE.
func describeNeeds(movers []*Mover, element *rse.RSE, operation string) string {
	protocols := protocolsFor(element, operation)
	if len(protocols) == 0 {
		return "finds a protocol for it"
	}
	var needs []string
	for _, p := range protocols {
		need := "speaks " + p.Scheme
		switch {
		case p.Scheme == "file":
			need = fmt.Sprintf("has the folder %s of %s", path.Clean("/"+p.Prefix), element.Name)
		case slices.ContainsFunc(movers, func(m *Mover) bool { return slices.Contains(m.Schemes, p.Scheme) }):
			need = "may use " + p.Host()
		}
		if !slices.Contains(needs, need) {
			needs = append(needs, need)
		}
	}
	return strings.Join(needs, " or ")
}
