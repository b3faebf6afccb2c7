package command

import "google.golang.org/protobuf/proto"

const (
	// These weights let one limit on items per request cover work of different cost. A plain file is one item.
	//
	// ruleItems is the weight of one DID that gets a new rule. It is more than 1 because a rule may lock many
	// files.
	ruleItems = 10
	// keysPerItem is the number of metadata keys that count as one item in the limit on items per request.
	keysPerItem = 32
	// rseItems is the number of items that one imported RSE counts as in the limit on items per request. It is more
	// than 1 because each RSE is validated separately.
	rseItems = 4
	// keysPerAttribute is the weight of one imported RSE attribute, in metadata keys. An attribute costs more than
	// a key because it adds an event to the change feed.
	keysPerAttribute = 4
)

// Items measures a bulk command, so that a node can refuse a request that is too large. It counts each kind of
// item, applies the kind's weight, and returns the largest result, not the sum. For example, 50 files and 8 new
// rules (10 items each) give 80. It returns 0 for a command that is not a bulk command.
//
// Only the node that receives a request enforces the limit on items. Apply accepts any command in the log, and has
// its own work limits.
func Items(c proto.Message) int {
	n := itemCounts{keys: countMetadataKeys(c)}
	n.add(c)
	return max(n.named, n.collections, n.rules*ruleItems, (n.keys+keysPerItem-1)/keysPerItem)
}

// itemCounts counts the items of a command by kind, for the limit on items per request.
type itemCounts struct {
	named       int // number of files, replicas, child DIDs, other DIDs, PFNs, jobs and imported items in the command
	collections int // collections that the command creates or attaches DIDs to
	rules       int // number of DIDs to which the command adds a replication rule
	keys        int // metadata keys
}

func (n *itemCounts) add(c proto.Message) {
	switch c := c.(type) {
	case *AddReplicas:
		n.named += len(c.Files)
	case *AddReplicasReporting:
		n.named += len(c.Files)
	case *UpdateReplicaStates:
		n.named += len(c.Files)
	case *UpdateReplicaStatesIf:
		n.named += len(c.Update.GetFiles())
	case *DeleteReplicas:
		n.named += len(c.Files)
	case *DeleteReplicasIf:
		n.named += len(c.Deletion.GetFiles())
	case *DeclareBad:
		n.named += len(c.Pfns) + len(c.Replicas)
	case *DeclareBadPFNs:
		n.named += len(c.Pfns)
	case *DeclareSuspicious:
		n.named += len(c.Pfns) + len(c.Replicas)
	case *SetTombstones:
		n.named += len(c.Replicas)
	case *Quarantine:
		n.named += len(c.Files)
	case *ReleaseQuarantined:
		n.named += len(c.Paths)
	case *DetachDIDs:
		n.named += len(c.Children)
	case *AttachDIDs:
		for _, a := range c.Attachments {
			n.collections++
			n.named += len(a.Children)
		}
	case *AddDIDs:
		n.addCollections(c.Dids)
	case *SetMetadata:
		n.addMetadata(c)
	case *Import:
		n.addImport(c)
	default:
		n.addRuleOrJobCommand(c)
	}
}

func (n *itemCounts) addMetadata(c *SetMetadata) {
	for _, d := range c.Dids {
		n.named++
		n.keys += len(d.Delete)
	}
}

func (n *itemCounts) addImport(c *Import) {
	n.named += len(c.Distances) + len(c.Accounts) + len(c.Identities)
	for _, r := range c.Rses {
		n.named += rseItems + len(r.Protocols)
		n.keys += (len(r.Attributes) + len(r.Limits)) * keysPerAttribute
	}
}

// addRuleOrJobCommand counts the items of the commands for rules and movers.
func (n *itemCounts) addRuleOrJobCommand(c proto.Message) {
	switch c := c.(type) {
	case *AddRules:
		n.rules += len(c.Dids)
	case *UpdateRule:
		n.named += len(c.Locks.GetDids())
	case *AddDIDsWithRules:
		n.addCollections(c.Dids.GetDids())
		for _, rules := range c.Rules {
			n.rules += len(rules.Dids)
		}
	case *AddFilesWithParents:
		for _, r := range c.Replicas {
			n.named += len(r.Files)
			n.rules += len(r.Files)
		}
		n.addCollections(c.Parents)
		for _, p := range c.Parents {
			if DIDType(p.Type) == TypeDataset {
				n.rules++
			}
		}
	case *ReportTransfers:
		n.named += len(c.Reports)
	case *ReportDeletions:
		n.named += len(c.Reports)
	case *VerifyReplicas:
		n.named += len(c.Files)
	case *RenewLeases:
		n.named += len(c.Jobs)
	}
}

func (n *itemCounts) addCollections(all []*NewCollection) {
	for _, d := range all {
		n.collections++
		n.named += len(d.Children)
	}
}
