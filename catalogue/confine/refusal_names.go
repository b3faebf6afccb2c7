package confine

import (
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// ShowsRefusal is ShowsText for the refusal of a known command, or of one of its items.
func ShowsRefusal(v kv.View, request proto.Message, code command.Code, text string) bool {
	return ShowsText(v, code, text) || !hasBareName(text) && ShowsText(v, code, withoutOwnNames(request, code, text))
}

// withoutOwnNames removes the request's names from a text, because one with a colon looks like SCOPE:NAME. It removes
// only whole names, or a name such as ":" could disguise another scope's DID.
func withoutOwnNames(request proto.Message, code command.Code, text string) string {
	starts := ":/" // in a DID or a path
	if code == command.CodeInvalidValue {
		starts += " '"
	}
	text += " "
	_ = protorange.Range(request.ProtoReflect(), func(at protopath.Values) error { // it returns only this function's errors
		field := at.Index(-1).Step.FieldDescriptor()
		if field == nil || field.Name() != "name" {
			return nil
		}
		if name := at.Index(-1).Value.String(); strings.Contains(name, ":") && strings.Contains(text, name) {
			for _, start := range strings.Split(starts, "") {
				for _, end := range [...]string{" ", "'", ", ", ". ", ": "} {
					text = strings.ReplaceAll(text, start+name+end, start+"NAME"+end)
				}
			}
		}
		return nil
	})
	return text
}

// WithoutCutWord removes the last word from the nth refusal of a report, counted from 0, if apply may have cut its text.
// ShowsText would not recognize the beginning of a scope or of a rule's id.
func WithoutCutWord(n int, text string) string {
	most := 2000 // the limits of catalogue/replica_refusals.go
	if n >= 100 {
		most = 120
	}
	if len(text) <= most-utf8.UTFMax {
		return text
	}
	return text[:max(strings.LastIndexByte(text, ' '), 0)]
}
