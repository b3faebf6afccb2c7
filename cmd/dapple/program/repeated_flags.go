package program

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/alecthomas/kong"
)

// BeforeResolve refuses a command line that gives different values to a flag that takes only one, because kong would
// keep the last. Variables and the configuration file are no part of the trace yet, so a flag still overrides them.
func (*commandLine) BeforeResolve(ctx *kong.Context) error {
	first := map[string]occurrence{}
	start := 0
	for _, step := range ctx.Path {
		this := occurrence{flag: step.Flag, start: start, end: len(ctx.Args) - len(step.Remainder())}
		start = max(this.end, start)
		if this.flag == nil {
			continue
		}

		earlier, isRepeated := first[this.flag.Name]
		if !isRepeated {
			first[this.flag.Name] = this
		} else if takesOneValue(this.flag) && !haveSameValue(ctx, earlier, this) {
			return repeatedFlagError(this.flag)
		}
	}

	return checkURLAlias(ctx, first["url"].flag, first["target"].flag)
}

// occurrence is one use of a flag, with the range of the arguments that spell it and its value.
type occurrence struct {
	flag       *kong.Flag
	start, end int
}

// takesOneValue reports whether a further value would replace a flag's earlier one. A flag whose own parser collects
// the values has the tag repeatable.
func takesOneValue(flag *kong.Flag) bool {
	return !flag.IsCumulative() && !flag.Tag.Has("repeatable")
}

// haveSameValue reports whether two uses of a flag agree, as 60s and 1m do. The same words agree even if their value
// depends on the clock, as an age does.
func haveSameValue(ctx *kong.Context, a, b occurrence) bool {
	hasOwnWords := a.start < a.end && b.start < b.end // short flags can share a word
	if hasOwnWords && slices.Equal(ctx.Args[a.start:a.end], ctx.Args[b.start:b.end]) {
		return true
	}

	return reflect.DeepEqual(a.value(ctx), b.value(ctx))
}

// value returns the value that the flag would have if the command line ended with this use.
func (o occurrence) value(ctx *kong.Context) any {
	shortened, err := kong.Trace(ctx.Kong, ctx.Args[:max(o.end, o.start+1)])
	if err != nil {
		return err
	}
	return shortened.FlagValue(o.flag)
}

// repeatedFlagError does not quote the values, which may be secret.
func repeatedFlagError(flag *kong.Flag) error {
	advice := "give only one"
	if flag.PlaceHolder == "EXPRESSION" {
		advice = "to select several RSEs, give one expression, such as 'A|B'"
	}
	return fmt.Errorf("--%s takes one value, but has got different ones: %s", flag.Name, advice)
}

// checkURLAlias refuses different nodes in --url and in --target, which is its other name. A flag is nil if the
// command line lacks it.
func checkURLAlias(ctx *kong.Context, url, target *kong.Flag) error {
	hasBoth := url != nil && target != nil
	if !hasBoth || reflect.DeepEqual(ctx.FlagValue(url), ctx.FlagValue(target)) {
		return nil
	}
	return fmt.Errorf("--%s is the same flag as --%s, but they name different nodes: give only one", target.Name, url.Name)
}
