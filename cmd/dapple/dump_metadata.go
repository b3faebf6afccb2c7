package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/internal/spool"
	"github.com/dapple-catalogue/dapple/dump"
	"github.com/dapple-catalogue/dapple/importer"
)

// metadataBatch is the number of files whose metadata one request reads.
const metadataBatch = 500

// withMetadata returns a dump of files whose lines have the keys created_at and meta too. Closing it ends the work.
func withMetadata(ctx context.Context, api *client.Client, from io.Reader) io.ReadCloser {
	reader, writer := io.Pipe()
	go func() { writer.CloseWithError(addMetadata(ctx, api, from, writer)) }()
	return reader
}

func addMetadata(ctx context.Context, api *client.Client, from io.Reader, to io.Writer) error {
	out := bufio.NewWriter(to)
	var batch [][]byte
	// A node serves few long reads at a time, so the dump must end before the first request for metadata.
	for line, err := range spool.All(linesOf(from)) {
		if err != nil {
			return err
		}
		if batch = append(batch, line); len(batch) == metadataBatch {
			if err := writeDescribed(ctx, api, batch, out); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	if len(batch) > 0 {
		if err := writeDescribed(ctx, api, batch, out); err != nil {
			return err
		}
	}
	return out.Flush()
}

func linesOf(from io.Reader) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		more := true
		err := dump.EachLine("the dump", from, func(_ int, line []byte) error {
			if more = yield(bytes.Clone(line), nil); !more {
				return io.EOF
			}
			return nil
		})
		if more && err != nil {
			yield(nil, err)
		}
	}
}

// described has the keys that a line of a dump gets.
type described struct {
	Created time.Time                  `json:"created_at,omitzero"`
	Meta    map[string]json.RawMessage `json:"meta"`
}

// writeDescribed writes some lines of a dump with the metadata of their files.
func writeDescribed(ctx context.Context, api *client.Client, lines [][]byte, to io.Writer) error {
	files := make([]client.DIDName, len(lines))
	for i, line := range lines {
		if err := json.Unmarshal(line, &files[i]); err != nil {
			return err
		}
	}
	found, err := readMetadata(ctx, api, files)
	if err != nil {
		return err
	}
	for i, line := range lines {
		more, err := json.Marshal(found[files[i]])
		if err == nil {
			_, err = fmt.Fprintf(to, "%s,%s\n", bytes.TrimSuffix(bytes.TrimSpace(line), []byte("}")), more[1:])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readMetadata returns the metadata that describe some files. An import could not set the other keys, or would act on them.
func readMetadata(ctx context.Context, api *client.Client, files []client.DIDName) (map[client.DIDName]described, error) {
	found := make(map[client.DIDName]described, len(files))
	for meta, err := range api.MetadataOfMany(ctx, files, "ALL") {
		if err != nil {
			return nil, fmt.Errorf("read metadata: %w", err)
		}
		text := func(key string) (value string) {
			_ = json.Unmarshal(meta[key], &value) // these keys have a text or null
			return value
		}
		one := described{Meta: map[string]json.RawMessage{}}
		one.Created, _ = time.Parse(time.RFC1123, text("created_at"))
		for key, value := range meta {
			if string(value) != "null" && !importer.IsControl(key) {
				one.Meta[key] = value
			}
		}
		found[client.DIDName{Scope: text("scope"), Name: text("name")}] = one
	}
	return found, nil
}
