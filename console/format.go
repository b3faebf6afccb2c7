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

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// templateFuncs returns the functions that templates can call.
func templateFuncs(a *assets) template.FuncMap {
	return template.FuncMap{
		"asset": a.assetURL, "bytes": formatBytes, "grown": formatGrowth, "count": formatCount, "when": formatTime, "ago": formatAgo, "ruleTable": newRuleTable, "age": formatSeconds, "lower": strings.ToLower,
		"join":  func(words []string) string { return strings.Join(words, ", ") },
		"clock": formatTimeOfDay,
		"bar":   newBar, "tone": stateTone, "label": stateLabel, "name": shownName, "named": namedLink, "near": nearLink, "cut": cutName, "mark": nameMark, "wbr": breakableName, "tail": nameTail,
		"did": didPath, "folder": folderPath, "rse": rsePath, "rule": rulePath, "account": accountPath, "action": actionPath,
		"short": shortID, "inPlaceAttribute": func() string { return rseattr.InPlace },
		"curl": curlCommand, "entry": newMenuEntry, "timeline": timelinePath, "locations": locationsPath, "text": formatAny, "limit": formatLimit,
		"copies": copiesPath, "causes": formatCauses, "command": dappleCommand, "origin": originOf,
	}
}

// formatBytes formats a size in decimal units: 1 kB is 1,000 B. A nil or negative size is shown as a dash.
func formatBytes(n any) string {
	if size, known := toFloat(n); known && size >= 0 {
		return humanize.Bytes(uint64(size))
	}
	return "–"
}

// formatGrowth formats a difference of sizes with its sign.
func formatGrowth(n any) string {
	switch size, known := toFloat(n); {
	case !known:
		return "–"
	case size < 0:
		return "−" + formatBytes(-size)
	default:
		return "+" + formatBytes(size)
	}
}

// formatCount formats an integer with thousands separators.
func formatCount(n any) string {
	if count, known := toFloat(n); known {
		return humanize.Comma(int64(count))
	}
	return "–"
}

// toFloat converts the numeric types of API responses. known is false for nil, an unlimited quota, and
// other types.
func toFloat(n any) (value float64, known bool) {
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

// formatTime returns a <time> element for a time.Time or a timestamp of the API. Other values are shown as text.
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

// shortTime formats t without the date if it is today, and without the time of day if it is 90 days or
// more from now.
func shortTime(t, now time.Time) string {
	switch apart := now.Sub(t).Abs(); {
	case t.Format(time.DateOnly) == now.Format(time.DateOnly):
		return t.Format("15:04:05")
	case apart < 90*24*time.Hour:
		return t.Format("2 Jan 15:04")
	}
	return t.Format("2 Jan 2006")
}

// formatPlural formats a number followed by the singular or the plural noun.
func formatPlural[N int | int64](n N, one, several string) string {
	if n == 1 {
		return "1 " + one
	}
	return formatCount(int64(n)) + " " + several
}

// formatAge formats a duration in one unit: days, hours, minutes or seconds.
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

// formatSeconds formats a number of seconds as a duration in one unit: days, hours, minutes or seconds.
func formatSeconds(seconds *float64) string {
	return formatAge(time.Duration(*seconds * float64(time.Second)))
}

// formatAgo returns a <time> element that shows how long ago t was.
func formatAgo(t time.Time) template.HTML {
	return template.HTML(fmt.Sprintf(`<time datetime="%s" title="%s">%s ago</time>`,
		t.UTC().Format(time.RFC3339), t.UTC().Format("2 Jan 2006, 15:04:05"), formatAge(time.Since(t))))
}

// formatTimeOfDay returns the current time of day in UTC.
func formatTimeOfDay() string { return time.Now().UTC().Format(time.TimeOnly) }

// formatAny formats a scalar without rounding, and a list or an object as JSON. nil becomes "".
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
		_ = encoder.Encode(value)    // the value was decoded from JSON, so encoding cannot fail
		return strings.TrimSpace(text.String())
	}
	return fmt.Sprint(value)
}

// percentOf returns part as a percentage of whole, at most 100. It returns 0 if whole is not positive.
func percentOf(part, whole any) float64 {
	p, _ := toFloat(part)
	w, _ := toFloat(whole)
	if w <= 0 {
		return 0
	}
	return min(100*p/w, 100)
}

// segment is one coloured section of a stacked bar.
type segment struct {
	Tone     string
	At, Wide float64 // offset and width in percent
	Text     string
}

// minSegmentWidth is the minimum width of a segment in percent, so that one stuck copy in a million is visible.
const minSegmentWidth = 1

// newBar returns the segments of a stacked bar. parts has three values per segment: a colour, a number and a label.
// The full width stands for the sum of the numbers, or for whole if that is larger.
func newBar(whole any, parts ...any) []segment {
	var bar []segment
	sum := 0.0
	for i := 0; i+2 < len(parts); i += 3 {
		n, _ := toFloat(parts[i+1])
		sum += n
	}
	all, _ := toFloat(whole)
	all = max(all, sum)
	at := 0.0
	for i := 0; i+2 < len(parts); i += 3 {
		if n, _ := toFloat(parts[i+1]); n > 0 {
			wide := max(100*n/all, minSegmentWidth)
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

// folderPath returns the URL of a folder of a scope. folder is "" for the top of the scope.
func folderPath(scope, folder string) string {
	query := url.Values{"scope": {scope}}
	if folder != "" {
		query.Set("prefix", folder)
	}
	return Root + "dids?" + query.Encode()
}

// actionPath returns the URL of an action's confirmation page. pairs alternates the names and values of prefilled fields.
func actionPath(name string, pairs ...string) string {
	values := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
	}
	return Root + "actions/" + name + "?" + values.Encode()
}

// curlCommand returns the curl command that sends a request to the API.
func curlCommand(origin string, c call) string {
	var flags []string
	if c.Method != "GET" {
		flags = append(flags, "-X", c.Method)
	}
	if c.Body != "" {
		flags = append(flags, "-H", "Content-Type: application/json", "-d", c.Body)
	}
	if c.Path == backupPath {
		flags = append(flags, "-o", "catalogue.backup")
	}

	return shell.Command(`curl -H "X-Rucio-Auth-Token: $TOKEN" %s %s`, flags, origin+c.Path)
}

// menuEntry is one link in the menu.
type menuEntry struct {
	Path, Text string
	Here       bool
}

func newMenuEntry(p *page, section, path, text string) menuEntry {
	return menuEntry{path, text, p.Section == section}
}

// dappleCommand returns a dapple command line with the given arguments.
func dappleCommand(words ...string) string {
	return shell.Command("dapple %s", words)
}
