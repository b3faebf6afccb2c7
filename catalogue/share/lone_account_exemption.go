package share

import "github.com/dapple-catalogue/dapple/catalogue/kv"

// Lone names the account that is exempt from throttling because it is the only writer, and so delays no other
// account. An account becomes exempt when it exceeds its limit on records read and written per second. It stays
// exempt until another account issues a command.
//
// Lone is empty if there is no such account, and at other feature levels than 11. It is an in-memory copy of a stored
// record.
type Lone string

var loneKey = kv.SystemKey("lone-writer")

// LoadLone reads the name of the account that is exempt from throttling because it is the only one that writes.
func LoadLone(v kv.View) (Lone, error) {
	name, _, err := v.Get(loneKey)
	return Lone(name), err
}

// Is reports whether issuer is the account that is exempt from throttling because it is the only one that writes.
func (l *Lone) Is(issuer string) bool { return issuer != "" && issuer == string(*l) }

// NoteCommand updates, in memory and in the store, which account is exempt from throttling as the only writer. Call
// it after each command, with the account that issued it. owes is set if the command was admitted, and has left
// that account above its limit on records per second.
func (l *Lone) NoteCommand(tx kv.Writer, issuer string, owes bool) {
	switch {
	case issuer == "" || l.Is(issuer):
	case owes:
		*l = Lone(issuer)
		tx.Put(loneKey, []byte(issuer))
	default:
		l.Clear(tx)
	}
}

// Clear ends the exemption, in memory and in the store.
func (l *Lone) Clear(tx kv.Writer) {
	if *l != "" {
		*l = ""
		tx.Delete(loneKey)
	}
}
