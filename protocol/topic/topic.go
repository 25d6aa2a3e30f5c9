// Package topic defines the names and topics of the API. It parses published topics and filters, and builds the topics
// of deliveries.
//
//	{ns}/rooms/{room}/send[/{type}]        written      {ns}/rooms/{room}/msg/{type}     read
//	{ns}/rooms/{room}/live/{name}/{user}   both         {ns}/rooms/{room}/state/{key}    both
//	{ns}/rooms/{room}/read                 written      {ns}/rooms/{room}/meta|head|presence|receipts|occupancy|tally
//	{ns}/rooms/{room}/cheer/{name}         written                                       read
//	{ns}/rooms/{room}/stream               both
//	{ns}/users/{user}/send[/{type}]        written      {ns}/users/{user}/inbox|presence read
//	{ns}/broadcast/{type}                  both
//	{ns}/me/rpc/{method}                   written      {ns}/me/reply|ack|error|sync|read|rooms|settings|signal|threads  read
//
// It checks only the syntax. Its callers check whether a room exists, and the rights of a user.
package topic

// Topics of a room that the broker publishes, for RoomTopic and MatchRoom.
const (
	Meta      = "meta"
	Head      = "head"
	Presence  = "presence" // also under a user
	Receipts  = "receipts"
	Occupancy = "occupancy"
	Tally     = "tally"
	Stream    = "stream" // writers publish to it too
)

// Inbox is the last level of the topic of a user's inbox, for UserTopic and MatchUser.
const Inbox = "inbox"

// Topics below me that the broker publishes, for MeTopic and MatchMe.
const (
	MeReply    = "reply"
	MeAck      = "ack"
	MeError    = "error"
	MeSync     = "sync"
	MeRead     = "read"
	MeRooms    = "rooms"
	MeSettings = "settings"
	MeSignal   = "signal"
	MeThreads  = "threads"
	MeNode     = "node"
	MeChanges  = "changes" // no wildcard matches it
)

// Limits of MQTT and of this broker.
const (
	maxBytes  = 65535 // of an MQTT string
	maxLevels = 32    // of a filter in chat; the deepest topic of a room has 6
)

// DefaultType is the type of a message whose topic has no type.
const DefaultType = "text"

// MsgTopic returns the topic on which messages of a room are delivered.
func MsgTopic(ns, room, typ string) string { return ns + "/rooms/" + room + "/msg/" + typ }

// LiveTopic returns the topic on which a live value is published and delivered.
func LiveTopic(ns, room, name, user string) string {
	return ns + "/rooms/" + room + "/live/" + name + "/" + user
}

// StateTopic returns the topic on which a state key is published and delivered.
func StateTopic(ns, room, key string) string { return ns + "/rooms/" + room + "/state/" + key }

// RoomTopic returns the topic of a value that the broker publishes for a room: Meta, Head, Presence, Receipts,
// Occupancy or Tally.
func RoomTopic(ns, room, name string) string { return ns + "/rooms/" + room + "/" + name }

// UserTopic returns the topic of a user's Inbox or Presence.
func UserTopic(ns, user, name string) string { return ns + "/users/" + user + "/" + name }

// BroadcastTopic returns the topic on which broadcasts are delivered.
func BroadcastTopic(ns, typ string) string { return ns + "/broadcast/" + typ }

// MeTopic returns a topic of the client's own connection, such as MeReply. It is the same for every client.
func MeTopic(ns, name string) string { return ns + "/me/" + name }

// SendTopic returns the topic to which messages for a room are published.
func SendTopic(ns, room, typ string) string { return ns + "/rooms/" + room + "/send/" + typ }
