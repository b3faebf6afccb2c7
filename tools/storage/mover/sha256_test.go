package mover

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func sha256Of(content string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(content))) }

// putWithSHA256 writes a file, and registers it with its SHA-256 and the given Adler-32, which may be empty.
func (s *site) putWithSHA256(rse, folder, name, content, adler32 string) client.DIDName {
	s.t.Helper()
	store(s.t, folder, name, content, time.Now().Add(-time.Hour))
	file := client.NewFile{Scope: "data", Name: name, Bytes: uint64(len(content)), Adler32: adler32, SHA256: sha256Of(content)}
	require.NoError(s.t, s.AddReplicas(s.t.Context(), rse, []client.NewFile{file}))
	return clientName(name)
}

func TestFileWithOnlyASHA256IsCopiedScrubbedAndRepaired(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	for _, name := range []string{"good", "rotten"} {
		s.want(s.putWithSHA256("ONE", one, name, "content", ""), "TWO")
	}
	require.EqualValues(t, 2, s.run().Copied)
	require.EqualValues(t, 1, s.verification(clientName("good"), "TWO").Verified)

	rot(t, two, "rotten", "CONTENT")
	done, found := s.survey()
	require.EqualValues(t, 1, done.Damaged)
	require.Zero(t, found.WithoutChecksum)
	require.Equal(t, "content", contentOf(t, two, "rotten"))
	require.EqualValues(t, 1, s.verification(clientName("good"), "ONE").Verified)
}

func TestSourceWithAnotherSHA256IsNotCopied(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.cfg.CheckMD5 = true
	one, two := s.folder("ONE"), s.folder("TWO")
	for name, adler32 := range map[string]string{"only": "", "with-adler32": checksumsOf(genuine).Adler32} {
		s.want(s.putWithSHA256("ONE", one, name, genuine, adler32), "TWO")
		rot(t, one, name, forged)
	}
	require.Zero(t, s.run().Copied)
	require.NoFileExists(t, two+"/data/only")
	require.NoFileExists(t, two+"/data/with-adler32")
}

func TestFileAtTheDestinationIsProvenByItsSHA256(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	for name, there := range map[string]string{"right": genuine, "forged": forged} {
		store(t, two, name, there, time.Now().Add(-time.Hour))
		s.want(s.putWithSHA256("ONE", one, name, genuine, checksumsOf(genuine).Adler32), "TWO")
	}
	require.Equal(t, Progress{Copied: 1, Failed: 1, Bytes: int64(len(genuine))}, s.run(), "the right file is not copied again")
	require.Equal(t, "AVAILABLE", s.states(clientName("right"))["TWO"])
	require.NotEqual(t, "AVAILABLE", s.states(clientName("forged"))["TWO"])
}

func TestStrangersReplicaIsProvenByItsSHA256(t *testing.T) {
	t.Parallel()
	const rse = "X_SCRATCHDISK"
	s := newSite(t)
	one, scratch := s.folder("ONE"), s.folder(rse)
	claim := s.claimer(rse)
	for name, there := range map[string]string{"right": genuine, "forged": forged} {
		s.putWithSHA256("ONE", one, name, genuine, checksumsOf(genuine).Adler32)
		store(t, scratch, name, there, time.Now().Add(-time.Hour))
		claim(name)
	}
	s.cfg.Folders = []string{scratch} // the mover cannot compare with the trusted copies
	s.run()
	require.Zero(t, s.verification(clientName("right"), rse).Unvouched)
	require.EqualValues(t, 1, s.verification(clientName("forged"), rse).Unvouched)
}

func TestMoverAddsNoSHA256(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, _ := s.folder("ONE"), s.folder("TWO")
	file := s.putBare("ONE", one, "f", "content")
	s.want(file, "TWO")
	s.survey()
	files, err := client.Collect(s.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{file}}))
	require.NoError(t, err)
	require.Equal(t, checksumsOf("content").MD5, files[0].MD5)
	require.Empty(t, files[0].SHA256)
}
