package rules

import (
	"encoding/json"
	"math"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

const (
	// defaultPriority is the transfer priority of a rule for which the client names none.
	defaultPriority = 3
	// The longest comment and metadata of a rule, in characters.
	maxComment = 250
	maxMeta    = 3999
	// maxSeconds bounds a rule's durations, in seconds, because Rucio's dates end with the year 9999.
	maxSeconds = 250e9
)

// newRules reads the body of POST /rules. As in Rucio, unknown keys are ignored.
func newRules(body *rucio.Fields, limit int) (*command.AddRules, error) {
	if err := body.Object.Require("dids", "account", "copies", "rse_expression"); err != nil {
		return nil, err
	}
	if err := refuseNull(body.Object, "locked", "purge_replicas", "ignore_availability", "ask_approval", "asynchronous", "split_container"); err != nil {
		return nil, err
	}
	options, err := newOptions(body)
	if err != nil {
		return nil, err
	}
	if err := refuseEmpty(body, options); err != nil {
		return nil, err
	}
	dids, err := body.DIDs(limit, true)
	if err != nil {
		return nil, err
	}
	add := &command.AddRules{Options: options}
	if add.Imported = body.FlexibleBool("imported", false); add.Imported {
		options.IgnoreAccountLimit = body.FlexibleBool("ignore_account_limit", false)
	}
	for _, d := range dids {
		add.Dids = append(add.Dids, &command.DIDName{Scope: d.Scope, Name: d.Name})
	}
	return add, body.Err
}

// refuseNull returns CodeMissingKey if one of the keys is present with the value null. It is meant for
// boolean options, the only ones for which Rucio refuses null.
func refuseNull(body rucio.Object, keys ...string) error {
	for _, key := range keys {
		if _, given := body[key]; given && !body.Has(key) {
			return command.Errorf(command.CodeMissingKey, "'%s' not defined: it is null", key)
		}
	}
	return nil
}

// refuseEmpty refuses a rule whose account, activity or weight is given as an empty string, instead of treating
// that option as omitted.
func refuseEmpty(body *rucio.Fields, o *command.RuleOptions) error {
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

// newOptions reads the options of a rule. It reads the boolean options first, because Rucio reports an invalid
// boolean with a different error than other invalid options.
func newOptions(body *rucio.Fields) (*command.RuleOptions, error) {
	o := &command.RuleOptions{
		Priority:           defaultPriority,
		Locked:             body.FlexibleBool("locked", false),
		PurgeReplicas:      body.FlexibleBool("purge_replicas", false),
		IgnoreAvailability: body.FlexibleBool("ignore_availability", false),
		AskApproval:        body.FlexibleBool("ask_approval", false),
		SplitContainer:     body.FlexibleBool("split_container", false),
	}
	body.FlexibleBool("asynchronous", false) // only validated: large rules are always applied in the background
	o.Account, o.RseExpression = body.OptionalString("account"), body.OptionalString("rse_expression")
	o.Weight, o.Subscription = body.OptionalString("weight"), body.OptionalString("subscription_id")
	o.SourceExpression, o.Activity = body.OptionalString("source_replica_expression"), body.OptionalString("activity")
	o.Comment, o.Meta = body.OptionalString("comment"), body.OptionalString("meta")
	if body.Err != nil {
		return nil, body.Err
	}
	if utf8.RuneCountInString(o.Comment) > maxComment || utf8.RuneCountInString(o.Meta) > maxMeta {
		return nil, command.Errorf(command.CodeInvalidObject,
			"Problem validating rule: a comment has at most %d characters, and meta %d", maxComment, maxMeta)
	}
	if _, ok := rule.ParseID(o.Subscription); !ok && body.Has("subscription_id") {
		return nil, command.Errorf(command.CodeInvalidObject,
			"Problem validating rule: '%.64s' is not the id of a subscription", o.Subscription)
	}
	if o.Meta != "" {
		o.Meta = quoteJSON(o.Meta) // as in Rucio, which stores the text as a JSON string
	}
	if _, given := body.Object["rse_expression"]; given && !body.Has("rse_expression") {
		return nil, command.Errorf(command.CodeInvalidObject, "'rse_expression' must be a string, not null")
	}
	return o, readNumbers(body, o)
}

// readNumbers reads the rule options that the command stores as numbers: copies, priority, delay_injection,
// lifetime, and the one-letter codes of grouping and notify.
func readNumbers(body *rucio.Fields, o *command.RuleOptions) (err error) {
	if raw := body.Raw("copies"); raw != nil {
		copies, err := decodeCopies(raw)
		if err != nil {
			return err
		}
		o.Copies = copies
	}
	if raw := body.Raw("priority"); raw != nil {
		priority, err := decodePriority(raw)
		if err != nil {
			return err
		}
		o.Priority = priority
	}
	if o.DelayInjection = body.OptionalInt("delay_injection", 0); body.Err != nil {
		return body.Err
	}
	if math.Abs(float64(o.DelayInjection)) > maxSeconds {
		return command.Errorf(command.CodeInvalidObject, "'delay_injection' is over %.0f seconds", maxSeconds)
	}
	if o.Lifetime, err = readSeconds(body.Use("lifetime"), "lifetime"); err != nil {
		return err
	}
	grouping, err := readLetter(body, "grouping", map[string]byte{
		"ALL": byte(command.GroupAll), "DATASET": byte(command.GroupDataset), "NONE": byte(command.GroupNone),
	})
	if err != nil {
		return err
	}
	notify, err := readLetter(body, "notify", map[string]byte{"Y": 'Y', "N": 'N', "C": 'C', "P": 'P'})
	o.Grouping, o.Notification = uint32(grouping), uint32(notify)
	return err
}

// decodePriority reads a priority, which must fit Rucio's signed 32-bit integer.
func decodePriority(raw json.RawMessage) (uint32, error) {
	priority, err := rucio.DecodeField[uint32](raw, "priority", "a non-negative integer")
	if err == nil && priority > math.MaxInt32 {
		err = command.Errorf(command.CodeInvalidObject, "'priority' is over %d", math.MaxInt32)
	}
	return priority, err
}

// unquoteNumber returns the number in a JSON string, and any other value unchanged. Rucio's command line sends
// some numbers as texts.
func unquoteNumber(raw json.RawMessage) json.RawMessage {
	var number json.Number
	if json.Unmarshal(raw, &number) != nil || number == "" {
		return raw
	}
	return json.RawMessage(number)
}

// decodeCopies reads a rule's number of copies. A negative number becomes 0, which the state machine refuses.
func decodeCopies(raw json.RawMessage) (uint32, error) {
	copies, err := rucio.DecodeField[int64](raw, "copies", "an integer")
	return uint32(min(max(copies, 0), math.MaxUint32)), err
}

// readSeconds returns a number of seconds, rounded down, or nil if the key is missing or null.
func readSeconds(body rucio.Object, key string) (*int64, error) {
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
	return new(int64(min(max(math.Floor(value), math.MinInt32), math.MaxUint32))), nil
}

// readLetter looks up a key's string value in letters. It returns 0 if the key is missing or null.
func readLetter(body *rucio.Fields, key string, letters map[string]byte) (byte, error) {
	if !body.Has(key) {
		return 0, nil
	}
	value := body.RequiredString(key)
	if body.Err != nil {
		return 0, body.Err
	}
	found, known := letters[value]
	if !known {
		return 0, command.Errorf(command.CodeInvalidObject, "Problem validating rule: '%.40s' is not a valid %s", value, key)
	}
	return found, nil
}
