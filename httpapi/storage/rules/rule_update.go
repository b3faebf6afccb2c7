package rules

import (
	"encoding/json"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// updateRule serves PUT /rules/<id>: it changes options of a rule, or approves or denies it.
func updateRule(req *edge.Request) {
	body := req.BodyFields()
	options, err := optionsOf(body)
	body.Check(err)
	id, err := ruleID(req)
	body.Check(err)
	if options.Has("approve") {
		judgeRule(req, body, id, body.Open(options))
		return
	}
	// Count the locks first, because updateLocks decodes them all at once.
	if _, err = rucio.DecodeItems[json.RawMessage](options["locks"], "locks", req.Limits().Items); command.CodeOf(err) == command.CodeTooManyItems {
		req.Fail(err)
		return
	}
	update, err := newUpdate(id, options)
	body.Check(err)
	body.Check(checkActivity(req, update.GetActivity()))
	req.ProposeEmpty(command.TypeUpdateRule, update)
}

// optionsOf returns the required object "options" of a request body.
func optionsOf(body *rucio.Fields) (rucio.Object, error) {
	raw, err := body.Required("options")
	if err != nil {
		return nil, err
	}
	return rucio.DecodeField[rucio.Object](raw, "options", "an object")
}

func judgeRule(req *edge.Request, body *rucio.Fields, id []byte, options *rucio.Fields) {
	approve := options.FlexibleBool("approve", false)
	body.Check(options.Err)
	reason, err := readComment(options.Use("comment"))
	body.Check(err)
	req.ProposeEmpty(command.TypeJudgeRule, &command.JudgeRule{Id: id, Approve: approve, Reason: reason})
}

// readComment returns the field "comment" of a rule's options, or "" if there is none. It refuses a comment that is
// too long.
func readComment(options rucio.Object) (string, error) {
	comment, err := options.OptionalString("comment")
	if err == nil && utf8.RuneCountInString(comment) > maxComment {
		err = command.Errorf(command.CodeInvalidObject, "Problem validating rule: a comment has at most %d characters", maxComment)
	}
	return comment, err
}

// newUpdate reads the options of PUT /rules/<id>. An option that does not exist is refused.
func newUpdate(id []byte, options rucio.Object) (*command.UpdateRule, error) {
	if err := refuseNull(options, "locked", "purge_replicas"); err != nil {
		return nil, err
	}
	update := &command.UpdateRule{Id: id}
	for _, key := range options.SortedKeys() {
		set, known := updateReaders[key]
		if !known {
			return nil, command.Errorf(command.CodeInputValidation, "%.64s is not a valid option to set.", key)
		}
		if err := set(update, options, key); err != nil {
			return nil, err
		}
	}
	return update, nil
}

// updateReaders has a function for each option that PUT /rules/<id> can change, which reads it into the command.
var updateReaders = map[string]func(u *command.UpdateRule, options rucio.Object, key string) error{
	"account":                   updateText(func(u *command.UpdateRule, v *string) { u.Account = v }),
	"activity":                  updateText(func(u *command.UpdateRule, v *string) { u.Activity = v }),
	"source_replica_expression": updateText(func(u *command.UpdateRule, v *string) { u.SourceExpression = v }),
	"locked":                    updateFlag(func(u *command.UpdateRule, v bool) { u.Locked = &v }),
	"purge_replicas":            updateFlag(func(u *command.UpdateRule, v bool) { u.PurgeReplicas = &v }),
	"cancel_requests":           updateFlag(func(u *command.UpdateRule, v bool) { u.CancelRequests = v }),
	"boost_rule":                updateFlag(func(u *command.UpdateRule, v bool) { u.Boost = v }),
	"comment": func(u *command.UpdateRule, options rucio.Object, _ string) error {
		comment, err := readComment(options)
		u.Comment = &comment
		return err
	},
	"priority": func(u *command.UpdateRule, options rucio.Object, key string) error {
		priority, err := decodePriority(unquoteNumber(options[key]))
		if err != nil {
			// Rucio's clients expect the exception UnsupportedOperation for an invalid priority.
			return command.Errorf(command.CodeUnsupportedOperation, "%v", err)
		}
		u.Priority = &priority
		return nil
	},
	"lifetime": func(u *command.UpdateRule, options rucio.Object, key string) (err error) {
		u.Lifetime, err = readSeconds(options, key)
		u.Endless = u.Lifetime == nil
		return err
	},
	"locks":         updateLocks,
	"eol_at":        updateTime(func(u *command.UpdateRule, at *int64) { u.EolAt = at }),
	"created_at":    updateTime(func(u *command.UpdateRule, at *int64) { u.CreatedAt = at }),
	"child_rule_id": updateChild,
	"meta":          updateMeta,
	"state":         updateState,
}

// updateText returns a function that parses a string option of a rule update, and passes the value to set. JSON
// null becomes the empty string.
func updateText(set func(u *command.UpdateRule, value *string)) func(*command.UpdateRule, rucio.Object, string) error {
	return func(u *command.UpdateRule, options rucio.Object, key string) error {
		value, err := options.OptionalString(key)
		set(u, &value)
		return err
	}
}

func updateFlag(set func(u *command.UpdateRule, value bool)) func(*command.UpdateRule, rucio.Object, string) error {
	return func(u *command.UpdateRule, options rucio.Object, key string) error {
		value, err := options.FlexibleBool(key, false)
		set(u, value)
		return err
	}
}

// updateTime returns a function that parses a time option of a rule update, and passes the value to set in
// microseconds. JSON null becomes 0, which means that no time is set.
func updateTime(set func(u *command.UpdateRule, at *int64)) func(*command.UpdateRule, rucio.Object, string) error {
	return func(u *command.UpdateRule, options rucio.Object, key string) error {
		var at int64
		if options.Has(key) {
			text, err := options.OptionalString(key)
			if err != nil {
				return err
			}
			var ok bool
			if at, ok = parseMicros(text); !ok {
				return command.Errorf(command.CodeInvalidObject,
					"'%s' must be a time such as %s, not '%.64s'", key, time.Unix(0, 0).UTC().Format(rucio.TimeLayout), text)
			}
		}
		set(u, &at)
		return nil
	}
}

// updateChild parses the option of a rule update that gives the id of the rule's child rule. JSON null removes the
// link to the child rule.
func updateChild(u *command.UpdateRule, options rucio.Object, key string) error {
	u.Child = []byte{}
	if !options.Has(key) {
		return nil
	}
	text, err := options.OptionalString(key)
	if err != nil {
		return err
	}
	id, ok := rule.ParseID(text)
	if !ok {
		return noRule(text)
	}
	u.Child = id[:]
	return nil
}

// updateMeta reads the rule's metadata, which may be any JSON. Null clears it.
func updateMeta(u *command.UpdateRule, options rucio.Object, key string) (err error) {
	meta := ""
	if options.Has(key) {
		meta, err = spacedJSON("rule: meta", options[key])
	}
	if utf8.RuneCountInString(meta) > maxMeta {
		return command.Errorf(command.CodeInvalidObject, "Problem validating rule: meta has at most %d characters", maxMeta)
	}
	u.Meta = &meta
	return err
}

// updateState parses the new state in a rule update, in upper or lower case. Only STUCK and SUSPENDED can be set:
// like Rucio, the server ignores the other states.
func updateState(u *command.UpdateRule, options rucio.Object, key string) error {
	name, err := options.RequiredString(key)
	if err != nil {
		return err
	}
	state, _ := command.ParseRuleState(strings.ToUpper(name))
	u.State = new(uint32(state))
	return nil
}

// updateLocks parses the option "locks" of a rule update, which lists files and the RSEs at which the rule locks
// them. It refuses unknown keys, because a misspelt "rses" would read as no RSEs, and remove all locks of a file.
func updateLocks(u *command.UpdateRule, options rucio.Object, key string) error {
	raw, err := options.Required(key)
	if err != nil {
		return err
	}
	u.Locks = new(command.RuleLocks)
	var keys rucio.KeyRecord // a json.Decoder could refuse unknown keys too, but it copies the list several times
	keys.IgnoreUnknown(raw, map[string]bool{"scope": true, "name": true, "rses": true, "stuck": true})
	valid := keys.Unused() == nil && json.Unmarshal(raw, &u.Locks.Dids) == nil
	if !valid || u.Locks.Dids == nil {
		return command.Errorf(command.CodeInvalidObject, "'%s' must be a list of objects with only the keys scope, name, rses and stuck, not %s", key, rucio.Abridge(raw))
	}
	return nil
}
