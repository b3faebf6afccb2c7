package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

// A cache has evicted a copy many times before the file was replaced and unregistered.
func TestReplacementShowsBehindManyEntries(t *testing.T) {
	s := newApplicationStore(t)
	registerCopy := func() {
		s.as("root", func() { s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5}) })
	}
	for range 25 {
		registerCopy()
		s.as("root", func() {
			s.obsolete("THERE", "f")
			s.discard(s.doomed(&command.LeaseDeletions{})[0])
		})
	}
	registerCopy()
	s.as("root", func() {
		s.mustRegister("HERE", s.newContent(25, newMD5))
		done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "HERE", Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}})
	})

	entries := s.allEntries()
	require.Len(t, entries, 26)
	by, err := job.SupersededBy(s.tx, entries[0])
	require.NoError(t, err)
	require.Equal(t, "content", by)
}

func TestEarlierFileShowsWhileAThirdHasTheName(t *testing.T) {
	s := newApplicationStore(t)
	file := &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5}
	s.as("root", func() {
		done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "HERE", Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}})
		for range 2 {
			s.mustRegister("THERE", file)
			s.obsolete("THERE", "f")
			s.discard(s.doomed(&command.LeaseDeletions{})[0])
		}
		s.mustRegister("THERE", file)
	})

	var followers []string
	for _, e := range s.allEntries() {
		by, err := job.SupersededBy(s.tx, e)
		require.NoError(t, err)
		followers = append(followers, by)
	}
	require.Equal(t, []string{"file", ""}, followers)
}
