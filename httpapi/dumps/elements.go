package dumps

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// element is an RSE with what a dump needs for each of its replicas.
type element struct {
	*rse.RSE
	algorithm string
	// pfns is nil if the RSE has no protocol.
	pfns *rse.PFNBuilder
}

// elements are RSEs by their number.
type elements map[uint32]*element

// findElements returns the RSEs of an expression, or all of them for "".
func findElements(v kv.View, expression string) (elements, error) {
	all, err := catalogue.RsesOf(v, expression)
	found := make(elements, len(all))
	for _, r := range all {
		found.add(r)
	}
	return found, err
}

// replicas returns how many replicas the RSEs have together.
func (e elements) replicas(v kv.View) (n uint64, err error) {
	for id := range e {
		counters, err := rse.GetCounters(v, id)
		if err != nil {
			return 0, err
		}
		n += counters.Total().Files
	}
	return n, nil
}

func (e elements) add(r *rse.RSE) {
	one := &element{RSE: r, algorithm: r.PathAlgorithm()}
	if writing := r.ProtocolsFor(rse.OperationWrite, rse.DomainAll); len(writing) > 0 {
		pfns := writing[0].PFNBuilder()
		one.pfns = &pfns
	} else if len(r.Protocols) > 0 {
		pfns := r.Protocols[0].PFNBuilder()
		one.pfns = &pfns
	}
	e[r.ID] = one
}

// path returns the path of a replica below the prefix of the RSE's protocols, without a leading slash.
// paths has been set to the file.
func (e *element) path(paths *rse.PathBuilder, r *did.Replica) string {
	if e.Deterministic {
		return paths.Path(e.RSE, e.algorithm)
	}
	return strings.TrimPrefix(r.Path, "/")
}
