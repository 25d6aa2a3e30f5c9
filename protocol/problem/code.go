package problem

// Code is the name of a refusal in HTTP bodies, me/error, rpc answers and metrics. Codes are never renamed.
type Code string

// Codes of the API.
const (
	Unauthenticated Code = "unauthenticated"
	TokenExpired    Code = "token_expired"
	GuestReadOnly   Code = "guest_read_only"
	NotMember       Code = "not_member"
	Muted           Code = "muted"
	Banned          Code = "banned"
	RoomFrozen      Code = "room_frozen"
	SlowMode        Code = "slow_mode"
	RateLimited     Code = "rate_limited"
	TooLarge        Code = "too_large"
	BadPayload      Code = "bad_payload"
	CIDConflict     Code = "cid_conflict"
	Conflict        Code = "conflict"
	NotFound        Code = "not_found"
	Forbidden       Code = "forbidden"
	Unsupported     Code = "unsupported"
	Limit           Code = "limit"
	TokenExpiring   Code = "token_expiring"
	Filtered        Code = "filtered"
	NoQuorum        Code = "no_quorum"
	StorageFull     Code = "storage_full"
	OutcomeUnknown  Code = "outcome_unknown"
	Moved           Code = "moved"
	LevelTooLow     Code = "level_too_low"
	Repeated        Code = "repeated"
	Suspended       Code = "suspended"
)

// Internal is the code for a fault of the broker. It is not in the public list, because a client cannot react to it.
// Its HTTP status is 500.
const Internal Code = "internal"

// MQTT v5 reason codes that the table uses.
const (
	reasonUnspecified      = 0x80
	reasonImplementation   = 0x83
	reasonBadCredentials   = 0x86
	reasonNotAuthorized    = 0x87
	reasonUnavailable      = 0x88
	reasonConnectionBanned = 0x8A
	reasonFilterInvalid    = 0x8F
	reasonTopicInvalid     = 0x90
	reasonPacketTooLarge   = 0x95
	reasonQuota            = 0x97
	reasonPayloadInvalid   = 0x99
	reasonServerMoved      = 0x9D
	reasonNoShared         = 0x9E
	reasonConnectRate      = 0x9F
)

// MQTT v3.1.1 CONNACK return codes.
const (
	v3Unavailable    = 3
	v3BadCredentials = 4
	v3NotAuthorized  = 5
)

// meaning is one row of the table.
type meaning struct {
	code    Code
	status  int  // HTTP
	puback  byte // v5 PUBACK and PUBREC
	suback  byte // v5 SUBACK
	connack byte // v5 CONNACK
	v3      byte // v3.1.1 CONNACK
	retry   bool // the unchanged request may succeed later
	title   string
}

// table defines the meaning of every code.
//
// PUBACK has no reason code "packet too large", so 0x97 is used ("an implementation or administrative imposed limit").
// 0x90 means that the topic is well formed but not accepted. It is used for unknown rooms and reserved topics.
var table = [...]meaning{
	{
		Unauthenticated, 401, reasonNotAuthorized, reasonNotAuthorized, reasonBadCredentials, v3BadCredentials, false,
		"The user name, password or token was not accepted; check it and log in again.",
	},
	{
		TokenExpired, 401, reasonNotAuthorized, reasonNotAuthorized, reasonBadCredentials, v3BadCredentials, false,
		"The token has expired; get a new one and connect again.",
	},
	{
		GuestReadOnly, 403, reasonNotAuthorized, reasonNotAuthorized, reasonNotAuthorized, v3NotAuthorized, false,
		"Guests may only read here; log in to write.",
	},
	{
		NotMember, 403, reasonNotAuthorized, reasonNotAuthorized, reasonNotAuthorized, v3NotAuthorized, false,
		"You are not a member of this room; join it or ask for an invitation.",
	},
	{
		Muted, 403, reasonNotAuthorized, reasonNotAuthorized, reasonNotAuthorized, v3NotAuthorized, false,
		"You are muted in this room; wait until the mute ends or ask an operator.",
	},
	{
		Banned, 403, reasonNotAuthorized, reasonNotAuthorized, reasonConnectionBanned, v3NotAuthorized, false,
		"You are banned here; ask an operator to lift the ban.",
	},
	{
		RoomFrozen, 403, reasonNotAuthorized, reasonNotAuthorized, reasonNotAuthorized, v3NotAuthorized, false,
		"The room is frozen; write again when an operator has unfrozen it.",
	},
	{
		SlowMode, 429, reasonQuota, reasonQuota, reasonQuota, v3Unavailable, true,
		"The room is in slow mode; wait before you write again.",
	},
	{
		RateLimited, 429, reasonQuota, reasonQuota, reasonConnectRate, v3Unavailable, true,
		"Too much in a short time; slow down and try again later.",
	},
	{
		TooLarge, 413, reasonQuota, reasonQuota, reasonPacketTooLarge, v3NotAuthorized, false,
		"This is larger than allowed; send less, or a link to it.",
	},
	{
		BadPayload, 400, reasonPayloadInvalid, reasonFilterInvalid, reasonPayloadInvalid, v3NotAuthorized, false,
		"The request is not well formed; correct it and send it again.",
	},
	{
		CIDConflict, 409, reasonImplementation, reasonImplementation, reasonImplementation, v3NotAuthorized, false,
		"This cid was used before for another message; send this one with a new cid.",
	},
	{
		Conflict, 409, reasonImplementation, reasonImplementation, reasonImplementation, v3NotAuthorized, false,
		"The current state does not allow this; check the state, then repeat your change.",
	},
	{
		NotFound, 404, reasonTopicInvalid, reasonFilterInvalid, reasonTopicInvalid, v3NotAuthorized, false,
		"There is nothing under this name; check the spelling.",
	},
	{
		Forbidden, 403, reasonNotAuthorized, reasonNotAuthorized, reasonNotAuthorized, v3NotAuthorized, false,
		"You may not do this; ask an operator or an admin.",
	},
	{
		Unsupported, 400, reasonTopicInvalid, reasonFilterInvalid, reasonImplementation, v3NotAuthorized, false,
		"The broker does not offer this; use what the documentation names instead.",
	},
	{
		Limit, 403, reasonQuota, reasonQuota, reasonQuota, v3Unavailable, false,
		"A limit is reached; remove something first or ask an admin to raise it.",
	},
	{
		TokenExpiring, 401, reasonImplementation, reasonImplementation, reasonNotAuthorized, v3NotAuthorized, false,
		"The token expires soon; renew it with me/rpc/auth.renew to stay connected.",
	},
	{
		Filtered, 403, reasonNotAuthorized, reasonNotAuthorized, reasonNotAuthorized, v3NotAuthorized, false,
		"The message has a word or link that is forbidden here; change it and send it again.",
	},
	{
		NoQuorum, 503, reasonImplementation, reasonImplementation, reasonUnavailable, v3Unavailable, true,
		"The cluster has no leader, or this node is not ready; try again in a few seconds.",
	},
	{
		StorageFull, 503, reasonQuota, reasonQuota, reasonQuota, v3Unavailable, true,
		"The cluster's disk is nearly full; try again when an admin has made room.",
	},
	{
		OutcomeUnknown, 503, reasonUnspecified, reasonUnspecified, reasonUnavailable, v3Unavailable, true,
		"It is not known whether this took effect; check that, or send a message again with the same cid.",
	},
	{
		Moved, 421, reasonImplementation, reasonImplementation, reasonServerMoved, v3Unavailable, false,
		"Another cluster serves this namespace; use its address.",
	},
	{
		LevelTooLow, 403, reasonNotAuthorized, reasonNotAuthorized, reasonNotAuthorized, v3NotAuthorized, false,
		"Your user level is too low to write in this room; wait until a moderator lowers its min_level.",
	},
	{
		Repeated, 403, reasonNotAuthorized, reasonNotAuthorized, reasonNotAuthorized, v3NotAuthorized, false,
		"You have just sent this text, and the room refuses repeats; write something else.",
	},
	{
		Suspended, 503, reasonImplementation, reasonImplementation, reasonUnavailable, v3Unavailable, true,
		"The operator has suspended this namespace; keep your data, and try again when it is resumed.",
	},
}

// unknown is the meaning of a code that is not in the table, which is a fault of the broker.
var unknown = meaning{
	"", 500, reasonUnspecified, reasonUnspecified, reasonUnspecified, v3Unavailable, false,
	"Something went wrong inside the broker; tell an admin, its log says more.",
}

var byCode = func() map[Code]*meaning {
	m := make(map[Code]*meaning, len(table))
	for i := range table {
		m[table[i].code] = &table[i]
	}
	return m
}()

func (c Code) meaning() *meaning {
	if m := byCode[c]; m != nil {
		return m
	}
	return &unknown
}

// Codes returns all codes of the table, in order.
func Codes() []Code {
	all := make([]Code, len(table))
	for i := range table {
		all[i] = table[i].code
	}
	return all
}

// Known reports whether c is in the table.
func (c Code) Known() bool { return byCode[c] != nil }

// Status returns the HTTP status; 500 for a code that is not in the table.
func (c Code) Status() int { return c.meaning().status }

// Title returns one sentence that says what is wrong and what to do. It is the same for all refusals with this code.
func (c Code) Title() string { return c.meaning().title }

// Reason returns the MQTT v5 reason code for PUBACK and PUBREC, which is always an error. outcome_unknown must not be
// acknowledged at all, whatever Reason returns.
func (c Code) Reason() byte { return c.meaning().puback }

// SubackReason returns the MQTT v5 reason code for SUBACK. In v3.1.1 the only error code is 0x80.
func (c Code) SubackReason() byte { return c.meaning().suback }

// ConnackReason returns the MQTT v5 reason code for CONNACK.
func (c Code) ConnackReason() byte { return c.meaning().connack }

// V3Connack returns the return code for a v3.1.1 CONNACK.
func (c Code) V3Connack() byte { return c.meaning().v3 }

// Retry reports whether the unchanged request may succeed later. Messages should be repeated with the same cid.
func (c Code) Retry() bool { return c.meaning().retry }
