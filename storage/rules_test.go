package storage

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// rulesOfLevels names each function whose effect depends on the level, and the test that covers both levels. The old
// rule must remain, because entries of the older level are applied with it.
var rulesOfLevels = map[string]string{
	"namesEverybody": "TestRoomIsMentionedFromLevel9",
	"setUser":        "TestDisabledUsersTakeNoPlaceFromLevel9",
	"checkNewUser":   "TestDisabledUsersTakeNoPlaceFromLevel9",

	"checkGuestAccess": "TestGuestsReachOnlyPublicRooms",
	"checkWriter":      "TestRolesAreForMembers",
	"checkRetained":    "TestRetainedBytesAreCountedFromLevel3",
	"setRetained":      "TestRetainedBytesAreCountedFromLevel3",
	"inboundRecord":    "TestPacketIDHasAHashFromLevel3",
	"share":            "TestAbsentGroupsCostNothingFromLevel3",
	"countMessage":     "TestUnreadBeforeLevel2",
	"countedEmoji":     "TestFormsOfAnEmojiHaveOneCount",
	"guestMay":         "TestGuestsReachOnlyPublicRooms",
	"makeRoom":         "TestUnreadBeforeLevel2",
	"pushAt":           "TestChecksumStartsAtLevel2",
	"removeMessage":    "TestUnreadBeforeLevel2",
	"removeReplaced":   "TestUnreadBeforeLevel2",
	"admitSession":     "TestAbandonedSessionsMakeRoom",
	"setChatSession":   "TestPlainSessionsAreNotReplaced",
	"roomSet":          "TestGuestsReachOnlyPublicRooms",
	"recordSent":       "TestBriefConnectionKeepsWhatWasSentFromLevel8",
	"sentUntil":        "TestEntriesOfALostNodeMayHaveBeenSent",
	"take":             "TestAbandonedSessionsMakeRoom",
	"trim":             "TestUnreadBeforeLevel2",
	"writeMarks":       "TestUnreadBeforeLevel2",

	"addKeyPackages":     "TestKeyPackagesNameTheirLoginFromLevel5",
	"outboxTakesMention": "TestMentionsAreLimited",
	"endMadeLinks":       "TestDeletionEndsLinksAndSourcesFromLevel5",
	"noteDeletedSource":  "TestDeletionEndsLinksAndSourcesFromLevel5",
	"deletionSince":      "TestImportAddsNoDeletedUserFromLevel5",
	"keepFormerOwners":   "TestImportKnowsFormerOwnersFromLevel5",
	"refold":             "TestImportFoldsEditsOfDeletedUsersFromLevel5",
	"endMailedLogins":    "TestContactEndsMailedLoginsFromLevel5",

	"checkRoomDeletion":  "TestEditWindowKeepsTheRecordFromLevel9",
	"checkErasure":       "TestEditWindowKeepsTheRecordFromLevel9",
	"keepsReplacedFiles": "TestEditWindowKeepsTheRecordFromLevel9",
	"checkSuspension":    "TestSuspensionRefusesUsersFromLevel9",
	"setRetention":       "TestShorterSettingWaitsFromLevel9",

	"putNamespace": "TestRestoreOfAnOlderLevelHoldsAndSuspendsNothing",
	"hold":         "TestRestoreOfAnOlderLevelHoldsAndSuspendsNothing",
	"rewriteEntry": "TestRewritesAreCountedFromLevel8",
	"isCounted":    "TestUsageIsCountedFromLevel8",
	"countDraft":   "TestUsageIsCountedFromLevel8",

	"active":       "TestDeletedUserLeavesNoLateRecordsFromLevel2",
	"deleteCounts": "TestDeletedUserLeavesNoLateRecordsFromLevel2",
	"setPush":      "TestDeletedUserLeavesNoLateRecordsFromLevel2",
	"deletePage":   "TestDeletionIsCountedFromLevel2",

	"countReplyRemoved": "TestEarlyReplyLowersNoCountFromLevel3",
	"deleteImport":      "TestImportEndsWithItsRoomFromLevel3",
	"eraseRecentPlain":  "TestErasureTakesAllWordsFromLevel3",
	"inheritedExpiry":   "TestChangesExpireWithTheirMessage",
	"publishWill":       "TestErasureTakesAllWordsFromLevel3",
	"removeName":        "TestErasureTakesAllWordsFromLevel3",
	"repeatDeletion":    "TestErasureTakesAllWordsFromLevel3",

	"beginTombstone":   "TestTombstonesHavePositionsFromLevel3",
	"deleteTombstones": "TestTombstonesHavePositionsFromLevel3",

	"addToThread":        "TestAnswersCountFromLevel3",
	"recordAnnouncement": "TestAnnouncementIsRecordedFromLevel3",

	"addEdit":            "TestMentionsBeginAtLevel3",
	"endMentions":        "TestMentionsBeginAtLevel3",
	"importOwnMessages":  "TestOwnMessagesOfAnImportAreNotUnreadFromLevel8",
	"applyBatch":         "TestEachChangeOfARowHasAStamp",
	"stampRoom":          "TestEachChangeOfARowHasAStamp",
	"stampMember":        "TestEachChangeOfARowHasAStamp",
	"stamp":              "TestEachChangeOfARowHasAStamp",
	"importMentions":     "TestImportHasMentionsFromLevel3",
	"mention":            "TestMentionsBeginAtLevel3",
	"recountLateMention": "TestMentionsBeginAtLevel3",

	"consentOf":   "TestAddedMemberMustAcceptFromLevel8",
	"keepCleared": "TestClearedHistoryOutlastsTheMembershipFromLevel8",

	"changesNothing": "TestShorterRestrictionIsNoChangeFromLevel8",

	"importReader": "TestImportedMemberReadsNoHiddenMessageFromLevel6",

	"importHistory": "TestHistoryHasReadMarksFromLevel8",
	"beginHistory":  "TestCorrectedHistoryChangesTheRowFromLevel8",

	"importSettings": "TestPublicManagedRoomIsImportedFromLevel6",
	"besideJoining":  "TestMarkStopsBeforeTheJoiningFromLevel6",

	"moderate":           "TestRaidsAreStoppedFromLevel7",
	"restrictionEnd":     "TestModeratorKeepsALongerRestrictionFromLevel7",
	"mute":               "TestModeratorKeepsALongerRestrictionFromLevel7",
	"removeReactionOf":   "TestOtherKeysOfAReactionAreIgnoredFromLevel7",
	"isViewer":           "TestViewersHaveMoreRulesFromLevel7",
	"beginBulkDeletions": "TestViewersHaveMoreRulesFromLevel7",

	"stubIfUnparsable":    "TestUnparsableContentIsErasedFromLevel8",
	"removeNameFromState": "TestUnparsableContentIsErasedFromLevel8",

	"guestOrNone": "TestRoomsAdmitNoGuestsFromLevel8",

	"advanceTime": "TestJumpRemovesNoLoginFromLevel6",

	"newCreation": "TestNamesHaveCreationsFromLevel5",

	"endTokensOfBlockedName": "TestTokensForADeletedUserEndFromLevel5",
	"place":                  "TestActivityOfAFormerOwnerIsIgnoredFromLevel5",

	"checkConditionBy": "TestConditionsFromLevel3",
	"directUsers":      "TestRoomWithOneselfFromLevel3",

	"endAllLogins":      "TestEndingsByLevel",
	"endDevice":         "TestEndingsByLevel",
	"endLogins":         "TestEndingsByLevel",
	"endLoginsByChange": "TestEndingsByLevel",
	"setPushes":         "TestPushTokenHasOneOwner",
	"hasExpired":        "TestEndingOfPasswordStaysFromLevel8",
	"willHasEnded":      "TestEndingsByLevel",

	"roomDelete":      "TestLargeRoomIsDeletedInPagesFromLevel4",
	"checkRestricted": "TestEndedRestrictionsNeedTheirCommandFromLevel4",
	"indexName":       "TestMigrationIndexesWhatApplyIndexes",
	"cidRecord":       "TestRepeatsAreFoundAcrossTheMigration",
	"writeCID":        "TestRepeatsAreFoundAcrossTheMigration",
	"noteOldest":      "TestHeadHasTheOldestTimeFromLevel4",
	"deleteRelations": "TestRelationsAreDeletedInPagesFromLevel4",

	"appendFeedRequest": "TestRequestsReachTheFeedFromLevel4",
	"readAnswers":       "TestMentionFollowsItsThreadFromLevel4",
	"unreadThreadOf":    "TestMentionFollowsItsThreadFromLevel4",

	"beginEra": "TestEraHasAFloorFromLevel5",

	"noteKeyChanges":  "TestKeyChangesAreCountedFromLevel4",
	"listStream":      "TestStreamsAreListedFromLevel4",
	"isStrangerTo":    "TestStrangersReachNoInboxFromLevel4",
	"isHiddenFrom":    "TestHiddenMessagesCannotBeChangedFromLevel4",
	"checkImportName": "TestDeletedRoomIsImportedFromLevel4",
	"markRoomDeleted": "TestDeletedRoomLosesItsNameFromLevel4",
	"isStateOfDesk":   "TestErasureLeavesTheStateOfADeskFromLevel4",
	"eraseVisitorOf":  "TestAnonymousVisitorGoesWithTheConversationFromLevel4",
}

// releasedRules counts the comparisons with each level that a release has. These levels are closed, so a count never
// rises.
var releasedRules = map[int]int{2: 20, 3: 37, 4: 24, 5: 12, 6: 4, 7: 6, 8: 20}

// sourceFiles returns the parsed files of this package by name, including tests.
func sourceFiles(t *testing.T) map[string]*ast.File {
	t.Helper()
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	files := make(map[string]*ast.File, len(names))
	for _, name := range names {
		if files[name], err = parser.ParseFile(token.NewFileSet(), name, nil, 0); err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// levelsOfRules returns the constants of package since, by their qualified names.
func levelsOfRules(t *testing.T) map[string]int {
	t.Helper()
	source, err := os.ReadFile("since/since.go")
	if err != nil {
		t.Fatal(err)
	}
	levels := map[string]int{}
	for _, m := range regexp.MustCompile(`(?m)^\t(\w+) += (\d+)`).FindAllStringSubmatch(string(source), -1) {
		levels["since."+m[1]], _ = strconv.Atoi(m[2])
	}
	return levels
}

func TestRulesOfLevels(t *testing.T) {
	tests, found := map[string]bool{}, map[string]bool{}
	rules, levels := map[int]int{}, levelsOfRules(t)
	for name, file := range sourceFiles(t) {
		if name == "level.go" {
			continue
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok {
				continue
			}
			if strings.HasSuffix(name, "_test.go") {
				tests[f.Name.Name] = true
				continue
			}
			ast.Inspect(f, func(n ast.Node) bool {
				if c, ok := n.(*ast.CallExpr); ok && types.ExprString(c.Fun) == "t.has" {
					found[f.Name.Name] = true
					rules[levels[types.ExprString(c.Args[0])]]++
				}
				return true
			})
		}
	}
	for level, n := range rules {
		if level > since.Newest {
			t.Errorf("a rule begins at level %d: raise since.Newest", level)
		} else if level <= release.Level && n != releasedRules[level] {
			t.Errorf("%d rules depend on level %d, in the release %d. The level is closed: a new rule begins at %d.",
				n, level, releasedRules[level], release.Level+1)
		}
	}
	for f := range found {
		if rulesOfLevels[f] == "" {
			t.Errorf("%s depends on the level: name it in rulesOfLevels, with a test that shows it at both levels", f)
		}
	}
	for f, test := range rulesOfLevels {
		if !found[f] || !tests[test] {
			t.Errorf("%s does not depend on the level, or there is no %s", f, test)
		}
	}
}

func TestChecksumStartsAtLevel2(t *testing.T) {
	l := newTestLog(t)
	l.done(say("r", "ann", "1"))
	if sum := l.s.current().Sum; sum != 0 {
		t.Fatalf("sum %x at level 1", sum)
	}
	l.raise(2)
	l.done(say("r", "ann", "1"))
	if sum := l.s.current().Sum; sum == 0 {
		t.Fatal("no sum at level 2")
	}
}

func TestRolesAreForMembers(t *testing.T) {
	l := newTestLog(t)
	l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Public})
	role := func(user string) string {
		t.Helper()
		r := l.done(say("r", user, "hi"))
		var m struct{ From struct{ Role string } }
		l.json("r", r.Seq, &m)
		return m.From.Role
	}
	if got := role("bob"); got != "member" {
		t.Errorf("level 1: %q for a user who is not a member", got)
	}
	l.raise(2)
	if got := role("bob"); got != "" {
		t.Errorf("level 2: %q for a user who is not a member", got)
	}
	l.done(&command.Join{Room: room("r"), By: from("bob")})
	if got := role("bob") + " " + role("ann"); got != "member owner" {
		t.Errorf("members: %s", got)
	}
}
