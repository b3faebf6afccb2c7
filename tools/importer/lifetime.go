package importer

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/units"
)

// lifetimeKey is the metadata key that schedules the deletion of a file.
const lifetimeKey = "lifetime"

// Expiry is the lifetime that an import is about to give to a file.
type Expiry struct {
	File    client.DIDName
	Seconds int64
}

// IsControl reports whether a metadata key is built in and controls the state or handling of a
// file, such as lifetime or account. All other keys only describe the file.
func IsControl(key string) bool { return isControlKey(key) }

// checkControl refuses a built-in metadata key that changes how the catalogue handles a file, such as lifetime,
// unless the user has asked for that key explicitly (Config.Meta, the flag --meta).
func (o parseOptions) checkControl(key string) error {
	if slices.Contains(o.Meta, key) || !isControlKey(key) {
		return nil
	}
	err := fmt.Errorf("%s is a built-in key of the catalogue: to store your values, rename it, for example to my_%[1]s with --column", key)
	if key == lifetimeKey {
		return fmt.Errorf("%w; to let the files expire after that time, add --meta lifetime", err)
	}
	return err
}

// parseLifetime parses a lifetime from a table cell or a JSON value, and returns it in seconds.
func parseLifetime(value any) (seconds int64, err error) {
	switch value := value.(type) {
	case json.RawMessage:
		seconds, err = units.ParseLifetime(strings.Trim(string(value), `"`))
	case string:
		// A lifetime in a table cell must have a unit, which ParseDuration checks.
		if _, err = units.ParseDuration(value); err == nil {
			seconds, err = units.ParseLifetime(value)
		}
	}
	if err != nil {
		return 0, fmt.Errorf("the key lifetime makes a file expire, so give a measured value another name: %w", err)
	}
	return seconds, nil
}

// convertLifetime converts the metadata value "lifetime" of an imported file to seconds. A lifetime schedules the
// file's deletion, so it is refused unless the user has asked for that key explicitly (Config.Meta). The value
// null, which removes a lifetime, is always allowed.
func (o parseOptions) convertLifetime(i *item) (err error) {
	value, found := i.meta[lifetimeKey]
	if raw, _ := value.(json.RawMessage); !found || string(raw) == "null" {
		return nil
	}
	if err := o.checkControl(lifetimeKey); err != nil {
		return err
	}
	i.meta[lifetimeKey], err = parseLifetime(value)
	return err
}

// announceLifetimes passes the lifetimes that the import is about to set to the callback Config.Expiring, which
// can stop the import by returning an error.
func (r *importRun) announceLifetimes(ctx context.Context, items []*item) error {
	var all []Expiry
	for _, i := range items {
		if seconds, found := i.meta[lifetimeKey].(int64); found {
			all = append(all, Expiry{i.didName(), seconds})
		}
	}
	if len(all) == 0 || r.cfg.Expiring == nil {
		return nil
	}
	return r.cfg.Expiring(ctx, all)
}
