package support

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Statuses of a ticket. The status of a room has only the first four.
const (
	statusBot     = "bot"
	statusWaiting = "waiting"
	statusOpen    = "open"
	statusClosed  = "closed"
	statusSpam    = "spam"
	statusErase   = "erase"
)

// ticket is the value of the state key ticket.{id} of the room desk. Operators set Status and Operator, and the job sets the
// rest. Times are log times in ms.
type ticket struct {
	Status   string `json:"status"`
	Operator string `json:"operator,omitempty"`
	From     uint64 `json:"from"`               // seq of the first message since the last close
	Head     uint64 `json:"head"`               // seq of the newest message
	Queued   int64  `json:"queued,omitempty"`   // first message, or the bot's hand-over
	Claimed  int64  `json:"claimed,omitempty"`  // claim of the operator who answered first, or who has the ticket
	Answered int64  `json:"answered,omitempty"` // first answer of an operator
	Asked    int64  `json:"asked,omitempty"`    // oldest message of the visitor that has no answer
	Since    int64  `json:"since,omitempty"`    // start of the present wait, which has its own alerts
	Bot      string `json:"bot,omitempty"`      // the bot that had the conversation first
	Name     string `json:"name,omitempty"`
	Verified bool   `json:"verified,omitempty"` // the site has signed the name
	Customer string `json:"customer,omitempty"` // the id that the site has signed
}

// roomStatus is the value of the state key status of a conversation.
type roomStatus struct {
	Status   string   `json:"status"`
	Place    int      `json:"place,omitempty"`   // in the queue, from 1
	Delayed  bool     `json:"delayed,omitempty"` // the visitor has waited for escalateAfter
	Operator operator `json:"operator,omitzero"`
	Seq      uint64   `json:"seq,omitempty"`   // head of the last close
	Rated    bool     `json:"rated,omitempty"` // the visitor has rated the last close
}

type operator struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// stored is the value of a state key.
type stored[T any] struct {
	value T
	ver   uint64 // 0 = the key is not set
	at    int64  // log time of the last change
	by    string // its author
}

// messageKind is what a message of a conversation means for its ticket.
type messageKind int

const (
	kindOther    messageKind = iota // deleted, expired, the code of an address, or an interrupted or empty answer
	kindQuestion                    // of the visitor
	kindHandover                    // of the visitor; it is also a question
	kindRating
	kindAnswer // of an operator
	kindBotAnswer
	kindBotHandover
)

// message is the part of a message that the job needs.
type message struct {
	kind     messageKind
	seq      uint64
	at       int64
	score    int    // of a rating
	name     string // of the visitor
	verified bool
}

func (m message) isQuestion() bool { return m.kind == kindQuestion || m.kind == kindHandover }

func (m message) isAnswer() bool { return m.kind == kindAnswer || m.kind == kindBotAnswer }

// conversation is all that the job knows about one visitor when it plans.
type conversation struct {
	id       string
	room     *storage.Room // nil = missing
	ticket   stored[ticket]
	status   stored[roomStatus]
	messages []message                 // since the last close
	staff    map[string]command.Member // operators and bots in the room
	notes    []uint64                  // seqs in the room desk; read only if the conversation is to be erased

	customer, customerUser string             // attributes of the room; "" = the visitor is anonymous
	customerDeleted        command.DeleteMode // how customerUser was deleted; "" = not at all

	isBanned, isDeleted, isErased bool // the visitor
	isOutside                     bool // the visitor is no member of the room, but can log in
	isOperatorDeleted             bool // the operator in the status
	isBotDeleted                  bool // the bot in the ticket
	isAlerted, isEscalated        bool // the desk has these alerts for the present wait
}

// firstQuestion returns the visitor's first message after a seq.
func (c *conversation) firstQuestion(after uint64) (m message, ok bool) {
	i := slices.IndexFunc(c.messages, func(m message) bool { return m.seq > after && m.isQuestion() })
	if i < 0 {
		return m, false
	}
	return c.messages[i], true
}

// addMessages updates the head, the name and the times of a ticket. Messages that it has counted before change nothing.
func (t *ticket) addMessages(messages []message) {
	for _, m := range messages {
		if m.seq < t.From {
			continue
		}
		t.Head = m.seq
		if m.name != "" && (m.verified || !t.Verified) {
			t.Name, t.Verified = m.name, m.verified
		}
		switch {
		case m.isQuestion():
			t.Asked = cmp.Or(t.Asked, m.at)
		case m.kind == kindAnswer && t.Queued != 0 && m.at >= t.Queued:
			t.Asked, t.Answered = 0, cmp.Or(t.Answered, m.at)
		case m.kind == kindBotAnswer && t.Status == statusBot:
			t.Asked = 0
		}
		if (m.kind == kindHandover || m.kind == kindBotHandover) && t.Status == statusBot {
			t.Status, t.Queued, t.Asked = statusWaiting, m.at, m.at
		}
	}
}

// withoutProgress returns the ticket without the fields that change with each message.
func (t ticket) withoutProgress() ticket {
	t.Head, t.Asked, t.Answered = 0, 0, 0
	return t
}

// waiter is a conversation in the queue.
type waiter struct {
	queued int64
	id     string
}

func compareWaiters(a, b waiter) int {
	return cmp.Or(cmp.Compare(a.queued, b.queued), cmp.Compare(a.id, b.id))
}

// team is the part of a desk on which all tickets depend.
type team struct {
	hours     Hours
	bot       string            // "" = none that can answer
	onDuty    []string          // in byte order
	operators map[string]string // display names of all members of the room desk, by user
}
