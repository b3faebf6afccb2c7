package system

import (
	"cmp"
	"encoding/json"
	"maps"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// modelScalars are easy to confuse by their type, their spelling, or their term in the metadata index.
var modelScalars = []string{
	`"1.1"`, `"1.10"`, `1.1`, `30`, `30.0`, `"3E1"`, `"30"`, `-2`, `true`, `"true"`, `false`, `null`, `"null"`, `""`, `"é"`, `"\u00e9"`, `"É%"`, `"a\"b"`,
	`"2026-03-01"`, `"2026-03-01T01:00:00+02:00"`, `"2026-03-01T00:00:00Z"`,
}

func anyOf[T any](random *rand.Rand, all ...T) T { return all[random.IntN(len(all))] }

func decodedJSON(encoded string) (value any) {
	if err := json.Unmarshal([]byte(encoded), &value); err != nil {
		panic(err)
	}
	return value
}

// randomMetadata returns the JSON of some keys, and often of none.
func randomMetadata(random *rand.Rand) map[string]string {
	meta := map[string]string{}
	if random.IntN(6) == 0 {
		return meta
	}
	for _, entry := range [][2]string{
		{"v", anyOf(random, modelScalars...)},
		{"tags", anyOf(random, `["é", 30]`, `["\u00e9",30]`, `["é","é"]`, `[null,"30"]`, `[]`, `[["é"]]`, `"é"`, `{"a":1,"b":2}`, `{"b":2,"a":1}`)},
		{"project", anyOf(random, `"1.1"`, `"1.10"`, `"x"`)},
		{"events", anyOf(random, `0`, `30`)},
	} {
		if random.IntN(5) > 0 {
			meta[entry[0]] = entry[1]
		}
	}
	return meta
}

// randomConditions returns a valid value for the parameter where.
func randomConditions(random *rand.Rand) string {
	conditions := map[string]string{}
	for range anyOf(random, 1, 1, 1, 2, 3) {
		order, like := anyOf(random, ".lt", ".lte", ".gt", ".gte"), anyOf(random, ".like", ".ilike")
		scalar := func() string { return anyOf(random, modelScalars...) }
		c := anyOf(random, [][2]string{
			{"v", scalar()},
			{"v.ne", scalar()},
			{"v.in", "[" + scalar() + "," + scalar() + "," + scalar() + "]"},
			{"v" + order, anyOf(random, `1.1`, `30`, `"1.10"`, `"2026-03-01"`, `"a"`)},
			{"v" + like, anyOf(random, `"*"`, `"é*"`, `"%"`, `"*1*0"`, `"3e1"`)},
			{"tags.has", anyOf(random, `["é"]`, `["é",30.0]`, `[null]`, `[30,30]`)},
			{"tags" + anyOf(random, "", ".ne"), anyOf(random, `"é"`, `null`)},
			{"project.in", anyOf(random, `["1.1"]`, `["x","1.10"]`, `["x",null]`, `[]`)},
			{"events" + anyOf(random, "", order), anyOf(random, `0`, `3e1`)},
			{"bytes" + anyOf(random, "", ".ne", order), `255`},
			{"name" + anyOf(random, "", order, like), anyOf(random, `"a/a"`, `"A*"`, `"*/*b"`)},
		}...)
		conditions[c[0]] = strconv.Quote(c[0]) + ": " + c[1]
	}
	return "{" + strings.Join(slices.Sorted(maps.Values(conditions)), ", ") + "}"
}

func (f *modelFile) valueOf(key string) any {
	switch key {
	case "name":
		return f.name
	case "bytes":
		return float64(f.bytes)
	}
	return f.meta[key]
}

// meets is the model of the parameter where.
func (f *modelFile) meets(where string) bool {
	for condition, operand := range decodedJSON(cmp.Or(where, "{}")).(map[string]any) {
		if key, operator, _ := strings.Cut(condition, "."); !modelHolds(f.valueOf(key), operator, operand) {
			return false
		}
	}
	return true
}

func modelHolds(value any, operator string, operand any) bool {
	switch operator {
	case "":
		return value == operand
	case "ne":
		return value != nil && value != operand
	case "in":
		return slices.Contains(operand.([]any), value)
	case "has":
		stored, _ := value.([]any)
		return !slices.ContainsFunc(operand.([]any), func(item any) bool { return !slices.Contains(stored, item) })
	case "like", "ilike":
		text, isText := value.(string)
		pattern := strings.ReplaceAll(regexp.QuoteMeta(operand.(string)), `\*`, ".*")
		return isText && regexp.MustCompile(map[string]string{"ilike": "(?i)"}[operator]+"^"+pattern+"$").MatchString(text)
	}
	order, ok := modelOrder(value, operand)
	return ok && map[string]bool{"lt": order < 0, "lte": order <= 0, "gt": order > 0, "gte": order >= 0}[operator]
}

func modelOrder(value, operand any) (int, bool) {
	text, isText := value.(string)
	if bound, isNumber := operand.(float64); isNumber {
		if number, ok := value.(float64); ok {
			return cmp.Compare(number, bound), true
		}
		number, err := strconv.ParseFloat(text, 64)
		return cmp.Compare(number, bound), err == nil
	}
	if bound, err := time.Parse(time.DateOnly, operand.(string)); err == nil {
		at, err := time.Parse(time.DateOnly, text)
		if err != nil {
			at, err = time.Parse(time.RFC3339, text)
		}
		return at.Compare(bound), err == nil
	}
	return strings.Compare(text, operand.(string)), isText
}

// countLine is a line of a count of files.
type countLine struct {
	Value        any
	Files, Bytes int
}

// countByValue is the model of count and group_by, apart from the order. Without a key, it returns one line.
func countByValue(files []*modelFile, key string) (lines []countLine) {
	if key == "" {
		lines = []countLine{{}}
	}
	for _, f := range files {
		i := slices.IndexFunc(lines, func(line countLine) bool { return reflect.DeepEqual(line.Value, f.valueOf(key)) })
		if i < 0 {
			i, lines = len(lines), append(lines, countLine{Value: f.valueOf(key)})
		}
		lines[i].Files++
		lines[i].Bytes += f.bytes
	}
	return lines
}
