package broker

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/plain"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The stored session of a user's device also holds its state in plain topics. Other clients get a plain session when they
// need a record in the log: a guest that keeps its session, and a clean session with a will or a shared subscription.
// No user can have the name of a plain session. That of a guest also stores the guest's filters and positions in chat.

// plainState is the part of a client that concerns plain topics.
type plainState struct {
	// Fixed at CONNECT.
	clientID     string
	origin       string // identifies the device in its messages
	aliases      uint16 // its Topic Alias Maximum
	isBridge     bool
	isNamedGuest bool // a guest whose client id counts

	// Owned by the reader.
	isPersistent bool           // its state outlives the connection
	hasLoss      bool           // its CONNACK declares lost messages, and may not have arrived yet
	hasPublished bool           // since the last SUBSCRIBE
	owner        *command.Owner // of its record in the log, nil = none
	quota        *quota.Quota   // nil before the first publish

	rights atomic.Pointer[cachedRights]
}

// cachedRights are the rights of a client, and what they were computed from.
type cachedRights struct {
	acl.Rights

	policy   *acl.Policy
	identity *auth.Identity
}

// SetPolicy changes who may use plain topics, also for existing subscriptions and stored sessions.
func (b *Broker) SetPolicy(p *acl.Policy) { b.policy.Store(p) }

// rights returns the current rights of the client in plain topics. It is safe for concurrent use.
func (c *client) rights() *acl.Rights {
	r, policy, id := c.plain.rights.Load(), c.b.policy.Load(), c.ID.Load()
	if r == nil || r.policy != policy || r.identity != id {
		r = &cachedRights{policy.For(*id, c.plain.clientID), policy, id}
		c.plain.rights.Store(r)
	}
	return &r.Rights
}

// plainOpen reports whether plain topics exist for the client.
func (c *client) plainOpen() bool { return c.b.policy.Load().Open(c.Identity()) }

// mayUsePlain reports whether the client may read or write any plain topic.
func (c *client) mayUsePlain() bool { return c.plainOpen() && c.rights().HasAny() }

// initPlain sets the fields that follow from the CONNECT.
func (c *client) initPlain(pk *packets.Packet, isBridge bool) {
	p := &c.plain
	p.clientID, p.aliases, p.isBridge = pk.Connect.ClientIdentifier, pk.Properties.TopicAliasMaximum, isBridge
	p.isNamedGuest = c.Identity().Guest && p.clientID != "" && c.plainOpen()
	if p.clientID == "" {
		p.clientID = c.Session.Client
	}
	p.origin = c.plainSessionID().User[len(command.PlainUser):] + "/" + p.clientID
}

func (c *client) plainSessionID() storage.SessionID {
	id := storage.SessionID{NS: c.Session.NS, User: command.PlainUser, Client: c.plain.clientID}
	if !c.Identity().Guest {
		id.User += c.Session.User
	}
	return id
}

// hasDevice reports whether a new connection with the same client id ends this one. A guest with a plain will
// has a device also under an assigned id, so that checkWill finds it.
func (c *client) hasDevice() bool {
	return c.plain.isNamedGuest || !c.Identity().Guest || c.will != nil && c.will.plain != nil
}

// device returns the id under which the client claims its device.
func (c *client) device() storage.SessionID {
	if c.Identity().Guest {
		return c.plainSessionID()
	}
	return c.Session
}

// resumed is the state in plain topics that a connection continues.
type resumed struct {
	session  *storage.Session
	progress command.PlainProgress
	head     uint64 // newest seq before the CONNACK
}

// openPlain gives a new connection its record in the log, if it needs one. chat is its stored session if that was
// present. The result is nil unless there is a session to continue.
func (b *Broker) openPlain(c *client, pk *packets.Packet, expiry uint32, chat *storage.Session) (r *resumed, err error) {
	sess := chat
	if c.Stored { // the stored session of chat also holds the state in plain topics
		c.plain.owner, c.plain.isPersistent = &command.Owner{Session: c.Session, Epoch: c.Epoch}, true
	}
	if c.plainOpen() {
		own, err := b.openPlainSession(c, pk, expiry)
		if err != nil {
			return nil, err
		}
		sess = cmp.Or(sess, own)
	}
	if sess == nil {
		return nil, nil
	}
	r = &resumed{session: sess, head: b.cfg.Store.PlainHead().Newest.Seq}
	if c.plain.hasLoss, err = b.cfg.Store.HasLoss(sess.ID); err != nil {
		return nil, err
	}
	r.progress, err = b.cfg.Store.PlainProgress(sess.ID)
	return r, err
}

// connackTransit is how long after its CONNECT a client may still be sending without having read the CONNACK.
const connackTransit = 10 * time.Second

// confirmLoss has the record of a loss deleted if a packet shows that the client has read its CONNACK. Until then each
// CONNACK declares the loss again. An early request shows nothing, since clients need not wait (MQTT 5, 3.1.4).
func (c *client) confirmLoss(packetType byte) {
	switch packetType {
	case frame.TypePuback, frame.TypePubrec, frame.TypePubcomp, frame.TypeDisconnect:
	default:
		if c.b.now()-c.since < connackTransit.Milliseconds() {
			return
		}
	}
	c.plain.hasLoss = false
	if c.plain.owner != nil {
		c.b.cfg.Log.Propose(&command.PlainForgetLoss{By: *c.plain.owner}, command.Ignore)
	}
}

// openPlainSession takes or ends the plain session of the client's device, and returns it if it continues. The end of a
// session publishes its will, which therefore never follows the messages of the new connection.
func (b *Broker) openPlainSession(c *client, pk *packets.Packet, expiry uint32) (*storage.Session, error) {
	id := c.plainSessionID()
	exists, err := b.cfg.Store.HasSession(id)
	if err != nil {
		return nil, err
	}
	take := &command.Take{Clean: true}
	if c.will != nil && !c.Stored {
		take.PlainWill, take.WillDelay = c.will.plain, c.will.delay
	}
	switch {
	case c.plain.isNamedGuest && (expiry > 0 || exists && !pk.Connect.Clean):
		take.Clean, take.Expiry, c.plain.isPersistent = pk.Connect.Clean, expiry, true
		take.MaxSessions = b.limits().GuestSessions
	case take.PlainWill != nil:
	case exists:
		_, err := proposeWait(c.Context, b.cfg.Log, &command.Drop{Session: id})
		return nil, err
	default:
		return nil, nil
	}
	if present, err := c.takePlainSession(take); err != nil || !present {
		return nil, err
	}
	return b.cfg.Store.Session(id)
}

// takePlainSession makes the connection the owner of its plain session.
func (c *client) takePlainSession(take *command.Take) (present bool, err error) {
	take.Session, take.Node, take.Boot = c.plainSessionID(), c.b.cfg.Node, c.b.cfg.Boot
	r, err := c.b.take(c.Context, take)
	if err == nil {
		c.plain.owner = &command.Owner{Session: take.Session, Epoch: r.Epoch()}
	}
	return r.Present, err
}

// resumePlain begins the delivery of plain topics for a stored session that has used them.
func (c *client) resumePlain(r *resumed) {
	if r != nil && (len(r.session.Plain) > 0 || r.progress.Next > 0) {
		c.usePlain(func(s *plain.Session) { s.Resume(r.session, r.progress, r.head) })
	}
}

// usePlain runs f with the client's session on its worker, and waits for it.
func (c *client) usePlain(f func(*plain.Session)) {
	p := &c.plain
	client := plain.Client{Origin: p.origin, MaxPacket: c.MaxPacket, Aliases: p.aliases, Version: c.Version, CopyPerID: c.b.cfg.CopyPerID}
	c.UsePlain(client, c.rights, func(s *plain.Session) {
		if p.owner != nil {
			s.SetOwner(p.owner, p.isPersistent)
		}
		f(s)
	})
}
