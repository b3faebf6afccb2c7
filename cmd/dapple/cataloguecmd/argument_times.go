package cataloguecmd

import (
	"fmt"
	"regexp"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/internal/units"
)

// pastTime is an argument that is a time, or a duration before the present.
type pastTime time.Time

// durationShape matches a text that is meant as a duration: a number, or numbers with units.
var durationShape = regexp.MustCompile(`^[+-]?[0-9.,]+(\s*\pL+(\s*[0-9.,]+\s*\pL+)*)?$`)

// UnmarshalText reads the argument for kong.
func (p *pastTime) UnmarshalText(text []byte) error {
	age, notDuration := units.ParseDuration(string(text))
	if notDuration == nil {
		*p = pastTime(time.Now().Add(-age))
		return nil
	}

	at, err := units.ParseTimeAt(string(text), time.Local)
	switch {
	case err != nil && durationShape.Match(text):
		return notDuration
	case err != nil:
		return fmt.Errorf("%w; a duration such as 2h works too", err)
	case at.After(time.Now()):
		return fmt.Errorf("%q is in the future: it is now %s", text, time.Now().Format(time.RFC3339))
	}
	*p = pastTime(at)
	return nil
}

// feedStart is an argument that is a revision of the change feed if it is a number, and otherwise a pastTime.
type feedStart struct {
	revision uint64
	time     pastTime
}

// UnmarshalText reads the argument for kong.
func (f *feedStart) UnmarshalText(text []byte) error {
	if revision, err := strconv.ParseUint(string(text), 10, 64); err == nil {
		f.revision = revision
		return nil
	}
	return f.time.UnmarshalText(text)
}
