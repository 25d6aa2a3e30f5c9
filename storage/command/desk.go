package command

import "strings"

// Names that the replicated state shares with the support desk.
const (
	SupportUser   = "svc~support" // owns the rooms of a desk
	VisitorPrefix = "visitor."    // with an id, the name of a visitor
	TalkPrefix    = "talk."       // with the same id, the room of their conversation
)

// TypeContact is the type of the message in which a visitor leaves a mail address.
const TypeContact = "contact"

// MailDevice is the device of all tokens that a desk has mailed to a visitor.
const MailDevice = "mail~"

// anonymousIDLength is the length of the random id of an anonymous visitor. The id of a customer is longer.
const anonymousIDLength = 16

// AnonymousVisitorOf returns the visitor of a conversation that has begun anonymously, and "" for any other room.
func AnonymousVisitorOf(room string) string {
	if id, ok := strings.CutPrefix(room, TalkPrefix); ok && len(id) == anonymousIDLength {
		return VisitorPrefix + id
	}
	return ""
}
