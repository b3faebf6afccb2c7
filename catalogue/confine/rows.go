package confine

import (
	"bytes"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// withheld replaces the stored texts of failures, which can name any file.
const withheld = "a failure; an administrator can see its cause"

// withheldKept replaces a mover's reason for keeping a file in the trash. The node adds what would release the file.
const withheldKept = trash.KeptPrefix + ": it may be the last copy"

// show returns a row's value without the names of other scopes, or false if the whole row belongs to another scope.
func (v *View) show(key, value []byte) (_ []byte, shown bool, err error) {
	switch key[0] {
	case kv.TableDID:
		return v.showDID(value)
	case kv.TableRSE:
		return v.showRSE(value)
	case kv.TableTransfer:
		return v.showTransfer(key, value)
	case kv.TableMetadataIndex:
		return v.showFacts(key, value), true, nil
	}
	switch policies[key[0]] {
	case downward, upward:
		return value, v.readsAt(linkedRef(key), 0), nil
	case listed:
		return v.showListed(key, value)
	default:
		return value, true, nil
	}
}

func (v *View) showListed(key, value []byte) (_ []byte, shown bool, err error) {
	switch key[0] {
	case kv.TableRule:
		return v.showRule(value)
	case kv.TableTrash:
		return v.showTrash(value)
	case kv.TableRuleID:
		return v.showIndex(kv.TableRule, value, value)
	case kv.TableDatasetLock:
		value, shown, err = v.showIndex(kv.TableRule, key, value)
		return value, shown && v.readsAt(key, 1), err
	case kv.TableRSERule:
		const afterRule = afterID + numberBytes
		if !v.readsAt(key, afterRule) {
			return nil, false, nil
		}
		return v.showIndex(kv.TableRule, key[:afterRule], value)
	case kv.TableRuleIndex:
		return v.showIndex(kv.TableRule, key, value)
	case kv.TableTrashAge, kv.TableTrashSearch:
		return v.showIndex(kv.TableTrash, key, value)
	case kv.TableTrashSnapshot:
		s, err := trash.ParseSnapshot(value)
		if err != nil {
			return nil, false, err
		}
		s.Datasets, s.DID.Home = nil, nil
		return v.showIndex(kv.TableTrash, key, trash.AppendSnapshot(nil, s))
	case kv.TableScope:
		return value, v.names[string(key[1:])], nil
	case kv.TableAccountScope:
		return value, v.names[string(key[bytes.IndexByte(key, 0)+1:])], nil
	case kv.TableEnding:
		return value, v.readsAt(key, 1), nil
	case kv.TableBadReplica:
		return value, v.readsAt(key, afterID), nil
	case kv.TableBadState:
		return value, v.readsAt(key, 1+afterID), nil
	}
	return nil, false, nil
}

// showFacts empties an entry of the metadata index if its DID is in another scope. A reader then asks for the DID's
// record, which is refused.
func (v *View) showFacts(key, value []byte) []byte {
	if !v.readsAt(metaindex.EncodedRef(key), 0) {
		return nil
	}
	return value
}

// showDID omits the first parent, which a DID's own record holds, if it is in another scope.
func (v *View) showDID(value []byte) ([]byte, bool, error) {
	if err := did.ParseRecordInto(&v.record, value); err != nil {
		return nil, false, err
	}
	if len(v.record.Home) > 0 && !v.readsAt(v.record.Home, 0) {
		v.record.Home = nil
		value = did.AppendRecord(nil, &v.record)
	}
	return value, true, nil
}

func (v *View) showRule(value []byte) ([]byte, bool, error) {
	r, err := rule.ParseRecord(0, value)
	if err != nil {
		return nil, false, err
	}
	r.Error = v.showRuleError(r.Error)
	return rule.AppendRecord(nil, r), v.ids[r.DID.Scope], nil
}

// showTransfer shows a transfer request unless the rule of another scope has made it.
func (v *View) showTransfer(key, value []byte) ([]byte, bool, error) {
	r, err := transfer.ParseRecord(key, value)
	if err != nil {
		return nil, false, err
	}
	if r.Error != "" {
		r.Error = withheld
	}
	if value = transfer.AppendRecord(nil, r); r.IsUnwanted() {
		return value, true, nil
	}
	return v.showIndex(kv.TableRule, kv.AppendNumber(nil, r.Rule), value)
}

func (v *View) showTrash(value []byte) ([]byte, bool, error) {
	e, err := trash.ParseEntry(0, value)
	if err != nil {
		return nil, false, err
	}
	switch {
	case e.IsKept() && e.Waits() != trash.AwaitsOther: // that one may be a failed restore
		e.Error = withheldKept
	case e.Error != "":
		e.Error = withheld
	}
	return trash.AppendEntry(nil, e), v.ids[e.File.Scope], nil
}

// showIndex shows a row of an index if it shows the record of a table whose number ends b.
func (v *View) showIndex(table byte, b, value []byte) (_ []byte, shown bool, err error) {
	key, value := append([]byte{table}, b[max(len(b)-numberBytes, 0):]...), bytes.Clone(value)
	record, found, err := v.Store.Get(key)
	if found {
		_, shown, err = v.show(key, record)
	}
	return value, shown, err
}

// showRSE omits hidden scopes, and the other applications, whose names are usually those of their scopes.
func (v *View) showRSE(value []byte) ([]byte, bool, error) {
	r, err := rse.ParseRecord(0, value)
	if err != nil {
		return nil, false, err
	}
	own := account.Place{Attributes: r}
	isApplication := own.Lists(account.AttributeApplicationAccounts, v.account)
	r.Attributes = slices.DeleteFunc(r.Attributes, func(a rse.Attribute) bool {
		other, isFolder := strings.CutPrefix(a.Key, rseattr.ApplicationFolder)
		return isFolder && other != v.account || a.Key == account.AttributeApplicationAccounts && !isApplication
	})
	for i, a := range r.Attributes {
		switch a.Key {
		case account.AttributeApplicationAccounts:
			r.Attributes[i].Value = v.account
		case rseattr.InPlaceFor:
			isHidden := func(item string) bool { return !v.names[strings.TrimSuffix(item, ":*")] }
			r.Attributes[i].Value = strings.Join(slices.DeleteFunc(strings.Split(a.Value, ","), isHidden), ",")
		}
	}
	return rse.AppendRecord(nil, r), true, nil
}

// CheckExpression refuses an RSE expression that tests the attributes which a View hides. Call it for an expression
// that is evaluated without a View.
func CheckExpression(expression string) error {
	if strings.Contains(expression, rseattr.ApplicationFolder) || strings.Contains(expression, account.AttributeApplicationAccounts) {
		return command.Errorf(command.CodeAccessDenied, "The account is confined, and can not select RSEs by their applications. ")
	}
	return nil
}
