package importer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/units"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

var (
	// number matches a number without leading zeros, so 007 stays text.
	number = regexp.MustCompile(`^(?:(-)|\+)?(0|[1-9][0-9]*)?(?:([.,])([0-9]+))?([eE][-+]?[0-9]+)?$`)
	// printedNumber matches a number with thousands separators or full-width digits. Stored as text, it
	// would match no numeric comparison.
	printedNumber = regexp.MustCompile(`^[-+]?[1-9][0-9]{0,2}(([,'’\pZ][0-9]{3})+[.,][0-9]+|(,[0-9]{3}){2,}|(['’\x{a0}\x{202f}][0-9]{3})+|(\.[0-9]{3})+,[0-9]+)$|^[０-９．]+$`)
	threeDecimal  = regexp.MustCompile(`^[-+]?[1-9][0-9]{0,2},[0-9]{3}$`)
	// groupedByPoints matches an integer with points as thousands separators, such as 1.500.
	groupedByPoints = regexp.MustCompile(`^[-+]?[1-9][0-9]{0,2}(\.[0-9]{3})+$`)
	failedFormula   = regexp.MustCompile(`^#(DIV/0!|N/A|NAME\?|NULL!|NUM!|REF!|VALUE!|SPILL!|CALC!)$`)
	// numberOrText matches cells that may be meant as numbers but are stored as text: digits grouped by spaces,
	// such as "12 500", which may also be a list, and the accounting forms of negative numbers, "(9)" and "9-".
	numberOrText = regexp.MustCompile(`^(?:[-+−]?[1-9][0-9]{0,2}(?: [0-9]{3})+|\([0-9][0-9.,]*\)|[0-9][0-9.,]*-)$`)
)

// parseMetaCell parses a table cell as the value of a metadata key. Numbers and booleans keep their
// type. decimalComma is set for tables that write 1.5 as 1,5.
func parseMetaCell(key, cell string, decimalComma bool) (any, error) {
	plain := strings.ReplaceAll(cell, "−", "-") // the typographic minus sign
	switch part := number.FindStringSubmatch(plain); {
	// Keep a lifetime as text: a later step of the import parses it.
	case key == lifetimeKey:
		return cell, nil
	case isTimeKey(key):
		return apiTime(cell)
	case strings.EqualFold(cell, "true"), strings.EqualFold(cell, "false"):
		return strings.EqualFold(cell, "true"), nil
	case failedFormula.MatchString(cell):
		return nil, fmt.Errorf("%q is an error of a spreadsheet: correct the formula, or empty the cell", cell)
	case decimalComma && (groupedByPoints.MatchString(plain) || threeDecimal.MatchString(plain)):
		return nil, fmt.Errorf("%q is ambiguous in a table with semicolons: leave out separators of thousands, or add a 0 after three decimals", cell)
	case printedNumber.MatchString(plain):
		return nil, fmt.Errorf("%q would be stored as a text: write the number with the digits 0 to 9 and a decimal point, without separators of thousands", cell)
	case part == nil || part[2]+part[4] == "":
		return cell, nil
	case part[3] == "," && !decimalComma:
		return nil, fmt.Errorf("%q is ambiguous: a comma can stand before decimals, before thousands or in a list. Write decimals with a point, and a list with a space", cell)
	default:
		text := part[1] + strings.Repeat("0", 1-min(1, len(part[2]))) + strings.TrimSuffix(part[2]+"."+part[4], ".") + part[5]
		// Keep a value that overflows a float64 as text: 12e9999 is probably an id.
		if _, err := strconv.ParseFloat(text, 64); err != nil {
			return cell, nil
		}
		return json.Number(text), nil
	}
}

// warnOfIncomparable warns about dates and numbers in forms that searches cannot compare.
// The importer does not convert them: a column with such values usually has ambiguous ones too.
func (r *importRun) warnOfIncomparable(i *item) {
	for key, value := range i.meta {
		text, isText := value.(string)
		if raw, isJSON := value.(json.RawMessage); isJSON {
			// Extract a JSON string for the date check. Ignore the error for other JSON values, because they cannot
			// be dates.
			_ = json.Unmarshal(raw, &text)
		}
		if digits, isNumber := value.(json.Number); isNumber {
			r.warnOfTime(i, key, digits.String())
		} else {
			r.warnOfTime(i, key, text)
		}
		if isText && isMisspeltNumber(text) || numberOrText.MatchString(text) {
			r.addWarning(i, key+" has numbers that are stored as texts, which comparisons in searches skip: write them like -12500.5, and in a workbook as numbers", text)
		}
	}
}

// isMisspeltNumber reports whether a text is a number with a comma, a typographic minus or separators of thousands.
func isMisspeltNumber(text string) bool {
	plain := strings.ReplaceAll(text, "−", "-")
	if printedNumber.MatchString(plain) {
		return true
	}

	return strings.ContainsAny(text, ",−") && listing.HasText(text) && number.MatchString(plain)
}

// apiTime parses a time and formats it for the API.
func apiTime(text string) (string, error) {
	at, err := units.ParseTime(text)
	return at.Format(apiTimeLayout), err
}

const apiTimeLayout = "2006-01-02 15:04:05.999999"

// fileMetadata holds the merged metadata of a file, and the first item that set any.
type fileMetadata struct {
	item *item
	meta map[string]any
}

// mergeMetadata merges the metadata of all accepted input items, such as table rows, that describe the same file.
// It refuses an item that gives a key a different value than an earlier item does.
func (r *importRun) mergeMetadata(items []*item, accepted map[*item]bool) (all []fileMetadata) {
	index := map[client.DIDName]int{}
	for _, i := range items {
		if len(i.meta) == 0 || !accepted[i] {
			continue
		}
		n, found := index[i.didName()]
		if !found {
			index[i.didName()], all = len(all), append(all, fileMetadata{i, i.meta})
			continue
		}
		if key := findConflictingKey(all[n].meta, i.meta); key != "" {
			r.refuseItem(i, metadataLabel, fmt.Errorf("%s has another value in %s", key, all[n].item.formatIn(r.sources[all[n].item.source].Name)))
			continue
		}
		maps.Copy(all[n].meta, i.meta)
	}
	return all
}

const metadataLabel = "(metadata)"

// findConflictingKey returns a key that has different values in the two maps, or "".
func findConflictingKey(one, other map[string]any) string {
	for _, key := range slices.Sorted(maps.Keys(other)) {
		if value, found := one[key]; found && fmt.Sprint(value) != fmt.Sprint(other[key]) {
			return key
		}
	}
	return ""
}

// setFileMetadata sets the metadata of files in one request. If the server refuses it,
// setFileMetadata retries each half, down to single files.
func (r *importRun) setFileMetadata(ctx context.Context, some []fileMetadata) error {
	dids := make([]client.DIDMetadata, len(some))
	for n, d := range some {
		dids[n] = client.DIDMetadata{Scope: d.item.file.Scope, Name: d.item.file.Name, Meta: d.meta}
	}
	switch err := r.nextClient().SetMetadataOfMany(ctx, dids); {
	case err == nil:
		r.tally.described.Add(int64(len(some)))
	case !isItemRefused(err):
		return fmt.Errorf("set metadata: %w", err)
	case len(some) == 1:
		r.refuseItem(some[0].item, metadataLabel, err)
	default:
		return errors.Join(r.setFileMetadata(ctx, some[:len(some)/2]), r.setFileMetadata(ctx, some[len(some)/2:]))
	}
	return nil
}

// addDatasetMeta queues the metadata that an input item specifies for one of its datasets. It refuses built-in
// keys that change how the catalogue treats the dataset, such as lifetime.
func (i *item) addDatasetMeta(d *lineDataset) error {
	meta := map[string]any{}
	for key, value := range d.Meta {
		if key == "events" {
			continue // a dump has the sum of a closed dataset's files, which the catalogue computes again
		}
		if meta[key] = value; isControlKey(key) {
			return fmt.Errorf("%s is a built-in key of the catalogue, which an import does not set for a dataset", key)
		}
	}
	if len(meta) > 0 {
		i.datasetMeta = append(i.datasetMeta, client.DIDMetadata{Scope: d.Scope, Name: d.Name, Meta: meta})
	}
	return nil
}

// setDatasetMetadata sets the metadata that an item gives its datasets.
func (r *importRun) setDatasetMetadata(ctx context.Context, i *item) error {
	err := r.nextClient().SetMetadataOfMany(ctx, i.datasetMeta)
	if err != nil && isItemRefused(err) {
		r.refuseItem(i, metadataLabel, err)
		return nil
	}
	return err
}
