package shadow

import (
	"regexp"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/dapple-catalogue/dapple/tools/shadow/jsondiff"
)

// maxIDs is the maximum number of cached pairs of Rucio's id and Dapple's id for the same rule or subscription.
const maxIDs = 1_000_000

var (
	idPattern = regexp.MustCompile(`^[0-9a-f]{32}$`)
	// word matches a whole word, including dots and hyphens. Only a whole word is translated from Rucio's id to
	// Dapple's: the same digits inside a host name or file name are data, which is equal on both servers.
	word = regexp.MustCompile(`[\w.-]+`)
)

// ids maps Rucio's id of a rule or subscription to Dapple's, because each server chooses its own.
type ids struct{ known *lru.Cache[string, string] }

func newIDs() *ids {
	known, err := lru.New[string, string](maxIDs)
	if err != nil {
		// lru.New fails only for a size below 1.
		panic(err)
	}
	return &ids{known}
}

// translateIDs replaces Rucio's ids in a text by Dapple's. If i is nil, it returns the text unchanged.
func (i *ids) translateIDs(text string) string {
	if i == nil || i.known.Len() == 0 {
		return text
	}
	return word.ReplaceAllStringFunc(text, func(id string) string {
		if idPattern.MatchString(id) {
			if ours, ok := i.known.Get(id); ok {
				return ours
			}
		}
		return id
	})
}

// learnPairs records which of Dapple's ids corresponds to each of Rucio's ids in two responses to one request. It
// matches plain id strings by position, and objects by their content without times and ids.
func (i *ids) learnPairs(rucio, dapple any) {
	theirs, ours := listOf(rucio), listOf(dapple)
	if len(theirs) == 0 || len(theirs) != len(ours) || !hasID(theirs[0]) {
		return
	}
	byContent := map[string]string{}
	for at, item := range ours {
		if id, ok := item.(string); ok {
			i.addPair(theirs[at], id)
		} else if object, ok := item.(map[string]any); ok {
			id, _ := object["id"].(string)
			byContent[jsondiff.Canonical(maskTimesAndIDs("", item))] = id
		}
	}
	for _, item := range theirs {
		if object, ok := item.(map[string]any); ok {
			i.addPair(object["id"], byContent[jsondiff.Canonical(maskTimesAndIDs("", item))])
		}
	}
}

func listOf(value any) []any {
	if list, ok := value.([]any); ok {
		return list
	}
	return []any{value}
}

func hasID(value any) bool {
	if object, ok := value.(map[string]any); ok {
		value = object["id"]
	}
	id, ok := value.(string)
	return ok && idPattern.MatchString(id)
}

func (i *ids) addPair(theirs any, ours string) {
	if id, ok := theirs.(string); ok && hasID(id) && hasID(ours) && id != ours {
		i.known.Add(id, ours)
	}
}
