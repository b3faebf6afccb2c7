package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// filesAtRSE contains the files that an attach command also registers as replicas at one RSE.
type filesAtRSE struct {
	rse   string
	files []*command.NewFile
	// sizeless[i] is set if the request gave no size for files[i]. sized is set if the request gave each file's size
	// the first time that it named the file, which the command requires below feature level 8.
	sizeless []bool
	sized    bool
	indexes  map[did.FullName]int // position of each file in the slice files, by name
}

// queueReplicas queues the children of a dataset for registration as replicas at an RSE. It does nothing if rse is
// "".
func (a *attacher) queueReplicas(rse string, children []*command.Child) {
	if rse == "" || len(children) == 0 {
		return
	}
	at := a.atRSEs[rse]
	if at == nil {
		if a.atRSEs == nil {
			a.atRSEs, a.firstRSE = map[string]*filesAtRSE{}, map[did.FullName]*filesAtRSE{}
		}
		at = &filesAtRSE{rse: rse, sized: true, indexes: map[did.FullName]int{}}
		a.atRSEs[rse] = at
		a.rses = append(a.rses, at)
	}
	for _, child := range children {
		name := did.FullName{Scope: child.GetFile().GetScope(), Name: child.GetFile().GetName()}
		switch first := a.firstRSE[name]; {
		case first == nil:
			a.firstRSE[name] = at
		case first != at && a.twice == nil:
			a.twice = &name
		}
		at.addFile(name, child)
	}
}

// addFile adds a dataset's child to the files to register at the RSE. If the request has already named that file
// without a size, addFile fills in the size.
func (r *filesAtRSE) addFile(name did.FullName, child *command.Child) {
	file := child.GetFile()
	// Clients always send the child's file details. If they are missing, use empty ones, which validation later
	// refuses like a file without a name.
	if file == nil {
		file = &command.NewFile{}
	}
	place, again := r.indexes[name]
	switch {
	case !again:
		r.indexes[name] = len(r.files)
		r.files = append(r.files, file)
		r.sizeless = append(r.sizeless, !child.HasBytes)
		r.sized = r.sized && child.HasBytes
	case r.sizeless[place] && child.HasBytes:
		r.files[place], r.sizeless[place] = file, false
	}
}

// planReplicas validates the replicas that an attach command registers for the files that it attaches. Below
// feature level 8, the request must give each file's size, and may register a file at only one RSE.
func (a *attacher) planReplicas() error {
	if len(a.rses) == 0 {
		return nil
	}
	known, err := kv.Reached(a.v, kv.Level8)
	if err != nil {
		return err
	}
	if a.twice != nil && !known {
		return command.Errorf(command.CodeInvalidValue, "File %s is to be registered at two RSEs", *a.twice)
	}
	for _, r := range a.rses {
		if err := a.planReplicasAt(r, known); err != nil {
			return err
		}
	}
	return nil
}

func (a *attacher) planReplicasAt(r *filesAtRSE, known bool) error {
	rse, err := rse.GetShared(a.v, r.rse)
	if err != nil {
		return a.schema.MissingRSE(r.rse, err)
	}
	needsRoom, err := AuthorizeNewReplicas(a.v, a.at.Issuer, rse, r.files)
	if err != nil {
		return err
	}
	var attached *attachedFiles
	if known {
		attached = &attachedFiles{sizeless: r.sizeless}
		if a.twice != nil {
			attached.elsewhere = a.dids
		}
	} else if !r.sized {
		return command.Errorf(command.CodeInvalidObject, "files to be registered at %s need their size in bytes", rse.Name)
	}
	c := planCheck{v: a.v, at: a.at, attached: attached}
	plan, err := c.planFiles(rse, r.files)
	if err != nil {
		return err
	}
	if err := plan.applyLimits(a.at, needsRoom); err != nil {
		return err
	}
	if err := plan.authorizeNewFiles(a.v, a.at); err != nil {
		return err
	}
	for i := range plan.files {
		f := &plan.files[i]
		if attached.changedRecord(f.ref) == nil {
			a.cacheDID(&changedDID{ref: f.ref, did: f.d, planned: f.meta})
		}
	}
	a.plans = append(a.plans, plan)
	return nil
}
