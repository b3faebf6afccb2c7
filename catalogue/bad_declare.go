package catalogue

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// badTarget is a replica that a client declares bad or suspicious, named by DID and RSE or by PFN.
type badTarget struct {
	rse         *rse.RSE
	scope, name string
	// pfn is set if the replica was named by PFN at a non-deterministic RSE.
	pfn string
}

// label returns the PFN, or else scope:name, that identifies the replica in the response to a request that declares
// it bad or suspicious.
func (t *badTarget) label() string {
	if t.pfn != "" {
		return t.pfn
	}
	return t.scope + ":" + t.name
}

// unknownMessage returns the text that tells the client that the replica it has declared bad or suspicious does not
// exist.
func (t *badTarget) unknownMessage() string {
	if t.pfn != "" {
		return t.pfn + " Unknown replica"
	}
	return "(" + t.scope + ", '" + t.name + "') Unknown replica"
}

// findTargets returns the replicas that a request names, each once. strange lists the PFNs that belong to no RSE.
func findTargets(edits *ReplicaEdits, pfns []string, replicas []*command.ReplicaAt) (targets []badTarget, strange []string, err error) {
	if len(pfns) > 0 && len(replicas) > 0 {
		return nil, nil, command.Errorf(command.CodeInvalidType, "The replicas must be specified either as a list of PFNs (strings) or list of dicts")
	}

	count := len(pfns) + len(replicas)
	edits.expectDeclarations(count)
	targets = make([]badTarget, 0, count)
	seen := make(map[badTarget]bool, count)
	add := func(t badTarget) {
		if !seen[t] {
			seen[t] = true
			targets = append(targets, t)
		}
	}
	finder, err := edits.newPFNFinder()
	if err != nil {
		return nil, nil, err
	}
	for i, pfn := range pfns {
		if schemeOf(pfn) != schemeOf(pfns[0]) {
			return nil, nil, command.Errorf(command.CodeInvalidType, "The PFNs specified must have the same protocol: %.256s, %.256s", pfns[0], pfns[i])
		}
		m, found, err := finder.FindOnly(pfn)
		if err != nil {
			return nil, nil, err
		}
		if !found {
			strange = append(strange, pfn)
			continue
		}
		t := badTarget{rse: m.RSE, scope: m.Scope, name: m.Name}
		if !m.RSE.Deterministic {
			t.pfn = pfn
		}
		add(t)
	}
	rses := rseCache{v: edits.v}
	for _, r := range replicas {
		rse, err := rses.findRSE(r.Rse, r.RseId)
		if err != nil {
			return nil, nil, err
		}
		add(badTarget{rse: rse, scope: r.Scope, name: r.Name})
	}
	return targets, strange, nil
}

// expectDeclarations makes room for a number of declared replicas, which is cheaper than growing. e must be empty.
func (e *ReplicaEdits) expectDeclarations(count int) {
	e.files = make(map[kv.Ref]*editedFile, count)
	e.changed = make([]kv.Ref, 0, count)
	e.bad = badEdits{added: make(map[did.BadKey]struct{}, count), list: make([]badEdit, 0, count)}
}

// newPFNFinder returns a finder for the PFNs of the replicas to be edited. Since feature level 20, it reads through e,
// so that the command reads each record once.
func (e *ReplicaEdits) newPFNFinder() (*did.PFNFinder, error) {
	finder, err := did.NewPFNFinder(e.v)
	if err != nil {
		return nil, err
	}

	level20, err := kv.Reached(e.v, kv.Level20)
	if level20 {
		finder.HasReplica = func(element *rse.RSE, ref kv.Ref) (bool, error) {
			_, found, err := e.FindRef(element, ref)
			return found, err
		}
	}
	return finder, err
}

func schemeOf(pfn string) string {
	scheme, _, _ := strings.Cut(pfn, ":")
	return scheme
}

type notDeclared struct {
	answer command.NotDeclared
	byRSE  map[string]*command.NotDeclared_RSE
}

func (n *notDeclared) add(rse, item string) {
	r := n.byRSE[rse]
	if r == nil {
		if n.byRSE == nil {
			n.byRSE = map[string]*command.NotDeclared_RSE{}
		}
		r = &command.NotDeclared_RSE{Rse: rse}
		n.byRSE[rse] = r
		n.answer.Rses = append(n.answer.Rses, r)
	}
	r.Items = append(r.Items, item)
}

func (n *notDeclared) encode() ([]byte, error) {
	if len(n.answer.Rses) == 0 {
		return nil, nil
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(&n.answer)
}

// DeclareBad executes command.DeclareBad: it makes replicas BAD and stores the reason. The result is a
// command.NotDeclared with the replicas that are unknown, that a mover is deleting or, without force,
// already declared.
func DeclareBad(tx changes.Tx, at kv.Stamp, c *command.DeclareBad) ([]byte, error) {
	allowedAll, err := authorizeByDIDs(tx, at.Issuer, c)
	if err != nil {
		return nil, err
	}
	edits := NewReplicaEdits(tx, at)
	targets, strange, err := findTargets(edits, c.Pfns, c.Replicas)
	if err != nil {
		return nil, err
	}
	if len(strange) > 0 {
		return nil, command.Errorf(command.CodeReplicaNotFound, "Not all replicas found: %.512s", strange[0])
	}
	holder, err := account.GetActive(tx, at.Issuer)
	if err != nil {
		return nil, err
	}
	var (
		answer    notDeclared
		unchecked = groupTargets(targets)
	)
	for i := range targets {
		t := &targets[i]
		if files := unchecked[t.rse.ID]; !allowedAll && files != nil {
			if err = account.AuthorizeOn(tx, at.Issuer, account.ActionDeclareBad, declaredReplicas{files}, t.rse.Name); err != nil {
				return nil, err
			}
			delete(unchecked, t.rse.ID)
		}
		item, err := declareBad(edits, t, did.BadReplica{State: command.BadStateBad, Account: holder.ID, Reason: c.Reason}, c.Force)
		if err != nil {
			return nil, err
		}
		if item == unknownReplica && c.ByDids {
			answer.add(t.rse.Name, t.label()+" "+unknownReplica)
		} else if item == unknownReplica {
			answer.add(t.rse.Name, t.unknownMessage())
		} else if item != "" {
			answer.add(t.rse.Name, t.label()+" "+item)
		}
	}
	return writeDeclarations(tx, edits, &answer)
}

// The reasons that the response gives for not declaring a replica.
const (
	unknownReplica  = "Unknown replica"
	alreadyDeclared = "Already declared"
	beingDeleted    = "Being deleted"
)

// declareBad declares one replica bad, or returns the reason why not.
func declareBad(edits *ReplicaEdits, t *badTarget, declaration did.BadReplica, force bool) (why string, err error) {
	r, found, err := edits.Find(t.rse, t.scope, t.name)
	if err != nil || !found {
		return unknownReplica, err
	}
	known, err := edits.isDeclaredBad(r)
	if err != nil {
		return "", err
	}
	if known && !force {
		return alreadyDeclared, nil
	}
	if r.Replica.HasReaper(edits.at.Time) {
		return beingDeleted, nil
	}
	if err := edits.checkMayLose(r); err != nil {
		return "", err
	}
	if !known {
		edits.Declare(r, declaration)
	}
	edits.SetState(r, command.StateBad)
	return "", nil
}

// isDeclaredBad reports whether the store has a declaration that the replica is bad. An AVAILABLE replica has none,
// as the invariants check, so since feature level 20 it costs no read.
func (e *ReplicaEdits) isDeclaredBad(r EditedReplica) (bool, error) {
	level20, err := kv.Reached(e.v, kv.Level20)
	if err != nil {
		return false, err
	}
	if level20 && r.Replica.State == command.StateAvailable {
		return false, nil
	}

	return did.IsDeclaredBad(e.v, r.rse.ID, r.ref)
}

// reportSuspicious stores a client's report that a replica is suspicious. Since feature level 11, if the account is
// not trusted at the RSE and owns neither the file nor its scope, the report is flagged ByStranger. A report
// with that flag has no effect on the replica.
func (e *ReplicaEdits) reportSuspicious(r EditedReplica, declaration did.BadReplica) error {
	asks, err := kv.Reached(e.v, kv.Level11)
	if asks {
		var vouches bool
		vouches, err = custody.MayVouch(e.v, declaration.Account, r.rse, r.ref, r.file.d)
		declaration.ByStranger = !vouches
	}
	e.Declare(r, declaration)
	return err
}

// Declare stores a declaration that a replica is bad, suspicious or unavailable, without changing the replica's state.
// It also clears the replica's verification time, unless an untrusted account made the declaration (ByStranger).
func (e *ReplicaEdits) Declare(r EditedReplica, declaration did.BadReplica) {
	if r.Replica.Verified != 0 && !declaration.ByStranger {
		r.Replica.Verified = 0
		e.markForWrite(r)
	}
	declaration.Bytes = r.file.d.Bytes
	declaration.Created, declaration.Updated = e.at.Time, e.at.Time
	e.bad.addDeclaration(r.rse, did.BadKey{RSE: r.rse.ID, Ref: r.ref, Revision: e.at.Revision}, declaration)
}

func writeDeclarations(tx changes.Tx, edits *ReplicaEdits, answer *notDeclared) ([]byte, error) {
	payload, err := answer.encode()
	if err != nil {
		return nil, err
	}
	return payload, edits.Write(tx)
}
