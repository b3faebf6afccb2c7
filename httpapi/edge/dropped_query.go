package edge

import (
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/signedurl"
	"github.com/dapple-catalogue/dapple/command"
)

// queriedPFN is a PFN of a command whose query may select content, such as the version of an object.
type queriedPFN struct {
	// item counts the files that come before this one in the command.
	item                  uint32
	rse, scope, name, pfn string
}

// noteDroppedQueries reports the key pfn as ignored if a successful command has dropped a query that is more than a
// signature. The write has taken effect, so an error must not fail it: in doubt, the key is reported.
func (req *Request) noteDroppedQueries(message proto.Message, result command.Result) {
	queried := queriedPFNs(message)
	if len(queried) == 0 {
		return
	}

	if _, reports := message.(*command.AddReplicasReporting); reports {
		queried = withoutRefused(queried, result.Payload)
	}

	allKept, _ := readView(req, brief|unconfined, func(v kv.View) (bool, error) {
		for _, q := range queried {
			dropped, err := q.isDropped(v)
			if err != nil {
				return false, err
			}
			if dropped {
				return false, nil
			}
		}
		return true, nil
	})
	if !allKept {
		req.IgnoreKeys("pfn")
	}
}

// queriedPFNs returns the PFNs that a command registers or confirms, if their query is more than a signature.
func queriedPFNs(message proto.Message) (queried []queriedPFN) {
	var item uint32
	visitNewFiles(message, func(element string, f *command.NewFile) {
		if f.GetPfn() != "" && selectsContent(queryOf(f.Pfn)) {
			queried = append(queried, queriedPFN{item, element, f.Scope, f.Name, f.Pfn})
		}
		item++
	})

	update, _ := message.(*command.UpdateReplicaStates)
	if conditional, ok := message.(*command.UpdateReplicaStatesIf); ok {
		update = conditional.Update
	}
	for i, f := range update.GetFiles() {
		query := queryOf(f.Pfn)
		if selectsContent(query) && !strings.HasSuffix(f.Path, "?"+query) {
			queried = append(queried, queriedPFN{uint32(i), update.Rse, f.Scope, f.Name, f.Pfn})
		}
	}
	return queried
}

// withoutRefused removes the PFNs of the items that a command.AddReport refuses.
func withoutRefused(queried []queriedPFN, payload []byte) []queriedPFN {
	var report command.AddReport
	if err := proto.Unmarshal(payload, &report); err != nil {
		return queried
	}

	refused := make(map[uint32]bool, len(report.Refused))
	for _, refusal := range report.Refused {
		refused[refusal.Item] = true
	}
	return slices.DeleteFunc(queried, func(q queriedPFN) bool { return refused[q.item] })
}

// isDropped reports whether the catalogue has dropped more of the PFN than a signature. It follows the rules of the
// catalogue's storedPath, because the node may not have applied the command yet.
func (q queriedPFN) isDropped(v kv.View) (bool, error) {
	element, err := rse.GetShared(v, q.rse)
	if err != nil {
		return false, err
	}
	if element.Deterministic {
		return q.losesSignedQuery(v)
	}

	pathNames, err := account.HasPathNames(v, q.scope)
	if err != nil {
		return false, err
	}
	if pathNames {
		if loses, err := q.pathLosesQuery(v); !loses {
			return false, err
		}
	}

	// A replica whose path already has the query keeps it.
	whole, _ := element.WholePathOfPFN(q.pfn)
	owner, found, err := did.FileAtPath(v, element.ID, whole)
	return !found || owner.Name != q.name, err
}

// pathLosesQuery is losesSignedQuery for a file whose name is a path, at a non-deterministic RSE.
func (q queriedPFN) pathLosesQuery(v kv.View) (bool, error) {
	if strings.HasPrefix(q.pfn, "file:") {
		return false, nil
	}
	return q.losesSignedQuery(v)
}

// losesSignedQuery reports whether removing the PFN's signature removes other parameters too.
func (q queriedPFN) losesSignedQuery(v kv.View) (bool, error) {
	unsigned, err := signedurl.StripAtLevel(v, q.pfn)
	if err != nil {
		return false, err
	}

	signed := q.pfn[len(unsigned):]
	return selectsContent(queryOf(signed)) && !strings.HasSuffix(q.name, signed), nil
}

// visitNewFiles calls visit for each file that a command registers at an RSE, in the command's order.
func visitNewFiles(message proto.Message, visit func(rse string, f *command.NewFile)) {
	listed := func(rse string, files []*command.NewFile) {
		for _, f := range files {
			visit(rse, f)
		}
	}
	attached := func(rse string, children []*command.Child) {
		for _, child := range children {
			if rse != "" {
				visit(rse, child.File)
			}
		}
	}

	switch c := message.(type) {
	case *command.AddReplicas:
		listed(c.Rse, c.Files)
	case *command.AddReplicasReporting:
		listed(c.Rse, c.Files)
	case *command.AddFilesWithParents:
		for _, r := range c.Replicas {
			listed(r.Rse, r.Files)
		}
	case *command.AddDIDs:
		for _, d := range c.Dids {
			attached(d.Rse, d.Children)
		}
	case *command.AddDIDsWithRules:
		for _, d := range c.Dids.GetDids() {
			attached(d.Rse, d.Children)
		}
	case *command.AttachDIDs:
		for _, a := range c.Attachments {
			attached(a.Rse, a.Children)
		}
	}
}
