package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// registration registers the file a, of 10 bytes, at an RSE.
func registration(element string, change ...func(*command.NewFile)) *command.AddReplicas {
	f := &command.NewFile{Scope: "s", Name: "a", Bytes: 10}
	for _, c := range change {
		c(f)
	}
	return &command.AddReplicas{Rse: element, Files: []*command.NewFile{f}}
}

func uploading(f *command.NewFile) { f.State = uint32(command.StateCopying) }

// Who brings the data again to where the last copy was declared bad learns that this does not bring the file back.
func TestRegisteringABadCopyAgainIsRefused(t *testing.T) {
	for name, prepare := range map[string]func(s *store){
		"locked": func(s *store) { s.must("a", at("ONE")) },
		"free":   func(*store) {},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore(t)
			s.files("ONE", "a")
			prepare(s)
			s.bad("a", "ONE")
			for range 2 { // while the file waits, and when it is lost
				for _, again := range []*command.AddReplicas{registration("ONE"), registration("ONE", uploading)} {
					err := try(s, catalogue.AddReplicas, again)
					require.Equal(t, command.CodeReplicaExists, command.CodeOf(err))
					require.ErrorContains(t, err, "s:a has a bad replica at ONE: register it at another RSE")
				}
				s.carryOut(day)
			}
			done(s, catalogue.AddReplicas, registration("TWO", uploading))
			done(s, catalogue.AddReplicas, registration("TWO", uploading)) // the client had no answer
			s.setState("TWO", "a", command.StateAvailable)
			require.Equal(t, "AVAILABLE", s.file("a").Availability())
			err := try(s, catalogue.AddReplicas, registration("ONE"))
			if name == "locked" { // a new copy is on its way
				require.ErrorContains(t, err, "stays in the state COPYING")
			} else {
				require.ErrorContains(t, err, "about to be deleted")
			}
		})
	}
}

func TestBelowLevel9ABadCopyIsRegisteredAgain(t *testing.T) {
	s := newStoreAt(t, kv.Level8)
	s.files("ONE", "a")
	s.bad("a", "ONE")
	done(s, catalogue.AddReplicas, registration("ONE"))
}

func summed(adler32, md5 string) func(*command.NewFile) {
	return func(f *command.NewFile) { f.Adler32, f.Md5 = adler32, md5 }
}

// Data that may be other data does not bring a file back: movers would delete the copies that were declared bad by
// mistake.
func TestALostFileComesBackOnlyWithItsChecksum(t *testing.T) {
	const adler32, md5 = "0cc737eb", "d41d8cd98f00b204e9800998ecf8427e"
	for name, c := range map[string]struct {
		known, given func(*command.NewFile)
		refusal      string
	}{
		"none given":     {summed(adler32, md5), summed("", ""), "adler32 or md5"},
		"another kind":   {summed("", md5), summed(adler32, ""), "md5"},
		"another value":  {summed(adler32, ""), summed("00000001", ""), "known with adler32"},
		"one of two":     {summed(adler32, md5), summed("", md5), ""},
		"in capitals":    {summed(adler32, ""), summed("0CC737EB", ""), ""},
		"none was known": {summed("", ""), summed(adler32, ""), ""},
	} {
		t.Run(name, func(t *testing.T) {
			for _, wait := range []time.Duration{0, day} {
				s := newStore(t)
				done(s, catalogue.AddReplicas, registration("ONE", c.known))
				s.bad("a", "ONE")
				s.carryOut(wait)
				for _, again := range []*command.AddReplicas{registration("TWO", c.given, uploading), registration("THREE", c.given)} {
					err := try(s, catalogue.AddReplicas, again)
					if c.refusal == "" {
						require.NoError(t, err)
						continue
					}
					require.Equal(t, command.CodeFileMismatch, command.CodeOf(err))
					require.ErrorContains(t, err, c.refusal)
				}
				require.Equal(t, c.refusal == "", s.file("a").Availability() == "AVAILABLE")
			}
		})
	}
}

// Attaching a file registers it too.
func TestALostFileIsNotAttachedWithoutItsChecksum(t *testing.T) {
	s := newStore(t)
	done(s, catalogue.AddReplicas, registration("ONE", summed("0cc737eb", "")))
	s.dataset("d")
	s.bad("a", "ONE")
	attach := &command.AttachDIDs{Attachments: []*command.Attachment{{
		Scope: "s", Name: "d", Rse: "TWO", Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "a"}}},
	}}}
	require.Equal(t, command.CodeFileMismatch, command.CodeOf(try(s, catalogue.AttachDIDs, attach)))
	attach.Attachments[0].Children[0].File.Adler32 = "0cc737eb"
	done(s, catalogue.AttachDIDs, attach)
	require.Equal(t, "AVAILABLE", s.file("a").Availability())
}

func TestOtherFilesNeedNoChecksum(t *testing.T) {
	for _, level := range []uint64{kv.Level8, kv.Level9} {
		s := newStoreAt(t, level)
		done(s, catalogue.AddReplicas, registration("ONE", summed("0cc737eb", "")))
		if level < kv.Level9 {
			s.bad("a", "ONE")
		}
		done(s, catalogue.AddReplicas, registration("TWO"))
	}
}

// Registering a file where its replica is bad does nothing, so it is refused, also if there are other copies.
func TestRegisteringOverABadReplica(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.files("TWO", "a")
	s.must("a", at("THREE"))
	s.bad("a", "ONE")
	err := try(s, catalogue.AddReplicas, registration("ONE"))
	require.Equal(t, command.CodeReplicaExists, command.CodeOf(err))
	require.ErrorContains(t, err, "s:a has a bad replica at ONE: register it at another RSE")

	// An attachment that names the RSE calls the replica available too. Below feature level 20, it succeeds.
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "set", Type: uint32(command.TypeDataset)}}})
	attach := &command.AttachDIDs{Attachments: []*command.Attachment{{Scope: "s", Name: "set", Rse: "ONE", Children: []*command.Child{
		{File: &command.NewFile{Scope: "s", Name: "a"}},
	}}}}
	require.Equal(t, command.CodeReplicaDiffers, command.CodeOf(try(s, catalogue.AttachDIDs, attach)))
	kv.PutFeatureLevel(s.tx, kv.Level19)
	done(s, catalogue.AttachDIDs, attach)
	kv.PutFeatureLevel(s.tx, kv.NewestFeatureLevel)

	s.setState("ONE", "a", command.StateAvailable)
	require.Zero(t, s.replica("a", "ONE").Tombstone, "it was to be deleted because it was bad")
	done(s, catalogue.AddReplicas, registration("ONE"))
	s.setState("ONE", "a", command.StateBeingDeleted)
	require.ErrorContains(t, try(s, catalogue.AddReplicas, registration("ONE")), "about to be deleted")
}
