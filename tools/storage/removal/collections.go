package removal

import (
	"context"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// ExplainDeletion says what the deliberate deletion of collections will do to their files. It reports whether the deletion
// may give up last copies. A failure is only a warning: a confined account may delete a dataset that it cannot list.
func (h Host) ExplainDeletion(ctx context.Context, collections []client.DIDName) bool {
	if len(collections) == 0 {
		return false
	}
	hasWarned := h.WarnOfLeaving(ctx, collections, collections)

	marksFiles, err := h.explainMarks(ctx, collections, hasWarned)
	if err != nil && !hasWarned {
		return h.warnUnchecked(err)
	}
	return hasWarned || marksFiles
}

// explainMarks says which files the deletion marks, and which stay. It reports whether it marks any.
func (h Host) explainMarks(ctx context.Context, collections []client.DIDName, hasWarned bool) (bool, error) {
	preview, err := h.API.PreviewDeletion(ctx, collections)
	if err != nil {
		return false, err
	}
	if err := h.warnOfDeleted(ctx, &preview.Deleted, hasWarned); err != nil {
		return false, err
	}

	h.countStaying(ctx, &preview)
	return preview.Deleted.Files > 0, nil
}

// warnOfDeleted says what becomes of the last copies of the files that a deletion marks. hasWarned is set if a warning has
// covered the RSEs that keep no last copies.
func (h Host) warnOfDeleted(ctx context.Context, deleted *client.PreviewedFiles, hasWarned bool) error {
	if deleted.Files == 0 {
		return nil
	}

	p := h.newPlan()
	for _, rse := range deleted.RSEs {
		if err := p.surveyTrash(ctx, rse); err != nil {
			return err
		}
	}
	if hasWarned && len(p.keepsLastCopies) == 0 {
		return nil
	}

	fmt.Fprintf(h.Err, "no original of %s remains, %s\n", describeFiles(deleted.Names[0], deleted.Files), p.fateOfDeleted(ctx, "the", deleted.RSEs))
	return nil
}

// countStaying prints a line for each reason for which files outlast their deleted collections.
func (h Host) countStaying(ctx context.Context, preview *client.DeletionPreview) {
	for _, staying := range []struct {
		group  *client.PreviewedFiles
		reason string
	}{
		{&preview.Foreign, "owned by another account"},
		{&preview.Shared, "in another dataset"},
		{&preview.Special, "archive or withdrawn"},
		{&preview.Cached, "in a dataset with purge_replicas=false"},
	} {
		if staying.group.Files > 0 {
			fmt.Fprintf(h.Err, "not deleted: %s, %s\n", countFiles(staying.group), staying.reason)
		}
	}

	if permanent := &preview.Permanent; permanent.Files > 0 {
		fmt.Fprintf(h.Err, "not deleted: %s, with an original or a permanent replica: %s; %s\n",
			countFiles(permanent), describeFiles(permanent.Names[0], permanent.Files), h.adviseOnPermanent(ctx))
	}
	if ruled := &preview.OwnRules; ruled.Files > 0 {
		reason := "with rules of their own"
		if ruled.Files == 1 {
			reason = "with a rule of its own"
		}
		fmt.Fprintf(h.Err, "not deleted: %s, %s: %s\n", countFiles(ruled), reason, listFiles(ruled))
	}
	if trashed := &preview.Trashed; trashed.Files > 0 {
		fmt.Fprintf(h.Err, "not deleted: %s, already in the trash of %s, and kept there %s\n",
			countFiles(trashed), strings.Join(trashed.RSEs, ", "), h.untilEmptied(ctx, trashed.RSEs))
	}
	if preview.Collections > 0 {
		fmt.Fprintf(h.Err, "not deleted: the datasets and containers in a deleted container (%d), and their files\n", preview.Collections)
	}
}

func countFiles(group *client.PreviewedFiles) string {
	if group.Files == 1 {
		return "1 file (" + humanize.Bytes(group.Bytes) + ")"
	}
	return fmt.Sprintf("%d files (%s)", group.Files, humanize.Bytes(group.Bytes))
}

func listFiles(group *client.PreviewedFiles) string {
	var names []string
	for _, name := range group.Names {
		names = append(names, filetree.Printable(shell.Quote(name)))
	}

	list := strings.Join(names, " ")
	if unnamed := group.Files - uint64(len(names)); unnamed > 0 {
		return fmt.Sprintf("%s and %d more", list, unnamed)
	}
	return list
}

// describeFiles names the first of some files, given as SCOPE:NAME, and counts the others.
func describeFiles(first string, count uint64) string {
	return listFiles(&client.PreviewedFiles{Files: count, Names: []string{first}})
}
