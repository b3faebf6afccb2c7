package job_test

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func TestKeepCopiesCountsStoredFiles(t *testing.T) {
	for prefixes, remaining := range map[string]uint32{ // the first RSE's replica is deleted
		"davs://a/x davs://a/x":                 0,
		"davs://a/x https://A//x/":              0,
		"davs://a/x davs://a/y davs://b/x":      2,
		"davs://a/x davs://b/x https://b/x":     1,
		"file://localhost/x file://localhost/x": 0,
		"file://localhost/x file://a/x":         0,
		"file://a/x file://b/x":                 1,
	} {
		s := newStore(t)
		for i, prefix := range strings.Fields(prefixes) {
			at, err := url.Parse(prefix)
			require.NoError(t, err)
			name := fmt.Sprint("R", i)
			done(s, rse.Add, &command.AddRSE{Name: name, Uuid: txtest.UUID(byte(10 + i))})
			s.protocol(name, at.Scheme, at.Host, at.Path)
			s.cache(name, "f")
		}
		deleteKeeping := func(level uint64, copies uint32) error {
			trial := *s
			trial.tx = s.tx.Clone()
			kv.PutFeatureLevel(trial.tx, level)
			_, err := try(&trial, catalogue.DeleteReplicas, &command.DeleteReplicas{
				Rse: "R0", KeepCopies: copies, Files: []*command.ReplicaName{{Scope: "s", Name: "f"}},
			})
			return err
		}
		require.Equal(t, command.CodeTooFewCopies, command.CodeOf(deleteKeeping(kv.Level15, remaining+1)), prefixes)
		require.NoError(t, deleteKeeping(kv.Level15, remaining), prefixes)
		require.NoError(t, deleteKeeping(kv.Level14, uint32(strings.Count(prefixes, " "))), prefixes)
	}
}
