package catalogue

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// deleteReporting deletes each replica that a command of its own could delete. versions has the version that each
// replica must have, or 0. The result is a command.AddReport that lists the refused files.
func deleteReporting(tx changes.Tx, at kv.Stamp, c *command.DeleteReplicas, versions []uint64) ([]byte, error) {
	report := &refusals{}
	element, permitted, err := permittedDeletions(tx, at, c, report)
	if err != nil {
		return nil, err
	}
	if err := checkOpenForDeletion(tx, at, element, c.IgnoreAvailability); err != nil {
		return nil, err
	}
	var files []doomedFile
	accepted := map[kv.Ref]bool{}
	conditions := deletionConditions{v: tx, at: at, element: element, c: c}
	for _, i := range permitted {
		f, err := checkOneDeletion(tx, at, element, c.Files[i], versions[i])
		if err == nil {
			err = conditions.check(f)
		}
		if err == nil && accepted[f.ref] {
			err = command.Errorf(command.CodeInvalidValue, "Replica of %s at %s is named twice", f.ref.Name, element.Name)
		}
		if err == nil {
			files, accepted[f.ref] = append(files, f), true
		} else if err := report.recordRefusal(i, err); err != nil {
			return nil, err
		}
	}
	report.ignored = conditions.ignored
	payload, err := report.encode(tx)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(files, func(a, b doomedFile) int { return did.CompareRefs(a.ref, b.ref) })
	if err := markDoomed(tx, at, c, element, files); err != nil {
		return nil, err
	}
	return payload, deleteReplicas(tx, at, element, files, causeOfRequest(c))
}

// permittedDeletions returns the RSE of a deletion, and the indexes of the files whose replicas the issuer may delete.
// It records the others in report. If the issuer may delete none, it refuses the whole command.
func permittedDeletions(v kv.View, at kv.Stamp, c *command.DeleteReplicas, report *refusals) (*rse.RSE, []int, error) {
	element, denial := rseToDeleteAt(v, at, c)
	if denial != nil && command.CodeOf(denial) != command.CodeAccessDenied {
		return nil, nil, denial
	}
	var permitted []int
	for i := range c.Files {
		var err error
		if denial != nil {
			_, err = rseToDeleteAt(v, at, &command.DeleteReplicas{Rse: c.Rse, Files: c.Files[i : i+1]})
		}
		if err == nil {
			permitted = append(permitted, i)
		} else if err := report.recordRefusal(i, err); err != nil {
			return nil, nil, err
		}
	}
	if len(permitted) == 0 {
		return element, nil, denial
	}
	return element, permitted, nil
}

// checkOneDeletion makes the checks of DeleteReplicasIf for one replica, apart from those of the permission, the RSE
// and deletionConditions.
func checkOneDeletion(v kv.View, at kv.Stamp, element *rse.RSE, name *command.ReplicaName, version uint64) (doomedFile, error) {
	names := []*command.ReplicaName{name}
	if err := checkVersions(v, func() (*rse.RSE, error) { return element, nil }, names, []uint64{version}); err != nil {
		return doomedFile{}, err
	}
	files, err := checkDeletion(v, at, element, names)
	if err != nil {
		return doomedFile{}, err
	}
	return files[0], nil
}
