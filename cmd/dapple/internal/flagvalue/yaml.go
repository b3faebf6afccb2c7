package flagvalue

import (
	"errors"
	"io"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"
	"gopkg.in/yaml.v3"

	"github.com/dapple-catalogue/dapple/internal/text/units"
)

// ReadYAML returns the keys of a configuration file with their values as they are written.
func ReadYAML(from io.Reader) (map[string]yaml.Node, error) {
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

// FromYAML returns a value of a configuration file for the parser of its flag, or nil if it is empty.
// A scalar is its text, so that 01 stays 01, and a list is in the comma-separated form of list flags.
func FromYAML(flag *kong.Flag, node *yaml.Node) (any, error) {
	node = unaliased(node)
	switch {
	case node.ShortTag() == "!!null":
		return nil, nil
	case node.Kind == yaml.ScalarNode:
		return scalar(flag, node), nil
	case node.Kind == yaml.MappingNode:
		var pairs map[string]any
		err := node.Decode(&pairs)
		return pairs, err
	}
	items := make([]string, len(node.Content))
	for i, item := range node.Content {
		if item = unaliased(item); item.Kind != yaml.ScalarNode {
			return nil, errors.New("an item of the list is a list or has a colon and a space: put it into quotation marks")
		}
		items[i] = item.Value
	}
	return strings.Join(items, ","), nil
}

func unaliased(node *yaml.Node) *yaml.Node {
	if node.Kind == yaml.AliasNode {
		return node.Alias
	}
	return node
}

// nanoseconds is a number that would be too round and too long in any other unit, or a negative one, whose unit
// does not matter.
var nanoseconds = regexp.MustCompile(`^([1-9][0-9]*0{8}|-[0-9]+)$`)

// scalar returns the text of a scalar. Numbers that YAML allows and that have one reading become what
// the flag takes.
func scalar(flag *kong.Flag, node *yaml.Node) string {
	switch {
	case flag.Target.Type() == reflect.TypeFor[time.Duration]():
		if nanoseconds.MatchString(node.Value) {
			return node.Value + "ns"
		}
	case isInteger(flag) && node.ShortTag() == "!!float":
		if n, err := units.ParseSize(node.Value); err == nil { // 1e6 or 1000.0
			return strconv.FormatUint(n, 10)
		}
	}
	return node.Value
}
