package rules

import (
	"encoding/hex"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// reduceRule serves POST /rules/<id>/reduce. It replaces the rule with one that has fewer copies, and responds with
// the new id.
func reduceRule(req *edge.Request) {
	proposeReplacement(req, func(id []byte, body *rucio.Fields) (command.Type, proto.Message, error) {
		raw, err := body.Required("copies")
		if err != nil {
			return 0, nil, err
		}
		copies, err := decodeCopies(raw)
		if err != nil {
			return 0, nil, err
		}
		exclude := body.OptionalString("exclude_expression")
		return command.TypeReduceRule, &command.ReduceRule{Id: id, NewId: newIDs(1), Copies: copies, ExcludeExpression: exclude}, body.Err
	})
}

// moveRule serves POST /rules/<id>/move. It replaces the rule with one at other RSEs, and responds with the new id.
func moveRule(req *edge.Request) {
	proposeReplacement(req, func(id []byte, body *rucio.Fields) (command.Type, proto.Message, error) {
		move := &command.MoveRule{Id: id, NewId: newIDs(1)}
		if move.RseExpression = body.RequiredString("rse_expression"); body.Err != nil {
			return 0, nil, body.Err
		}
		options, err := body.OptionalObject("override")
		if err != nil {
			return 0, nil, err
		}
		move.Override, move.Overridden, err = newOverride(options, body)
		return command.TypeMoveRule, move, err
	})
}

// proposeReplacement proposes a command that replaces a rule, and responds with the new rule's id.
func proposeReplacement(req *edge.Request, read func(id []byte, body *rucio.Fields) (command.Type, proto.Message, error)) {
	body := req.BodyFields()
	id, err := ruleID(req)
	body.Check(err)
	t, message, err := read(id, body)
	body.Check(err)
	if result, ok := req.Propose(t, message); ok {
		writeCreated(req, hex.EncodeToString(result.Payload))
	}
}

// overridable maps the options that a move may override to their fields in command.RuleOptions.
var overridable = map[string]string{
	"account": "account", "copies": "copies", "rse_expression": "rse_expression", "grouping": "grouping", "weight": "weight",
	"lifetime": "lifetime", "locked": "locked", "subscription_id": "subscription", "source_replica_expression": "source_expression",
	"activity": "activity", "notify": "notification", "purge_replicas": "purge_replicas", "ignore_availability": "ignore_availability",
	"comment": "comment",
}

// newOverride reads the rule options that a request to move a rule overrides. It returns them with the names of
// their fields in command.RuleOptions. Older clients send activity and source_replica_expression at the top level
// of the body instead, so it adds those to options.
func newOverride(options rucio.Object, body *rucio.Fields) (*command.RuleOptions, []string, error) {
	if options == nil {
		options = rucio.Object{}
	}
	for _, key := range [...]string{"activity", "source_replica_expression"} {
		if _, given := options[key]; !given && body.Has(key) {
			options[key] = body.Raw(key)
		}
	}
	var fields []string
	for _, key := range options.SortedKeys() {
		field, known := overridable[key]
		if !known {
			return nil, nil, command.Errorf(command.CodeUnsupportedOperation, "Non-valid override option %.64s", key)
		}
		fields = append(fields, field)
	}
	if len(fields) == 0 {
		return nil, nil, nil
	}
	o, err := newOptions(body.Open(options))
	return o, fields, err
}
