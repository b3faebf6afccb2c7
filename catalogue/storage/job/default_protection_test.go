package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

func TestEntryOfLevel19IsProtectedOnceTheLevelRises(t *testing.T) {
	for level, terms := range map[uint64]*job.Remaining{kv.Level19: nil, kv.Level20: {KeepsLastCopies: true}} {
		s := newTrashStore(t, "a")
		kv.PutFeatureLevel(s.tx, kv.Level19)
		s.trashFile("a")

		kv.PutFeatureLevel(s.tx, level)
		s.now += 8 * day
		require.Equal(t, terms, s.termsOf(s.leaseAsKeeper(10)), level)
	}
}

func TestSpaceIsFreedOnlyWhereTheOtherCopyLasts(t *testing.T) {
	for name, c := range map[string]struct {
		level       uint64
		here, there string // the values of keep_last_copies
		isVolatile  bool
		isEvicted   bool
	}{
		"default before default":          {level: kv.Level20, isEvicted: true},
		"default before true":             {level: kv.Level20, there: "true", isEvicted: true},
		"default before scratch":          {level: kv.Level20, there: "false"},
		"default before a cache":          {level: kv.Level20, isVolatile: true},
		"true before default":             {level: kv.Level20, here: "true"},
		"true before a cache with true":   {level: kv.Level20, here: "true", there: "true", isVolatile: true},
		"the same at level 19":            {level: kv.Level19, here: "true", there: "true", isVolatile: true, isEvicted: true},
		"scratch before scratch":          {level: kv.Level20, here: "false", there: "false", isEvicted: true},
		"no attribute before scratch, 19": {level: kv.Level19, there: "false", isEvicted: true},
	} {
		s := newTrashStore(t)
		kv.PutFeatureLevel(s.tx, c.level)
		for element, value := range map[string]string{"HERE": c.here, "THERE": c.there} {
			if value != "" {
				s.mark(element, rse.AttributeKeepLastCopies, value)
			}
		}

		s.cache("HERE", "a")
		s.cache("THERE", "a")
		done(s, rse.Update, &command.UpdateRSE{Name: "THERE", Settings: &command.RSESettings{Volatile: &c.isVolatile}})

		s.limit(rse.LimitTotal, 15)
		s.limit(rse.LimitMinFree, 10)
		require.Equal(t, c.isEvicted, len(s.room()) == 1, name)
	}
}
