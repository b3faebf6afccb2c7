package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// replicasPerLook is the number of source replicas that can be checked against a mover's abilities for the cost
	// of examining one queued copy. A lease command may examine only a limited number of copies (copyLease.looks).
	replicasPerLook = 16
	// rulesPerLook is the number of rules that can be read for the cost of examining one queued copy. A lease command
	// may examine only a limited number of copies (copyLease.looks).
	rulesPerLook = 2
	// headStart is the time, in microseconds, for which a copy is reserved for movers that have its source or
	// destination in a local folder. After that, any mover may make the copy.
	headStart int64 = 30 * 1_000_000
)

// suitsMover reports whether the mover can make a copy, and is allowed to now. For a short time (headStart), a copy
// is reserved for movers that have its source or destination in a local folder.
func (l *copyLease) suitsMover(element *rse.RSE, file kv.Ref, job *command.Job) (bool, error) {
	if !l.mover.Says && !l.level10 {
		return true, nil
	}

	waits, err := l.awaitsRestore(element.ID, file)
	if err != nil {
		return false, err
	}
	if waits {
		return false, nil
	}

	withheld, err := l.isWithheld(element, file)
	if err != nil {
		return false, err
	}
	if withheld {
		return false, nil
	}

	r, err := transfer.MustLoad(l.tx, file, element.ID)
	if err != nil {
		return false, err
	}
	d, err := did.MustLoad(l.tx, file)
	if err != nil {
		return false, err
	}
	l.looks -= len(d.Replicas) / replicasPerLook
	route, err := r.Route(l.tx, d, job)
	if err != nil {
		return false, err
	}
	l.looks -= route.Rules / rulesPerLook
	if !l.mover.CanMake(route) {
		return false, nil
	}
	if !l.mover.Says || l.now-r.Ready >= headStart || l.mover.IsNear(route) {
		return true, nil
	}
	if l.neighbours == nil {
		if l.neighbours, err = transfer.NewNeighbours(l.tx, l.now); err != nil {
			return false, err
		}
	}
	return !l.neighbours.CanMake(route), nil
}
