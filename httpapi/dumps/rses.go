package dumps

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// dumpRSE is an RSE with the path algorithm and PFN builder for its replicas.
type dumpRSE struct {
	*rse.RSE
	algorithm string
	// pfns builds the URLs (PFNs) of the RSE's replicas. It is nil if the RSE has no protocol.
	pfns *rse.PFNBuilder
}

// dumpRSEs maps the internal numbers of RSEs to their settings for a dump.
type dumpRSEs map[uint32]*dumpRSE

// findDumpRSEs returns the RSEs of an expression, or all of them for "".
func findDumpRSEs(v kv.View, expression string) (dumpRSEs, error) {
	all, err := catalogue.RsesOf(v, expression)
	found := make(dumpRSEs, len(all))
	for _, r := range all {
		found[r.ID] = &dumpRSE{RSE: r, algorithm: r.PathAlgorithm(), pfns: pfnBuilderOf(r)}
	}
	return found, err
}

// pfnBuilderOf returns the builder of the PFNs that a dump shows for an RSE, or nil if the RSE has no protocol.
func pfnBuilderOf(r *rse.RSE) *rse.PFNBuilder {
	if writing := r.ProtocolsFor(rse.OperationWrite, rse.DomainAll); len(writing) > 0 {
		return new(writing[0].PFNBuilder())
	}
	if len(r.Protocols) > 0 {
		return new(r.Protocols[0].PFNBuilder())
	}
	return nil
}

// pathOf returns a replica's path below the prefix of the RSE's protocols, without a leading slash. The caller
// must first give paths the scope and name of the replica's file, with paths.SetFile.
func (e *dumpRSE) pathOf(paths *rse.PathBuilder, r *did.Replica) string {
	if e.Deterministic {
		return paths.Path(e.RSE, e.algorithm)
	}
	return strings.TrimPrefix(r.Path, "/")
}
