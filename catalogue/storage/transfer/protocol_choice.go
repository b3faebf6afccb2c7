package transfer

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Operations names the operations, such as third_party_copy_read, for the source and the destination of a copy.
// Each protocol of an RSE has a priority per operation, which decides the protocol that the copy uses.
type Operations struct{ Read, Write string }

// CopyOperations returns which priorities select the protocols for the source and the destination of a copy. Each
// protocol of an RSE has one priority per operation. Copies use those of third_party_copy_read and
// third_party_copy_write since feature level 10, and those of read and write at lower levels.
func CopyOperations(v kv.View) (Operations, error) {
	reached, err := kv.Reached(v, kv.Level10)
	if !reached {
		return Operations{rse.OperationRead, rse.OperationWrite}, err
	}
	return Operations{rse.OperationThirdPartyCopyRead, rse.OperationThirdPartyCopyWrite}, err
}

// protocolsFor returns the protocols by which movers perform an operation, the preferred one first.
//
// Third-party copies use the WAN priorities for that operation. An RSE without such priorities uses those for
// read and write. So does a file protocol, which is a mover's own folder and not a server.
func protocolsFor(element *rse.RSE, operation string) []*rse.Protocol {
	var plain string
	switch operation {
	case rse.OperationThirdPartyCopyRead:
		plain = rse.OperationRead
	case rse.OperationThirdPartyCopyWrite:
		plain = rse.OperationWrite
	default:
		return element.ProtocolsFor(operation, rse.DomainAll)
	}
	doors, others := element.ProtocolsFor(operation, rse.DomainWAN), element.ProtocolsFor(plain, rse.DomainAll)
	if len(doors) == 0 {
		return others
	}
	folders := slices.DeleteFunc(others, func(p *rse.Protocol) bool { return p.Scheme != "file" || slices.Contains(doors, p) })
	priority := func(p *rse.Protocol) int {
		n, offered := p.Priority(operation, rse.DomainWAN)
		if !offered {
			n, _ = p.Priority(plain, rse.DomainAll)
		}
		return n
	}
	all := slices.Concat(doors, folders)
	slices.SortStableFunc(all, func(a, b *rse.Protocol) int { return cmp.Compare(priority(a), priority(b)) })
	return all
}
