package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// maxUnavailable is the longest temporary unavailability that can be declared, in microseconds.
const maxUnavailable = 30 * 24 * 3600 * 1_000_000

// DeclareBadPFNs executes command.DeclareBadPFNs: it declares the replicas at PFNs bad, suspicious or
// temporarily unavailable. If a PFN matches no known replica, the declaration is stored under the PFN itself.
func DeclareBadPFNs(tx changes.Tx, at kv.Stamp, c *command.DeclareBadPFNs) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionDeclareBadPFNs); command.CodeOf(err) == command.CodeAccessDenied {
		return nil, kv.WithAdvice(tx, err, "An application declares its own replicas bad with POST /replicas/bad. ")
	} else if err != nil {
		return nil, err
	}
	account, err := account.GetActive(tx, at.Issuer)
	if err != nil {
		return nil, err
	}
	if err := checkBadPFNs(tx, at, c); err != nil {
		return nil, err
	}
	var (
		edits       = NewReplicaEdits(tx, at)
		declaration = did.BadReplica{State: command.BadState(c.State), Account: account.ID, Reason: c.Reason, Expires: c.ExpiresAt}
		kept        []string
	)
	finder, err := edits.newPFNFinder()
	if err != nil {
		return nil, err
	}
	for _, pfn := range c.Pfns {
		m, found, err := finder.FindOnly(pfn)
		if err != nil {
			return nil, err
		}
		done := found && m.Exists
		if done {
			if done, err = declarePFN(edits, m, declaration); err != nil {
				return nil, err
			}
		}
		if !done && declaration.State == command.BadStateLost {
			return nil, command.Errorf(command.CodeInvalidValue, "PFN '%.256s' cannot be declared LOST: it is no replica of a file that is lost", pfn)
		}
		if !done {
			kept = append(kept, pfn)
		}
	}
	record := did.AppendBadPFN(nil, &did.BadPFN{Account: account.ID, Reason: c.Reason, Created: at.Time, Expires: c.ExpiresAt})
	for _, pfn := range kept {
		clean := rse.CleanPFN(pfn)
		tx.Put(did.BadPFNKey(byte(c.State), clean), record)
		tx.Note(at, changes.Change{Kind: changes.BadPFNAdded, Path: clean, New: changes.StateText(byte(c.State)), Value: kv.JSONText(c.Reason)})
	}
	if err := forgetBadPFNs(tx, at, len(kept)); err != nil {
		return nil, err
	}
	return nil, edits.Write(tx)
}

// checkBadPFNs validates the parts of a DeclareBadPFNs command that can be checked without looking up its
// replicas.
func checkBadPFNs(v kv.View, at kv.Stamp, c *command.DeclareBadPFNs) error {
	state := command.BadState(c.State)
	imports, err := importsLoss(v, at, c)
	switch {
	case err != nil:
		return err
	case imports:
	case c.State > 0x7f || state != command.BadStateBad && state != command.BadStateSuspicious && state != command.BadStateTemporarilyUnavailable:
		return command.Errorf(command.CodeInvalidValue, "PFNs cannot be declared %s", state)
	case state == command.BadStateTemporarilyUnavailable && c.ExpiresAt == 0:
		return command.Errorf(command.CodeInputValidation, "When adding a TEMPORARY UNAVAILABLE pfn the expires_at value should be set.")
	case state == command.BadStateBad && c.ExpiresAt != 0:
		return command.Errorf(command.CodeInputValidation, "When adding a BAD pfn the expires_at value shouldn't be set.")
	case c.ExpiresAt > at.Time+maxUnavailable:
		return command.Errorf(command.CodeInputValidation, "The given duration of %d days exceeds the maximum duration of 30 days.",
			(c.ExpiresAt-at.Time)/(24*3600*1_000_000))
	}
	for _, pfn := range c.Pfns {
		if err := checkPFNSyntax(v, pfn); err != nil {
			return err
		}
	}
	return checkExpiryTime(v, c.ExpiresAt)
}

func checkPFNSyntax(v kv.View, pfn string) error {
	if refused, err := rse.RefusesHost(v, pfn); err != nil {
		return err
	} else if refused {
		return command.Errorf(command.CodeInvalidPath, "PFN '%.256s' has no valid port", pfn)
	}
	_, err := rse.ParsePFN(pfn, true)
	return err
}

// importsLoss reports whether the command declares replicas LOST, as a migration from another catalogue does, and
// is allowed to. That requires an admin, and at least feature level 10.
func importsLoss(v kv.View, at kv.Stamp, c *command.DeclareBadPFNs) (bool, error) {
	if c.State != uint32(command.BadStateLost) || c.ExpiresAt != 0 {
		return false, nil
	}
	if reached, err := kv.Reached(v, kv.Level10); err != nil || !reached {
		return false, err
	}
	return did.MayImport(v, at)
}

// checkExpiryTime refuses an expiry time before 1970, which the expiry index cannot represent. Below feature level
// 8, it accepts any time.
func checkExpiryTime(v kv.View, expires int64) error {
	if expires >= 0 {
		return nil
	}
	refuses, err := kv.Reached(v, kv.Level8)
	if err == nil && refuses {
		err = command.Errorf(command.CodeInputValidation, "The expires_at value must not be before 1970.")
	}
	return err
}

// declarePFN applies a declaration to a replica. It returns false if the declaration does not apply to the
// replica.
func declarePFN(edits *ReplicaEdits, m did.PFNMatch, declaration did.BadReplica) (bool, error) {
	r, found, err := edits.FindRef(m.RSE, m.Ref)
	if err != nil || !found {
		return false, err
	}
	switch declaration.State {
	case command.BadStateBad:
		_, err := declareBad(edits, &badTarget{rse: m.RSE, scope: m.Scope, name: m.Name}, declaration, false)
		return true, err
	case command.BadStateSuspicious:
		return true, edits.reportSuspicious(r, declaration)
	case command.BadStateLost:
		if r.File().Lost {
			edits.Declare(r, declaration)
		}
		return r.File().Lost, nil
	}
	switch r.Replica.State {
	case command.StateAvailable, command.StateTemporarilyUnavailable:
		edits.SetState(r, command.StateTemporarilyUnavailable)
		return true, edits.declareUnavailable(r, declaration)
	case command.StateBad, command.StateBeingDeleted:
		// Accept the declaration, but keep the replica's state: BAD and BEING_DELETED are more severe than
		// TEMPORARY_UNAVAILABLE.
		return true, nil
	default:
		return false, nil
	}
}

// declareUnavailable declares a replica temporarily unavailable, or renews the declaration.
func (e *ReplicaEdits) declareUnavailable(r EditedReplica, declaration did.BadReplica) error {
	prefix := kv.AppendRef0(did.BadStatePrefix(byte(command.BadStateTemporarilyUnavailable), r.rse.ID), r.ref)
	renewed := false
	err := e.v.Scan(prefix, kv.PrefixEnd(prefix), func(key, _ []byte) (bool, error) {
		k, err := did.ParseBadKey(key[2:])
		if err != nil {
			return false, err
		}
		renewed = true
		e.bad.renewDeclaration(r.rse, k, declaration)
		return false, nil
	})
	if err == nil && !renewed {
		e.Declare(r, declaration)
	}
	return err
}
