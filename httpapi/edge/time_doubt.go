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

// allowForDoubt keeps a command from making anything expire early if the time of the cluster proves to be
// behind by doubt. It extends the lifetimes that the command sets. Grace periods are not part of a command,
// so it refuses the commands that start one.
func allowForDoubt(t command.Type, message protoreflect.Message, doubt time.Duration) error {
	switch t {
	case command.TypeDeleteRule, command.TypeDeclareBad, command.TypeDeclareBadPFNs, command.TypeDeclareDamaged:
		return command.Errorf(command.CodeNotReady, "the time is not confirmed, so the grace period of this request could end up to %s early: "+
			"set the clocks, or run 'dapple cluster confirm-time' on a single node", doubt.Round(time.Second))
	}
	extra := int64(doubt / time.Second)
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
