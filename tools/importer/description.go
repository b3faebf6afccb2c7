package importer

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	"fmt"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/client"
)

// descriptionBatch is the number of DIDs whose metadata one request reads.
const descriptionBatch = 500

// Description holds a DID's creation time and metadata, which dapple dump --meta adds to that DID's line of output.
// The values of Meta are of the type json.RawMessage.
type Description struct {
	Created time.Time      `json:"created_at,omitzero"`
	Meta    map[string]any `json:"meta"`
}

// Descriptions returns the metadata that only describes DIDs. It leaves out the built-in keys that control their
// state or handling, such as lifetime: importing such a key would fail, or change how the DID is treated.
func Descriptions(ctx context.Context, api *client.Client, dids []client.DIDName) (map[client.DIDName]Description, error) {
	found := make(map[client.DIDName]Description, len(dids))
	for some := range slices.Chunk(dids, descriptionBatch) {
		for meta, err := range api.MetadataOfMany(ctx, some, "ALL") {
			if err != nil {
				return nil, fmt.Errorf("read metadata: %w", err)
			}
			text := func(key string) (value string) {
				_ = json.Unmarshal(meta[key], &value) // the metadata keys read here hold a JSON string or null, so decoding cannot fail
				return value
			}
			one := Description{Meta: map[string]any{}}
			one.Created, _ = time.Parse(time.RFC1123, text("created_at"))
			for key, value := range meta {
				// A built-in key is null if it has no value, whereas a custom key can have null as its value.
				isUnset := string(value) == "null" && did.IsFixedMetadata(key)
				if !isUnset && !IsControl(key) {
					one.Meta[key] = withoutRepeatedKeys(value)
				}
			}
			found[client.DIDName{Scope: text("scope"), Name: text("name")}] = one
		}
	}
	return found, nil
}

// withoutRepeatedKeys returns a JSON value in which each object has only the last value of a repeated key, as readers of
// JSON see it. The catalogue stores values as they were sent, but an import refuses a repeated key.
func withoutRepeatedKeys(value json.RawMessage) json.RawMessage {
	if value.IsValid(jsontext.AllowInvalidUTF8(true)) {
		return value
	}

	// Neither step can fail, because the value has already been decoded as a part of a response.
	var decoded any
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	_ = decoder.Decode(&decoded)
	unique, _ := json.Marshal(decoded)

	return unique
}
