// Package walk is a random walk over all calls, with time, killed leaders, restores, moves and imports.
//
// The model has people, who share four user names. Each token, link and key stays in its holder's bag for ever, and
// each text has a unique mark. The model predicts no response. It learns from the calls that succeed, and checks:
//
//  1. Nobody gets a text that is not theirs (texts_test.go).
//  2. What has ended stays ended, and no number names two messages (bags_test.go, messages_test.go).
//  3. All views agree (views_test.go).
//  4. No call succeeds in a room that is closed to its caller, and only admins make their calls (rights_test.go).
//  5. Mutes and the moderators' settings hold until they expire or are lifted, and no longer (moderation_test.go).
//  6. A resumed session skips no entry without a declared gap, even after a loss of access (sessions_test.go).
//  7. A retention outlasts elections, restores and moves, and deletes nothing while it waits (retention_test.go).
//  8. A room on hold loses nothing of its export, and a deletion that waits for it finishes after the release.
//     After edit_window no author changes a message, or destroys it with a room or an account (holds_test.go).
//  9. A suspension stops every credential, and only while it lasts. A tenant's counters match its lists, it gains no
//     user beyond max_users, and only the operator limits or reads another namespace (tenants_test.go).
//  10. A stored session on $all/ gets each entry of the admin's export with its text, or a gap (archive_test.go).
//  11. A child has the members, roles, mutes and bans of its parent, and a quiet room announces no change of its
//     members. A call for many users reaches each one that it does not refuse, and is idempotent (families_test.go).
//  12. Only those with the right mention all~, and each member's count agrees with their history (mentions_test.go).
//  13. An annotation reaches the readers of its message, and ends with it or with an edit (annotations_test.go).
//
// generators_test.go has a row for each call, and events_test.go one for each other step. options_test.go draws the
// optional params of reads from their schemas.
package walk
