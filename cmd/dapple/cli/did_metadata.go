package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

type didMetaCmd struct {
	Viewer `embed:""`
	Format `embed:""`
	Delete []string  `env:"-" help:"Keys to delete. With checksum.sha256, an administrator drops a wrong SHA-256 of a file." placeholder:"KEY"`
	Text   bool      `env:"-" help:"Store the values as text, even if they look like numbers, true, false or null."`
	Yes    bool      `env:"-" help:"Set the key lifetime, which makes the DID expire, without asking. Without a terminal, that key needs this flag."`
	DID    didName   `arg:"" name:"scope:name" help:"The DID."`
	Set    []setting `arg:"" optional:"" name:"key=value" help:"Metadata to set. If you give neither this nor --delete, the command shows the metadata."`
}

// Run changes the metadata, or shows them.
func (m *didMetaCmd) Run(ctx context.Context, s *Streams) error {
	if m.Text && len(m.Set) == 0 {
		return usageError("--text is for the values to set: give KEY=VALUE")
	}
	for _, set := range m.Set {
		if err := where.CheckZoneOf(set.key, set.text, time.Local); err != nil {
			return WithCode(ExitUsage, fmt.Errorf("%s: %w", set.key, err))
		}
	}

	did := client.DIDName(m.DID)
	return m.ViewOrChange(ctx, s, len(m.Set)+len(m.Delete) > 0, func(api *client.Client) error {
		if len(m.Set)+len(m.Delete) == 0 {
			all, err := api.AllMetadata(ctx, did)
			if err != nil {
				return err
			}
			return printItem(s, &m.Format, all, valueFields(all)...)
		}
		values := map[string]any{}
		for _, set := range m.Set {
			values[set.key] = m.valueOf(s, set)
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
			return s.confirmSuccess(nil, "changed the metadata of %s", m.DID)
		}
		return s.confirmSuccess(api.SetMetadata(ctx, did, values), "changed the metadata of %s", m.DID)
	})
}

// valueOf returns the value to store for an argument.
func (m *didMetaCmd) valueOf(s *Streams, set setting) any {
	if m.Text {
		return where.Value(set.key, set.text)
	}
	value, warning := where.MetadataValue(set.key, set.text, "--text")
	if warning != "" {
		s.printWarnings([]string{warning})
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
		return WithCode(ExitNotFound, fmt.Errorf("%s has no SHA-256", m.DID))
	case "sha256":
		return WithCode(ExitNotFound, fmt.Errorf("%s has no metadata key sha256; to drop the checksum, use --delete %s", m.DID, client.SHA256Key))
	}
	return WithCode(ExitNotFound, fmt.Errorf("%s has no metadata key %s", m.DID, key))
}

// convertAndConfirmLifetime converts values["lifetime"], if it is set, to seconds. It prints what
// will happen and when, and asks for confirmation.
func (m *didMetaCmd) convertAndConfirmLifetime(ctx context.Context, s *Streams, api *client.Client, values map[string]any) error {
	if values["lifetime"] == nil {
		return nil
	}
	seconds, err := units.ParseLifetime(valueText(values["lifetime"]))
	if err != nil {
		return fmt.Errorf("the key lifetime makes a DID expire, so give a measured value another name, such as my_lifetime: %w", err)
	}
	values["lifetime"] = seconds
	host := removal.Host{API: api, Err: s.Err}
	found, err := host.API.GetDID(ctx, client.DIDName(m.DID))
	if err != nil {
		return err
	}
	if found.Type == "FILE" {
		s.printWarnings([]string{fmt.Sprintf("the file %s expires %s: %s", m.DID, units.FormatExpiry(seconds), FileExpiryEffect)})
	} else {
		s.printWarnings([]string{fmt.Sprintf("the %s %s will be deleted %s: its rules are removed, and no longer keep its files",
			strings.ToLower(found.Type), m.DID, units.FormatExpiry(seconds))})
		collection := []client.DIDName{client.DIDName(m.DID)}
		host.WarnOfLeaving(ctx, collection, collection)
	}
	if m.Yes {
		return nil
	}
	return ConfirmLifetime(ctx, s)
}

// FileExpiryEffect tells users what the end of a file's lifetime does.
const FileExpiryEffect = "an expired file leaves its datasets, and loses its metadata and its own rules, so those rules no longer keep its copies. " +
	"Copies without a rule stay registered: to delete them later, add a rule with lifetime and purge_replicas"

// ConfirmLifetime asks whether to set the lifetime that the command has just described, and returns an error unless
// the user agrees.
func ConfirmLifetime(ctx context.Context, s *Streams) error {
	return Confirm(ctx, s, "Set this lifetime?", "the lifetime was not set (a measured value needs another key, such as my_lifetime)", "set the expiry")
}

// valueFields returns a field for each key whose value is not nil, sorted by key.
func valueFields(values map[string]any) []field {
	var fields []field
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if value := values[key]; value != nil {
			fields = append(fields, NewField(key, valueText(value)))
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
