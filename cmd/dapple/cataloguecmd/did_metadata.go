package cataloguecmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type didMetaCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Delete     []string      `env:"-" help:"Keys to delete. With checksum.sha256, an administrator drops a wrong SHA-256 of a file." placeholder:"KEY"`
	Text       bool          `env:"-" help:"Store the values as text, even if they look like numbers, true, false or null."`
	Yes        bool          `env:"-" help:"Set the key lifetime, which makes the DID expire, without asking. Without a terminal, that key needs this flag."`
	DID        cli.DIDName   `arg:"" name:"scope:name" help:"The DID."`
	Set        []cli.Setting `arg:"" optional:"" name:"key=value" help:"Metadata to set. If you give neither this nor --delete, the command shows the metadata."`
}

// Run changes the metadata, or shows them.
func (m *didMetaCmd) Run(ctx context.Context, s *cli.Streams) error {
	if m.Text && len(m.Set) == 0 {
		return cli.UsageError("--text is for the values to set: give KEY=VALUE")
	}
	for _, set := range m.Set {
		if err := where.CheckZoneOf(set.Key, set.Text, time.Local); err != nil {
			return cli.WithCode(cli.ExitUsage, fmt.Errorf("%s: %w", set.Key, err))
		}
	}

	did := client.DIDName(m.DID)
	return m.ViewOrChange(ctx, s, len(m.Set)+len(m.Delete) > 0, func(api *client.Client) error {
		if len(m.Set)+len(m.Delete) == 0 {
			all, err := api.AllMetadata(ctx, did)
			if err != nil {
				return err
			}
			return cli.PrintItem(s, &m.Format, all, valueFields(all)...)
		}
		values := map[string]any{}
		for _, set := range m.Set {
			values[set.Key] = m.valueOf(s, set)
		}
		if err := m.convertAndConfirmLifetime(ctx, s, api, values); err != nil {
			return err
		}
		for _, key := range m.Delete {
			if err := m.deleteKey(ctx, api, key); err != nil {
				return err
			}
		}
		if len(m.Set) == 0 {
			return s.ConfirmSuccess(nil, "changed the metadata of %s", m.DID)
		}
		return s.ConfirmSuccess(api.SetMetadata(ctx, did, values), "changed the metadata of %s", m.DID)
	})
}

// valueOf returns the value to store for an argument.
func (m *didMetaCmd) valueOf(s *cli.Streams, set cli.Setting) any {
	if m.Text {
		return where.Value(set.Key, set.Text)
	}
	value, warning := where.MetadataValue(set.Key, set.Text, "--text")
	if warning != "" {
		s.PrintWarnings([]string{warning})
	}
	return value
}

// deleteKey deletes a metadata key, or drops the file's SHA-256.
func (m *didMetaCmd) deleteKey(ctx context.Context, api *client.Client, key string) error {
	err := api.DeleteMetadata(ctx, client.DIDName(m.DID), key)
	// Like Rucio, the API reports an unknown key with a message that consists only of the key.
	if answered, ok := errors.AsType[*client.Error](err); !ok || answered.Class != "KeyNotFound" {
		return err
	}
	switch key {
	case client.SHA256Key:
		return cli.WithCode(cli.ExitNotFound, fmt.Errorf("%s has no SHA-256", m.DID))
	case "sha256":
		return cli.WithCode(cli.ExitNotFound, fmt.Errorf("%s has no metadata key sha256; to drop the checksum, use --delete %s", m.DID, client.SHA256Key))
	}
	return cli.WithCode(cli.ExitNotFound, fmt.Errorf("%s has no metadata key %s", m.DID, key))
}

// valueFields returns a field for each key whose value is not nil, sorted by key.
func valueFields(values map[string]any) []cli.Field {
	var fields []cli.Field
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if value := values[key]; value != nil {
			fields = append(fields, cli.NewField(key, valueText(value)))
		}
	}
	return fields
}

// valueText formats a JSON value for display: strings without quotes, other values as JSON.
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
