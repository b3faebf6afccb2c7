package program

import (
	"fmt"
	"math"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/dapple-catalogue/dapple/internal/units"
)

// flagMappers returns an option that makes kong, the command-line parser, read durations, times and sizes with package
// units, whether they come from a flag, a variable or the configuration file.
// A flag is a size if it is an integer with the tag type:"size", or with a name that ends in -bytes.
func flagMappers() kong.Option {
	return kong.OptionFunc(func(k *kong.Kong) error {
		for _, option := range []kong.Option{
			kong.TypeMapper(reflect.TypeFor[time.Duration](), newMapper("duration", setDuration)),
			kong.TypeMapper(reflect.TypeFor[time.Time](), newMapper("time", setTime)),
			kong.NamedMapper("size", newMapper("size", setSize)),
			kong.PostBuild(mapSizes),
		} {
			if err := option.Apply(k); err != nil {
				return err
			}
		}
		return nil
	})
}

func newMapper(what string, set func(text string, target reflect.Value) error) kong.MapperFunc {
	return func(ctx *kong.DecodeContext, target reflect.Value) error {
		token, err := ctx.Scan.PopValue(what)
		if err != nil {
			return err
		}
		return set(token.String(), target)
	}
}

func mapSizes(k *kong.Kong) error {
	return kong.Visit(k.Model, func(node kong.Visitable, next kong.Next) error {
		if flag, ok := node.(*kong.Flag); ok && isSize(flag) {
			flag.Mapper = newMapper("size", setSize)
		}
		return next(nil)
	})
}

func isSize(flag *kong.Flag) bool {
	return isInteger(flag) && (strings.HasSuffix(flag.Name, "-bytes") || flag.Name == "max-body" || flag.Name == "max-bodies-in-flight")
}

func isInteger(flag *kong.Flag) bool { return flag.Target.CanInt() || flag.Target.CanUint() }

func setDuration(text string, target reflect.Value) error {
	// Try Go's syntax first, because it also accepts negative durations, which some flags use to mean "off".
	d, err := time.ParseDuration(text)
	if err != nil {
		d, err = units.ParseDuration(text)
	}
	target.SetInt(int64(d))
	return err
}

func setTime(text string, target reflect.Value) error {
	t, err := units.ParseTimeAt(text, time.Local)
	target.Set(reflect.ValueOf(t))
	return err
}

// goInteger matches integers that only Go's syntax allows, such as -1, 0x400 or 1_000.
var goInteger = regexp.MustCompile(`^[-+]|^0[xXoObB][0-9a-fA-F]|_`)

// sizeMapper parses a size in bytes. Like any integer flag, it also accepts Go's syntax for integers.
func sizeMapper(text string) (int64, error) {
	if n, err := strconv.ParseInt(text, 0, 64); err == nil && goInteger.MatchString(text) {
		return n, nil
	}
	n, err := units.ParseSize(text)
	if n > math.MaxInt64 {
		return 0, fmt.Errorf("%q is too large for a size in bytes", text)
	}
	return int64(n), err
}

func setSize(text string, target reflect.Value) error {
	n, err := sizeMapper(text)
	switch {
	case err != nil:
		return err
	case target.CanInt() && !target.OverflowInt(n):
		target.SetInt(n)
	case target.CanUint() && n >= 0 && !target.OverflowUint(uint64(n)):
		target.SetUint(uint64(n))
	default:
		return fmt.Errorf("%q is out of range", text)
	}
	return nil
}
