package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"html/template"
	"net/url"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/console/internal/nametext"
)

// functions returns the functions that templates can call.
func functions(a *assets) template.FuncMap {
	return template.FuncMap{
		"asset": a.address, "bytes": formatBytes, "grown": formatGrowth, "count": formatCount, "when": formatTime, "ago": formatAgo, "ruleTable": newRuleTable, "age": formatSeconds, "lower": strings.ToLower,
		"join":  func(words []string) string { return strings.Join(words, ", ") },
		"clock": clock,
		"bar":   newBar, "tone": stateTone, "label": stateLabel, "name": nametext.Shown, "named": namedLink, "near": nearLink, "cut": nametext.Cut, "mark": nametext.Mark, "wbr": nametext.Breakable, "tail": nametext.Tail,
		"did": didPath, "rse": rsePath, "rule": rulePath, "account": accountPath, "action": actionPath,
		"short": shortID,
		"curl":  curl, "entry": newEntry, "timeline": timelinePath, "locations": locationsPath, "text": formatAny, "limit": formatLimit,
		"copies": copiesPath, "causes": formatCauses, "command": command,
	}
}

// formatBytes writes a size with the unit that fits, as sites count: 1 kB is 1,000 B. Nil and
// negative sizes are not known.
func formatBytes(n any) string {
	if size, known := number(n); known && size >= 0 {
		return humanize.Bytes(uint64(size))
	}
	return "–"
}

// formatGrowth writes a difference of sizes with its sign.
func formatGrowth(n any) string {
	switch size, known := number(n); {
	case !known:
		return "–"
	case size < 0:
		return "−" + formatBytes(-size)
	default:
		return "+" + formatBytes(size)
	}
}

// formatCount writes a whole number with its thousands apart.
func formatCount(n any) string {
	if count, known := number(n); known {
		return humanize.Comma(int64(count))
	}
	return "–"
}

// number returns the value of the numbers that the API has.
func number(n any) (value float64, known bool) {
	switch n := n.(type) {
	case int:
		return float64(n), true
	case int64:
		return float64(n), true
	case uint64:
		return float64(n), true
	case float64:
		return n, true
	case *int64:
		if n != nil {
			return float64(*n), true
		}
	case *uint64:
		if n != nil {
			return float64(*n), true
		}
	case *client.ByteLimit:
		if n != nil && *n >= 0 {
			return float64(*n), true
		}
	case *float64:
		if n != nil {
			return *n, true
		}
	}
	return 0, false
}

// timeLayouts lists the time formats of the API, all of them in UTC.
var timeLayouts = [...]string{"Mon, 02 Jan 2006 15:04:05 UTC", time.RFC3339Nano, "2006-01-02T15:04:05"}

// formatTime writes a time of the API as short as it is clear.
func formatTime(value any) template.HTML {
	if t, known := value.(time.Time); known {
		value = t.UTC().Format(time.RFC3339)
	}
	text := formatAny(value)
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return template.HTML(fmt.Sprintf(`<time datetime="%s" title="%s">%s</time>`,
				t.UTC().Format(time.RFC3339), t.UTC().Format("2 Jan 2006, 15:04:05"), shortTime(t.UTC(), time.Now().UTC())))
		}
	}
	return template.HTML(template.HTMLEscapeString(cmp.Or(text, "–")))
}

// shortTime leaves out the day of today, and the time of long ago.
func shortTime(t, now time.Time) string {
	switch apart := now.Sub(t).Abs(); {
	case t.Format(time.DateOnly) == now.Format(time.DateOnly):
		return t.Format("15:04:05")
	case apart < 90*24*time.Hour:
		return t.Format("2 Jan 15:04")
	}
	return t.Format("2 Jan 2006")
}

// plural writes a number with the words for one thing or for several.
func plural[N int | int64](n N, one, several string) string {
	if n == 1 {
		return "1 " + one
	}
	return formatCount(int64(n)) + " " + several
}

// formatAge writes a span of time in its largest unit.
func formatAge(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%d days", int(d.Hours()/24))
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d h", int(d.Hours()))
	case d >= time.Minute:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	}
	return fmt.Sprintf("%d s", int(max(d, 0).Seconds()))
}

// formatSeconds writes a span of time that the API has in seconds.
func formatSeconds(seconds *float64) string {
	return formatAge(time.Duration(*seconds * float64(time.Second)))
}

// formatAgo writes how long ago a time was.
func formatAgo(t time.Time) template.HTML {
	return template.HTML(fmt.Sprintf(`<time datetime="%s" title="%s">%s ago</time>`,
		t.UTC().Format(time.RFC3339), t.UTC().Format("2 Jan 2006, 15:04:05"), formatAge(time.Since(t))))
}

// clock returns the time of day.
func clock() string { return time.Now().UTC().Format(time.TimeOnly) }

// formatAny writes a value exactly, and a list or an object as JSON; nil is "".
func formatAny(value any) string {
	switch value := value.(type) {
	case nil:
		return ""
	case *string:
		if value == nil {
			return ""
		}
		return *value
	case []any, map[string]any:
		var text strings.Builder
		encoder := json.NewEncoder(&text)
		encoder.SetEscapeHTML(false) // the template escapes it
		_ = encoder.Encode(value)    // it was JSON
		return strings.TrimSpace(text.String())
	}
	return fmt.Sprint(value)
}

// percent returns a part of a whole in percent, 0 where there is no whole.
func percent(part, whole any) float64 {
	p, _ := number(part)
	w, _ := number(whole)
	if w <= 0 {
		return 0
	}
	return min(100*p/w, 100)
}

// segment is one part of a bar.
type segment struct {
	Tone     string
	At, Wide float64 // in percent
	Text     string
}

// narrowest is the width in percent that a part has at least: one stuck copy of a million is seen.
const narrowest = 1

// newBar returns the parts of a bar from triples of a tone, a number and a text for it. The numbers are
// parts of their sum, or of whole if that is larger.
func newBar(whole any, parts ...any) []segment {
	var bar []segment
	sum := 0.0
	for i := 0; i+2 < len(parts); i += 3 {
		n, _ := number(parts[i+1])
		sum += n
	}
	all, _ := number(whole)
	all = max(all, sum)
	at := 0.0
	for i := 0; i+2 < len(parts); i += 3 {
		if n, _ := number(parts[i+1]); n > 0 {
			wide := max(100*n/all, narrowest)
			bar = append(bar, segment{fmt.Sprint(parts[i]), min(at, 100-wide), wide, fmt.Sprint(parts[i+2])})
			at += wide
		}
	}
	return bar
}

func didPath(scope, name string) string      { return Root + "dids" + apiPath(scope, name) }
func timelinePath(scope, name string) string { return Root + "timelines" + apiPath(scope, name) }
func locationsPath(scope, name string) string {
	return Root + "locations" + apiPath(scope, name)
}
func rsePath(name string) string     { return Root + "rses" + apiPath(name) }
func rulePath(id string) string      { return Root + "rules" + apiPath(id) }
func accountPath(name string) string { return Root + "accounts" + apiPath(name) }

// actionPath returns the page that asks for a confirmation, with pairs of names and values that are
// settled.
func actionPath(name string, pairs ...string) string {
	values := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
	}
	return Root + "actions/" + name + "?" + values.Encode()
}

// curl returns the command that sends a request to the API.
func curl(origin string, c call) string {
	line := "curl -H \"X-Rucio-Auth-Token: $TOKEN\""
	if c.Method != "GET" {
		line += " -X " + c.Method
	}
	if c.Body != "" {
		line += " -H 'Content-Type: application/json' -d " + quote(c.Body)
	}
	if c.Path == backupPath {
		line += " -o catalogue.backup"
	}
	return line + " " + quote(origin+c.Path)
}

// quote returns a text as one word of a shell.
func quote(text string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./:=,@%+", r)
	}
	if text != "" && strings.IndexFunc(text, func(r rune) bool { return !plain(r) }) < 0 {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// entry is a line of the menu.
type entry struct {
	Path, Text string
	Here       bool
}

func newEntry(p *page, section, path, text string) entry {
	return entry{path, text, p.Section == section}
}

// command returns a line of a shell with the program's own command.
func command(words ...string) string {
	for i, word := range words {
		words[i] = quote(word)
	}
	return "dapple " + strings.Join(words, " ")
}
