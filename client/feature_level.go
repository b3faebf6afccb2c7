package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// SHA256Level is the feature level from which a file can have a SHA-256.
const SHA256Level = 13

// SHA256Key is the key for DeleteMetadata with which an administrator drops the SHA-256 of a file. That needs the
// feature level DropSHA256Level.
const (
	SHA256Key       = "checksum.sha256"
	DropSHA256Level = 14
)

// SetMetaLevel is the feature level from which a registration can have NewFile.SetMeta.
const SetMetaLevel = 16

// conditionsLevel is the feature level from which a deletion can keep copies, and a write can return versions.
const conditionsLevel = 14

// FeatureLevel returns the cluster's feature level. The level decides what the cluster can do: during an upgrade, a
// node's version is ahead of it. known is false if the server tells no level, as Rucio does.
func (c *Client) FeatureLevel(ctx context.Context) (level uint64, known bool, err error) {
	var answer struct {
		Level uint64 `json:"feature_level"`
	}
	err = c.callJSON(ctx, request{method: http.MethodGet, path: "/cluster/feature-level"}, &answer)
	if errors.Is(err, ErrNotFound) {
		return 0, false, nil
	}
	return answer.Level, err == nil, err
}

// RequireFeatureLevel returns ErrNeedsUpgrade if the cluster is below the level that a feature needs. The error
// begins with the feature's name. A server that does not tell its level causes the same error.
func (c *Client) RequireFeatureLevel(ctx context.Context, needed uint64, feature string) error {
	level, known, err := c.FeatureLevel(ctx)
	switch {
	case err != nil:
		return err
	case known && level < needed:
		return fmt.Errorf("%s needs feature level %d, and the cluster has %d: %w, and restart those that run with --hold-feature-level without it",
			feature, needed, level, ErrNeedsUpgrade)
	case !known:
		return fmt.Errorf("%s needs feature level %d, and the server tells no level: %w", feature, needed, ErrNeedsUpgrade)
	}
	return nil
}
