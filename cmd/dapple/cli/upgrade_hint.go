package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/version"
)

var unknownFeature = regexp.MustCompile(`^nothing is served|not served here|^(unknown setting)|^rules cannot be filtered by rse=|^Could not parse '/quarantine'`)

// lacksFeature recognises the errors of earlier releases for a route, a setting or a filter that they do not have.
func lacksFeature(message string) (lacks, isSetting bool) {
	found := unknownFeature.FindStringSubmatch(message)
	return found != nil, found != nil && found[1] != ""
}

// settingsLevel is the latest feature level that has added a cluster setting.
const settingsLevel = 11

// withUpgradeHint adds the node's version to an error if the node lacks the requested feature and
// is older than this program. For a setting that the cluster may get later, it adds the feature level.
func withUpgradeHint(api *client.Client, err error) error {
	var answered *client.Error
	if !errors.As(err, &answered) {
		return err
	}
	noRoute := answered.Class == "" && (answered.Status == http.StatusNotFound || answered.Status == http.StatusMethodNotAllowed)
	lacks, isSetting := lacksFeature(answered.Message)
	if !noRoute && !lacks {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), hintTimeout)
	defer cancel()
	if theirs, _ := api.Ping(ctx); isOlder(theirs, version.Number) {
		return fmt.Errorf("%w\nthe node runs version %s, which may lack this: %w", err, escapeControls(theirs), client.ErrNeedsUpgrade)
	}
	if level, known, _ := api.FeatureLevel(ctx); known && level < settingsLevel && isSetting {
		return fmt.Errorf("%w\nthe cluster has feature level %d, which may lack this setting: upgrade all nodes, and run none with --hold-feature-level", err, level)
	}
	return err
}

// isOlder reports whether version one is older than other, by major and minor number. It returns
// false if either version lacks these numbers.
func isOlder(one, other string) bool {
	var a, b [2]int
	_, errA := fmt.Sscanf(one, "%d.%d", &a[0], &a[1])
	_, errB := fmt.Sscanf(other, "%d.%d", &b[0], &b[1])
	return errA == nil && errB == nil && slices.Compare(a[:], b[:]) < 0
}
