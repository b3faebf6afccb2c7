package rules

import (
	"encoding/json"
	"math"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

const (
	// defaultPriority is that of the transfers of a rule whose client names none.
	defaultPriority = 3
	// The longest comment and metadata of a rule, in characters.
	maxComment = 250
	maxMeta    = 3999
	// maxSeconds is the maximum distance of a time from now, in seconds: Rucio's years end with 9999.
	maxSeconds = 250e9
)

// newRules reads the body of POST /rules. Other keys than Rucio's are ignored, as there.
func newRules(body rucio.Object, limit int) (*command.AddRules, error) {
	if err := body.Require("dids", "account", "copies", "rse_expression"); err != nil {
		return nil, err
	}
	if err := refuseNull(body, "locked", "purge_replicas", "ignore_availability", "ask_approval", "asynchronous", "split_container"); err != nil {
		return nil, err
	}
	options, err := newOptions(body)
	if err != nil {
		return nil, err
	}
	if err := refuseEmpty(body, options); err != nil {
		return nil, err
	}
	dids, err := rucio.ReadDIDs(body, limit, true)
	if err != nil {
		return nil, err
	}
	add := &command.AddRules{Options: options}
	for _, d := range dids {
		add.Dids = append(add.Dids, &command.DIDName{Scope: d.Scope, Name: d.Name})
	}
	return add, nil
}

// refuseNull returns CodeMissingKey if one of the keys is there with null. Rucio refuses that for booleans,
// and only for them.
func refuseNull(body rucio.Object, keys ...string) error {
	for _, key := range keys {
		if _, given := body[key]; given && !body.Has(key) {
			return command.Errorf(command.CodeMissingKey, "'%s' not defined: it is null", key)
		}
	}
	return nil
}

// refuseEmpty refuses options that are there with an empty text, which is not the same as without them.
func refuseEmpty(body rucio.Object, o *command.RuleOptions) error {
	switch {
	case body.Has("account") && o.Account == "":
		return command.Errorf(command.CodeInvalidObject, "Problem validating rule: the account is empty")
	case body.Has("activity") && o.Activity == "":
		return command.Errorf(command.CodeInvalidObject, "Problem validating rule: the activity is empty")
	case body.Has("weight") && o.Weight == "":
		return command.Errorf(command.CodeInsufficientTargetRSEs, "the weight is empty: no RSE has such an attribute")
	}
	return nil
}

// newOptions reads the options of a rule. Booleans come first: Rucio refuses them in another way.
func newOptions(body rucio.Object) (*command.RuleOptions, error) {
	fields := rucio.Fields{Object: body}
	o := &command.RuleOptions{
		Priority:           defaultPriority,
		Locked:             fields.FlexibleBool("locked", false),
		PurgeReplicas:      fields.FlexibleBool("purge_replicas", false),
		IgnoreAvailability: fields.FlexibleBool("ignore_availability", false),
		AskApproval:        fields.FlexibleBool("ask_approval", false),
		SplitContainer:     fields.FlexibleBool("split_container", false),
	}
	fields.FlexibleBool("asynchronous", false) // what takes long is done in steps anyway
	o.Account, o.RseExpression = fields.OptionalString("account"), fields.OptionalString("rse_expression")
	o.Weight, o.Subscription = fields.OptionalString("weight"), fields.OptionalString("subscription_id")
	o.SourceExpression, o.Activity = fields.OptionalString("source_replica_expression"), fields.OptionalString("activity")
	o.Comment, o.Meta = fields.OptionalString("comment"), fields.OptionalString("meta")
	if fields.Err != nil {
		return nil, fields.Err
	}
	if utf8.RuneCountInString(o.Comment) > maxComment || utf8.RuneCountInString(o.Meta) > maxMeta {
		return nil, command.Errorf(command.CodeInvalidObject,
			"Problem validating rule: a comment has at most %d characters, and meta %d", maxComment, maxMeta)
	}
	if _, ok := rule.ParseID(o.Subscription); !ok && body.Has("subscription_id") {
		return nil, command.Errorf(command.CodeInvalidObject,
			"Problem validating rule: '%.64s' is no id of a subscription", o.Subscription)
	}
	if o.Meta != "" {
		o.Meta = quoted(o.Meta) // as in Rucio, which makes JSON of the text
	}
	if _, given := body["rse_expression"]; given && !body.Has("rse_expression") {
		return nil, command.Errorf(command.CodeInvalidObject, "'rse_expression' must be a string, not null")
	}
	return o, readNumbers(body, o)
}

// readNumbers reads the options that are numbers or letters.
func readNumbers(body rucio.Object, o *command.RuleOptions) error {
	if raw, given := body["copies"]; given {
		copies, err := decodeCopies(raw)
		if err != nil {
			return err
		}
		o.Copies = copies
	}
	if raw, given := body["priority"]; given {
		priority, err := decodePriority(raw)
		if err != nil {
			return err
		}
		o.Priority = priority
	}
	delay, err := body.OptionalInt("delay_injection", 0)
	if err == nil && math.Abs(float64(delay)) > maxSeconds {
		err = command.Errorf(command.CodeInvalidObject, "'delay_injection' is over %.0f seconds", maxSeconds)
	}
	if err != nil {
		return err
	}
	o.DelayInjection = delay
	if o.Lifetime, err = seconds(body, "lifetime"); err != nil {
		return err
	}
	grouping, err := letter(body, "grouping", map[string]byte{
		"ALL": byte(command.GroupAll), "DATASET": byte(command.GroupDataset), "NONE": byte(command.GroupNone),
	})
	if err != nil {
		return err
	}
	notify, err := letter(body, "notify", map[string]byte{"Y": 'Y', "N": 'N', "C": 'C', "P": 'P'})
	o.Grouping, o.Notification = uint32(grouping), uint32(notify)
	return err
}

// decodePriority reads a priority, which has 32 bits with a sign in Rucio.
func decodePriority(raw json.RawMessage) (uint32, error) {
	priority, err := rucio.DecodeField[uint32](raw, "priority", "an integer from 0 on")
	if err == nil && priority > math.MaxInt32 {
		err = command.Errorf(command.CodeInvalidObject, "'priority' is over %d", math.MaxInt32)
	}
	return priority, err
}

// unquoted returns the number in a JSON string, and any other value unchanged. Rucio's command line sends
// some numbers as texts.
func unquoted(raw json.RawMessage) json.RawMessage {
	var number json.Number
	if json.Unmarshal(raw, &number) != nil || number == "" {
		return raw
	}
	return json.RawMessage(number)
}

// decodeCopies reads a number of copies. 0 is refused later, and so is any number below.
func decodeCopies(raw json.RawMessage) (uint32, error) {
	copies, err := rucio.DecodeField[int64](raw, "copies", "an integer")
	return uint32(min(max(copies, 0), math.MaxUint32)), err
}

// seconds returns a number of seconds, or nil where the key is missing or null. Fractions count as
// the second before.
func seconds(body rucio.Object, key string) (*int64, error) {
	if !body.Has(key) {
		return nil, nil
	}
	value, err := rucio.DecodeField[float64](body[key], key, "a number of seconds")
	if err != nil {
		return nil, err
	}
	if math.Abs(value) > maxSeconds {
		return nil, command.Errorf(command.CodeInvalidObject, "'%s' is over %.0f seconds", key, maxSeconds)
	}
	whole := int64(min(max(math.Floor(value), math.MinInt32), math.MaxUint32))
	return &whole, nil
}

// letter returns the letter for one of some texts, or 0 where the key is missing or null.
func letter(body rucio.Object, key string, letters map[string]byte) (byte, error) {
	if !body.Has(key) {
		return 0, nil
	}
	value, err := body.RequiredString(key)
	if err != nil {
		return 0, err
	}
	found, known := letters[value]
	if !known {
		return 0, command.Errorf(command.CodeInvalidObject, "Problem validating rule: '%.40s' is no %s", value, key)
	}
	return found, nil
}
