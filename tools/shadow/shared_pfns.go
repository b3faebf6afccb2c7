package shadow

import (
	"fmt"
	"slices"
)

// sharedPFN labels a known difference between Rucio's and Dapple's responses: if a file has the same PFN at several
// RSEs, Rucio lists it at only one of them.
const sharedPFN = "a PFN at several RSEs"

// alignShared edits Dapple's list of replicas so that a PFN at several RSEs appears only at the RSE that Rucio
// names. It reports whether it found such a PFN. The rest of the lists must still be equal.
func alignShared(rucio, dapple any) (found bool) {
	theirs := map[string]map[string]any{}
	for _, file := range asList(rucio) {
		theirs[nameOf(file)] = asObject(file)
	}
	for _, file := range asList(dapple) {
		rses, pfns := asObject(asObject(file)["rses"]), asObject(asObject(file)["pfns"])
		for pfn, details := range asObject(theirs[nameOf(file)]["pfns"]) {
			named, _ := asObject(details)["rse"].(string)
			ours := asObject(pfns[pfn])
			if ours == nil || !keepAt(rses, pfn, named) {
				continue
			}
			// Rucio lists this PFN at only one of the RSEs that have it. Copy that RSE's fields from Rucio's response to
			// Dapple's, so that the choice of RSE is not reported as a difference.
			for _, key := range []string{"rse", "rse_id", "type", "volatile"} {
				if value, told := asObject(details)[key]; told {
					ours[key] = value
				}
			}
			found = true
		}
	}
	return found
}

// keepAt edits rses, a map from RSE names to lists of PFNs. If the RSE named by the parameter only lists pfn, keepAt
// removes pfn from all other RSEs. It reports whether it removed any.
func keepAt(rses map[string]any, pfn, only string) (changed bool) {
	if !slices.Contains(asList(rses[only]), any(pfn)) {
		return false
	}
	for rse, pfns := range rses {
		if rse == only || !slices.Contains(asList(pfns), any(pfn)) {
			continue
		}
		changed = true
		if rest := slices.DeleteFunc(asList(pfns), func(one any) bool { return one == pfn }); len(rest) > 0 {
			rses[rse] = rest
		} else {
			delete(rses, rse)
		}
	}
	return changed
}

func nameOf(file any) string { return fmt.Sprint(asObject(file)["scope"], ":", asObject(file)["name"]) }

// asObject returns a decoded JSON value as an object, or nil if it is not one.
func asObject(value any) map[string]any {
	fields, _ := value.(map[string]any)
	return fields
}

func asList(value any) []any {
	items, _ := value.([]any)
	return items
}
