package copycmd

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// parseMetadata reads --meta-file, and then --meta.
func (u *upload) parseMetadata(warnings io.Writer) error {
	u.meta = map[string]any{}
	if u.MetaFile != nil {
		if err := u.readMetaFile(*u.MetaFile, warnings); err != nil {
			return fmt.Errorf("--meta-file: %w", err)
		}
	}
	for _, pair := range u.Meta {
		key, text, found := strings.Cut(pair, "=")
		if !found {
			return fmt.Errorf("--meta %q is not KEY=VALUE", pair)
		}
		if err := where.CheckZoneOf(key, text, time.Local); err != nil {
			return fmt.Errorf("--meta %s: %w", key, err)
		}

		var warning string
		if u.meta[key], warning = where.MetadataValue(key, text, "--meta-file"); warning != "" {
			fmt.Fprintln(warnings, "warning:", warning)
		}
	}
	return u.checkMetadata()
}

// maxMetaFile is the size limit of --meta-file. It leaves room for the largest metadata with indentation, in UTF-16.
const maxMetaFile = 4 << 20

func (u *upload) readMetaFile(name string, warnings io.Writer) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, maxMetaFile+1))
	if err != nil {
		return err
	}
	if len(content) > maxMetaFile {
		return fmt.Errorf("%s has over %d MiB, and the metadata of a file may have %d bytes", name, maxMetaFile>>20, did.MaxMetadataBytes)
	}
	text := textfile.Decode(content)
	if isKnown := textfile.CheckEncoding(text) == nil; !isKnown || !utf8.Valid(text) {
		return fmt.Errorf("%s has an unknown encoding: save it as UTF-8", name)
	}
	if !strings.HasPrefix(strings.TrimSpace(string(text)), "{") {
		return fmt.Errorf(`%s must have one JSON object, such as {"app_run": 7}`, name)
	}
	var values map[string]json.RawMessage
	if err := json.Unmarshal(text, &values); err != nil {
		return fmt.Errorf("%s is not valid JSON: %w", name, err)
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		u.meta[key] = values[key]
		var text string
		_ = json.Unmarshal(values[key], &text) // it leaves other types empty
		if doubt := where.DoubtOfDate(key, where.Value(key, text)); doubt != "" {
			fmt.Fprintln(warnings, "warning:", doubt)
		}
	}
	return nil
}

// checkMetadata refuses metadata that no file can get, before the command changes anything. It sets u.metaBytes.
func (u *upload) checkMetadata() error {
	for key := range u.meta {
		if did.IsReserved(key) || key == "lifetime" || key == "purge_replicas" || key == did.MetaClosed {
			return fmt.Errorf("the metadata key %s would change the file itself: choose another name, such as app_%[1]s", key)
		}
		if !names.ValidName(key, names.MaxMetadataKey) {
			return fmt.Errorf("the metadata key %.40q must have 1 to %d bytes, and no control characters", key, names.MaxMetadataKey)
		}
	}
	entries, err := storedForm(u.meta)
	if err != nil {
		return err
	}
	if u.metaBytes = did.MetadataBytes(entries); u.metaBytes > did.MaxMetadataBytes {
		return fmt.Errorf("the metadata has %d bytes, and a file may have %d", u.metaBytes, did.MaxMetadataBytes)
	}
	return nil
}
