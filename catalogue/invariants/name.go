package invariants

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
)

// checkName asserts that a name is non-empty plain text, and no longer than any naming schema allows.
func checkName(what, name string) { checkText(what, name, names.MaxNameBytes) }

// checkText requires a plain text of 1 to longest bytes.
func checkText(what, text string, longest int) {
	require(names.ValidName(text, longest), "the %s %.64q is not a text of 1 to %d bytes without control characters", what, text, longest)
}

func (c *invariants) checkIdentity(key, _ []byte) {
	_, identity := splitFirstByte(key)
	checkText("identity", string(identity), account.MaxIdentityName)
}

func (c *invariants) checkAccountAttribute(key, _ []byte) {
	accountName, attribute := mustGet2(kv.ParseText0(key))
	_, found, err := account.Find(c.v, accountName)
	require(found && err == nil, "account %q does not exist (%v)", accountName, err)
	checkText("attribute", string(attribute), names.MaxText)
}

func (c *invariants) checkJoinToken(key, value []byte) {
	if len(key) != account.JoinTokenDigestLen {
		must(kv.ErrKey)
	}
	mustGet(account.ParseJoinToken(value))
}
