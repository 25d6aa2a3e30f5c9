package support

import (
	"cmp"
	"context"
	"crypto/hmac"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// The first mail to an address that a visitor has typed contains only a code, which the visitor enters in the
// conversation. A link would not do, because a stranger who gets the mail could open it.

const (
	codeWithin = time.Hour // An older address gets its code only when an answer is due.
	earlyCodes = 3         // codes that a conversation can cause before an answer is due
)

// addressConfirmed is the status of an address that gets answers.
const addressConfirmed = "confirmed"

// addressState says whether the visitor's newest address is confirmed. The panel shows it.
type addressState struct {
	Hash    string `json:"hash"`             // identifies the address
	Seq     uint64 `json:"seq"`              // of the newest contact message
	Status  string `json:"status,omitempty"` // addressConfirmed, mailUnsubscribed, or that of the mail with the code
	IsWrong bool   `json:"wrong,omitempty"`  // that message has a wrong code
	Again   uint64 `json:"again,omitempty"`  // seq of the last message that asked for the code after a refusal
}

// codeOf returns the six digits that confirm an address in this conversation.
func (c *mailCheck) codeOf(address string) string {
	hash := keyedHash(c.Mailer.ClusterKey(c.Desk.Namespace), "code", c.Desk.Namespace, c.id, address)
	n, _ := strconv.ParseUint(hash[:12], 16, 64) // keyedHash returns hex digits.
	return fmt.Sprintf("%06d", n%1_000_000)
}

// confirm reports whether an address may get answers. If not, it mails the code once, and again if the visitor
// repeats an address that the mail server has refused. isDue says that an answer waits.
func (c *mailCheck) confirm(ctx context.Context, to Contact, isDue bool) (bool, error) {
	if to.seq == 0 {
		return true, nil
	}
	a, id := &c.state.Address, c.mailID(to.Email, "code")
	if a.Hash != id[:8] {
		*a = addressState{Hash: id[:8]}
	}
	if a.Status == mailFailed && a.Seq != to.seq && to.code == "" {
		a.Status, a.Again = "", to.seq
	}
	if a.Again != 0 {
		id = c.mailID(to.Email, fmt.Sprint("code", a.Again)) // The queue remembers the refusal of the earlier id.
	}
	isSigned := strings.EqualFold(to.Email, attributeOf(c.room, attributeCustomerEmail))
	if isSigned || hmac.Equal([]byte(to.code), []byte(c.codeOf(to.Email))) {
		a.Status = addressConfirmed
	}
	a.Seq, a.IsWrong = to.seq, to.code != "" && a.Status != addressConfirmed
	isStopped, err := c.isUnsubscribed(to.Email)
	if err != nil {
		return false, err
	}
	if isStopped {
		a.Status = mailUnsubscribed
	}
	isOpen := a.Status == "" || a.Status == mailDelayed || a.Status == mailLimited
	isEarly := c.state.Codes < earlyCodes && to.at > c.Leader.LogTime()-codeWithin.Milliseconds()
	if !isOpen || (!isDue && !isEarly) {
		return a.Status == addressConfirmed, nil
	}
	result, err := c.mailTo(ctx, to, id, func(s *Settings) (string, string, error) {
		line := func(key string) string { return c.mailText(s, to.Language, key) }
		return line("codeSubject"), fmt.Sprintf("%s\n\n%s\n\n", line("code"), c.codeOf(to.Email)), nil
	})
	if err != nil {
		return false, err
	}
	a.Status = result.status
	if result.retryAt != 0 {
		c.checkAt(result.retryAt)
	} else {
		c.state.Codes++
	}
	return false, nil
}

// whyNotMailed returns the status of answers whose address is not confirmed.
func (a *addressState) whyNotMailed() string {
	if a.Status == mailSent {
		return mailUnconfirmed
	}
	return cmp.Or(a.Status, mailUnconfirmed)
}
