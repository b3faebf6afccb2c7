package cli

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/units"
)

// DIDName is an argument SCOPE:NAME.
type DIDName client.DIDName

// UnmarshalText reads the argument for kong.
func (d *DIDName) UnmarshalText(text []byte) error {
	scope, name, found := strings.Cut(string(text), ":")
	if !found || scope == "" || name == "" {
		return fmt.Errorf("%q is not SCOPE:NAME", text)
	}
	*d = DIDName{Scope: scope, Name: name}
	return nil
}

func (d DIDName) String() string { return d.Scope + ":" + d.Name }

// ClientNames converts DID arguments to the client's type.
func ClientNames(dids []DIDName) []client.DIDName {
	names := make([]client.DIDName, len(dids))
	for i, d := range dids {
		names[i] = client.DIDName(d)
	}
	return names
}

// DescribeDIDs describes DIDs for a message: the name of a single DID, or else their number.
func DescribeDIDs(dids []DIDName) string {
	if len(dids) == 1 {
		return dids[0].String()
	}
	return strconv.Itoa(len(dids)) + " DIDs"
}

// Copies is the argument for a number of copies. It has its own error message, because users often put the
// RSE first.
type Copies int

// UnmarshalText reads the argument for kong.
func (c *Copies) UnmarshalText(text []byte) error {
	n, err := strconv.Atoi(string(text))
	if err != nil {
		return fmt.Errorf("the number of copies comes before the RSE: %s", shell.Command("dapple rule add SCOPE:NAME COPIES %s", string(text)))
	}
	*c = Copies(n)
	return nil
}

// Upper is an argument, such as a state, that is converted to upper case.
type Upper string

// UnmarshalText reads the argument for kong.
func (u *Upper) UnmarshalText(text []byte) error {
	*u = Upper(strings.ToUpper(string(text)))
	return nil
}

// ByteSize is an argument such as 1000, 20GB or 4TiB.
type ByteSize uint64

// UnmarshalText reads the argument for kong.
func (b *ByteSize) UnmarshalText(text []byte) error {
	n, err := units.ParseSize(string(text))
	if n > math.MaxInt64 { // the API uses int64, where a negative limit means no limit
		return fmt.Errorf("%q is too large for a size in bytes", text)
	}
	*b = ByteSize(n)
	return err
}

// String formats the size for a message, without rounding it.
func (b ByteSize) String() string { return units.FormatSize(uint64(b)) }

// Duration is an argument for a lifetime or an age, such as 12h, 3d or 2w.
type Duration time.Duration

// UnmarshalText reads the argument for kong.
func (d *Duration) UnmarshalText(text []byte) error {
	parsed, err := units.ParseDuration(string(text))
	*d = Duration(parsed)
	return err
}

// Setting is an argument KEY=VALUE. A JSON number, true, false or null keeps its type, and any
// other value is a string.
type Setting struct {
	Key   string
	Value any
	Text  string // the value as it was written
}

// UnmarshalText reads the argument for kong.
func (s *Setting) UnmarshalText(text []byte) error {
	key, value, found := strings.Cut(string(text), "=")
	if !found || key == "" {
		return fmt.Errorf("%q is not KEY=VALUE", text)
	}
	*s = Setting{Key: key, Text: value, Value: where.Scalar(value)}
	return nil
}

// FormatSize formats a byte count with a unit, or "-" for nil.
func FormatSize(bytes *uint64) string {
	if bytes == nil {
		return "-"
	}
	return humanize.Bytes(*bytes)
}

// FormatCount formats a number that may be unknown.
func FormatCount[T int64 | uint64](n *T) string {
	if n == nil {
		return "-"
	}
	return strconv.FormatInt(int64(*n), 10)
}

// TextOrEmpty returns the text, or "" for nil.
func TextOrEmpty(value *string) string {
	if value == nil {
		return ""
	}
	return *value
}

// YesNo returns "yes" or "no".
func YesNo(value bool) string {
	if value {
		return "yes"
	}
	return "no"
}

// Moment formats an API timestamp for display, or "never" for nil.
func Moment(value *string) string {
	if value == nil {
		return "never"
	}
	at, err := time.Parse(time.RFC1123, *value)
	if err != nil {
		return *value
	}
	return at.Format("2006-01-02 15:04:05 MST")
}

// FormatNumber formats a count with its noun, given as "singular/plural", such as "copy/copies".
func FormatNumber(n int64, noun string) string {
	one, many, _ := strings.Cut(noun, "/")
	if n == 1 {
		return "1 " + one
	}
	return humanize.Comma(n) + " " + many
}
