package catalogue

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// A registration never moves an existing replica, and never changes its state or its tombstone. Since feature level 20,
// a write is refused if its success would make the caller believe that a file is available, or lies at another place.
// Since level 21, that also holds for the belief that it stays longer. A registration that reports each item is not
// refused, because its report names the values that stay.

// checkAgrees refuses to register a file again if its replica stays at another path, or is not as the item states.
func (c *planCheck) checkAgrees(p *plannedFile, f *command.NewFile) error {
	if c.report != nil {
		return nil
	}
	refuses, err := kv.Reached(c.v, kv.Level20)
	if err != nil {
		return err
	}
	if !refuses {
		return nil
	}

	i, _ := p.d.Replica(c.plan.rse.ID)
	r := &p.d.Replicas[i]
	if p.pathKept {
		if err := c.paths.checkSameFile(c.v, p.ref, f, r.Path); err != nil {
			return err
		}
	}
	return checkAsStated(c.v, c.plan.rse, f, r)
}

// checkAsStated refuses an item that promises more than the existing replica r keeps.
func checkAsStated(v kv.View, element *rse.RSE, f *command.NewFile, r *did.Replica) error {
	if err := checkAvailableAsStated(element, f, r); err != nil {
		return err
	}
	return checkLivesAsStated(v, element, f, r)
}

// checkSameFile refuses the PFN of f unless it is only another spelling of a URL of the stored path.
func (c *pathCheck) checkSameFile(v kv.View, ref kv.Ref, f *command.NewFile, stored string) error {
	whole, _ := c.reader().WholePathOfPFN(f.Pfn)
	if whole == stored || c.reader().HasURL(stored, f.Pfn) {
		return nil
	}

	given, err := c.storedPath(v, f)
	if err != nil {
		return err
	}
	plainGiven, err := did.CommonPath(v, c.schema, ref, given)
	if err != nil {
		return err
	}
	plainStored, err := did.CommonPath(v, c.schema, ref, stored)
	if err != nil {
		return err
	}

	if plainGiven != plainStored {
		return otherPathError(c.rse, f, stored)
	}
	return nil
}

// otherPathError does not repeat the PFN of f, which may have a signature.
func otherPathError(element *rse.RSE, f *command.NewFile, stored string) error {
	return command.Errorf(command.CodeReplicaDiffers, "Replica %s:%s on RSE %s is registered with another PFN, whose path is %.512s",
		f.Scope, f.Name, element.Name, stored)
}

// statesAvailable reports whether an item's stated or default state is AVAILABLE.
func statesAvailable(f *command.NewFile) bool {
	return cmp.Or(command.ReplicaState(f.State), command.StateAvailable) == command.StateAvailable
}

// checkAvailableAsStated refuses an item that calls the existing replica r available, although it is not. Any other
// state may differ: an upload that is repeated registers an available replica as COPYING.
func checkAvailableAsStated(element *rse.RSE, f *command.NewFile, r *did.Replica) error {
	if !statesAvailable(f) || r.State == command.StateAvailable {
		return nil
	}
	return command.Errorf(command.CodeReplicaDiffers, "Replica %s:%s on RSE %s is registered, and stays in the state %s",
		f.Scope, f.Name, element.Name, r.State)
}

// checkLivesAsStated refuses an item whose tombstone is later than that of the existing replica r. An earlier one may
// differ, because the file then lives at least as long as the item asks. An item without a tombstone asks for nothing.
func checkLivesAsStated(v kv.View, element *rse.RSE, f *command.NewFile, r *did.Replica) error {
	if f.Tombstone == 0 || !isLater(f.Tombstone, lastingTombstone(r)) {
		return nil
	}

	refusesLaterTombstone, err := kv.Reached(v, kv.Level21)
	if err != nil {
		return err
	}
	if !refusesLaterTombstone {
		return nil
	}
	return command.Errorf(command.CodeLaterTombstone, "Replica %s:%s on RSE %s is registered, and would keep an earlier tombstone",
		f.Scope, f.Name, element.Name)
}

// checkSkipped is checkAgrees for a command that skips the files which exist. hasOtherURL is set if the PFN of f does
// not lead to the replica r.
func checkSkipped(v kv.View, element *rse.RSE, f *command.NewFile, r *did.Replica, hasOtherURL bool) error {
	refuses, err := kv.Reached(v, kv.Level20)
	if err != nil {
		return err
	}
	if !refuses {
		return nil
	}

	if hasOtherURL {
		return otherPathError(element, f, storedPathOf(element, f.Scope, f.Name, r.Path))
	}
	return checkAsStated(v, element, f, r)
}

// CheckComputedPath refuses a path at a deterministic RSE unless it is the one that the RSE computes for the file.
// Below feature level 20, and at other RSEs, it accepts every path.
func CheckComputedPath(v kv.View, element *rse.RSE, scope, name, path string) error {
	if !element.Deterministic {
		return nil
	}
	refuses, err := kv.Reached(v, kv.Level20)
	if err != nil {
		return err
	}

	computed := element.Path(scope, name)
	if !refuses || names.LiteralPath(path) == names.LiteralPath(computed) {
		return nil
	}
	return command.Errorf(command.CodeReplicaDiffers, "RSE %s is deterministic, and computes another path for %s:%s: %.512s",
		element.Name, scope, name, computed)
}
