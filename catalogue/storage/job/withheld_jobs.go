package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// A program that does not say that it keeps last copies gets no deletions and purges where they are kept. If nobody has
// chosen that protection, the node that responds tells the program why it has got no jobs. Apply does not use this file.

// CheckWithheldDeletions returns an error if the default protection of last copies has withheld deletions from a lease.
func CheckWithheldDeletions(v kv.View, issuer string, c *command.LeaseDeletions) error {
	if c.KeepsLastCopies || c.Mover.GetSha256() {
		return nil
	}
	return checkWithheld(v, issuer, c.RseExpression, c.Mover, func(element *rse.RSE, now int64) (bool, error) {
		return hasDueDeletions(v, element, c.Greedy, now)
	})
}

// CheckWithheldPurges returns an error if the default protection of last copies has withheld purges from a lease.
func CheckWithheldPurges(v kv.View, issuer string, c *command.LeaseTrash) error {
	if c.KeepsLastCopies || !c.Purge {
		return nil
	}
	return checkWithheld(v, issuer, c.RseExpression, c.Mover, func(element *rse.RSE, now int64) (bool, error) {
		for _, err := range trash.Due(v, element.ID, true, now) {
			return true, err
		}
		for _, err := range trash.Kept(v, element.ID, 0, now) {
			return true, err
		}
		return false, nil
	})
}

func checkWithheld(v kv.View, issuer, expression string, abilities *command.Mover, hasWork func(*rse.RSE, int64) (bool, error)) error {
	elements, _, err := rse.OfMover(v, issuer, "lease deletions", expression)
	if err != nil {
		return err
	}
	mover, err := transfer.NewMover(abilities, "")
	if err != nil {
		return err
	}
	_, now, err := kv.Clock(v)
	if err != nil {
		return err
	}

	for _, element := range elements {
		protection, err := element.Protection(v)
		if err != nil {
			return err
		}
		if protection != rse.UntilDeleted || !element.AvailableDelete || !mover.Uses(element, rse.OperationDelete) {
			continue
		}

		withheld, err := hasWork(element, now)
		if err != nil {
			return err
		}
		if withheld {
			return command.Errorf(command.CodeStateForbidden, "%s keeps last copies by default, so only a mover that sends 'keeps_last_copies' "+
				"gets its jobs: run dapple mover for it or, if it is scratch space or a cache, have an administrator give it the attribute %s=false",
				element.Name, rse.AttributeKeepLastCopies)
		}
	}
	return nil
}

func hasDueDeletions(v kv.View, element *rse.RSE, greedy bool, now int64) (bool, error) {
	obsolete, err := did.FirstObsolete(v, element.ID, true, now, nil, 1)
	if err != nil {
		return false, err
	}
	if len(obsolete) > 0 {
		return true, nil
	}

	space, err := rse.SpaceOf(v, element.ID, now)
	if err != nil {
		return false, err
	}
	if evicts := greedy || isGreedy(element) || space.DeletableUnread() > 0; !evicts {
		return false, nil
	}
	cached, err := did.FirstObsolete(v, element.ID, false, now, nil, 1)
	return len(cached) > 0, err
}
