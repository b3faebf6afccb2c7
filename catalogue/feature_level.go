package catalogue

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/command"
)

// RaiseFeatures executes command.RaiseFeatures: it raises the cluster's feature level, which applies to all
// later log entries. If this program does not know the level, it returns an error without a command.Code, and
// the node must stop.
func RaiseFeatures(tx changes.Tx, at kv.Stamp, c *command.RaiseFeatures) ([]byte, error) {
	if at.Issuer != "" {
		return nil, command.Errorf(command.CodeAccessDenied, "the feature level is raised by the cluster itself, not by %s", at.Issuer)
	}
	if c.Level > kv.NewestFeatureLevel {
		return nil, fmt.Errorf("feature level %d: this program knows %d", c.Level, kv.NewestFeatureLevel)
	}
	level, err := kv.FeatureLevel(tx)
	if err != nil || uint64(c.Level) <= level {
		return nil, err
	}
	if level < kv.Level9 && c.Level >= kv.Level10 {
		kv.PutFirstReport(tx, at.Revision)
	}
	if level < kv.Level11 && c.Level >= kv.Level11 {
		kv.PutLevel11Time(tx, at.Time)
	}
	if level < kv.Level20 && c.Level >= kv.Level20 {
		if err := metaindex.ScheduleFacts(tx); err != nil {
			return nil, err
		}
	}
	kv.PutFeatureLevel(tx, uint64(c.Level))
	return nil, nil
}
