package storage

import (
	"bytes"
	"fmt"
	"maps"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Rules are the rules of a namespace. The zero value has all defaults. They are shared and must not be changed.
type Rules struct {
	Ver uint64 `cbor:"1,keyasint"` // number of changes

	CreateRooms       command.Rule `cbor:"2,keyasint,omitempty"`
	Invite            command.Rule `cbor:"3,keyasint,omitempty"`
	WriteToStrangers  command.Rule `cbor:"4,keyasint,omitempty"`
	AcceptInvitations bool         `cbor:"5,keyasint,omitempty"`
	FindUsers         command.Rule `cbor:"6,keyasint,omitempty"`

	ForbiddenWords []string     `cbor:"7,keyasint,omitempty"`
	ForbiddenLinks []string     `cbor:"8,keyasint,omitempty"`
	OnForbidden    command.Rule `cbor:"9,keyasint,omitempty"`
	AllowedWords   []string     `cbor:"10,keyasint,omitempty"`
	StreamWriters  []string     `cbor:"11,keyasint,omitempty"`
	EditWindow     int64        `cbor:"12,keyasint,omitempty"` // seconds for an author's changes; 0 = no limit

	Tenant    *Tenant           `cbor:"171,keyasint,omitempty"` // Store.Tenant reads it.
	Retention *retentionRecord  `cbor:"170,keyasint,omitempty"` // Retentions reads it.
	Settings  []retentionRecord `cbor:"172,keyasint,omitempty"` // only beside the default retention; since level 9
}

// rulesByNamespace has the rules of all namespaces that have changed one. A batch that changes rules replaces the whole map.
// The namespace "" has the default retention.
type rulesByNamespace map[string]*Rules

var defaultRules Rules

func (all rulesByNamespace) of(ns string) *Rules {
	if r := all[ns]; r != nil {
		return r
	}
	return &defaultRules
}

// Rules returns the rules of a namespace. It takes no lock and never reads the disk.
func (s *Store) Rules(ns string) *Rules { return s.rules.Load().of(ns) }

// loadRules reads the rules of all namespaces into memory.
func (s *Store) loadRules() error {
	all := rulesByNamespace{}
	stored, err := kv.Get(s.db, []byte(keyDefaultRetention))
	if stored != nil {
		all[""] = new(Rules)
		err = decodeRecordAt([]byte(keyDefaultRetention), stored, all[""])
	}
	if err != nil {
		return err
	}
	err = kv.Scan(s.db, []byte{prefixRules}, nil, decodeEach(func(k []byte, r *Rules) bool {
		all[string(bytes.TrimSuffix(k[1:], []byte{separator}))] = r
		return true
	}))
	s.rules.Store(&all)
	return err
}

func (t *tx) setRules(c *command.SetRules) command.Result {
	if !c.By.Admin {
		return command.Result{Outcome: command.Forbidden, Detail: "only admins can change the rules of the namespace"}
	}
	if !c.Known() {
		return command.Result{Outcome: command.Conflict, Detail: "unknown value of a rule"}
	}
	return t.changeRules(c.NS, t.rules.of(c.NS).with(c))
}

// with returns a copy of the rules with the changes of a command.
func (r *Rules) with(c *command.SetRules) *Rules {
	next := *r
	setIfGiven(&next.EditWindow, c.EditWindow)
	setIfGiven(&next.CreateRooms, c.CreateRooms)
	setIfGiven(&next.Invite, c.Invite)
	setIfGiven(&next.WriteToStrangers, c.WriteToStrangers)
	setIfGiven(&next.AcceptInvitations, c.AcceptInvitations)
	setIfGiven(&next.FindUsers, c.FindUsers)
	setIfGiven(&next.OnForbidden, c.OnForbidden)
	if c.ForbiddenWords != nil {
		next.ForbiddenWords = c.ForbiddenWords.Items
	}
	if c.ForbiddenLinks != nil {
		next.ForbiddenLinks = c.ForbiddenLinks.Items
	}
	if c.StreamWriters != nil {
		next.StreamWriters = c.StreamWriters.Items
	}
	if c.AllowedWords != nil {
		next.AllowedWords = c.AllowedWords.Items
	}
	return &next
}

func (t *tx) storeRules(ns string, r *Rules) {
	k := key(prefixRules, ns)
	if ns == "" {
		k = []byte(keyDefaultRetention)
	}
	t.setUncached(k, encodeRecord(r))
	all := maps.Clone(*t.rules)
	all[ns] = r
	t.rules = &all
}

// setIfGiven sets a field, unless to is nil.
func setIfGiven[T any](field, to *T) {
	if to != nil {
		*field = *to
	}
}

// checkCreator refuses a new public or private room if only admins may create one.
func (t *tx) checkCreator(k RoomKey, by command.Actor) command.Result {
	if t.rules.of(k.NS).CreateRooms != command.OnlyAdmins || by.Admin {
		return command.Result{}
	}
	return command.Result{Outcome: command.Forbidden, Detail: fmt.Sprintf("only admins can create rooms; ask one to create %q", k.Room)}
}

// checkFirstMessage checks the rules of the namespace for a message that would create its room.
func (t *tx) checkFirstMessage(c *command.Append) command.Result {
	if c.AutoCreate != command.Direct {
		return t.checkCreator(c.Room, c.From)
	}
	a, b, _ := directPair(c.Room.Room)
	if c.From.Admin || c.ByService || t.mayWriteToEachOther(c.Room.NS, a, b) {
		return command.Result{}
	}
	return command.Result{
		Outcome: command.Forbidden,
		Detail:  fmt.Sprintf("you can only write to your contacts; request %q as a contact first", otherUser(a, b, c.From.User)),
	}
}

// mayWriteToEachOther reports whether the rule write_to_strangers lets two users begin a direct room.
func (t *tx) mayWriteToEachOther(ns, a, b string) bool {
	return t.rules.of(ns).WriteToStrangers != command.OnlyContacts || a == b ||
		t.relation(ns, a, b).Added != 0 && t.relation(ns, b, a).Added != 0
}

// isStrangerTo reports whether the rule write_to_strangers keeps the words of a moderator from the inbox of a user who
// is no member of the room.
func (t *tx) isStrangerTo(ns string, by command.Actor, user string) bool {
	return t.has(since.StrangerInboxes) && !by.Admin && command.HasInbox(by.User) &&
		!t.mayWriteToEachOther(ns, by.User, user)
}

// inviters returns the lowest rank that may invite.
func (r *Rules) inviters() rank {
	switch r.Invite {
	case command.AllMembers:
		return rankMember
	case command.OnlyOwners:
		return rankOwner
	}
	return rankOperator
}
