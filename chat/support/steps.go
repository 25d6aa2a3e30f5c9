package support

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file makes the commands of a plan. Each has a cid or a version, or changes nothing when it is repeated.

// Types of messages in the room desk, and in conversations.
const (
	typeNote     = "note"
	typeWaiting  = "waiting"
	typeHanded   = "handed"
	typeClosed   = "closed"
	typeRated    = "rated"
	typeContact  = "contact"
	typeRating   = "rating"
	typeHandover = "handover"
)

const (
	statusKey     = "status"
	mentionsAtMax = 50 // users that one message notifies
)

var supportActor = command.Actor{User: access.SupportUser, Admin: true}

func visitorOf(id string) string { return access.VisitorPrefix + id }

// jsonOf encodes a value of strings and numbers, which cannot fail.
func jsonOf(v any) []byte {
	b, _ := json.Marshal(v) //nolint:errchkjson // see above
	return b
}

func (p *planner) add(cmd command.Command) { p.steps = append(p.steps, cmd) }

// setTicket ignores limits.state_keys, since an accepted message must get its ticket. limits.tickets stops new visitors earlier.
func (p *planner) setTicket(t ticket) { p.putTicket(jsonOf(t)) }

func (p *planner) deleteTicket() { p.putTicket(nil) }

func (p *planner) putTicket(data []byte) {
	p.add(&command.SetState{Room: deskRoomOf(p.ns), From: supportActor, Key: ticketPrefix + p.id, Data: data, IfVer: new(p.ticket.ver)})
}

func (p *planner) setStatus(s roomStatus) {
	p.add(&command.SetState{Room: p.room.Key, From: supportActor, Key: statusKey, Data: jsonOf(s), IfVer: new(p.status.ver)})
}

// admit makes a user a member; "" = none. It is a Join, since an invitation can need an answer or be refused by a block.
func (p *planner) admit(user string, isOperator bool) {
	if user == "" {
		return
	}
	m, isIn := p.staff[user]
	if !isIn {
		p.add(&command.Join{Room: p.room.Key, By: command.Actor{User: user, Admin: true}})
	}
	if isOperator && m.Role != command.RoleOperator {
		p.add(&command.Moderate{Room: p.room.Key, By: supportActor, Act: command.ActRole, User: user, Role: command.RoleOperator})
	}
}

// readmitVisitor lifts the visitor's ban, and restores the membership that the ban has removed.
func (p *planner) readmitVisitor() {
	if p.isBanned {
		p.add(&command.Moderate{Room: p.room.Key, By: supportActor, Act: command.ActUnban, User: visitorOf(p.id)})
	}
	if p.isOutside {
		p.admit(visitorOf(p.id), false)
	}
}

// removeStaff removes all operators and bots except one. It is a Leave, since a kick would add an entry to their inbox.
func (p *planner) removeStaff(except string) {
	for _, user := range slices.Sorted(maps.Keys(p.staff)) {
		if user != except {
			p.add(&command.Leave{Room: p.room.Key, By: command.Actor{User: user}})
		}
	}
}

// forgetCustomer removes the name and the id of a deleted customer from a conversation that stays.
func (p *planner) forgetCustomer() {
	p.add(&command.RoomSet{
		Room: p.room.Key, By: supportActor, Name: new(""), Attributes: []command.Attribute{{Name: attributeCustomer}, {Name: attributeCustomerUser}},
	})
}

func (p *planner) deleteNote(seq uint64) {
	p.add(&command.Append{
		Room: deskRoomOf(p.ns), From: supportActor, Type: storage.TypeDelete, Target: seq, Tail: fmt.Appendf(nil, `,"target":%d,"data":{}`, seq),
	})
}

// pushTexts has the texts of the records that notify operators, by type and language.
var pushTexts = map[string]map[string]string{
	typeWaiting: {"en": "A visitor is waiting.", "ko": "상담을 기다리는 고객이 있습니다."},
	typeHanded:  {"en": "A conversation was handed over to you.", "ko": "새 상담이 배정되었습니다."},
}

// record appends a message to the room desk. It has no hash, so a repeat with other data is still a duplicate.
func (p *planner) record(typ, cid string, mentions []string, data any) {
	var tail []byte
	if len(mentions) > 0 {
		tail = fmt.Appendf(tail, `,"mentions":%s`, jsonOf(mentions))
	}
	if texts := pushTexts[typ]; texts != nil {
		tail = fmt.Appendf(tail, `,"meta":{"push":%s}`, jsonOf(texts))
	}
	p.add(&command.Append{
		Room: deskRoomOf(p.ns), From: supportActor, Type: typ, CID: cid, Mentions: mentions, Tail: fmt.Appendf(tail, `,"data":%s`, jsonOf(data)),
	})
}

func alertCID(id string, since int64) string      { return fmt.Sprintf("waiting.%s.%d", id, since) }
func escalationCID(id string, since int64) string { return alertCID(id, since) + ".all" }

// recordWaiting mentions users in as many messages as they need. The last message has the plain cid, which proves that all were sent.
func (p *planner) recordWaiting(cid string, users []string) {
	data := map[string]string{"conversation": p.id, "text": pushTexts[typeWaiting]["en"]}
	for ; len(users) > mentionsAtMax; users = users[mentionsAtMax:] {
		p.record(typeWaiting, fmt.Sprintf("%s.%d", cid, len(users)), users[:mentionsAtMax], data)
	}
	p.record(typeWaiting, cid, users, data)
}

// recordHandOver mentions the new operator, who may not be looking at the inbox.
func (p *planner) recordHandOver(user string) {
	data := map[string]string{"conversation": p.id, "text": pushTexts[typeHanded]["en"]}
	p.record(typeHanded, fmt.Sprintf("handed.%s.%d", p.id, p.ticket.ver), []string{user}, data)
}

// closeRecord is the data of a message closed.
type closeRecord struct {
	Conversation string `json:"conversation"`
	Status       string `json:"status"`
	Operator     string `json:"operator,omitempty"`
	Bot          string `json:"bot,omitempty"`
	From         uint64 `json:"from"`
	Head         uint64 `json:"head"`
	Queued       int64  `json:"queued,omitempty"`
	Claimed      int64  `json:"claimed,omitempty"`
	Answered     int64  `json:"answered,omitempty"`
	Waited       *int64 `json:"waited,omitempty"`   // ms of office hours from Queued to Claimed
	Response     *int64 `json:"response,omitempty"` // the same to Answered
}

func (p *planner) recordClose(t ticket, head uint64) {
	sinceQueued := func(at int64) *int64 {
		if at == 0 || t.Queued == 0 {
			return nil
		}
		return new(p.hours.between(t.Queued, at))
	}
	r := closeRecord{
		Conversation: p.id, Status: statusClosed, Operator: p.operatorNamed(t.Operator).ID, Bot: t.Bot, From: t.From, Head: head,
		Queued: t.Queued, Claimed: t.Claimed, Answered: t.Answered, Waited: sinceQueued(t.Claimed), Response: sinceQueued(t.Answered),
	}
	if t.Status == statusSpam {
		r.Status = statusSpam
	}
	p.record(typeClosed, fmt.Sprintf("closed.%s.%d.%d", p.id, t.From, p.ticket.value.Head), nil, r)
}

func (p *planner) recordRating(status roomStatus, score int) {
	data := map[string]any{"conversation": p.id, "close": status.Seq, "score": score}
	if status.Status == statusClosed && status.Operator.ID != "" { // any other status names the operator of a later ticket
		data["operator"] = status.Operator.ID
	}
	p.record(typeRated, fmt.Sprintf("rated.%s.%d", p.id, status.Seq), nil, data)
}
