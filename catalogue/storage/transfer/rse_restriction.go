package transfer

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// RSE attributes that restrict or rank the sources and destinations of copies, since feature level 10.
const (
	// attributeRestrictedRead and attributeRestrictedWrite reserve an RSE, as a source and as a
	// destination, for the rules of administrators.
	attributeRestrictedRead  = "restricted_read"
	attributeRestrictedWrite = "restricted_write"
	// attributeStagingRequired makes an RSE count as a tape.
	attributeStagingRequired = "staging_required"
)

// isSet reports whether an RSE has an attribute with a value that stands for true.
func isSet(element *rse.RSE, key string) bool {
	value, found := element.Attribute(key)
	return found && value != "false" && value != "0" && value != ""
}

// isTape reports whether a file must be staged before it can be read at an RSE.
func isTape(element *rse.RSE) bool {
	return element.Type == rse.TypeTape || isSet(element, attributeStagingRequired)
}

// privilege finds out whether a copy is requested by an administrator's rule, and so may use restricted RSEs. It
// reads the rules on first use, and caches the result.
type privilege struct {
	v            kv.View
	rules        []uint64 // numbers of the replication rules that request the copy
	known, admin bool
	// read counts the replication rules that have been loaded so far to find one that an administrator owns.
	read int
}

func (r *Request) newPrivilege(v kv.View, file *did.DID) *privilege {
	p := &privilege{v: v}
	if i, found := file.Replica(r.RSE); found {
		p.rules = file.Replicas[i].Locks
	}
	return p
}

// allows reports whether a file transfer may use an RSE. It may if the RSE lacks the given attribute, such as
// restricted_read, or if an administrator's replication rule requests the transfer.
func (p *privilege) allows(element *rse.RSE, attribute string) (bool, error) {
	if !isSet(element, attribute) {
		return true, nil
	}
	for i := 0; !p.known && !p.admin && i < len(p.rules); i++ {
		p.read++
		name, found, err := ruleAccount(p.v, p.rules[i])
		if err == nil && found {
			p.admin, err = account.IsAdmin(p.v, name)
		}
		if err != nil {
			return false, err
		}
	}
	p.known = true
	return p.admin, nil
}

// ruleAccount returns the account of a rule, or false if the rule no longer exists. It decodes the first fields of
// the rule's record itself, because importing package rule would be an import cycle.
func ruleAccount(v kv.View, number uint64) (name string, found bool, err error) {
	const format, idAndLetters = 1, 16 + 5
	b, found, err := v.Get(kv.AppendNumber([]byte{kv.TableRule}, number))
	if err != nil || !found {
		return "", false, err
	}
	d := kv.NewRecordReader(b, format)
	d.Take(idAndLetters)
	_, _ = d.Uint32(), d.Text() // skip the rule's DID
	id := d.Uint32()
	if err := d.Err(); err != nil {
		return "", false, fmt.Errorf("rule %d: %w", number, err)
	}
	name, err = kv.AccountName(v, id)
	return name, err == nil, err
}

// restrictionMessage explains that an attribute keeps a copy from using an RSE.
func restrictionMessage(direction string, element *rse.RSE, attribute string) string {
	return fmt.Sprintf("only the rules of administrators may copy %s %s: it has the attribute %s", direction, element.Name, attribute)
}
