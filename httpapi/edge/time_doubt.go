package edge

import (
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/dapple-catalogue/dapple/command"
)

// extendLifetimes adds time to the lifetimes of rules and DIDs that a command sets. While a single voter
// does not follow a jump of its clock, log time is behind that clock by held. If the clock proves right,
// a lifetime that counted from the log time would expire early, perhaps at once.
func extendLifetimes(message protoreflect.Message, held time.Duration) error {
	extra := int64(held / time.Second)
	ofRule := func(seconds *int64) {
		if seconds != nil && *seconds > 0 {
			*seconds = max(*seconds, *seconds+extra) // the sum may overflow
		}
	}
	ofDID := func(meta map[string]string) {
		if seconds, err := strconv.ParseFloat(strings.Trim(meta["lifetime"], `"`), 64); err == nil && seconds > 0 {
			meta["lifetime"] = strconv.FormatFloat(seconds+float64(extra), 'f', -1, 64)
		}
	}
	return protorange.Range(message, func(path protopath.Values) error {
		part, isMessage := path.Index(-1).Value.Interface().(protoreflect.Message)
		if !isMessage {
			return nil
		}
		switch c := part.Interface().(type) {
		case *command.RuleOptions:
			ofRule(c.Lifetime)
		case *command.UpdateRule:
			ofRule(c.Lifetime)
		case *command.DIDMetadata:
			ofDID(c.Set)
		case interface{ GetMeta() map[string]string }:
			ofDID(c.GetMeta())
		}
		return nil
	})
}
