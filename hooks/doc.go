// Package hooks holds the rules that delivery, publishes and calls share:
//
//   - access.go: the readers of a room, and the grants of filters.
//   - guest.go: the rights of guests.
//   - presence.go: the visibility of presence and read marks.
//
// The rules decide what this node can decide at once. For writes, membership, frozen rooms and duplicates are checked
// when storage.Apply applies the command, and that result is final.
//
// hooks.go has the three interfaces by which a program extends a node: LoginHook, MessageHook and EventHook. The
// built-in passwords (package auth), the before-send hook and webhooks implement them too. No hook runs in Apply.
//
// The packages below this folder form two layers. The features are accounts, calls, cdn, markdown, publish, push,
// reports, stream, support, transfer and unread. All other packages, this one included, are rules. A feature may
// import rules and other features, but no rule imports a feature. The tests of internal/arch check that.
package hooks
