package command

import (
	"encoding/binary"
	"errors"
	"fmt"
	"regexp"

	"github.com/madang-chat/madang/internal/wire"
)

// Outcome is the result code of a command. Its names are the error codes that clients get.
type Outcome byte

// Outcomes of commands. Done is the only success. Fenced means that a newer connection owns the session: the command
// changed nothing, and its sender is gone.
const (
	Done Outcome = iota
	Fenced
	NotFound
	NotMember
	Forbidden
	GuestReadOnly
	Frozen
	CIDConflict
	Conflict
	Limit
	Muted
	Banned
	SlowMode
	Outdated    // the Condition of the command does not hold
	Paused      // the namespace takes no writes for a moment
	Moved       // another cluster serves the namespace
	TooLarge    // The message is longer than its room allows.
	LevelTooLow // The user level of the sender is below the room's min_level.
	Repeated    // The sender has recently sent the same text to a room with no_repeats.
)

var outcomeNames = [...]string{
	"done", "fenced", "not_found", "not_member", "forbidden", "guest_read_only", "room_frozen", "cid_conflict", "conflict", "limit",
	"muted", "banned", "slow_mode", "conflict", "no_quorum", "moved", "too_large", "level_too_low", "repeated",
}

// String returns the code that clients get.
func (o Outcome) String() string {
	if int(o) < len(outcomeNames) {
		return outcomeNames[o]
	}
	return "unknown"
}

// Result is the answer to a command.
type Result struct {
	Outcome   Outcome
	Duplicate bool   // the message exists already: Seq and TS are those of its entry
	Present   bool   // Take: the session existed and was kept; Join, Moderate, RoomPut: nothing changed
	Created   bool   // Append, RoomCreate, RoomPut: the room was created
	Pending   bool   // Moderate, RoomCreate: invited users must accept first
	Seq       uint64 // Append, Join, Leave, Moderate: seq of the entry
	// TS is the time of the entry in ms. With Muted, Banned, SlowMode and Repeated it is the remaining time in ms,
	// 0 = no end.
	TS int64
	// number has another meaning for each command; result_values.go has its constructors and accessors.
	number uint64
	// Outbox is the number of the outbox item whose FollowUp updates the lists of the user, 0 = none.
	Outbox uint64
	Detail string // explains a refusal to users
	Limit  string // with the outcome Limit: its configuration key, "" if the limit is fixed
}

// Text returns the detail for users, with the key of the limit in parentheses.
func (r *Result) Text() string {
	if r.Limit == "" {
		return r.Detail
	}
	return r.Detail + " (" + r.Limit + ")"
}

// limitInText finds the detail and the limit in the output of Text.
var limitInText = regexp.MustCompile(`(?s)^(.*) \((\w+\.\w+)\)$`)

const (
	resultVersion  = 1
	flagDuplicate  = 1
	flagPresent    = 2
	flagCreated    = 4
	flagPending    = 8
	resultMinBytes = 7
)

// Encode returns the stored form: version, outcome, flags, uvarints seq ts number outbox, then Text. The limit has no
// bytes of its own, because the releases store and send it in the text.
func (r *Result) Encode() []byte {
	b := make([]byte, 3, resultMinBytes+16+len(r.Detail))
	b[0], b[1] = resultVersion, byte(r.Outcome)
	if r.Duplicate {
		b[2] |= flagDuplicate
	}
	if r.Present {
		b[2] |= flagPresent
	}
	if r.Created {
		b[2] |= flagCreated
	}
	if r.Pending {
		b[2] |= flagPending
	}
	b = binary.AppendUvarint(b, r.Seq)
	b = binary.AppendUvarint(b, uint64(r.TS))
	b = binary.AppendUvarint(b, r.number)
	b = binary.AppendUvarint(b, r.Outbox)
	return append(b, r.Text()...)
}

// ErrResult is returned for bytes that are not a result.
var ErrResult = errors.New("result cannot be decoded")

// DecodeResult decodes the output of Encode.
func DecodeResult(b []byte) (Result, error) {
	if r := wire.Record(b, resultVersion); r.Bad {
		return Result{}, fmt.Errorf("result: %w", r.Fault(ErrResult))
	}
	if len(b) < resultMinBytes {
		return Result{}, ErrResult
	}
	r := Result{
		Outcome:   Outcome(b[1]),
		Duplicate: b[2]&flagDuplicate != 0,
		Present:   b[2]&flagPresent != 0,
		Created:   b[2]&flagCreated != 0,
		Pending:   b[2]&flagPending != 0,
	}
	b = b[3:]
	for _, dst := range []*uint64{&r.Seq, (*uint64)(nil), &r.number, &r.Outbox} {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			return Result{}, ErrResult
		}
		if dst == nil {
			r.TS = int64(v)
		} else {
			*dst = v
		}
		b = b[n:]
	}
	r.Detail = string(b)
	if r.Outcome == Limit {
		if m := limitInText.FindStringSubmatch(r.Detail); m != nil {
			r.Detail, r.Limit = m[1], m[2]
		}
	}
	return r, nil
}
