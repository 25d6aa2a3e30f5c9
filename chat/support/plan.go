package support

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	progressEvery = time.Second      // between updates of a ticket that only follow its messages
	escalateAfter = 3 * time.Minute  // of office hours in the queue, until all operators are alerted
	requeueAfter  = 5 * time.Minute  // without an answer of the operator
	botPatience   = 30 * time.Second // without an answer of the bot
	botIdle       = 30 * time.Minute // without a message, until the bot's ticket is closed
	keepEmpty     = time.Hour        // for a conversation without a message
	heldPause     = time.Minute      // between checks while nothing may be removed
	placeEvery    = time.Second      // between updates of a place in the queue, for each placesPerStep places
	placesPerStep = 10
)

// situation is the state of a desk at one log time.
type situation struct {
	team

	ns     string
	keep   time.Duration // 0 = for ever
	queue  []waiter      // ordered
	now    int64
	isHeld bool // the clock has jumped, so nothing may expire
}

// planner collects the result of plan.
type planner struct {
	*situation
	*conversation

	steps []command.Command
	due   int64
}

// plan compares a ticket with its room, and returns the commands that remove the difference. It reads and changes nothing.
// due is the log time at which the result can change by itself; 0 = never.
//
// The caller must stop at the first command that fails. A plan that was cut short anywhere is completed by the next plan.
func plan(s *situation, c *conversation) (steps []command.Command, due int64) {
	p := planner{situation: s, conversation: c}
	switch status := c.ticket.value.Status; {
	case s.mustErase(c) && c.room != nil && c.room.IsOnHold():
		p.checkAt(s.now + heldPause.Milliseconds())
	case s.mustErase(c):
		p.erase()
	case c.customerDeleted != "" && !c.isDeleted:
		p.add(&command.DeleteUser{Key: storage.UserKey{NS: s.ns, User: visitorOf(c.id)}, By: supportActor, Mode: c.customerDeleted})
	case c.isDeleted && (c.room.Name != "" || c.customer != ""):
		p.forgetCustomer()
	case c.ticket.ver != 0 && c.room.Made > c.ticket.at: // the ticket belongs to an earlier room
		p.deleteTicket()
	case status == statusClosed || status == statusSpam || c.isDeleted && c.ticket.ver != 0:
		p.close()
	case p.isBotDone():
		t := c.ticket.value
		t.Status = statusClosed
		p.setTicket(t)
	default:
		p.serve()
		if at := s.expiry(c); at > s.now {
			p.checkAt(at)
		} else if at != 0 {
			p.checkAt(s.now + heldPause.Milliseconds())
		}
	}
	return p.steps, p.due
}

func (p *planner) checkAt(at int64) { p.due = min(cmp.Or(p.due, at), at) }

// hasPassed reports whether a log time has come. If not, it asks for a plan at that time.
func (p *planner) hasPassed(at int64) bool {
	if at > p.now {
		p.checkAt(at)
	}
	return at <= p.now
}

func isEmpty(r *storage.Room) bool { return r.Head.Said <= max(r.MadePos, 1) }

// expiry returns the log time at which a silent conversation is erased; 0 = never.
func (s *situation) expiry(c *conversation) int64 {
	last := max(c.room.Head.SaidTS, c.room.Made)
	if c.ticket.value.Status == statusOpen { // an operator may be about to write
		last = max(last, c.ticket.at)
	}
	switch {
	case isEmpty(c.room) && !c.isBanned:
		return last + keepEmpty.Milliseconds()
	case s.keep > 0:
		return last + s.keep.Milliseconds()
	}
	return 0
}

// mustErase reports whether nothing of a conversation may stay.
func (s *situation) mustErase(c *conversation) bool {
	if c.room == nil || c.isErased || c.ticket.value.Status == statusErase && c.ticket.at >= c.room.Made {
		return true
	}
	at := s.expiry(c)
	return at != 0 && at <= s.now && !s.isHeld
}

// erase deletes the notes first, since a new leader finds them only through the room or the ticket.
func (p *planner) erase() {
	for _, seq := range p.notes {
		p.deleteNote(seq)
	}
	if p.room != nil { // the condition keeps a message that arrives as the conversation expires
		p.add(&command.RoomDelete{Room: p.room.Key, By: supportActor, If: &command.Condition{Match: []string{p.room.Version()}}})
	}
	if p.ticket.ver != 0 {
		p.deleteTicket()
	}
}

// close records the end of a ticket. A question after the ticket's head then gets a new ticket.
func (p *planner) close() {
	t, was := p.currentTicket(), p.status.value
	if t.Status == statusSpam && !p.isBanned {
		p.add(&command.Moderate{Room: p.room.Key, By: supportActor, Act: command.ActBan, User: visitorOf(p.id)})
	}
	head := max(min(t.Head, p.room.Head.Seq), was.Seq)
	isAll := t.Status == statusSpam || p.isDeleted
	if isAll || was.Status != statusClosed || was.Seq < head { // otherwise an earlier plan has set the status
		next, isAsked := p.firstQuestion(head)
		seen := slices.DeleteFunc(slices.Clone(p.messages), func(m message) bool { return isAsked && !isAll && m.seq >= next.seq })
		if len(seen) > 0 {
			head = max(head, seen[len(seen)-1].seq)
		}
		if !p.isDeleted { // the messages of a deleted visitor look like those of a deleted operator
			t.addMessages(seen)
		}
	}
	if t.From != 0 {
		p.recordClose(t, head)
	}
	closed := roomStatus{Status: statusClosed, Operator: p.operatorNamed(t.Operator), Seq: head, Rated: was.Rated && was.Seq == head}
	if closed != was {
		p.setStatus(closed)
	}
	p.removeStaff("")
	p.deleteTicket()
}

// serve keeps the ticket, the members and the status of a conversation that is not being closed.
func (p *planner) serve() {
	next := p.status.value
	if p.isOperatorDeleted {
		next.Operator = operator{}
	}
	p.rate(&next)
	t, ok := p.nextTicket()
	if !ok {
		p.idle(next)
		return
	}
	if p.ticket.ver != 0 && p.ticket.value.From == 0 { // an agent has reopened it; setTicket below ends this state
		p.readmitVisitor()
	}
	if p.isHandedOver(t) { // before the ticket is set, which replaces its author
		p.recordHandOver(t.Operator)
	}
	isUrgent := p.ticket.ver == 0 || t.withoutProgress() != p.ticket.value.withoutProgress()
	if isUrgent || t != p.ticket.value && p.hasPassed(p.ticket.at+progressEvery.Milliseconds()) {
		p.setTicket(t)
	}
	next.Status, next.Place, next.Operator = t.Status, 0, p.operatorNamed(t.Operator)
	next.Delayed = t.Status == statusWaiting && p.hasPassed(t.Since+escalateAfter.Milliseconds())
	serving := t.Operator
	switch t.Status {
	case statusBot:
		serving = p.bot
	case statusWaiting:
		ahead, _ := slices.BinarySearchFunc(p.queue, waiter{t.Queued, p.id}, compareWaiters)
		next.Place = ahead + 1
	}
	p.admit(serving, t.Status == statusOpen)
	// Each claim moves the whole queue, so places at its end are updated less often.
	moved := p.status.value
	moved.Place = next.Place
	pause := placeEvery * time.Duration(1+(next.Place-1)/placesPerStep)
	if next != moved || next != p.status.value && p.hasPassed(p.status.at+pause.Milliseconds()) {
		p.setStatus(next)
	}
	p.removeStaff(serving)
	if t.Status == statusWaiting {
		p.alert(t)
	}
}

// isHandedOver reports whether a user has just given a ticket to another user.
func (p *planner) isHandedOver(t ticket) bool {
	_, isIn := p.staff[t.Operator]
	return t.Status == statusOpen && !isIn && p.ticket.by != t.Operator && p.ticket.by != access.SupportUser
}

// idle keeps a conversation that has no ticket. The bot joins before the first message, so that its subscription delivers it.
func (p *planner) idle(next roomStatus) {
	if p.status.ver != 0 {
		next.Status, next.Place, next.Delayed = statusClosed, 0, false
	}
	if next != p.status.value {
		p.setStatus(next)
	}
	bot := ""
	if isEmpty(p.room) {
		bot = p.bot
	}
	p.admit(bot, false)
	p.removeStaff(bot)
}

// rate records the first rating after the last close.
func (p *planner) rate(status *roomStatus) {
	i := slices.IndexFunc(p.messages, func(m message) bool { return m.kind == kindRating && m.score != 0 })
	if i >= 0 && status.Seq != 0 && !status.Rated {
		p.recordRating(*status, p.messages[i].score)
		status.Rated = true
	}
}

// currentTicket returns the stored ticket without the name of a deleted bot.
func (p *planner) currentTicket() ticket {
	t := p.ticket.value
	if p.isBotDeleted {
		t.Bot = storage.DeletedUser
	}
	return t
}

// nextTicket returns the ticket as it should be. ok is false if the conversation needs none.
func (p *planner) nextTicket() (t ticket, ok bool) {
	t = p.currentTicket()
	first, isAsked := p.firstQuestion(0)
	switch {
	case p.ticket.ver == 0 && (!isAsked || p.isDeleted):
		return t, false
	case p.ticket.ver == 0 && p.bot != "":
		t = ticket{Status: statusBot, From: first.seq, Bot: p.bot}
	case t.From == 0 && isAsked:
		t.From, t.Queued = first.seq, first.at
	case t.From == 0: // an operator has reopened the conversation
		t.From, t.Head = p.room.Head.Seq+1, p.status.value.Seq
	}
	t.addMessages(p.messages)
	if t.Customer = p.customer; p.customer != "" && p.room.Name != "" && !t.Verified { // the visitor has logged in after their last message
		t.Name, t.Verified = p.room.Name, true
	}
	if p.mustWait(t) {
		t.Status = statusWaiting
	}
	if t.Status != statusBot {
		t.Queued = cmp.Or(t.Queued, p.now)
	}
	switch t.Status {
	case statusOpen:
		t.Claimed, t.Since = cmp.Or(t.Claimed, max(p.ticket.at, t.Queued)), 0
	case statusWaiting:
		t.Operator, t.Since = "", cmp.Or(t.Since, p.now)
		if t.Answered == 0 { // a claim without an answer has not ended the visitor's wait
			t.Claimed = 0
		}
	case statusBot:
		t.Operator, t.Since = "", 0
	}
	return t, true
}

// mustWait reports whether a ticket belongs in the queue. That includes a ticket with an unknown status.
func (p *planner) mustWait(t ticket) bool {
	switch t.Status {
	case statusBot:
		return p.bot == "" || t.Asked != 0 && p.hasPassed(t.Asked+botPatience.Milliseconds())
	case statusOpen:
		joined, isIn := p.staff[t.Operator]
		return !slices.Contains(p.onDuty, t.Operator) ||
			isIn && t.Asked != 0 && p.hasPassed(max(t.Asked, joined.At)+requeueAfter.Milliseconds())
	}
	return true
}

// isBotDone reports whether the visitor has left the bot's last answer without a reply. The bot cannot close a ticket itself.
func (p *planner) isBotDone() bool {
	t := p.ticket.value
	t.addMessages(p.messages)
	return t.Status == statusBot && t.Asked == 0 && p.hasPassed(max(p.room.Head.SaidTS, p.ticket.at)+botIdle.Milliseconds())
}

// alert mentions the operators on duty, and later all operators.
func (p *planner) alert(t ticket) {
	isNew := t.Since != p.ticket.value.Since
	if isNew || !p.isAlerted {
		p.recordWaiting(alertCID(p.id, t.Since), p.onDuty)
	}
	if (isNew || !p.isEscalated) && p.hasPassed(p.hours.after(t.Since, escalateAfter)) {
		p.recordWaiting(escalationCID(p.id, t.Since), slices.Sorted(maps.Keys(p.operators)))
	}
}

func (p *planner) operatorNamed(user string) operator {
	if name, ok := p.operators[user]; ok {
		return operator{ID: user, Name: name}
	}
	return operator{}
}
