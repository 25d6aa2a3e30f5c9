package support

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file has what a desk knows about mail addresses. The state of the room access.MailRoom has the unsubscribed ones and
// the counts of a day. It names them by keyed hashes, since it outlives the conversations.

const (
	maxAddress   = 254
	contactPages = 16 // ReadContact searches this many pages of entriesRead entries
	hashLength   = 32 // characters
	dayMS        = int64(24 * time.Hour / time.Millisecond)
)

// plainAddress has no display name, comment or quotes, which could carry a visitor's text.
var plainAddress = regexp.MustCompile(`^[\w+'-]+(\.[\w+'-]+)*@([A-Za-z0-9-]+\.)+[A-Za-z0-9-]+$`)

func isAddress(s string) bool { return len(s) <= maxAddress && plainAddress.MatchString(s) }

// Contact is what a visitor has left for answers by mail. A typed address may be a stranger's; see mail_confirm.go.
type Contact struct {
	Email, Language string

	code string // from the first mail, as the visitor has typed it
	seq  uint64 // of the visitor's message; 0 = the site has signed the address
	at   int64  // log time of that message
}

// ReadContact returns the newest contact that a visitor has typed in their conversation, or else the address that the
// site has signed. It is zero without a usable address.
func ReadContact(store *storage.Store, k storage.RoomKey, visitor string) (Contact, error) {
	typed, err := readTypedContact(store, k, visitor)
	if err != nil || typed.Email != "" {
		return typed, err
	}
	room, err := store.Room(k)
	if err != nil || room == nil || !isAddress(attributeOf(room, attributeCustomerEmail)) {
		return Contact{}, err
	}
	return Contact{Email: attributeOf(room, attributeCustomerEmail)}, nil
}

func readTypedContact(store *storage.Store, k storage.RoomKey, visitor string) (Contact, error) {
	before := uint64(math.MaxUint64)
	for range contactPages {
		entries, err := store.View(k).PageBefore(before, entriesRead, math.MaxInt)
		if err != nil || len(entries) == 0 {
			return Contact{}, err
		}
		for _, e := range slices.Backward(entries) {
			if e.Type != typeContact || e.User != visitor {
				continue
			}
			email := strings.TrimSpace(fieldOf[string](e.JSON, "data", "email"))
			if !isAddress(email) {
				return Contact{}, nil
			}
			lang, code := fieldOf[string](e.JSON, "data", "lang"), fieldOf[string](e.JSON, "data", "code")
			return Contact{Email: email, Language: lang, code: code, seq: e.Seq, at: e.TS}, nil
		}
		before = entries[0].Seq
	}
	return Contact{}, nil
}

func mailRoomOf(ns string) storage.RoomKey { return storage.RoomKey{NS: ns, Room: access.MailRoom} }

func keyedHash(key []byte, parts ...string) string {
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("mail\x00" + strings.Join(parts, "\x00")))
	return hex.EncodeToString(mac.Sum(nil))[:hashLength]
}

// mailboxOf returns the hash of an address. It ignores case, dots and a +tag, with which one mailbox has many addresses.
func mailboxOf(key []byte, ns, address string) string {
	local, domain, _ := strings.Cut(strings.ToLower(address), "@")
	local, _, _ = strings.Cut(local, "+")
	return keyedHash(key, "mailbox", ns, strings.ReplaceAll(local, ".", ""), domain)
}

func unsubscribeToken(key []byte, ns, mailbox string) string {
	return mailbox + keyedHash(key, "unsubscribe", ns, mailbox)
}

func unsubscribedKey(mailbox string) string { return "unsubscribed." + mailbox }

// dayCounts has the mails of one day to the mailboxes whose hashes begin alike. The next day replaces it.
type dayCounts struct {
	Day   int64               `json:"day"`
	Mails map[string][]string `json:"mails"` // beginnings of their ids, by mailbox
}

// planCount returns the command that counts a mail once, or nil if its mailbox has reached the limit of the day.
func planCount(store DeskState, ns, mailbox, id string, limit int, now int64) (*command.SetState, error) {
	key, id := "sent."+mailbox[:2], id[:8]
	was, err := readStored[dayCounts](store, mailRoomOf(ns), key)
	if err != nil {
		return nil, err
	}
	counts := was.value
	if counts.Day != now/dayMS || counts.Mails == nil {
		counts = dayCounts{now / dayMS, map[string][]string{}}
	}
	if sent := counts.Mails[mailbox]; !slices.Contains(sent, id) {
		if len(sent) >= limit {
			return nil, nil
		}
		counts.Mails[mailbox] = append(sent, id)
	}
	return &command.SetState{Room: mailRoomOf(ns), From: supportActor, Key: key, Data: jsonOf(counts), IfVer: &was.ver}, nil
}

// UnsubscribeInput are the params of Unsubscribe.
type UnsubscribeInput struct {
	Desk  string `json:"desk" doc:"namespace of the desk"`
	Token string `json:"token" doc:"from the last link of a mail"`
}

// Unsubscribed confirms that an address gets no more mail.
type Unsubscribed struct {
	Desk string `json:"desk" doc:"namespace of the desk"`
}

// Unsubscribe ends the mails of a desk to one address, in all conversations.
func (v *Visitors) Unsubscribe(ctx context.Context, _ auth.Identity, in UnsubscribeInput) (Unsubscribed, error) {
	if _, err := v.find(in.Desk); err != nil {
		return Unsubscribed{}, err
	}
	key, mailbox := v.ClusterKey(in.Desk), in.Token[:min(len(in.Token), hashLength)]
	if key == nil || !hmac.Equal([]byte(in.Token), []byte(unsubscribeToken(key, in.Desk, mailbox))) {
		return Unsubscribed{}, problem.New(problem.NotFound, "This link is incomplete; copy all of it from the mail.")
	}
	k := mailRoomOf(in.Desk)
	_, ver, err := stateData(v.Store, k, unsubscribedKey(mailbox))
	if err == nil && ver == 0 {
		_, err = v.Calls.Write(ctx, &command.SetState{Room: k, From: supportActor, Key: unsubscribedKey(mailbox), Data: jsonOf(true)})
	}
	if err != nil {
		return Unsubscribed{}, rpc.ProblemFrom(err)
	}
	return Unsubscribed{in.Desk}, nil
}
