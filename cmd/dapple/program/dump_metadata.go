package program

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/tools/importer"
)

// metadataBatch is the number of files whose metadata one request reads.
const metadataBatch = 500

// withMetadata returns a reader that adds the keys created_at and meta to each line of a file dump.
// Closing the reader stops the goroutine that fetches the metadata.
func withMetadata(ctx context.Context, api *client.Client, from io.Reader) io.ReadCloser {
	reader, writer := io.Pipe()
	go func() { writer.CloseWithError(addMetadata(ctx, api, from, writer)) }()
	return reader
}

func addMetadata(ctx context.Context, api *client.Client, from io.Reader, to io.Writer) error {
	out := bufio.NewWriter(to)
	var batch [][]byte
	seen := map[client.DIDName]bool{}
	// A node serves only a few long reads at a time, so spool the whole dump before the first request for
	// metadata.
	for line, err := range cli.Spool(linesOf(from)) {
		if err != nil {
			return err
		}
		if batch = append(batch, line); len(batch) == metadataBatch {
			if err := writeWithMetadata(ctx, api, batch, seen, out); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	if len(batch) > 0 {
		if err := writeWithMetadata(ctx, api, batch, seen, out); err != nil {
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

// datasetsKey is the text that starts the last JSON key, "datasets", in a line of a dump of the catalogue's files.
// It cannot occur inside a DID name, because JSON escapes the quotation marks in names.
const datasetsKey = `,"datasets":[`

// dumpedFile holds the file and its datasets from one line of a dump.
type dumpedFile struct {
	client.DIDName
	Datasets []struct {
		client.DIDName
		PathNames bool           `json:"path_names,omitempty"`
		Meta      map[string]any `json:"meta,omitempty"`
	}
}

// writeWithMetadata fetches the metadata for a batch of dump lines, each of which describes a file and its
// datasets, and writes the lines with that metadata added. A dataset's metadata appears only in the first line
// that names the dataset. seen holds the datasets that earlier lines have named.
func writeWithMetadata(ctx context.Context, api *client.Client, lines [][]byte, seen map[client.DIDName]bool, to io.Writer) error {
	files := make([]dumpedFile, len(lines))
	var names []client.DIDName
	for i, line := range lines {
		if err := json.Unmarshal(line, &files[i]); err != nil {
			return err
		}
		names = append(names, files[i].DIDName)
		for _, dataset := range files[i].Datasets {
			if !seen[dataset.DIDName] {
				names, seen[dataset.DIDName] = append(names, dataset.DIDName), true
			}
		}
	}
	found, err := importer.Descriptions(ctx, api, names)
	for i := 0; i < len(lines) && err == nil; i++ {
		f := &files[i]
		for n, dataset := range f.Datasets {
			f.Datasets[n].Meta = found[dataset.DIDName].Meta
			delete(found, dataset.DIDName)
		}
		head, _, _ := bytes.Cut(bytes.TrimSuffix(bytes.TrimSpace(lines[i]), []byte("}")), []byte(datasetsKey))
		// Marshal cannot fail, because the values were decoded from JSON.
		if datasets, _ := json.Marshal(f.Datasets); len(f.Datasets) > 0 {
			head = fmt.Appendf(nil, "%s%s%s", head, datasetsKey, datasets[1:])
		}
		more, _ := json.Marshal(found[f.DIDName])
		_, err = fmt.Fprintf(to, "%s,%s\n", head, more[1:])
	}
	return err
}
