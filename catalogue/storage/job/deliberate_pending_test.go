package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rewind"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/command"
)

// newPendingStore returns a store whose dataset set is deleted in a minute. The file late has joined it after the statement.
func newPendingStore(t *testing.T) *store {
	s := newTrashStore(t, "early", "late")
	s.addCollection("s", "set", command.TypeDataset, "early")
	s.keepHere("set")

	done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 60, true))
	done(s, catalogue.AttachDIDs, attachmentOf("s", "set", "late"))
	return s
}

func TestPendingDeletionSparesLaterAttachments(t *testing.T) {
	trashAll := func(s *store) {
		s.endRule(1)
		require.Len(s.t, s.discardAll(true), 2)
	}
	repeat := func(s *store) { done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 60, true)) }

	for name, c := range map[string]struct {
		meanwhile []func(*store)
		destroyed []string
	}{
		"in the dataset":         {nil, []string{"early"}},
		"in the trash":           {[]func(*store){trashAll}, []string{"early"}},
		"repeated":               {[]func(*store){repeat}, []string{"early", "late"}},
		"in the trash, repeated": {[]func(*store){trashAll, repeat}, []string{"early", "late"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newPendingStore(t)
			for _, act := range c.meanwhile {
				act(s)
			}

			s.now += day
			s.expireDue(1000)
			s.discardAll(true)

			require.ElementsMatch(t, c.destroyed, s.purgeAfter(30*day))
		})
	}
}

func TestPreviewKnowsWhichFilesAPendingDeletionCovers(t *testing.T) {
	s := newPendingStore(t)
	s.addCollection("s", "other", command.TypeDataset, "early", "late")

	preview, err := query.PreviewDeletion(s.tx, "root", []did.FullName{{Scope: "s", Name: "other"}})

	require.NoError(t, err)
	require.Equal(t, []did.FullName{{Scope: "s", Name: "early"}}, preview.ByHold[custody.NotHeld].Names)
	require.Equal(t, []did.FullName{{Scope: "s", Name: "late"}}, preview.ByHold[custody.HeldByDataset].Names)
}

func TestPendingDeletionSparesAnAttachmentAfterARewind(t *testing.T) {
	s := newTrashStore(t, "early", "late")
	s.addCollection("s", "set", command.TypeDataset, "early")
	s.keepHere("set")
	right := s.now + second
	s.now += 400 * day
	done(s, catalogue.SetMetadata, lifetimeOf("s", "set", 60, true))

	require.NoError(t, rewind.Records(s.tx.Clone(), s.tx, right, func() error { return nil }))
	s.now = right
	done(s, catalogue.AttachDIDs, attachmentOf("s", "set", "late"))
	s.now += 500 * day
	s.expireDue(1000)

	require.True(t, s.isMarked("early"))
	require.False(t, s.isMarked("late"))
}
