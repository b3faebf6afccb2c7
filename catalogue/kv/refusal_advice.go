package kv

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/command"
)

// WithAdvice appends advice to a refusal since feature level 12. The text of a refusal is replicated state, so it
// must stay as it is at lower levels. Do not use it for new advice, which belongs to httpapi/edge/refusal_advice.go.
func WithAdvice(v View, refusal error, advice string) error {
	if advises, err := Reached(v, Level12); err != nil || !advises {
		return cmp.Or(err, refusal)
	}
	return command.Errorf(command.CodeOf(refusal), "%s%s", refusal.Error(), advice)
}
