package client

import (
	"context"
	"net/http"
	"time"
)

// LevelDeliberateDeletion is the feature level from which a request can state a deliberate deletion.
const LevelDeliberateDeletion = 20

// DeleteCollections deletes datasets and containers deliberately, all or none, when the time after has passed. It also
// takes lost files. SetLifetime cancels a deletion that is not due yet.
//
// Unlike a plain lifetime, it gives up the files that your account owns or administers, and that no other dataset, rule
// or permanent replica holds. Even their last copies expire from the trash, unless an RSE has AttributeKeepLastCopies
// with the value true.
func (c *Client) DeleteCollections(ctx context.Context, dids []DIDName, after time.Duration) error {
	items := make([]DIDMetadata, len(dids))
	for i, did := range dids {
		items[i] = DIDMetadata{Scope: did.Scope, Name: did.Name, Meta: map[string]any{"lifetime": after.Seconds()}}
	}
	return c.sendWrite(ctx, http.MethodPost, "/dids/bulkdidsmeta", map[string]any{"dids": items, "deliberate": true})
}

// PreviewedFiles counts files. Names has the first 100 as SCOPE:NAME, and RSEs says where their copies are.
type PreviewedFiles struct {
	Files uint64   `json:"files"`
	Bytes uint64   `json:"bytes"`
	Names []string `json:"names"`
	RSEs  []string `json:"rses"`
}

// DeletionPreview says what DeleteCollections would do now. Each file is in the first group that applies.
type DeletionPreview struct {
	// Foreign files stay, because your account neither owns nor administers them.
	Foreign PreviewedFiles `json:"foreign"`
	// Shared files stay in another dataset.
	Shared PreviewedFiles `json:"shared"`
	// OwnRules has the files that stay because of a rule on the file itself.
	OwnRules PreviewedFiles `json:"own_rules"`
	// Permanent files stay, because they have an original or a permanent replica, or outlive their rules.
	Permanent PreviewedFiles `json:"permanent"`
	// Special files stay, because they are archives or are withdrawn.
	Special PreviewedFiles `json:"special"`
	// Cached files stay, because their dataset has the metadata purge_replicas=false.
	Cached PreviewedFiles `json:"cached"`
	// Deleted files go to the trash, and expire there.
	Deleted PreviewedFiles `json:"deleted"`
	// Trashed files have left the datasets for a trash that keeps them. Only those that you may restore count. The node
	// examines up to 10,000 trash entries in the scopes of the datasets.
	Trashed PreviewedFiles `json:"trashed"`
	// Collections counts the datasets and containers that only leave a deleted container, and keep their files.
	Collections uint64 `json:"collections"`
}

// PreviewDeletion says what DeleteCollections would do to the files of the collections.
func (c *Client) PreviewDeletion(ctx context.Context, dids []DIDName) (DeletionPreview, error) {
	var preview DeletionPreview
	read := request{method: http.MethodPost, path: "/dids/deletion_preview", body: map[string]any{"dids": dids}, reads: true}
	err := c.callJSON(ctx, read, &preview)
	return preview, err
}
