package trashcmd

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
)

// withoutRepeatedContent drops the entries of a content that the file has had again later, unless the user has chosen
// them. The catalogue takes the two for different versions, each with its own metadata, and restores only one of them.
// An RSE shows such a repetition: it has trashed other content first, and then that content.
func withoutRepeatedContent(found []client.TrashEntry, isChosen func(*client.TrashEntry) bool) []client.TrashEntry {
	type replica struct{ file, rse string }
	type version struct{ file, content string }
	next, isRepeated, dropped := map[replica]string{}, map[version]bool{}, map[uint64]bool{}

	latestFirst := func(a, b client.TrashEntry) int { return cmp.Compare(b.ID, a.ID) }
	for _, e := range slices.SortedFunc(slices.Values(found), latestFirst) {
		file, content := localcopies.FileOf(&e), cmp.Or(e.MD5, e.SHA256)
		if !e.Replica || content == "" {
			continue
		}
		dropped[e.ID] = isRepeated[version{file, content}] && !isChosen(&e)

		at := replica{file, e.RSE}
		if later := next[at]; later != "" && later != content {
			isRepeated[version{file, later}] = true
		}
		next[at] = content
	}
	return slices.DeleteFunc(found, func(e client.TrashEntry) bool { return dropped[e.ID] })
}
