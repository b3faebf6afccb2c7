//go:build !windows

package kills

import (
	"net/http"
	"os"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// Each scene has the file lab:f, on which the command acts, and the file lab:bystander, which it must leave alone.
const (
	scope  = "lab"
	colour = "green"

	// user is an ordinary account.
	user   = "ann"
	asUser = " --user " + user

	oldContent       = "the old content"
	newContent       = "the content that is new"
	sameSizeContent  = "the new content" // as long as oldContent
	bystanderContent = "a bystander"

	// mainRSE takes uploads, dataRSE is a catalogued folder, and backupRSE gets the copies of rules.
	mainRSE, dataRSE, backupRSE = "MAIN", "DATA", "BACKUP"
	// cacheRSE is volatile.
	cacheRSE = "CACHE"
)

// bothDatasets has the dataset that a command names, and one that it does not know of.
var bothDatasets = []string{"all", "other"}

func (s *site) writeFiles(folder string) {
	s.write(folder+"/f", oldContent, -day)
	s.write(folder+"/bystander", bystanderContent, -day)
}

// annotate gives the file metadata and a second dataset, which it must not lose.
func (s *site) annotate() {
	ctx := s.t.Context()
	require.NoError(s.t, s.api.SetMetadata(ctx, did("f"), map[string]any{"colour": colour}))
	require.NoError(s.t, s.api.Call(ctx, http.MethodPost, []string{"dids", scope, "other"}, map[string]string{"type": "DATASET"}, nil))
	require.NoError(s.t, s.api.AttachMany(ctx, []client.Attachment{{Scope: scope, Name: "other", Children: []client.DIDName{did("f")}}}, false))
}

func (s *site) addRule(account, dataset, rse string) {
	rule := map[string]any{"dids": []map[string]string{{"scope": scope, "name": dataset}}, "copies": 1, "rse_expression": rse, "account": account}
	require.NoError(s.t, s.api.Call(s.t.Context(), http.MethodPost, []string{"rules"}, rule, nil))
}

// awaitBackup runs movers until a file has a copy with some content at the RSE BACKUP.
func (s *site) awaitBackup(name, content string) {
	s.await(func() error {
		return s.checkUsable(usable{name: name, contents: []string{content}, at: []string{backupRSE}})
	})
}

func (s *site) backUp(account string) {
	s.addRule(account, "all", backupRSE)
	s.awaitBackup("f", oldContent)
	s.awaitBackup("bystander", bystanderContent)
}

// beforeUpload has two empty RSEs.
func beforeUpload(s *site) {
	s.addMain()
	s.addBackup()
	s.writeFiles("source")
}

// uploaded has the only copy of the file at MAIN, and its new content ready for an upload.
func uploaded(s *site) {
	beforeUpload(s)
	s.must("put source lab:all --rse MAIN")
	s.annotate()
	s.write("source/f", newContent, -time.Hour)
}

func uploadedAndCopied(s *site) {
	uploaded(s)
	s.backUp("root")
}

const putReplace = "put source lab:all --rse MAIN --replace"

func replaced(s *site) {
	uploaded(s)
	s.must(putReplace)
}

func replacedAndCopied(s *site) {
	uploadedAndCopied(s)
	s.must(putReplace)
	s.awaitBackup("f", newContent)
}

// deleted has both copies of the file in the trash.
func deleted(s *site) {
	uploadedAndCopied(s)
	s.must("did delete lab:f")
	s.await(func() error { return s.checkUnknown("f") })
}

// ownedByUser has the files of an ordinary account in the dataset doomed, at two RSEs. Only the bystander is in another one too.
func ownedByUser(s *site) {
	s.addBackup()
	s.addPlainRSE(mainRSE, "")
	s.addOwner(user, "USER")
	s.writeFiles("source")

	s.must("put source lab:doomed --rse MAIN" + asUser)
	s.must("did add lab:all lab:bystander" + asUser)
	s.addRule(user, "all", mainRSE)
	s.addRule(user, "doomed", backupRSE)
	s.awaitBackup("f", oldContent)
}

// catalogued has the only copy of the file in the catalogued folder.
func catalogued(s *site) {
	s.writeFiles("rses/data")
	s.must("add rses/data lab:all")
	s.addBackup()
	s.annotate()
}

func cataloguedAndCopied(s *site) {
	catalogued(s)
	s.backUp("root")
}

func edited(s *site) {
	cataloguedAndCopied(s)
	s.write("rses/data/f", newContent, time.Minute) // later than the registration, however coarse the clock of the disk is
}

// editedWithDeletions lets movers delete in the catalogued folder, which has the only copy of the edit. The edit keeps
// the file's size, so a mover does not notice it by that.
func editedWithDeletions(s *site) {
	cataloguedAndCopied(s)
	s.write("rses/data/f", sameSizeContent, time.Minute)
	require.NoError(s.t, s.api.UpdateRSE(s.t.Context(), dataRSE, client.RSEUpdate{Deletable: new(true)}))
	s.makeGreedy(dataRSE)
}

const accept = "add rses/data lab:all --accept --yes"

func accepted(s *site) {
	edited(s)
	s.must(accept)
	s.awaitBackup("f", newContent)
}

func removedFromFolder(s *site) {
	cataloguedAndCopied(s)
	require.NoError(s.t, os.Remove(s.path("rses/data/f")))
}

// renamed has the file in the folder as g, and a copy of both names.
func renamed(s *site) {
	cataloguedAndCopied(s)
	require.NoError(s.t, os.Rename(s.path("rses/data/f"), s.path("rses/data/g")))
	s.run(s.program, "add rses/data lab:all", nil) // its exit code reports that f is missing
	s.awaitBackup("g", oldContent)
}

func renamedAndFreed(s *site) {
	renamed(s)
	s.must("free rses/data/g --yes")
}

// closedForWriting has the only copies at MAIN, under the rules of both datasets.
func closedForWriting(s *site) {
	uploaded(s)
	s.addRule("root", "other", mainRSE)
	require.NoError(s.t, s.api.UpdateRSE(s.t.Context(), mainRSE, client.RSEUpdate{Writable: new(false)}))
}
