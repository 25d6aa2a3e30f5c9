// Package push notifies the devices of users through Web Push, FCM and APNs. Service runs on every node, and has the
// settings, the users' choices and the calls. Sender runs on the leader, and turns messages into pushes. Package provider
// talks to the services.
//
// Apply does nothing for push but write the feed. The sender takes a message through these steps:
//
//  1. The loop of a term reads the feed, and notes the span of new messages of each room (sender_term.go, rooms.go).
//  2. A round finds the members whom the span notifies (round.go). It scans the members only if the room's default is all.
//     Otherwise it reads the mentioned members and those who have chosen all.
//  3. The schedule keeps one job for each room and device (schedule.go). A newer message merges into it. Each host has its
//     own queue, so waiting jobs need no goroutine.
//  4. An attempt reads token, choices, membership and message again, and sends the push (attempt.go, find.go, texts.go).
//  5. The term remembers what each device shows (shown.go, badge_sent.go). When the store differs from that, a correction
//     makes a job that replaces the text, clears the notification or sets the badge (correct.go).
//
// Invitations and contact requests take the same steps, with the user's inbox as their room (request.go).
//
// Only the position in the feed is durable. It stays before a message until the first attempts of its jobs have ended, and
// a minute longer after a failure. A new leader makes the jobs again from there. Later retries are only in memory, so that
// one dead endpoint cannot cause hours of repeats.
package push
