package conformance

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
)

// reap does what Rucio's reaper did before a step: it reports all replicas as deleted that must go. A story has no
// stored files, so it can destroy no last copy.
func (p *Player) reap(ctx context.Context) error {
	got, err := p.asRoot(ctx, http.MethodPost, "/deletions/lease", map[string]any{"limit": 1000, "keeps_last_copies": true})
	if err != nil {
		return err
	}
	var leased struct{ Jobs []map[string]any }
	if err := json.Unmarshal(got.body, &leased); err != nil || len(leased.Jobs) == 0 {
		return fmt.Errorf("nothing to delete: %d %.200s", got.status, got.body)
	}
	reports := make([]map[string]any, len(leased.Jobs))
	for i, job := range leased.Jobs {
		reports[i] = map[string]any{"scope": job["scope"], "name": job["name"], "rse": job["rse"], "lease": job["lease"], "outcome": "done"}
	}
	return p.must(ctx, http.MethodPost, "/deletions/report", map[string]any{"reports": reports})
}
