package locations

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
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
	for some := range slices.Chunk(names, filesPerRequest) {
		existing, err := readRecords(ctx, api, some, files)
		if err != nil {
			return nil, err
		}
		if len(existing) == 0 {
			continue
		}

		query := client.ReplicaQuery{DIDs: existing, Domain: "all", AllStates: true, IgnoreAvailability: true, Verdicts: true, OnlyOwn: true}
		for listed, err := range api.ListReplicas(ctx, query) {
			if errors.Is(err, client.ErrNotFound) { // all these files have just been deleted
				break
			}
			if err != nil {
				return nil, err
			}
			if f := files[client.DIDName{Scope: listed.Scope, Name: listed.Name}]; f != nil {
				f.Replicas = listed
			}
		}
	}
	return files, nil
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
