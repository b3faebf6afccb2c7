package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// forgetLooks is the budget of the search for other copies, which all entries of a deleted RSE share. Once it is used
// up, the next entry counts as a last copy.
const forgetLooks = 30 * limit.MaxForgotten

// DeleteRSE executes command.DeleteRSE. Since feature level 20, it refuses to forget a last copy in the RSE's trash. Of a
// trash that is too large for one command, it only forgets emptied entries, and returns a result that is not empty.
func DeleteRSE(tx changes.Tx, at kv.Stamp, c *command.DeleteRSE) ([]byte, error) {
	level20, err := kv.Reached(tx, kv.Level20)
	if err != nil {
		return nil, err
	}
	if !level20 {
		return limit.DeleteRSE(tx, at, c)
	}

	element, err := rse.Get(tx, c.Name)
	if err != nil {
		return nil, err
	}
	if err := account.AuthorizeOn(tx, at.Issuer, account.ActionDeleteRSE, element, c.Name); err != nil {
		return nil, err
	}
	held, err := rse.GetCounters(tx, element.ID)
	if err != nil {
		return nil, err
	}
	size, err := rse.TrashSizeOf(tx, element.ID)
	if err != nil {
		return nil, err
	}

	switch {
	case held.Total().Files != 0: // limit.DeleteRSE refuses that
	case size.Files > limit.MaxForgotten:
		return forgetEmptied(tx, element, size.Files)
	default:
		if err := checkNoLastCopy(tx, at.Time, element); err != nil {
			return nil, err
		}
	}
	return limit.DeleteRSE(tx, at, c)
}

// forgetEmptied removes the oldest entries of a large trash from the catalogue, if an account has emptied all of them.
// Otherwise a storage at which no mover can purge would stay in the catalogue for ever.
func forgetEmptied(tx kv.Writer, element *rse.RSE, files uint64) ([]byte, error) {
	var oldest []*trash.Entry
	for e, err := range trash.At(tx, element.ID) {
		if err != nil {
			return nil, err
		}
		if e.Task != trash.TaskPurge {
			return nil, command.Errorf(command.CodeRSENotEmpty, "RSE '%s' has %d files in its trash, which may be last copies", element.Name, files)
		}

		oldest = append(oldest, e)
		if len(oldest) == limit.MaxForgotten {
			break
		}
	}

	for _, e := range oldest {
		if err := trash.Delete(tx, e); err != nil {
			return nil, err
		}
	}
	return []byte{1}, nil
}

// checkNoLastCopy returns CodeRSENotEmpty for the first entry in the trash of an RSE that may be a last copy.
func checkNoLastCopy(v kv.View, now int64, element *rse.RSE) error {
	protection, err := element.Protection(v)
	if err != nil {
		return err
	}

	search := &did.CopySearch{View: v, Now: now, Trusts: did.Unsuspected, Looks: forgetLooks}
	for e, err := range trash.At(v, element.ID) {
		if err != nil {
			return err
		}
		if e.IsGivenUp(protection, now) {
			continue
		}

		isLast, err := isLastCopy(search, e, element, protection)
		if err != nil {
			return err
		}
		if isLast {
			return command.Errorf(command.CodeRSENotEmpty, "RSE '%s' has files in its trash which may be last copies, such as entry %d", element.Name, e.ID)
		}
	}
	return nil
}

// isLastCopy is MayBeLastCopy with bounded work, so it does not find the new name of a renamed file. At an unprotected
// RSE, only a held entry and the last copy of a wanted file count.
func isLastCopy(search *did.CopySearch, e *trash.Entry, element *rse.RSE, protection rse.Protection) (bool, error) {
	v := search.View
	if e.IsHeld() || search.Looks <= 0 {
		return true, nil
	}
	search.Since = e.Deleted

	if protection == rse.Unprotected {
		wanted, err := loadNeededFile(v, e)
		if err != nil {
			return false, err
		}
		if wanted == nil {
			return false, nil
		}
		hasOther, err := search.HasOther(e.File, wanted, element.ID)
		return !hasOther, err
	}

	if e.IsKept() || e.File.Name == "" {
		return true, nil
	}
	d, found, err := did.Load(v, e.File)
	if err != nil {
		return false, err
	}
	if !found {
		return true, nil
	}

	c := trashedCopy{Entry: e, file: &presentFile{DID: d, ref: e.File}}
	if e.IsReplica() {
		s, err := trash.LoadSnapshot(v, e.ID)
		if err != nil {
			return false, err
		}
		c.was = s.DID
		search.Looks -= (len(s.Datasets) + len(s.Meta)) / 10 // ten of them take about as long to decode as a record
	}
	copies, err := c.searchLastingCopies(search, element)
	return len(copies) == 0, err
}
