// Package webhook posts events of rooms and users to other programs, signed as Standard Webhooks
// (https://www.standardwebhooks.com). Events from the log are sent at least once and in order per room. All others are
// sent at most once.
//
//	storage: feed ──> sender (one per webhook, on the leader) ──> lanes (one per room) ──> Endpoint ──> receiver
//	           ^             │ up to concurrency at once
//	           └── SaveHookPositions, FeedDead
//
// Package feed starts the senders and commits their positions. A new leader resumes there, so a failover may repeat events
// but skips none. The id of an event is the same in every attempt.
//
// Package unread appends the items for user.unread to the feed, and makes their data.
//
// A receiver is a hooks.EventHook (httpHook). The event hook of a Go program has a sender too, with a single lane.
package webhook
