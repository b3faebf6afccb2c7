package house

import (
	"go/ast"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// textMatches lists the functions that may decide by the text of an error or a reason. Each has its number of matches,
// and a test that gets the text from its real source. Before you add one, try a typed error, a status, a class or a field.
var textMatches = map[string]struct {
	matches int
	test    string
}{
	// Stored records: declarations, rules, trash entries and the results of apply have no field that says the same.
	"command.IsAutomaticReason":                   {4, "catalogue/storage/damage.TestSuspiciousReplicasAreDeclared"},
	"command.IsFindingReason":                     {4, "cmd/dapple/program.TestFindingsOfVerifyMakeADatasetIncomplete"},
	"catalogue/storage/damage.isOnlyReported":     {2, "catalogue/storage/damage.TestReportsDoNotGetAChangedFileReplaced"},
	"command.IsOnlyCopy":                          {1, "tools/notify.TestMailsOfRules"},
	"command.IsUnreadable":                        {1, "cmd/dapple/program.TestScrubReportsEachIOErrorOnce"},
	"tools/storage/mover.isFromVerify":            {1, "cmd/dapple/program.TestFindingsOfVerifyAreRepaired"},
	"tools/storage/localcopies.lacksQuota":        {1, "cmd/dapple/program.TestHintsFollowRealErrors"},
	"tools/storage/localcopies.foundEqualContent": {1, "cmd/dapple/program.TestRestoreOntoEqualContentHoldsTheEntry"},
	"cmd/dapple/storage/trashcmd.mayBeDue":        {1, "cmd/dapple/program.TestAdviceForExpiredContentWorks"},
	"httpapi/storage/movers.factsOfKept":          {2, "tools/storage/mover.TestOwnerGetsNoAdviceFromAnOlderMover"},
	"httpapi/edge.adviceFor":                      {5, "httpapi.TestAdviceFollowsTheRefusalsOfApply"},
	"catalogue/confine.showRuleError":             {1, "httpapi.TestTeamSeesEachCauseThatApplyStores"},
	"catalogue/confine.hasBareName":               {3, "httpapi.TestRefusalWithABareNameIsWithheld"},
	"catalogue/confine.namesHiddenRule":           {1, "httpapi.TestRefusalHelpsUnlessItNamesAnotherScope"},
	"catalogue/confine.namesOnlyVisible":          {1, "httpapi.TestTeamIsToldItsOwnMistakes"},
	"catalogue/storage/job.hasBadFile":            {2, "cmd/dapple/program.TestPauseWithholdsOnlyTheCopiesThatReplaceAFile"},

	// Old movers send only the text.
	"httpapi/edge.refusalDuringPause": {1, "cmd/dapple/program.TestPauseHoldsForAMoverOfThePreviousRelease"},

	// Old nodes send only the text.
	"client.needsUpgrade":           {1, "client.TestRefusalForTheLevelAsksForAnUpgrade"},
	"cmd/dapple/operate.needsForce": {1, "cmd/dapple/program.TestClusterCommands"},
	"transport.fromOtherServer":     {1, "transport.TestCallForAnotherServerIsNotSent"},
	"cluster/watch.isRefusedBy":     {1, "cluster.TestRaftLevels"},

	// Rucio's API gives several causes one class, and names the value at fault only in the message.
	"client.matchesNoRSE":          {1, "cmd/dapple/program.TestErrorsNameTheWayOut"},
	"cmd/dapple/cli.missingName":   {2, "cmd/dapple/program.TestErrorsNameTheWayOut"},
	"command.ParseMismatch":        {1, "cmd/dapple/program.TestErrorsNameTheWayOut"},
	"command.TextQuotes":           {1, "console.TestProblemsStandBesideTheirFields"},
	"console/form.quotaDetails":    {1, "console.TestProblemsStandBesideTheirFields"},
	"console/form.isRefusedIn":     {1, "console.TestSettingUp"},
	"tools/importer.isInvalidName": {1, "cmd/dapple/program.TestHintsFollowRealErrors"},
	"tools/importer.needsPFN":      {1, "cmd/dapple/program.TestHintsFollowRealErrors"},

	// Libraries and other servers have no type or code for the case.
	"cmd/dapple/program.isExtraArgument":  {1, "cmd/dapple/program.TestHintsFollowRealErrors"},
	"tools/importer.isUnknownField":       {1, "cmd/dapple/program.TestHintsFollowRealErrors"},
	"cluster/replication.isTimeout":       {1, "cluster/replication.TestTimeoutIsRecognisedBehindRaftsCodec"},
	"cluster/watch.RaftLevel":             {1, "cluster/watch.TestExpectedMessagesExist"},
	"cluster/watch.RaftLevelOnce":         {3, "cluster/watch.TestExpectedMessagesExist"},
	"fsm.explainOpenError":                {1, "fsm.TestStoppedStateNamesDamage"},
	"fsm.showsDamage":                     {1, "fsm.TestShortTableIsDamage"},
	"internal/storage.explainLink":        {1, "internal/storage.TestLinkToAnotherDiskIsNamedAsTheCause"},
	"internal/storage.isIdleClose":        {1, "internal/storage.TestIdleCloseHasTheWordsOfNetHTTP"},
	"internal/storage.isHandshakeTimeout": {1, "internal/storage.TestHandshakeTimeoutIsRecognised"},
	"internal/storage.isAtQuota":          {1, "test/servers.TestSwiftAtItsQuotaIsFull"},
	"tools/notify.classifyError":          {3, "tools/notify.TestMailIsDroppedOnlyIfItsRecipientIsAtFault"},
}

// noMatches lists the functions that the scan finds although they rely on the wording of no error or reason.
var noMatches = map[string]string{
	"httpapi/auth.distinguishedNames": "it parses a certificate's subject",
	"tools/listing.FindForm":          "it parses a listing",
	"tools/listing.Parse":             "it parses a listing",
	"tools/listing.listsFiles":        "it parses a listing",
	"tools/listing.parseRow":          "it parses a listing",
	"tools/storage/mover.proveDamage": "it compares the results of two reads with each other",
}

func TestNoNewDecisionRestsOnAText(t *testing.T) {
	found := findTextMatches(productFiles(t))
	for name := range noMatches {
		assert.Equal(t, 1, found[name], name)
		delete(found, name)
	}
	for name, allowed := range textMatches {
		assert.Equal(t, allowed.matches, found[name], "matches of texts in %s", name)
		delete(found, name)
	}
	assert.Empty(t, found, "these functions match a text: use a typed error, a status, a class or a field")
}

func TestEachMatchOfATextHasItsTest(t *testing.T) {
	paths := tree(t)
	for name, allowed := range textMatches {
		folder, test, _ := strings.Cut(allowed.test, ".")
		assert.True(t, slices.ContainsFunc(paths, func(file string) bool {
			return path.Dir(file) == folder && strings.HasSuffix(file, "_test.go") && strings.Contains(readText(t, file), "func "+test+"(")
		}), "%s names %s, which does not exist", name, allowed.test)
	}
}

// Package client imports nothing of ours, and rseattr only lists Rucio's attributes for notes and the manual.
func TestGuardingAttributesAreSpeltOnce(t *testing.T) {
	const home = "catalogue/rseattr/attrname.go"
	files, attributes := productFiles(t), map[string]bool{}
	for node := range ast.Preorder(files[home]) {
		if value := stringValue(node); value != "" {
			attributes[value] = true
		}
	}
	require.Contains(t, attributes, "in_place")
	for name, file := range files {
		if name == home || within(name, "client") || within(name, "catalogue/rseattr") {
			continue
		}
		for node := range ast.Preorder(file) {
			if key, _, _ := strings.Cut(stringValue(node), "="); attributes[key] {
				t.Errorf("%s spells the attribute %s: use its constant in package rseattr", name, key)
			}
		}
	}
}
