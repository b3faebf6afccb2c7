package rules

import (
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// secondsPerDay is Rucio's unit for the lifetime of a subscription, in seconds.
const secondsPerDay = 24 * 60 * 60

// noLifetime is the value that Rucio's clients send for a subscription that never expires.
const noLifetime = "false"

// newSubscription reads the options of a subscription. Options that are missing keep their values.
func newSubscription(req *edge.Request, options *rucio.Fields) (*command.SubscriptionOptions, error) {
	o := &command.SubscriptionOptions{}
	if options.Has("filter") {
		filter, err := spacedJSON("filter", options.Raw("filter"))
		if err != nil {
			return nil, err
		}
		options.Check(checkFilter(options.Raw("filter")))
		o.Filter = new(quotedSize.ReplaceAllString(filter, "$1$2"))
	}
	if options.Has("replication_rules") {
		options.Check(readSubscriptionRules(req, options.Raw("replication_rules"), o))
	}
	if options.Has("comments") {
		o.Comment = new(options.OptionalString("comments"))
	}
	options.Check(readLifetime(options, o))
	if options.Has("state") {
		options.Check(readState(options, o))
	}
	if options.Has("retroactive") {
		o.Retroactive = new(options.FlexibleBool("retroactive", false))
	}
	if options.Has("priority") {
		priority, err := decodePriority(unquoteNumber(options.Raw("priority")))
		options.Check(err)
		o.Priority = &priority
	}
	return o, options.Err
}

// readLifetime reads a subscription's option "lifetime" into o: a number of days, or false for no expiry. Rucio's
// client sends null to leave the lifetime unchanged.
func readLifetime(options *rucio.Fields, o *command.SubscriptionOptions) error {
	if string(options.Raw("lifetime")) == noLifetime {
		o.Endless = true
		return nil
	}
	if !options.Has("lifetime") {
		return nil
	}
	days, err := rucio.DecodeField[float64](options.Raw("lifetime"), "lifetime", "a number of days")
	if err != nil {
		return err
	}
	if math.Abs(days*secondsPerDay) > maxSeconds {
		return command.Errorf(command.CodeInvalidObject, "'lifetime' is over %.0f days", maxSeconds/secondsPerDay)
	}
	if days != 0 { // 0 changes nothing, as in Rucio
		// Store at least 1 second, because a lifetime of 0 would deactivate the subscription until its next
		// change.
		o.Lifetime = new(cmp.Or(int64(math.Floor(days*secondsPerDay)), 1))
	}
	return nil
}

// readState reads the letter of a subscription's state. Only I, for inactive, has an effect.
func readState(options *rucio.Fields, o *command.SubscriptionOptions) error {
	state := options.RequiredString("state")
	if options.Err != nil {
		return options.Err
	}
	switch state {
	case "A", "N", "U", "B":
	case "I":
		o.Lifetime = new(int64)
	default:
		return command.Errorf(command.CodeInvalidObject, "Invalid subscription state: %.64s", state)
	}
	return nil
}

// checkNewSubscription checks that a new subscription has all required options. It also removes the key state from
// options, and the keys lifetime and priority if they are empty.
func checkNewSubscription(options *rucio.Fields) error {
	if err := options.Object.Require("filter", "replication_rules", "comments", "lifetime", "retroactive"); err != nil {
		return err
	}
	if err := refuseNull(options.Object, "retroactive", "dry_run"); err != nil {
		return err
	}
	if options.FlexibleBool("dry_run", false); options.Err != nil {
		return options.Err
	}
	if isEmpty(options.Raw("replication_rules")) {
		return command.Errorf(command.CodeInvalidObject, "You must specify a rule")
	}
	delete(options.Object, "state") // a new subscription is always active
	for _, key := range [...]string{"lifetime", "priority"} {
		if isEmpty(options.Raw(key)) {
			delete(options.Object, key)
		}
	}
	return nil
}

// dropUnchanged deletes the options with empty values from a subscription update, because in Rucio an empty value
// means no change. It keeps "lifetime": false, which is the only way to remove a subscription's expiry.
func dropUnchanged(options rucio.Object) {
	maps.DeleteFunc(options, func(key string, value json.RawMessage) bool {
		switch key {
		case "state":
			return false
		case "lifetime":
			return isEmpty(value) && string(value) != noLifetime
		default:
			return isEmpty(value)
		}
	})
}

func isEmpty(raw json.RawMessage) bool {
	return slices.Contains([]string{"", "null", "false", "0", `""`, "[]", "{}"}, string(raw))
}

// filterKinds lists the keys of a subscription filter, separated by spaces, by the JSON type that their values
// must have. A type is identified by its possible first bytes: [ for a list, " for a string, t or f for a boolean.
var filterKinds = map[string]string{
	"[": "datatype prod_step stream_name project scope account", `"`: "pattern excluded_pattern group provenance grouping", "tf": "split_rule",
}

// quotedSize matches min_avg_file_size or max_avg_file_size in the JSON of a subscription's filter if the value is
// a quoted number, so that the quotes can be removed.
var quotedSize = regexp.MustCompile(`([{ ]"m(?:in|ax)_avg_file_size": )"((?:0|[1-9]\d*)(?:\.\d+)?)"`)

// checkFilter refuses filter values of the wrong type, as Rucio does. The catalogue itself would accept more types.
func checkFilter(raw json.RawMessage) error {
	filter, err := rucio.ScanObject(raw)
	if err != nil {
		return command.Errorf(command.CodeInvalidObject, "filter should be a dict")
	}
	for first, keys := range filterKinds {
		for key := range strings.FieldsSeq(keys) {
			if value, given := filter[key]; given && !strings.Contains(first, string(value[:1])) {
				return command.Errorf(command.CodeInvalidObject,
					"Problem validating subscription_filter: '%s' cannot be %s", key, rucio.Abridge(value))
			}
		}
	}
	return nil
}

// maxJSONBytes is the size of the longest filter or list of rules: a command allows 16,384 characters.
const maxJSONBytes = utf8.UTFMax << 14

// spacedJSON formats JSON as Rucio does, with a space after each comma and colon. It refuses a text that is far too
// long, before its copies take much memory.
func spacedJSON(what string, raw json.RawMessage) (string, error) {
	tooLong := func() error {
		return command.Errorf(command.CodeInvalidObject, "Problem validating %s: it has over %d characters", what, maxJSONBytes/utf8.UTFMax)
	}
	if lengthWithoutSpaces(raw) > maxJSONBytes {
		return "", tooLong()
	}

	compact, err := rucio.CompactJSON(raw)
	if len(compact) > maxJSONBytes {
		return "", tooLong()
	}
	return string(rucio.AppendSpaced(nil, []byte(compact))), err
}

// lengthWithoutSpaces returns a lower bound for the length of a JSON text in its compact form.
func lengthWithoutSpaces(raw json.RawMessage) (length int) {
	for _, b := range raw {
		if b > ' ' {
			length++
		}
	}
	return length
}

// readSubscriptionRules reads the replication_rules of a subscription into o.
func readSubscriptionRules(req *edge.Request, raw json.RawMessage, o *command.SubscriptionOptions) error {
	items, err := rucio.DecodeItems[rucio.Object](raw, "replication_rules", maxSubscriptionRules)
	if err != nil {
		return command.Errorf(command.CodeInvalidObject, "replication_rules should be a list: %v", err)
	}
	for _, item := range items {
		wanted, err := readSubscriptionRule(req, req.Keys().Open(item))
		if err != nil {
			return err
		}
		b, err := proto.MarshalOptions{Deterministic: true}.Marshal(wanted)
		if err != nil {
			return err
		}
		o.Wanted = append(o.Wanted, b)
	}
	text, invalid := spacedJSON("rules", raw)
	o.Rules = &text
	return invalid
}

// maxSubscriptionRules is the maximum number of rules that a subscription may make for one collection.
const maxSubscriptionRules = 100

// readSubscriptionRule reads one of a subscription's rules. The activity is required. A copies value of "*" means
// one copy at each RSE. It changes options.
func readSubscriptionRule(req *edge.Request, options *rucio.Fields) (*command.RuleOptions, error) {
	if options.Has("algorithm") || options.Has("chained_idx") {
		return nil, command.Errorf(command.CodeInvalidObject,
			"rules that follow others (algorithm, chained_idx) are not supported")
	}
	everywhere := string(options.Raw("copies")) == `"*"`
	for _, key := range [...]string{"copies", "lifetime", "delay_injection"} {
		if value := options.Raw(key); value != nil {
			options.Object[key] = unquoteNumber(value)
		}
	}
	if everywhere {
		options.Object["copies"] = json.RawMessage("1")
	}
	if comment := options.Raw("comments"); comment != nil {
		options.Object["comment"] = comment
	}
	wanted, err := newOptions(options)
	switch {
	case err != nil:
		return nil, err
	case wanted.Activity == "":
		return nil, command.Errorf(command.CodeInvalidObject, "each of the replication_rules needs an activity")
	case wanted.RseExpression == "" || wanted.Copies == 0:
		return nil, command.Errorf(command.CodeInvalidObject, "each of the replication_rules needs copies and an rse_expression")
	}
	if everywhere {
		wanted.Copies = 0
	}
	return wanted, checkActivity(req, wanted.Activity)
}
