package query

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/rseindex"
	"github.com/dapple-catalogue/dapple/command"
)

// maxLookups is the maximum number of values that a list looks up in the metadata index. The index's cost per file
// grows with that number.
const maxLookups = 256

// chooseSource returns a scan over DID records that include all files of the list. The matcher checks each of them
// again. The scan passes a nil record for a DID that it has ruled out, so that a page can end there. seeks reports
// whether starting the scan is cheap enough to repeat it after each folder.
func (w *folderWalk) chooseSource(v kv.View) (source kv.Source, seeks bool, err error) {
	if w.Dataset != "" {
		return w.scanMembers, false, nil
	}
	key, terms, err := lookupTerms(v, w.Filter.Where)
	switch {
	case err != nil:
		return nil, false, err
	case terms != nil:
		return metaindex.Lookup{Terms: terms, Preview: w.previewOf(key)}.Scan, false, nil
	case w.Filter.RSE != 0:
		return rseindex.Source([]uint32{w.Filter.RSE}), true, nil
	case slices.ContainsFunc(w.Filter.Where, func(c FileCondition) bool { return c.needsMetadata() }):
		return w.scanMetadata, true, nil
	}
	return kv.View.Scan, true, nil
}

// previewOf returns the function that gets the facts in the index of a metadata key. They spare the matcher the file's
// metadata for that key. A count, or a sort by size, often needs no record at all.
func (w *folderWalk) previewOf(indexed string) func(key []byte, facts metaindex.Facts) (needsRecord bool, err error) {
	collectsSizes := w.collect != nil && !w.Folders && (w.Sort.By == ByName || w.Sort.By == ByBytes)
	factsSuffice := collectsSizes && w.Filter.hasOnlyWhere()

	return func(key []byte, facts metaindex.Facts) (bool, error) {
		w.matcher.known = did.MetadataEntry{Key: indexed, Value: facts.Value}
		if !factsSuffice || facts.Value == "" {
			return true, nil
		}

		matches, err := w.matcher.matchesSize(key, facts.Bytes)
		if !matches {
			return false, err
		}
		return false, w.collect(&w.matcher)
	}
}

// lookupTerms returns the key and the index terms of the first condition that the metadata index can serve, or no terms.
func lookupTerms(v kv.View, conditions []FileCondition) (key string, terms []metaindex.Term, err error) {
	for _, c := range conditions {
		if c.lookups == nil || len(c.lookups) > maxLookups {
			continue
		}
		indexed, err := metaindex.Has(v, c.key)
		if err != nil {
			return "", nil, err
		}
		if indexed {
			terms := make([]metaindex.Term, len(c.lookups))
			for i, text := range c.lookups {
				terms[i] = did.SearchTerm(c.key, text, command.TypeFile)
			}
			return c.key, terms, nil
		}
	}
	return "", nil, nil
}
