package share

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// Lone names the account that has a debt and has issued the last command of any account, since kv.Level11. It is
// empty if there is none. That account has delayed no other, so it need not pay. Lone is a copy of a stored record.
type Lone string

var loneKey = kv.SystemKey("lone-writer")

// LoadLone reads the lone account of a state.
func LoadLone(v kv.View) (Lone, error) {
	name, _, err := v.Get(loneKey)
	return Lone(name), err
}

// Is reports whether an issuer is the lone account.
func (l *Lone) Is(issuer string) bool { return issuer != "" && issuer == string(*l) }

// NoteCommand records a command. owes is set if the command was admitted, and has left its issuer with a debt.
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
