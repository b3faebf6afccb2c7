package rse

import (
	"cmp"
	"encoding/json"
	"slices"
)

// The operations that a protocol may offer.
const (
	OperationRead                = "read"
	OperationWrite               = "write"
	OperationDelete              = "delete"
	OperationThirdPartyCopyRead  = "third_party_copy_read"
	OperationThirdPartyCopyWrite = "third_party_copy_write"
)

// The domains from which an RSE is reached. DomainAll means either.
const (
	DomainLAN = "lan"
	DomainWAN = "wan"
	DomainAll = "all"
)

// Priority returns the priority of an operation in a network domain (LAN or WAN), or false if the protocol does not
// offer it there. Lower numbers are tried first. For DomainAll, it returns the lower number of the two domains.
func (p *Protocol) Priority(operation, domain string) (int, bool) {
	best, offered := 0, false
	lowest := 1
	if !p.hasPositivePriority() {
		lowest = 0
	}
	for _, d := range [...]struct {
		name       string
		priorities *Priorities
	}{{DomainLAN, &p.LAN}, {DomainWAN, &p.WAN}} {
		if domain != d.name && domain != DomainAll {
			continue
		}
		if field := d.priorities.operationField(operation); field != nil && *field >= lowest && (!offered || *field < best) {
			best, offered = *field, true
		}
	}
	return best, offered
}

// hasPositivePriority reports whether any of the protocol's operations has a priority of 1 or more. That determines
// what the priority 0 means. If there is such a priority, 0 disables an operation. Otherwise 0 is the first choice
// and null disables an operation, as in Rucio 41.
func (p *Protocol) hasPositivePriority() bool {
	for _, domain := range [...]*Priorities{&p.LAN, &p.WAN} {
		for _, priority := range domain.priorityFields() {
			if *priority > 0 {
				return true
			}
		}
	}
	return false
}

// operationField returns the priority of the operation with a name, or nil if there is no such operation.
func (p *Priorities) operationField(operation string) *int {
	switch operation {
	case OperationRead:
		return &p.Read
	case OperationWrite:
		return &p.Write
	case OperationDelete:
		return &p.Delete
	case OperationThirdPartyCopyRead:
		return &p.ThirdPartyCopyRead
	case OperationThirdPartyCopyWrite:
		return &p.ThirdPartyCopyWrite
	default:
		return nil
	}
}

// ProtocolsFor returns the protocols that offer an operation in a domain, and have one of the schemes if
// any are given, ordered by priority, host name, scheme and port.
func (r *RSE) ProtocolsFor(operation, domain string, schemes ...string) []*Protocol {
	var all []*Protocol
	for i := range r.Protocols {
		p := &r.Protocols[i]
		if len(schemes) != 0 && !slices.Contains(schemes, p.Scheme) {
			continue
		}
		if _, offered := p.Priority(operation, domain); offered {
			all = append(all, p)
		}
	}
	slices.SortStableFunc(all, func(a, b *Protocol) int {
		x, _ := a.Priority(operation, domain)
		y, _ := b.Priority(operation, domain)
		return cmp.Compare(x, y)
	})
	return all
}

func (p *Protocol) webServicePath() string {
	if p.ExtendedAttributes == "" {
		return ""
	}
	var attributes struct {
		WebServicePath string `json:"web_service_path"`
	}
	if json.Unmarshal([]byte(p.ExtendedAttributes), &attributes) != nil {
		return ""
	}
	return attributes.WebServicePath
}

// compareProtocols orders protocols by host name, scheme and port. No two protocols of one RSE agree in all three.
func compareProtocols(a, b Protocol) int {
	return cmp.Or(cmp.Compare(a.Hostname, b.Hostname), cmp.Compare(a.Scheme, b.Scheme), cmp.Compare(a.Port, b.Port))
}

// KnownOperation reports whether there is an operation with the name.
func KnownOperation(operation string) bool { return new(Priorities).operationField(operation) != nil }
