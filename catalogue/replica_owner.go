package catalogue

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
)

// namedReplicas are the replicas that a command names at one RSE, for the permission check. It implements
// account.Files for deletions and declarations. Registrations and changes of states override some methods.
type namedReplicas[F fileNamed] struct {
	*rse.RSE
	files []F
	// refused is the index of the file that has failed a condition, and cause is a sentence that says why.
	refused int
	cause   string
}

func replicasAt[F fileNamed](element *rse.RSE, files []F) *namedReplicas[F] {
	return &namedReplicas[F]{RSE: element, files: files}
}

// Refused returns the file that a refusal names, and why it has failed a condition.
func (n *namedReplicas[F]) Refused() (objects []string, cause string) {
	if len(n.files) == 0 {
		return []string{"SCOPE:NAME"}, "The request names no file. "
	}
	f := n.files[n.refused]
	return []string{f.GetScope() + ":" + f.GetName()}, n.cause
}

// AreOwnedBy reports whether an account owns the files' scopes, and whether the replicas concern no other account.
func (n *namedReplicas[F]) AreOwnedBy(v kv.View, name string) (bool, error) {
	if owns, err := n.ownsScopes(v, name); err != nil || !owns {
		return false, err
	}
	return n.areUnshared(v, name, func(F) bool { return true })
}

// HaveRoom is false, because free quota authorizes only the registration of replicas.
func (*namedReplicas[F]) HaveRoom(kv.View, string) (bool, error) { return false, nil }

// AreUploadsOf is false, because only a change of states can complete an upload.
func (*namedReplicas[F]) AreUploadsOf(kv.View, string) (bool, error) { return false, nil }

func (n *namedReplicas[F]) ownsScopes(v kv.View, name string) (bool, error) {
	for i, f := range n.files {
		if i > 0 && f.GetScope() == n.files[i-1].GetScope() {
			continue
		}
		if owns, err := account.OwnsScope(v, name, f.GetScope()); err != nil || !owns {
			n.refused, n.cause = i, fmt.Sprintf("It does not own the scope %.256s. ", f.GetScope())
			return false, err
		}
	}
	return len(n.files) > 0, nil
}

// areUnshared reports whether the owner of the files can change the replicas without harm to other accounts.
// takesAway reports whether the command takes a replica away from the rules that have borrowed it.
func (n *namedReplicas[F]) areUnshared(v kv.View, owner string, takesAway func(F) bool) (bool, error) {
	var (
		scopes did.ScopeIDs
		d      did.DID
	)
	for i, f := range n.files {
		found, err := loadNamed(v, &scopes, f, &d)
		if err != nil {
			return false, err
		}
		at, there := d.Replica(n.ID)
		if !found || !there {
			continue // the command reports it as missing
		}
		file, r := did.FullName{Scope: f.GetScope(), Name: f.GetName()}, &d.Replicas[at]
		if r.Borrowed && !r.Original && takesAway(f) {
			n.refused, n.cause = i, fmt.Sprintf("A rule has borrowed the replica of %s, so 'owner' is false until its rules end (`dapple rule list --keeps` lists them). ", file)
			return false, nil
		}
		if custody.MayHoldOtherFile(n.RSE, owner, file, r) {
			n.refused, n.cause = i, fmt.Sprintf("The replica of %s is unconfirmed and outside its folder, so 'owner' is false. ", file)
			return false, nil
		}
	}
	return true, nil
}
