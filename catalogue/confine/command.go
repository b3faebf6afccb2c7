package confine

import (
	"encoding/hex"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

var errWrite = command.Errorf(command.CodeAccessDenied, "The account is confined, and a write can name only the scopes that it owns. ")

// Admit refuses a command of a confined account, unless its type is listed here and it names only the account's own
// scopes. It runs before the command, whose permission still applies. The command sees the whole catalogue.
func Admit(v kv.View, issuer string, message proto.Message) error {
	confined, err := account.IsConfined(v, issuer)
	if err != nil {
		return err
	}
	if !confined {
		return nil
	}
	g := &gate{v: v, issuer: issuer}
	switch c := message.(type) {
	case *command.AddReplicas, *command.AddReplicasReporting, *command.UpdateReplicaStates, *command.UpdateReplicaStatesIf,
		*command.DeleteReplicas, *command.DeleteReplicasIf, *command.SetTombstones, *command.DeclareBad, *command.DeclareSuspicious,
		*command.AddDIDs, *command.AddDIDsWithRules, *command.AttachDIDs, *command.DetachDIDs, *command.SetDIDStatus,
		*command.AddRules, *command.UpdateRule, *command.DeleteRule, *command.MoveRule, *command.ReduceRule,
		*command.SetPassword, *command.RevokeToken, *command.RevokeAccountTokens, *command.AddAPIKey, *command.DeleteAPIKey:
		return g.checkMessage(message.ProtoReflect())
	case *command.SetMetadata:
		return g.checkMetadata(c)
	case *command.RestoreTrash:
		return g.checkTrash(c.Ids)
	}
	return errWrite
}

// gate checks the items of one command.
type gate struct {
	v      kv.View
	issuer string
	owned  string // the scope that was checked last
}

// checkMessage checks the fields at every depth, in the order of their declaration.
func (g *gate) checkMessage(m protoreflect.Message) error {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		if f := fields.Get(i); m.Has(f) || f.Name() == "scope" {
			if err := g.checkField(f, m.Get(f)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (g *gate) checkField(f protoreflect.FieldDescriptor, value protoreflect.Value) error {
	switch f.Name() {
	case "scope":
		return g.checkScope(value.String())
	case "account":
		if value.String() != g.issuer {
			return command.Errorf(command.CodeAccessDenied, "The account is confined, and can not act for another account. ")
		}
	case "pfns":
		return command.Errorf(command.CodeAccessDenied, "The account is confined, and must name a replica by scope, name and RSE. ")
	case "id", "child":
		return g.checkRule(value.Bytes())
	case "rse_expression", "source_expression", "exclude_expression", "weight":
		return CheckExpression(value.String())
	}
	if f.Message() == nil || f.IsMap() {
		return nil
	}
	if !f.IsList() {
		return g.checkMessage(value.Message())
	}
	for i := range value.List().Len() {
		if err := g.checkMessage(value.List().Get(i).Message()); err != nil {
			return err
		}
	}
	return nil
}

// checkMetadata also checks the children that a recursive command changes without naming them.
func (g *gate) checkMetadata(c *command.SetMetadata) error {
	err := g.checkMessage(c.ProtoReflect())
	for i := 0; err == nil && c.Recursive && i < len(c.Dids); i++ {
		err = g.checkChildren(c.Dids[i].Scope, c.Dids[i].Name)
	}
	return err
}

func (g *gate) checkChildren(scope, name string) error {
	id, _, err := account.FindScopeID(g.v, scope)
	if err != nil {
		return err
	}
	for child, err := range did.ChildRefs(g.v, kv.Ref{Scope: id, Name: name}) {
		if err == nil && child.Scope != id {
			err = g.checkScopeID(child.Scope)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (g *gate) checkTrash(ids []uint64) error {
	for _, id := range ids {
		e, err := trash.Load(g.v, id)
		if err != nil {
			return err
		}
		if e == nil || e.File.Name == "" {
			return errWrite
		}
		if err := g.checkScopeID(e.File.Scope); err != nil {
			return err
		}
	}
	return nil
}

func (g *gate) checkScope(scope string) error {
	if scope == g.owned && scope != "" {
		return nil
	}
	if owns, err := account.OwnsScope(g.v, g.issuer, scope); err != nil {
		return err
	} else if !owns {
		return errWrite
	}
	g.owned = scope
	return nil
}

func (g *gate) checkScopeID(id uint32) error {
	scope, err := kv.ScopeName(g.v, id)
	if err != nil {
		return err
	}
	return g.checkScope(scope)
}

// checkRule refuses the rule of another scope like one that does not exist.
func (g *gate) checkRule(id []byte) error {
	if len(id) == 0 { // removes a child rule
		return nil
	}
	r, err := rule.Get(g.v, hex.EncodeToString(id))
	if err == nil {
		err = g.checkScopeID(r.DID.Scope)
	}
	if err != nil && command.CodeOf(err) == command.CodeAccessDenied {
		return command.Errorf(command.CodeRuleNotFound, "No rule with the id %x found", id)
	}
	return err
}
