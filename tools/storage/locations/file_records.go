package locations

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// filesPerRequest is the maximum number of files that ReadFiles names in one request.
const filesPerRequest = 500

// File is the catalogue's record of a file, with its own replicas in all states and their verdicts.
type File struct {
	client.Replicas
	// Created is rounded down to seconds. A restored file has its original time of creation.
	Created     time.Time
	IsWithdrawn bool
}

// ReadFiles returns the records of those of the named files that exist.
func ReadFiles(ctx context.Context, api *client.Client, names []client.DIDName) (map[client.DIDName]*File, error) {
	files := map[client.DIDName]*File{}

	for size := filesPerRequest; len(names) > 0; {
		some := names[:min(size, len(names))]
		err := addFiles(ctx, api, some, files)

		// A node may accept fewer names (--max-items).
		refusal, _ := errors.AsType[*client.Error](err)
		if refusal != nil && refusal.Status == http.StatusRequestEntityTooLarge && len(some) > 1 {
			size = len(some) / 2
			continue
		}
		if err != nil {
			return nil, err
		}

		names = names[len(some):]
	}

	return files, nil
}

// addFiles adds the named files that files lacks, with their replicas.
func addFiles(ctx context.Context, api *client.Client, names []client.DIDName, files map[client.DIDName]*File) error {
	existing, err := readRecords(ctx, api, names, files)
	if err != nil {
		return err
	}
	if len(existing) == 0 {
		return nil
	}

	query := client.ReplicaQuery{DIDs: existing, Domain: "all", AllStates: true, IgnoreAvailability: true, Verdicts: true, OnlyOwn: true}
	for listed, err := range api.ListReplicas(ctx, query) {
		if errors.Is(err, client.ErrNotFound) { // all these files have just been deleted
			break
		}
		if err != nil {
			for _, name := range existing { // so that a smaller request reads them again
				delete(files, name)
			}
			return err
		}
		if f := files[client.DIDName{Scope: listed.Scope, Name: listed.Name}]; f != nil {
			f.Replicas = listed
		}
	}

	return nil
}

// readRecords adds the named files that files lacks, without their replicas, and returns their names.
func readRecords(ctx context.Context, api *client.Client, names []client.DIDName, files map[client.DIDName]*File) (added []client.DIDName, _ error) {
	for meta, err := range api.MetadataOfMany(ctx, names, client.FixedMetadata) {
		if errors.Is(err, client.ErrNotFound) { // none of the names exists
			break
		}
		if err != nil {
			return nil, err
		}

		name := client.DIDName{Scope: textIn(meta, "scope"), Name: textIn(meta, "name")}
		if files[name] != nil || textIn(meta, "did_type") != "FILE" {
			continue
		}
		created, err := time.Parse(time.RFC1123, textIn(meta, "created_at"))
		if err != nil {
			return nil, fmt.Errorf("the time of creation of %s:%s: %w", name.Scope, name.Name, err)
		}

		files[name] = &File{Created: created, IsWithdrawn: textIn(meta, "availability") == "WITHDRAWN"}
		added = append(added, name)
	}
	return added, nil
}

// textIn returns the value of a metadata key, or "" if that is not a text.
func textIn(meta map[string]json.RawMessage, key string) (text string) {
	_ = json.Unmarshal(meta[key], &text)
	return text
}
