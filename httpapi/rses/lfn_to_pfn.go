package rses

import (
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// lfnsToPFNs makes the PFNs of files at an RSE, by the first protocol that offers the operation.
func lfnsToPFNs(req *edge.Request) {
	operation, domain := req.DefaultQuery("operation", rse.OperationWrite), req.DefaultQuery("domain", rse.DomainWAN)
	var schemes []string
	if text := req.Query("scheme"); text != "" {
		schemes = strings.Split(text, ",")
	}
	req.ReadJSON(func(v state.View) (any, error) {
		lfns := req.QueryArray("lfn")
		if len(lfns) > req.Limits().Items {
			return nil, command.Errorf(command.CodeTooManyItems, "more than %d names (--max-items)", req.Limits().Items)
		}
		for _, lfn := range lfns {
			if !strings.Contains(lfn, ":") {
				return nil, command.Errorf(command.CodeInvalidPath, "LFN(s) in invalid format: %s", lfn)
			}
		}
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		protocol, err := firstProtocol(r, strings.ToLower(operation), domain, schemes)
		if err != nil {
			return nil, err
		}
		if err := rucio.CheckSchemes(v, schemes); err != nil {
			return nil, err
		}
		return makePFNs(v, r, protocol, lfns)
	})
}

func firstProtocol(r *rse.RSE, operation, domain string, schemes []string) (*rse.Protocol, error) {
	switch {
	case !rse.KnownOperation(operation):
		return nil, command.Errorf(command.CodeInvalidValue, "Operation %s is not supported: the operations are %s", operation,
			strings.Join(protocolOperations, ", "))
	case domain != rse.DomainLAN && domain != rse.DomainWAN:
		return nil, command.Errorf(command.CodeProtocolDomainInvalid,
			"Domain %s not supported: the domains are %s", domain, strings.Join(protocolDomains, ", "))
	}
	protocols := r.ProtocolsFor(operation, domain, schemes...)
	if len(protocols) == 0 {
		return nil, command.Errorf(command.CodeProtocolNotSupported,
			"No protocol for provided settings found : RSE '%s', %s in %s", r.Name, operation, domain)
	}
	return protocols[0], nil
}

// makePFNs returns the PFN of each file. At a non-deterministic RSE, it refuses the request if the path of a file is unknown.
func makePFNs(v state.View, r *rse.RSE, p *rse.Protocol, lfns []string) (any, error) {
	pfns := map[string]string{}
	var unknown []string
	for _, lfn := range lfns {
		scope, name, _ := strings.Cut(lfn, ":")
		path, found, err := did.FilePath(v, r, scope, name)
		switch {
		case err != nil:
			return nil, err
		case found:
			pfns[lfn] = p.PFN(path)
		// The catalogue has no path for the file here, but this RSE derives paths from file names. Return the path
		// at which a new file of this name would be stored.
		case r.PathAlgorithm() == rse.AlgorithmName && names.CheckPathName(name) == nil:
			pfns[lfn] = p.PFN(r.Path(scope, name))
		case !slices.Contains(unknown, lfn):
			unknown = append(unknown, lfn)
		}
	}
	switch {
	case len(unknown) > 0:
		return nil, command.Errorf(command.CodeReplicaNotFound, "%s has no replica of %s", r.Name, abbreviateList(unknown))
	case len(pfns) == 0:
		return nil, command.Errorf(command.CodeReplicaNotFound, "No replicas found")
	}
	return pfns, nil
}

// abbreviateList joins the first five names, and says how many more there are.
func abbreviateList(names []string) string {
	const most = 5
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return strings.Join(names[:most], ", ") + " and " + strconv.Itoa(len(names)-most) + " more"
}
