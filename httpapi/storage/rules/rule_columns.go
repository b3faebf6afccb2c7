package rules

import (
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// column is a field of a rule in the API. append writes the field's JSON. parse converts a filter's value to
// that same JSON, or returns false for an invalid value. form is the hint for the error message.
type column struct {
	name   string
	append func(b []byte, r *rule.Listed) []byte
	parse  func(text string) (json string, ok bool)
	form   string
}

// columns are all fields of a rule.
var columns = [...]column{
	textColumn("id", func(r *rule.Listed) string { return r.IDString() }, parseID),
	textColumn("subscription_id", func(r *rule.Listed) string { return r.Subscription }, parseText),
	textColumn("account", func(r *rule.Listed) string { return r.Account }, parseText),
	textColumn("scope", func(r *rule.Listed) string { return r.Scope }, parseText),
	textColumn("name", func(r *rule.Listed) string { return r.DID.Name }, parseText),
	textColumn("did_type", func(r *rule.Listed) string { return r.Type.String() }, parseDIDType),
	textColumn("state", func(r *rule.Listed) string { return r.State.String() }, parseState),
	textColumn("error", func(r *rule.Listed) string { return r.Error }, parseText),
	textColumn("rse_expression", func(r *rule.Listed) string { return r.Expression }, parseText),
	numberColumn("copies", func(r *rule.Listed) uint64 { return uint64(r.Copies) }),
	timeColumn("expires_at", func(r *rule.Listed) int64 { return r.Expires }),
	textColumn("weight", func(r *rule.Listed) string { return r.Weight }, parseText),
	boolColumn("locked", func(r *rule.Listed) bool { return r.Locked }),
	numberColumn("locks_ok_cnt", func(r *rule.Listed) uint64 { return r.OK }),
	numberColumn("locks_replicating_cnt", func(r *rule.Listed) uint64 { return r.Replicating }),
	numberColumn("locks_stuck_cnt", func(r *rule.Listed) uint64 { return r.Stuck }),
	textColumn("source_replica_expression", func(r *rule.Listed) string { return r.SourceExpression }, parseText),
	textColumn("activity", func(r *rule.Listed) string { return r.Activity }, parseText),
	textColumn("grouping", func(r *rule.Listed) string { return r.Grouping.String() }, parseGrouping),
	textColumn("notification", func(r *rule.Listed) string { return notifications[r.Notification] }, parseNotification),
	timeColumn("stuck_at", func(r *rule.Listed) int64 { return r.StuckAt }),
	boolColumn("purge_replicas", func(r *rule.Listed) bool { return r.PurgeReplicas }),
	boolColumn("ignore_availability", func(r *rule.Listed) bool { return r.IgnoreAvailability }),
	boolColumn("ignore_account_limit", func(r *rule.Listed) bool { return r.IgnoreAccountLimit }),
	numberColumn("priority", func(r *rule.Listed) uint64 { return uint64(r.Priority) }),
	textColumn("comments", func(r *rule.Listed) string { return r.Comment }, parseText),
	textColumn("child_rule_id", func(r *rule.Listed) string { return r.ChildID }, parseID),
	timeColumn("eol_at", func(r *rule.Listed) int64 { return r.EOL }),
	boolColumn("split_container", func(r *rule.Listed) bool { return r.SplitContainer }),
	textColumn("meta", func(r *rule.Listed) string { return r.Meta }, parseText),
	timeColumn("deleted_at", func(*rule.Listed) int64 { return 0 }),
	timeColumn("created_at", func(r *rule.Listed) int64 { return r.Created }),
	timeColumn("updated_at", func(r *rule.Listed) int64 { return r.Updated }),
}

// notifications maps the letter of a rule's notification setting to its name.
var notifications = map[byte]string{'Y': "YES", 'N': "NO", 'C': "CLOSE", 'P': "PROGRESS"}

// textForms lists the allowed values of the rule fields that have a fixed set, for the error about an invalid filter.
var textForms = map[string]string{
	"id": idForm, "child_rule_id": idForm, "did_type": "expected FILE, DATASET or CONTAINER",
	"state":    "expected OK, REPLICATING, STUCK, SUSPENDED, WAITING_APPROVAL or INJECT",
	"grouping": "expected ALL, DATASET or NONE", "notification": "expected YES, NO, CLOSE or PROGRESS",
}

const idForm = "expected the id of a rule, 32 hexadecimal digits"

func textColumn(name string, get func(*rule.Listed) string, parse func(string) (string, bool)) column {
	return column{name, func(b []byte, r *rule.Listed) []byte { return rucio.AppendJSONStringOrNull(b, get(r)) }, parse, textForms[name]}
}

func numberColumn(name string, get func(*rule.Listed) uint64) column {
	return column{name, func(b []byte, r *rule.Listed) []byte { return rucio.AppendUint(b, get(r)) }, func(text string) (string, bool) {
		n, err := strconv.ParseUint(text, 10, 64)
		return strconv.FormatUint(n, 10), err == nil
	}, "expected a whole number"}
}

func boolColumn(name string, get func(*rule.Listed) bool) column {
	return column{name, func(b []byte, r *rule.Listed) []byte { return strconv.AppendBool(b, get(r)) }, func(text string) (string, bool) {
		value, err := strconv.ParseBool(text)
		return strconv.FormatBool(value), err == nil
	}, "expected true or false"}
}

func timeColumn(name string, get func(*rule.Listed) int64) column {
	return column{name, func(b []byte, r *rule.Listed) []byte { return rucio.AppendJSONTime(b, get(r)) }, func(text string) (string, bool) {
		at, ok := parseMicros(text)
		return quoteJSON(rucio.FormatTime(at)), ok
	}, timeForm}
}

func quoteJSON(text string) string { return string(rucio.AppendJSONString(nil, text)) }

func parseText(text string) (string, bool) { return quoteJSON(text), true }

func parseID(text string) (string, bool) {
	id, ok := rule.ParseID(text)
	return quoteJSON((&rule.Rule{ID: id}).IDString()), ok
}

func parseState(text string) (string, bool) {
	state, ok := command.ParseRuleState(text)
	return quoteJSON(state.String()), ok
}

func parseGrouping(text string) (string, bool) {
	grouping, ok := command.ParseRuleGrouping(text)
	return quoteJSON(grouping.String()), ok
}

// parseNotification parses a rule's notification setting, given by its letter or its name.
func parseNotification(text string) (string, bool) {
	for letter, name := range notifications {
		if text == name || text == string(letter) {
			return quoteJSON(name), true
		}
	}
	return "", false
}

// parseDIDType parses a DID type, given by its first letter or its name.
func parseDIDType(text string) (string, bool) {
	for _, t := range [...]command.DIDType{command.TypeFile, command.TypeDataset, command.TypeContainer} {
		if name := t.String(); text == name || text == name[:1] {
			return quoteJSON(name), true
		}
	}
	return "", false
}

// appendRule appends the fields of a rule, without the braces around them.
func appendRule(b []byte, r *rule.Listed) []byte {
	for i := range columns {
		b = append(append(append(rucio.AppendComma(b, i), '"'), columns[i].name...), `": `...)
		b = columns[i].append(b, r)
	}
	return b
}
