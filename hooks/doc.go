// Package hooks holds the rules of chat: what a publish to a topic means, who may use a room, and which filters are
// granted. The rules are plain functions, and the broker calls them for every PUBLISH and SUBSCRIBE.
//
// They decide what this node can decide at once: topic, payload, guests, limits. Membership, frozen rooms and
// duplicates are checked when storage.Apply applies the command, and that result is final.
package hooks
