package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/text/where"
)

type didMetaCmd struct {
	Session `embed:""`
	Format  `embed:""`
	Delete  []string  `env:"-" help:"Keys to delete." placeholder:"KEY"`
	DID     didName   `arg:"" name:"scope:name" help:"The DID."`
	Set     []setting `arg:"" optional:"" name:"key=value" help:"Metadata to set. If you give neither this nor --delete, the command shows the metadata."`
}

// Run changes the metadata, or shows them.
func (m *didMetaCmd) Run(ctx context.Context, s *Streams) error {
	did := client.DIDName(m.DID)
	return m.Do(s, func(api *client.Client) error {
		if len(m.Set)+len(m.Delete) == 0 {
			all, err := api.AllMetadata(ctx, did)
			if err != nil {
				return err
			}
			return printItem(s, &m.Format, all, valueFields(all)...)
		}
		for _, key := range m.Delete {
			err := api.DeleteMetadata(ctx, did, key)
			var answered *client.Error
			if errors.As(err, &answered) && answered.Message == key { // all that the API says, as Rucio's
				return &exitError{ExitNotFound, fmt.Errorf("%s has no metadata key %s", m.DID, key)}
			}
			if err != nil {
				return err
			}
		}
		if len(m.Set) == 0 {
			return s.done(nil, "changed the metadata of %s", m.DID)
		}
		values := map[string]any{}
		for _, set := range m.Set {
			values[set.key] = set.value
			if text, isText := set.value.(string); isText {
				values[set.key] = where.Value(set.key, text)
			}
		}
		return s.done(api.SetMetadata(ctx, did, values), "changed the metadata of %s", m.DID)
	})
}

// valueFields returns the keys that have a value, sorted.
func valueFields(values map[string]any) []field {
	var fields []field
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if value := values[key]; value != nil {
			fields = append(fields, field{key, valueText(value)})
		}
	}
	return fields
}

// valueText writes a value of JSON for people: a text without quotes, anything else as it is.
func valueText(value any) string {
	switch value := value.(type) {
	case string:
		return value
	case json.Number:
		return value.String()
	}
	b, err := json.Marshal(value)
	if err != nil {
		return fmt.Sprint(value)
	}
	return string(b)
}
