package program

import (
	"errors"
	"io"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"
	"go.yaml.in/yaml/v4"

	"github.com/dapple-catalogue/dapple/internal/units"
)

// readYAML returns the keys of a configuration file with their unparsed values.
func readYAML(from io.Reader) (map[string]yaml.Node, error) {
	values := map[string]yaml.Node{}
	decoder := yaml.NewDecoder(from)
	err := decoder.Decode(&values)
	for err == nil {
		var more any
		if err = decoder.Decode(&more); more != nil {
			return nil, errors.New("the settings after the line --- would have no effect: remove that line")
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return values, err
}

// fromYAML converts a YAML value to the input of the flag's parser, or to nil if it is empty. A
// scalar keeps its text, so that 01 stays 01. A list becomes comma-separated text.
func fromYAML(flag *kong.Flag, node *yaml.Node) (any, error) {
	node = resolveAlias(node)
	switch {
	case node.ShortTag() == "!!null":
		return nil, nil
	case node.Kind == yaml.ScalarNode:
		return scalarText(flag, node), nil
	case node.Kind == yaml.MappingNode:
		var pairs map[string]any
		err := node.Decode(&pairs)
		return pairs, err
	}
	items := make([]string, len(node.Content))
	for i, item := range node.Content {
		if item = resolveAlias(item); item.Kind != yaml.ScalarNode {
			return nil, errors.New("an item of the list is a list or has a colon and a space: put it into quotation marks")
		}
		items[i] = item.Value
	}
	return strings.Join(items, ","), nil
}

func resolveAlias(node *yaml.Node) *yaml.Node {
	if node.Kind == yaml.AliasNode {
		return node.Alias
	}
	return node
}

// nanoseconds matches the bare numbers in a YAML configuration file that are accepted for a duration, and read as
// nanoseconds. These are multiples of 100,000,000 (0.1 s), which are too large to be meant as seconds, and negative
// numbers, whose unit does not matter.
var nanoseconds = regexp.MustCompile(`^([1-9][0-9]*0{8}|-[0-9]+)$`)

// scalarText returns the text of a scalar. It rewrites unambiguous YAML numbers that the flag would
// refuse: a duration in nanoseconds, or an integer written as 1e6.
func scalarText(flag *kong.Flag, node *yaml.Node) string {
	switch {
	case flag.Target.Type() == reflect.TypeFor[time.Duration]():
		if nanoseconds.MatchString(node.Value) {
			return node.Value + "ns"
		}
	case isInteger(flag) && node.ShortTag() == "!!float":
		if n, err := units.ParseSize(node.Value); err == nil { // accepts an integer written as a float, such as 1e6 or 1000.0
			return strconv.FormatUint(n, 10)
		}
	}
	return node.Value
}
