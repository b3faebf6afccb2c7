package share

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// Lone names the account that has exceeded its Work rate while no other account has issued a command since. It is
// empty if there is none, and below feature level 11. Such an account has delayed no other account, so it is not
// throttled. Lone is an in-memory copy of a stored record.
type Lone string

var loneKey = kv.SystemKey("lone-writer")

// LoadLone reads the stored value of Lone.
func LoadLone(v kv.View) (Lone, error) {
	name, _, err := v.Get(loneKey)
	return Lone(name), err
}

// Is reports whether l names the account issuer.
func (l *Lone) Is(issuer string) bool { return issuer != "" && issuer == string(*l) }

// NoteCommand updates l and its stored record after a command of the account issuer. owes is set if the command
// was admitted, and has left the account above its Work rate.
func (l *Lone) NoteCommand(tx kv.Writer, issuer string, owes bool) {
	switch {
	case issuer == "" || l.Is(issuer):
	case owes:
		*l = Lone(issuer)
		tx.Put(loneKey, []byte(issuer))
	case *l != "":
		*l = ""
		tx.Delete(loneKey)
	}
}
