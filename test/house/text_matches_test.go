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
	"command.IsAutomaticReason":                  {4, "catalogue/damage.TestSuspiciousReplicasAreDeclared"},
	"command.IsFindingReason":                    {4, "cli/program.TestFindingsOfVerifyMakeADatasetIncomplete"},
	"catalogue/damage.isOnlyReported":            {2, "catalogue/damage.TestReportsDoNotGetAChangedFileReplaced"},
	"internal/catalogue/storedtext.IsOnlyCopy":   {1, "notify.TestMailsOfRules"},
	"internal/catalogue/storedtext.IsUnreadable": {1, "cli/program.TestScrubReportsEachIOErrorOnce"},
	"mover.isFromVerify":                         {1, "cli/program.TestFindingsOfVerifyAreRepaired"},
	"cli/internal/localcopies.lacksQuota":        {1, "cli/program.TestHintsFollowRealErrors"},
	"cli/internal/localcopies.foundEqualContent": {1, "cli/program.TestRestoreOntoEqualContentHoldsTheEntry"},
	"cli/internal/trashcmd.mayBeDue":             {1, "cli/program.TestAdviceForExpiredContentWorks"},
	"httpapi/edge.adviceFor":                     {4, "httpapi.TestAdviceFollowsTheRefusalsOfApply"},
	"internal/catalogue/confine.showRuleError":   {1, "httpapi.TestTeamSeesEachCauseThatApplyStores"},
	"internal/catalogue/confine.hasBareName":     {3, "httpapi.TestRefusalWithABareNameIsWithheld"},
	"internal/catalogue/confine.namesHiddenRule": {1, "httpapi.TestRefusalHelpsUnlessItNamesAnotherScope"},

	// Old nodes send only the text.
	"client.needsUpgrade":                       {1, "cli/program.TestRefusalsOfAnOldClusterAskForAnUpgrade"},
	"client.fileListError":                      {1, "cli/program.TestRefusalsOfAnOldClusterAskForAnUpgrade"},
	"internal/cmdline/locations.lacksAlgorithm": {1, "cli/program.TestRefusalsOfAnOldClusterAskForAnUpgrade"},
	"client.lacksCurrent":                       {1, "test/compat.TestCommandsAtOldNodes"},
	"cli.lacksFeature":                          {1, "test/compat.TestCommandsAtOldNodes"},
	"cli/operate.needsForce":                    {1, "cli/program.TestClusterCommands"},
	"mover.isMissingRoute":                      {1, "mover.TestRouteOfALaterLevelCountsAsMissing"},
	"transport.fromOtherServer":                 {1, "transport.TestCallForAnotherServerIsNotSent"},
	"cluster/watch.isRefusedBy":                 {1, "cluster.TestRaftLevels"},

	// Rucio's API gives several causes one class, and names the value at fault only in the message.
	"client.matchesNoRSE":                         {1, "cli/program.TestErrorsNameTheWayOut"},
	"cli.missingName":                             {2, "cli/program.TestErrorsNameTheWayOut"},
	"internal/catalogue/storedtext.ParseMismatch": {1, "cli/program.TestErrorsNameTheWayOut"},
	"internal/catalogue/storedtext.Quotes":        {1, "console.TestProblemsStandBesideTheirFields"},
	"console/form.quotaDetails":                   {1, "console.TestProblemsStandBesideTheirFields"},
	"console/form.isRefusedIn":                    {1, "console.TestSettingUp"},
	"importer.isInvalidName":                      {1, "cli/program.TestHintsFollowRealErrors"},
	"importer.needsPFN":                           {1, "cli/program.TestHintsFollowRealErrors"},

	// Libraries and other servers have no type or code for the case.
	"cli/program.isExtraArgument":   {1, "cli/program.TestHintsFollowRealErrors"},
	"importer.isUnknownField":       {1, "cli/program.TestHintsFollowRealErrors"},
	"cluster/replication.isTimeout": {1, "cluster/replication.TestTimeoutIsRecognisedBehindRaftsCodec"},
	"cluster/watch.RaftLevel":       {1, "cluster/watch.TestExpectedMessagesExist"},
	"cluster/watch.RaftLevelOnce":   {3, "cluster/watch.TestExpectedMessagesExist"},
	"fsm.explainOpenError":          {1, "fsm.TestStoppedStateNamesDamage"},
	"fsm.showsDamage":               {1, "fsm.TestShortTableIsDamage"},
	"storage.explainLink":           {1, "storage.TestLinkToAnotherDiskIsNamedAsTheCause"},
	"storage.isIdleClose":           {1, "storage.TestIdleCloseHasTheWordsOfNetHTTP"},
	"storage.isHandshakeTimeout":    {1, "storage.TestHandshakeTimeoutIsRecognised"},
	"storage.isAtQuota":             {1, "test/servers.TestSwiftAtItsQuotaIsFull"},
	"notify.classifyError":          {3, "notify.TestMailIsDroppedOnlyIfItsRecipientIsAtFault"},
}

// noMatches lists the functions that the scan finds although they rely on the wording of no error or reason.
var noMatches = map[string]string{
	"httpapi/auth.distinguishedNames":      "it parses a certificate's subject",
	"internal/files/listing.FindForm":      "it parses a listing",
	"internal/files/listing.checkRemark":   "it parses a listing",
	"internal/files/listing.findHeader":    "it parses a listing",
	"internal/files/listing.findTable":     "it parses a listing",
	"internal/files/listing.fitsLines":     "it parses a listing",
	"internal/files/listing.parseWithHost": "it parses a listing",
	"internal/files/listing.readRows":      "it parses a listing",
	"mover.proveDamage":                    "it compares the results of two reads with each other",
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
	const home = "internal/catalogue/attrname/attrname.go"
	files, attributes := productFiles(t), map[string]bool{}
	for node := range ast.Preorder(files[home]) {
		if value := stringValue(node); value != "" {
			attributes[value] = true
		}
	}
	require.Contains(t, attributes, "in_place")
	for name, file := range files {
		if name == home || within(name, "client") || within(name, "internal/catalogue/rseattr") {
			continue
		}
		for node := range ast.Preorder(file) {
			if key, _, _ := strings.Cut(stringValue(node), "="); attributes[key] {
				t.Errorf("%s spells the attribute %s: use package attrname", name, key)
			}
		}
	}
}
