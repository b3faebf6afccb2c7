package edge

import (
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/pfnquery"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// A replica's path ends at the query of its PFN. If that query selects content, the catalogue would give out the URL of
// another object, so the node refuses the write. Apply does not, because the list of signatures must be free to grow.

// queriedPFN is a PFN of a command whose query may select content, such as the version of an object.
type queriedPFN struct {
	// item counts the files that come before this one in the command.
	item                  int
	rse, scope, name, pfn string
}

// refuseDroppedQueries returns the first refusal of DroppedQueries.
func (req *Request) refuseDroppedQueries(message proto.Message) error {
	refused, err := req.DroppedQueries(message)
	if err != nil {
		return err
	}
	if len(refused) == 0 {
		return nil
	}
	return refused[slices.Min(slices.Collect(maps.Keys(refused)))]
}

// DroppedQueries returns a refusal for each item of a command whose PFN would lose more than a signature, by the item's
// position.
func (req *Request) DroppedQueries(message proto.Message) (map[int]error, error) {
	queried := queriedPFNs(message)
	if len(queried) == 0 {
		return nil, nil
	}

	return req.ReadFresh(func(v kv.View) (map[int]error, error) {
		refused := map[int]error{}
		for _, q := range queried {
			dropped, err := q.isDropped(v)
			if err != nil {
				return nil, err
			}
			if dropped {
				refused[q.item] = q.refusal()
			}
		}
		return refused, nil
	})
}

// ReadFresh is ReadLocal after this node has caught up with the leader. It is for the check of a write.
func (req *Request) ReadFresh[T any](read func(kv.View) (T, error)) (value T, err error) {
	if err := req.WaitFor(req.Shared.freshness.ReadIndex); err != nil {
		return value, err
	}
	return req.ReadLocal(read)
}

// refusal does not repeat the query, which may have a secret.
func (q queriedPFN) refusal() error {
	return command.Errorf(command.CodeInvalidPath, "The PFN of %.64s:%.512s has a query that is not only a signature, and a replica cannot store it. "+
		"Remove the query if the storage sends the same file without it. Otherwise give the file a URL without a query", q.scope, q.name)
}

// queriedPFNs returns the PFNs that a command registers or confirms, if their query is more than a signature.
func queriedPFNs(message proto.Message) (queried []queriedPFN) {
	var item int
	visitNewFiles(message, func(element string, f *command.NewFile) {
		if pfnquery.SelectsContent(f.GetPfn()) {
			queried = append(queried, queriedPFN{item, element, f.Scope, f.Name, f.Pfn})
		}
		item++
	})

	update, _ := message.(*command.UpdateReplicaStates)
	if conditional, ok := message.(*command.UpdateReplicaStatesIf); ok {
		update = conditional.Update
	}
	for i, f := range update.GetFiles() {
		if pfnquery.SelectsContent(f.Pfn) && !strings.HasSuffix(f.Path, "?"+pfnquery.Of(f.Pfn)) {
			queried = append(queried, queriedPFN{i, update.Rse, f.Scope, f.Name, f.Pfn})
		}
	}
	return queried
}

// isDropped reports whether the catalogue would drop more of the PFN than a signature. It follows the rules of the
// catalogue's storedPath.
func (q queriedPFN) isDropped(v kv.View) (bool, error) {
	element, err := rse.GetShared(v, q.rse)
	if err != nil {
		return false, err
	}
	if element.Deterministic { // apply refuses any other query
		return pfnquery.IsLostWithSignature(q.pfn, q.name), nil
	}

	pathNames, err := account.HasPathNames(v, q.scope)
	if err != nil {
		return false, err
	}
	if !pfnquery.IsLost(q.pfn, q.name, pathNames) {
		return false, nil
	}

	isStored, err := q.isStoredWhole(v, element)
	return !isStored, err
}

// isStoredWhole reports whether the file has a replica whose path already has the query.
func (q queriedPFN) isStoredWhole(v kv.View, element *rse.RSE) (bool, error) {
	_, file, err := did.Find(v, q.scope, q.name)
	if command.CodeOf(err) == command.CodeInternal {
		return false, err
	}
	if err != nil {
		return false, nil
	}

	i, there := file.Replica(element.ID)
	if !there {
		return false, nil
	}
	whole, _ := element.WholePathOfPFN(q.pfn)
	return file.Replicas[i].Path == whole, nil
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
