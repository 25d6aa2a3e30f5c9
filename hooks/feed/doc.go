// Package feed follows the store's feed on the leader. It has what the readers of the feed share: the list of their names in
// the log, their positions, and the rules for which members a message is news.
//
//	Follower ── FeedHooks, SaveHookPositions, FeedTrim ──> log
//	   └── starts one Reader for each name, at its committed position
//
// A new leader resumes at the committed positions, so a reader may see an item twice but skips none. Order and retries are
// the reader's own matter.
package feed
