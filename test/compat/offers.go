package compat

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// Offers returns what a program offers to those who use it, a line for each thing: commands, flags,
// variables, routes, parameters, fields, metrics, exit codes, and the exported names of package
// client. Lines that begin with "needs" are what it wants from them.
// source is the folder with its source, url a node that has served requests of each kind.
func Offers(ctx context.Context, program, source, url string) ([]string, error) {
	var all []string
	for _, list := range []func() ([]string, error){
		func() ([]string, error) { return flags(ctx, program) },
		func() ([]string, error) { return routes(ctx, url) },
		func() ([]string, error) { return metrics(ctx, url) },
		func() ([]string, error) { return exitCodes(source) },
		func() ([]string, error) { return exported(filepath.Join(source, "client")) },
	} {
		lines, err := list()
		if err != nil {
			return nil, err
		}
		all = append(all, lines...)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}

var (
	helpCommand  = regexp.MustCompile(`^  ([a-z][a-z0-9-]*(?: [a-z][a-z0-9-]*)*)(  |\n)`) // from the first word on
	helpFlag     = regexp.MustCompile(`^\s+(?:-\w, )?--(?:\[no-\])?([a-z][a-z0-9-]*)`)
	helpVariable = regexp.MustCompile(`\$(DAPPLE_\w+)`)
	commonFlag   = regexp.MustCompile(`--([a-z][a-z0-9-]*)`)
	requiredFlag = regexp.MustCompile(` --([a-z][a-z0-9-]*)`)
)

// flags lists a command with its flags, variables and the commands below it, as the complete help shows them.
func flags(ctx context.Context, program string, command ...string) ([]string, error) {
	help, err := output(exec.CommandContext(ctx, program, append([]string{"help", "--all"}, command...)...))
	if err != nil {
		return nil, err
	}
	name := strings.Join(append([]string{"dapple"}, command...), " ")
	all := []string{"command " + name}
	_, usage, _ := strings.Cut("\n"+help, "\nUsage: ") // what a command does and examples come before
	usage, _, _ = strings.Cut(usage, "\n")
	for _, flag := range requiredFlag.FindAllStringSubmatch(strings.TrimSuffix(usage, "[flags]"), -1) {
		all = append(all, "needs flag "+name+" --"+flag[1])
	}
	commands := false
	for line := range strings.Lines(help) {
		commands = commands || strings.HasSuffix(line, "ommands:\n") || line == "The catalogue:\n"
		if flag := helpFlag.FindStringSubmatch(line); flag != nil {
			all = append(all, "flag "+name+" --"+flag[1])
		}
		if strings.HasPrefix(line, "  --") && strings.Contains(line, ", --") { // flags that dapple help login explains
			for _, common := range commonFlag.FindAllStringSubmatch(line, -1) {
				variable := "DAPPLE_" + strings.ToUpper(strings.ReplaceAll(common[1], "-", "_"))
				all = append(all, "flag "+name+" --"+common[1], "variable "+name+" "+variable)
			}
		}
		for _, variable := range helpVariable.FindAllStringSubmatch(line, -1) {
			all = append(all, "variable "+name+" "+variable[1])
		}
		below := helpCommand.FindStringSubmatch(line)
		if !commands || below == nil {
			continue
		}
		lines, err := flags(ctx, program, strings.Fields(below[1])...)
		if err != nil {
			return nil, err
		}
		all = append(all, lines...)
	}
	return all, nil
}

// get requests a page that needs no token.
func get(ctx context.Context, url string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err == nil && response.StatusCode != http.StatusOK {
		response.Body.Close()
		err = fmt.Errorf("%s: %s", url, response.Status)
	}
	return response, err
}

var (
	metricHelp  = regexp.MustCompile(`^# TYPE (dapple_\w+) (\w+)$`)
	metricLine  = regexp.MustCompile(`^(dapple_\w+)(?:\{(.*)\})? `)
	metricLabel = regexp.MustCompile(`(\w+)="(?:[^"\\]|\\.)*"`)
)

// metrics lists the metrics of a node with their types and labels.
func metrics(ctx context.Context, url string) ([]string, error) {
	response, err := get(ctx, url+"/metrics")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var all []string
	lines := bufio.NewScanner(response.Body)
	for lines.Scan() {
		if m := metricHelp.FindStringSubmatch(lines.Text()); m != nil {
			all = append(all, "metric "+m[1]+" "+m[2])
		}
		if m := metricLine.FindStringSubmatch(lines.Text()); m != nil {
			labels := []string{}
			for _, label := range metricLabel.FindAllStringSubmatch(m[2], -1) {
				labels = append(labels, label[1])
			}
			slices.Sort(labels)
			all = append(all, "metric "+m[1]+" {"+strings.Join(labels, ",")+"}")
		}
	}
	return all, lines.Err()
}

var exitRow = regexp.MustCompile(`^\| (\d+) \| [^|]+ \|`)

// exitCodes lists the codes in the table of the documentation. Releases have it on different pages.
func exitCodes(source string) ([]string, error) {
	var all []string
	for _, page := range []string{"configuration.md", "runbook.md", "reference/exit-codes.md"} {
		content, err := os.ReadFile(filepath.Join(source, "docs", page))
		if os.IsNotExist(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		_, table, _ := strings.Cut(string(content), "# Exit codes\n")
		table, _, _ = strings.Cut(table, "\n#")
		for line := range strings.Lines(table) {
			if m := exitRow.FindStringSubmatch(line); m != nil {
				all = append(all, "exit code "+m[1])
			}
		}
	}
	return all, nil
}

// routes lists what the OpenAPI document of a node has: routes, parameters, and the fields of bodies
// and answers with their types.
func routes(ctx context.Context, url string) ([]string, error) {
	response, err := get(ctx, url+"/openapi.json")
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	d := description{}
	if err := json.NewDecoder(response.Body).Decode(&d.document); err != nil {
		return nil, err
	}
	for path, operations := range fields(d.document["paths"]) {
		shared := items(fields(operations)["parameters"])
		for method, operation := range fields(operations) {
			if method == "parameters" {
				continue
			}
			d.route(strings.ToUpper(method)+" "+path, fields(operation), shared)
		}
	}
	return d.lines, nil
}

// description is an OpenAPI document that is being read.
type description struct {
	document map[string]any
	lines    []string
}

func fields(value any) map[string]any { m, _ := value.(map[string]any); return m }
func items(value any) []any           { l, _ := value.([]any); return l }

func (d *description) add(format string, args ...any) {
	d.lines = append(d.lines, fmt.Sprintf(format, args...))
}

// resolve follows references.
func (d *description) resolve(value any) map[string]any {
	node := fields(value)
	for {
		reference, ok := node["$ref"].(string)
		if !ok {
			return node
		}
		found := any(d.document)
		for name := range strings.SplitSeq(strings.TrimPrefix(reference, "#/"), "/") {
			found = fields(found)[name]
		}
		node = fields(found)
	}
}

func (d *description) route(route string, operation map[string]any, shared []any) {
	d.add("route %s", route)
	for _, p := range slices.Concat(shared, items(operation["parameters"])) {
		parameter := d.resolve(p)
		if parameter["in"] == "path" {
			continue // callers never write its name
		}
		d.add("parameter %s %s", route, parameter["name"])
		if parameter["required"] == true {
			d.add("needs parameter %s %s", route, parameter["name"])
		}
	}
	body := d.resolve(operation["requestBody"])
	if body["required"] == true {
		d.add("needs body %s", route)
	}
	for _, content := range fields(body["content"]) {
		d.value("body "+route+" ", fields(content)["schema"], nil)
	}
	for status, answer := range fields(operation["responses"]) {
		if !strings.HasPrefix(status, "2") {
			continue
		}
		d.add("answer %s %s", route, status)
		for _, content := range fields(d.resolve(answer)["content"]) {
			d.value("answer "+route+" "+status+" ", fields(content)["schema"], nil)
		}
	}
}

// value adds the types that a value may have, and what is in it.
func (d *description) value(place string, schema any, above []string) {
	if reference, ok := fields(schema)["$ref"].(string); ok {
		if slices.Contains(above, reference) {
			return
		}
		above = append(slices.Clone(above), reference)
	}
	node := d.resolve(schema)
	types := items(node["type"])
	if one, ok := node["type"].(string); ok {
		types = []any{one}
	}
	if node["nullable"] == true {
		types = append(types, "null")
	}
	for _, name := range types {
		d.add("%s %s", place, name)
	}
	for _, variants := range []string{"oneOf", "anyOf", "allOf"} {
		for _, variant := range items(node[variants]) {
			d.value(place, variant, above)
		}
	}
	for name, field := range fields(node["properties"]) {
		d.value(place+"."+name, field, above)
	}
	for _, name := range items(node["required"]) {
		if strings.HasPrefix(place, "body ") {
			d.add("needs %s.%s", place, name)
		}
	}
	if node["items"] != nil {
		d.value(place+"[]", node["items"], above)
	}
	if node["additionalProperties"] != nil {
		d.value(place+".*", node["additionalProperties"], above)
	}
}
