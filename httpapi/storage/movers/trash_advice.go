package movers

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// A mover reports only why it has kept a file. The node adds what would release the file, because it knows the present
// state of the other copies, and which commands the reader may run.

const onlyAdministrators = "only an administrator can destroy it"

// trashReader is an account that reads about the trash of an RSE.
type trashReader struct {
	*account.Account
	v          kv.View
	element    *rse.RSE
	protection rse.Protection
	// manages is set if the account may empty the trash, and moves if it may run the RSE's mover.
	manages, moves bool
}

func newTrashReader(v kv.View, issuer string, element *rse.RSE) (r trashReader, err error) {
	r.v, r.element = v, element
	if r.Account, err = account.GetActive(v, issuer); err != nil {
		return r, err
	}
	if r.protection, err = element.Protection(v); err != nil {
		return r, err
	}
	if r.manages, err = trash.Manages(v, issuer, element); err != nil {
		return r, err
	}
	r.moves, err = account.MayMove(v, issuer, element)
	return r, err
}

// explainEntry returns the error of an entry. If a mover has kept the file, it adds what would release it.
func explainEntry(v kv.View, issuer string, e *trash.Entry, element *rse.RSE) (string, error) {
	if !e.IsKept() && !e.IsHeld() {
		return e.Error, nil
	}
	clauses := factsOfKept(e.Error)
	if clauses == nil {
		return e.Error, nil
	}

	reader, err := newTrashReader(v, issuer, element)
	if err != nil {
		return "", err
	}
	switch {
	case e.IsHeld() && reader.manages:
		return e.Error, nil
	case e.IsHeld():
		return strings.Join(append(clauses, onlyAdministrators), "; "), nil
	case !e.NeedsOtherCopy(reader.protection):
		return strings.Join(append(clauses, "it no longer needs another copy, so a mover will try again"), "; "), nil
	}

	release, err := reader.describeRelease(e)
	if err != nil {
		return "", err
	}
	destroy, err := reader.describeDestruction(e)
	return strings.Join(slices.Concat(clauses, release, destroy), "; "), err
}

// factsOfKept returns the clauses of the reason for which a purge has kept a file, or nil for another error. It omits the
// commands that some stored reasons advise to every reader.
func factsOfKept(reason string) []string {
	if !strings.HasPrefix(reason, trash.KeptPrefix) {
		return nil
	}
	return slices.DeleteFunc(strings.Split(reason, "; "), func(clause string) bool { return strings.Contains(clause, "run dapple ") })
}

// describeRelease says which other copy would let a mover purge an entry.
func (r *trashReader) describeRelease(e *trash.Entry) ([]string, error) {
	reason, err := job.ExplainKept(r.v, e, r.element)
	if err != nil {
		return nil, err
	}

	switch {
	case reason.Awaited != nil:
		return r.describeVerification(e, &reason)
	case reason.Uncounted != nil:
		return []string{describeUncounted(reason.Uncounted), r.describeCountedCopy()}, nil
	case reason.Damaged != nil:
		return []string{"the copy at " + reason.Damaged.Name + " is damaged or suspicious", r.describeCountedCopy()}, nil
	case reason.LacksCopy && e.File.Name != "":
		return []string{r.describeCountedCopy()}, nil
	}
	return nil, nil
}

func (r *trashReader) describeVerification(e *trash.Entry, reason *job.KeptReason) ([]string, error) {
	at := reason.Awaited
	release := fmt.Sprintf("it is purged once the copy at %s is verified", at.Name)
	if e.AwaitsVerification() && at.Type != rse.TypeTape {
		release = fmt.Sprintf("it is purged once a mover of %s has verified the copy there", at.Name)
	}

	verifies, err := account.MayMove(r.v, r.Name, at)
	if verifies {
		verify := shell.Command("dapple verify --rses %s %s %s", at.Name, reason.Name.Scope+":"+reason.Name.Name, folderFlag(at))
		return []string{release, "to verify it now, run " + verify}, err
	}
	return []string{release, "an administrator can verify it now"}, err
}

// folderFlag returns the flag without which a command leaves the local folder of an RSE alone, or nil if it has none.
func folderFlag(element *rse.RSE) []string {
	for _, protocol := range element.Protocols {
		if protocol.Scheme == "file" {
			return []string{"--folder", protocol.Prefix}
		}
	}
	return nil
}

// describeUncounted says why a good copy at an RSE does not count as the other copy.
func describeUncounted(other *rse.RSE) string {
	cause := "lacks " + rse.AttributeKeepLastCopies + "=true"
	switch value, _ := other.Attribute(rse.AttributeKeepLastCopies); {
	case other.Volatile:
		cause = "is volatile"
	case value == "false":
		cause = "has " + rse.AttributeKeepLastCopies + "=false"
	}
	return fmt.Sprintf("the copy at %s does not count, because that RSE %s", other.Name, cause)
}

func (r *trashReader) describeCountedCopy() string {
	if r.protection == rse.UntilEmptied {
		return "a good copy at an RSE with " + rse.AttributeKeepLastCopies + "=true would release it"
	}
	return "a good copy at an RSE that keeps last copies would release it"
}

// describeDestruction says how the reader gets the file of an entry back, or gets rid of it.
func (r *trashReader) describeDestruction(e *trash.Entry) ([]string, error) {
	if r.manages {
		return []string{"restore it if you need it, or run " + shell.Command("dapple trash empty %s", e.ID)}, nil
	}

	owns, err := e.IsOwnedBy(r.v, r.Account)
	if err != nil {
		return nil, err
	}
	if !owns || r.protection != rse.UntilDeleted {
		return []string{onlyAdministrators}, nil
	}

	if len(e.FormerDatasets) > 0 {
		return []string{"to destroy it, delete the datasets that it has left with dapple did delete, or ask an administrator"}, nil
	}
	if e.IsReplica() && !e.IsEarlierContent() {
		return []string{"to destroy it, restore it and delete a dataset that holds it with dapple did delete, or ask an administrator"}, nil
	}
	return []string{onlyAdministrators}, nil
}
