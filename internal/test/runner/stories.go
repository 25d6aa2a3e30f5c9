package main

// stories has one test of each feature for make race-short. In such a test only the node starts goroutines, so the
// source does not show that the test needs the race detector.
//
// The table names no package, so a test may move. Prefer a cheap test in a package that make race-short already links.
var stories = map[string]string{
	"TestRestoreReturnsToAnyMoment":                   "continuous backup",
	"TestRestoreWithAClockBehind":                     "restore of a backup file",
	"TestEncryptedBackupRestoresOnlyWithItsKey":       "encrypted backup",
	"TestCopyReachesNobodyWhateverItsConfiguration":   "restore of a copy",
	"TestFilesOfAMovedNamespaceBelongToItsNewCluster": "markers of owners",
	"TestMovedClusterHasItsOwnTokens":                 "tokens that name their source",
	"TestLoginsSessionsAndFilesMove":                  "move of a namespace",
	"TestPushesSurviveTheLeader":                      "push",
	"TestWebhookTells":                                "webhooks",
	"TestEventsSurviveARestart":                       "hooks in Go",
	"TestFilesFollowTheirMessage":                     "files",
	"TestStoryOfATicket":                              "support desk",
	"TestMissedAnswerIsMailedOnce":                    "mail of a support desk",
	"TestPiecesReachEarlyAndLateReaders":              "streams",
	"TestEachPackageIsClaimedOnce":                    "encryption keys",
	"TestExportReturnsToItsDeletedRoom":               "export and import",
	"TestSeveralNodesFindTheSame":                     "search",
	"TestAlertsOfOneNode":                             "alerts",
	"TestRetiredSecretLosesTheDevice":                 "rotation of a login",
	"TestKeysAndHookSecretsRotateUnderLoad":           "rotation of secrets",
	"TestPlainSessionResumes":                         "plain topics",
	"TestSharedMembersTakeTurns":                      "shared subscriptions",
	"TestPresenceIsWhatTheSocketsSay":                 "presence",
	"TestEqualPutsMakeOneRoom":                        "managed rooms",
	"TestModeration":                                  "moderation",
	"TestThreadMarkReachesAllDevices":                 "threads",
	"TestRetentionLeavesADeclaredGap":                 "retention",
}
