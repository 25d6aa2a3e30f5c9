package support

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	mailAfter          = 2 * time.Minute    // for which the visitor has not read an answer
	mailWithin         = 7 * 24 * time.Hour // an older answer is not mailed
	visitorMailsPerDay = 10
	alertMailsPerDay   = 50
	mailKey            = "mail"
)

// Statuses of a mail.
const (
	mailSent         = "sent"
	mailDelayed      = "delayed" // it is tried again
	mailLimited      = "limited" // it waits for the next day
	mailFailed       = "failed"
	mailUnsubscribed = "unsubscribed"
	mailUnconfirmed  = "unconfirmed" // the visitor has not entered the code
)

// mailState is the value of the state key mail of a conversation.
type mailState struct {
	Status  string `json:"status,omitempty"`  // of the last mail to the visitor
	At      int64  `json:"at,omitempty"`      // log time at which it got that status
	Seq     uint64 `json:"seq,omitempty"`     // answers up to it need no further mail
	Alerted int64  `json:"alerted,omitempty"` // Since of the last ticket for which the operators got a mail

	Address addressState `json:"address,omitzero"`
	Codes   int          `json:"codes,omitempty"` // number of mails with a code
}

// mailCheck sends the mails that are due in one conversation.
type mailCheck struct {
	*mailQueue

	id    string
	staff team
	room  *storage.Room
	state mailState
	next  int64 // log time of the next check; 0 = at the next change
}

func (c *mailCheck) checkAt(at int64) { c.next = min(cmp.Or(c.next, at), at) }

func (c *mailCheck) run(ctx context.Context) (err error) {
	if c.room, err = c.Store.Room(storage.RoomKey{NS: c.Desk.Namespace, Room: access.TalkPrefix + c.id}); err != nil || c.room == nil {
		return err
	}
	was, err := readStored[mailState](c.Store, c.room.Key, mailKey)
	if err != nil {
		return err
	}
	c.state = was.value
	if err = errors.Join(c.mailVisitor(ctx), c.mailOperators(ctx)); c.state == was.value {
		return err
	}
	return errors.Join(err, c.commit(ctx, &command.SetState{Room: c.room.Key, From: supportActor, Key: mailKey, Data: jsonOf(c.state)}))
}

func (c *mailCheck) mailVisitor(ctx context.Context) error {
	now := c.Leader.LogTime()
	answers, err := c.missedAnswers(now)
	if err != nil {
		return err
	}
	isDue := false
	if len(answers) > 0 {
		at := answers[0].TS + mailAfter.Milliseconds()
		isDue = at <= now
		if !isDue {
			c.checkAt(at)
		}
	} else if slices.Contains([]string{mailDelayed, mailLimited, mailUnconfirmed}, c.state.Status) {
		c.state.Status, c.state.At = "", 0
	}
	// A known address is checked in an old conversation too, because it may have unsubscribed.
	if !isDue && c.state.Address.Hash == "" && c.room.Head.SaidTS < now-codeWithin.Milliseconds() {
		return nil
	}
	contact, err := ReadContact(c.Store, c.room.Key, visitorOf(c.id))
	if err != nil || contact.Email == "" {
		return err
	}
	isConfirmed, err := c.confirm(ctx, contact, isDue)
	if err != nil || !isDue {
		return err
	}
	if !isConfirmed {
		if status := c.state.Address.whyNotMailed(); status != c.state.Status {
			c.state.Status, c.state.At = status, now
		}
		return nil
	}
	result, err := c.mailAnswers(ctx, contact, answers)
	if err != nil {
		return err
	}
	if result.status != c.state.Status || result.retryAt == 0 {
		c.state.Status, c.state.At = result.status, now
	}
	if result.retryAt != 0 {
		c.checkAt(result.retryAt)
	} else {
		c.state.Seq = answers[len(answers)-1].Seq
	}
	return nil
}

// missedAnswers returns the messages of human operators that the visitor has neither read nor got by mail.
func (c *mailCheck) missedAnswers(now int64) ([]*storage.Entry, error) {
	k, head, oldest := c.room.Key, c.room.Head.Seq, now-mailWithin.Milliseconds()
	if c.room.Head.SaidTS < oldest {
		return nil, nil
	}
	mark, err := c.Store.Mark(k, visitorOf(c.id))
	done := max(mark.Read, c.state.Seq)
	if err != nil || done >= head {
		return nil, err
	}
	entries, err := c.Store.View(k).PageBefore(head+1, int(min(head-done, entriesRead)), math.MaxInt)
	if err != nil {
		return nil, err
	}
	entries = slices.DeleteFunc(entries, func(e *storage.Entry) bool {
		if e.Seq <= done || !e.Message() || e.Type == typeHandover || e.TS < oldest {
			return true
		}
		if !command.HasInbox(e.User) || e.User == visitorOf(c.id) {
			return true
		}
		_, isNews := feed.IsNews(c.Store, k, visitorOf(c.id), e)
		return !isNews || e.Erased > 0
	})
	var answers []*storage.Entry
	for _, e := range entries {
		isAnswer, err := c.isFromAgent(e)
		if err != nil {
			return nil, err
		}
		if isAnswer {
			answers = append(answers, e)
		}
	}
	return c.finishedAnswers(answers)
}

// isFromAgent reports whether an agent wrote a message, even if the agent has left the desk since. The room's log
// tells a former agent from a bot, because only an agent gets the moderator's role after joining.
func (c *mailCheck) isFromAgent(message *storage.Entry) (bool, error) {
	if c.staff.operators[message.User] != "" {
		return true, nil
	}
	earlier, err := c.Store.View(c.room.Key).PageBefore(message.Seq, entriesRead, math.MaxInt)
	for _, e := range slices.Backward(earlier) {
		if e.Type == storage.TypeSystem && fieldOf[string](e.JSON, "data", "user") == message.User {
			return fieldOf[command.Role](e.JSON, "data", "role") == command.RoleOperator, nil
		}
	}
	return false, err
}

// finishedAnswers returns the answers before the first one that still grows, without the streams that stayed empty.
// The end of a stream causes the next check.
func (c *mailCheck) finishedAnswers(answers []*storage.Entry) (finished []*storage.Entry, _ error) {
	for _, e := range answers {
		m, err := current.Read(c.Store, nil, c.room.Key, e)
		if err != nil || m.IsOpen() {
			return finished, err
		}
		if !m.IsEmptyStream() {
			finished = append(finished, e)
		}
	}
	return finished, nil
}

func (c *mailCheck) mailAnswers(ctx context.Context, to Contact, answers []*storage.Entry) (tried, error) {
	return c.mailTo(ctx, to, c.mailID(to.Email, answers[len(answers)-1].Seq), func(s *Settings) (string, string, error) {
		body, err := c.composeAnswers(s, to, answers)
		return c.mailText(s, to.Language, "subject"), body, err
	})
}

// mailTo sends a mail to a visitor, unless the address has unsubscribed.
func (c *mailCheck) mailTo(
	ctx context.Context, to Contact, id string, compose func(*Settings) (subject, body string, err error),
) (tried, error) {
	ns := c.Desk.Namespace
	mailbox := mailboxOf(c.Mailer.ClusterKey(ns), ns, to.Email)
	if isStopped, err := c.isUnsubscribed(to.Email); err != nil || isStopped {
		return tried{status: mailUnsubscribed}, err
	}
	s, err := ReadSettings(c.Store, ns)
	if err != nil {
		return tried{}, err
	}
	subject, body, err := compose(&s)
	if err != nil {
		return tried{}, err
	}
	// A correction of the address ends only older tokens. One that came just before this mail's token must stop the mail.
	if now, err := ReadContact(c.Store, c.room.Key, visitorOf(c.id)); err != nil || now != to {
		return tried{status: mailDelayed, retryAt: c.Leader.LogTime()}, err
	}
	m := c.visitorMail(&s, to, mailbox, subject, body)
	m.ID, m.Thread = id, c.mailID(to.Email, "thread")
	return c.deliver(ctx, c.id, m, mailbox, visitorMailsPerDay)
}

func (c *mailCheck) isUnsubscribed(address string) (bool, error) {
	ns := c.Desk.Namespace
	_, ver, err := stateData(c.Store, mailRoomOf(ns), unsubscribedKey(mailboxOf(c.Mailer.ClusterKey(ns), ns, address)))
	return ver != 0, err
}

func (c *mailCheck) mailID(to string, about any) string {
	return keyedHash(c.Mailer.ClusterKey(c.Desk.Namespace), "id", c.Desk.Namespace, c.id, to, fmt.Sprint(about))
}

func (c *mailCheck) mailOperators(ctx context.Context) error {
	stored, err := readStored[ticket](c.Store, deskRoomOf(c.Desk.Namespace), ticketPrefix+c.id)
	t := stored.value
	if err != nil || t.Status != statusWaiting || t.Since == 0 || t.Since == c.state.Alerted {
		return err
	}
	if at := c.staff.hours.after(t.Since, escalateAfter); at > c.Leader.LogTime() {
		c.checkAt(at)
		return nil
	}
	settings, err := ReadSettings(c.Store, c.Desk.Namespace)
	if err != nil {
		return err
	}
	addresses, err := c.operatorAddresses(settings.Email)
	isDone := err == nil && len(addresses) > 0
	for _, to := range addresses {
		m := c.composeAlert(&settings, to)
		m.ID, m.Thread = c.mailID(to, t.Since), c.mailID(to, "alerts")
		// Alerts have their own count, which a visitor who types an operator's address cannot use up.
		mailbox := keyedHash(c.Mailer.ClusterKey(c.Desk.Namespace), "alerts", to)
		result, err := c.deliver(ctx, c.id, m, mailbox, alertMailsPerDay)
		if err != nil {
			return err
		}
		if result.status == mailFailed {
			c.Logger.Error("the mail server refuses the address of an operator; correct it in the desk's settings",
				"desk", c.Desk.Namespace)
		}
		if result.status == mailDelayed {
			isDone = false
			c.checkAt(result.retryAt)
		}
	}
	if isDone {
		c.state.Alerted = t.Since
	}
	return err
}

// operatorAddresses returns the attribute email of each operator. If none has one, it returns the desk's mailbox.
func (c *mailCheck) operatorAddresses(mailbox string) (all []string, err error) {
	for _, user := range slices.Sorted(maps.Keys(c.staff.operators)) {
		u, err := c.Store.User(c.Desk.Namespace, user)
		if err != nil {
			return nil, err
		}
		if u != nil && isAddress(textOf(u.Attributes, "email")) {
			all = append(all, textOf(u.Attributes, "email"))
		}
	}
	if all == nil && isAddress(mailbox) {
		all = []string{mailbox}
	}
	return all, nil
}
