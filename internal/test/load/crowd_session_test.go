//go:build real && linux

package load

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/clock"
)

// These are the first bytes of MQTT packets.
const (
	connect, publish, puback, subscribe   = 0x10, 0x30, 0x40, 0x82
	suback, pingreq, pingresp, disconnect = 0x90, 0xc0, 0xd0, 0xe0
)

const publicRoom = "lobby"

type message struct {
	writer           *phone
	room, topic, cid string
	due              time.Time
	done             chan struct{} // The PUBACK closes it.
}

func (p *phone) token() string {
	now := time.Now().Unix()
	claims := jwt.MapClaims{"sub": name(p.id), "name": fmt.Sprint("Person ", p.id), "iat": now, "exp": now + 3600}
	if p.isAdmin {
		claims["roles"] = []string{"admin"}
	}
	token, _ := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(secret)) // HMAC takes any key.
	return token
}

func (p *phone) sendConnect(w *wire) {
	const hasLogin, isClean, userProperty, sessionExpiry, keepAlive = 0xc0, 0x02, 0x26, 0x11, 240
	flags, client := byte(hasLogin|isClean), fmt.Sprintf("%020d", rand.Uint64())
	login := append(str("-"), str(p.token())...)
	on := func(key string) []byte { return slices.Concat([]byte{userProperty}, str(key), str("on")) }
	props := slices.Concat(on("lineage"), on("changes"))
	switch p.crowd.mode {
	case "live":
		props = slices.Concat(on("lineage"), on("time"))
		if p.viewer.isGuest {
			flags, login = isClean, nil
		} else {
			props = append(props, on("changes")...)
		}
	case "stored":
		flags, client, props = hasLogin, "phone", []byte{sessionExpiry, 0, 9, 0, 0}
	case "guest":
		flags, login = isClean, nil
	case "password":
		login = append(str(name(p.id)), str(secret)...)
	}
	w.packet(connect, str("MQTT"), []byte{5, flags, 0, keepAlive, byte(len(props))}, props, str(client), login)
}

// begin sends the first packets of a connection, as session.ts of release 0.5.0 does.
func (p *phone) begin(l *link) {
	switch p.crowd.mode {
	case "live":
		p.viewer.begin(l)
	case "stored":
		if !l.hasSession {
			l.subscribe("chat/me/#", "chat/rooms/+/msg/#", "chat/users/+/inbox", "chat/broadcast/#")
		}
		p.call(l, "home", "{}")
	case "guest":
		l.subscribe("chat/me/#")
		l.subscribe("chat/rooms/" + publicRoom + "/#")
		p.call(l, "whoami", "{}")
		p.call(l, "history", `{"room":"`+publicRoom+`"}`)
	default:
		since, params := p.syncToken, `{"no_rooms":true}`
		if since == "" {
			since, params = "0", `{"limit":1}`
		}
		l.missing++ // The first update of the list counts as a response.
		l.subscribe("$since/"+since+"/chat/me/changes", "chat/me/#")
		l.subscribe("chat/rooms/" + p.room(0) + "/#")
		l.subscribe("chat/users/+/inbox", "chat/broadcast/#")
		p.call(l, "home", params)
	}
	for _, lane := range p.lanes {
		p.crowd.add("resent", 1)
		p.post(l, lane[0])
	}
}

func (l *link) subscribe(filters ...string) { l.subscribeAt(1, filters...) }

func (l *link) subscribeAt(qos byte, filters ...string) {
	l.missing++
	body := append(u16(65000+rand.N(500)), 0)
	for _, f := range filters {
		body = append(append(body, str(f)...), qos)
	}
	l.packet(subscribe, body)
}

func (l *link) publish(id int, topic, payload string) {
	const qos1 = 2
	l.owed++
	if l.owed == 1 {
		l.owedSince = time.Now()
	}
	l.packet(publish|qos1, str(topic), u16(id), []byte{0}, []byte(payload))
}

func (p *phone) packetID() int {
	p.packets++
	return 1 + p.packets%60000
}

func (p *phone) call(l *link, method, params string) (id int) {
	l.missing++
	id = p.packetID()
	l.publish(id, "chat/me/rpc/"+method, fmt.Sprintf(`{"id":%d,"params":%s}`, id, params))
	return id
}

// ask repeats a call until it succeeds, and returns the response. It returns nil if the user leaves first.
func (p *phone) ask(method, params string) []byte {
	for {
		response := make(chan []byte, 1)
		p.mu.Lock()
		if l := p.link; l != nil && l.isReady {
			l.response = response
			p.call(l, method, params)
		} else {
			close(response)
		}
		p.mu.Unlock()
		if body := <-response; body != nil || !clock.Sleep(p.ctx, tick) {
			return body
		}
	}
}

// ping sends a PINGREQ whose round trip the crowd records.
func (p *phone) ping() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.link; l != nil && l.pingedAt.IsZero() {
		l.pingedAt = time.Now()
		l.packet(pingreq)
	}
}

// write adds a message for the user's k-th room to the outbox. The PUBACK closes the result.
func (p *phone) write(k int, due time.Time) <-chan struct{} {
	return p.writeTo(p.room(k), p.sendTopic(k), due)
}

func (p *phone) writeTo(room, topic string, due time.Time) <-chan struct{} {
	p.crowd.add("unacked", 1)
	m := message{p, room, topic, fmt.Sprintf("%016x", rand.Uint64()), due, make(chan struct{})}
	p.mu.Lock()
	defer p.mu.Unlock()
	id := p.packetID()
	p.outbox[id], p.lanes[m.topic] = m, append(p.lanes[m.topic], id)
	if p.link != nil && len(p.lanes[m.topic]) == 1 {
		p.post(p.link, id)
	}
	p.endJitter()
	return m.done
}

func (p *phone) post(l *link, id int) {
	m := p.outbox[id]
	l.publish(id, m.topic, fmt.Sprintf(`{"cid":%q,"data":{"text":"see you at the station at %d"}}`, m.cid, id))
}

func (p *phone) handle(l *link, first byte, body []byte) {
	switch first & 0xf0 {
	case suback:
		l.missing--
		if code := body[len(body)-1]; code >= 0x80 { // The library does not subscribe again.
			p.crowd.note("wrong", "SUBACK "+reasonOf(code, body[2:]))
		}
	case puback:
		p.handleAck(l, body)
	case publish:
		end := 2 + int(binary.BigEndian.Uint16(body))
		if hasID := first&6 != 0; hasID {
			l.packet(puback, body[end:end+2])
		}
		p.handlePublish(l, string(body[2:end]), body[end:])
	case pingresp:
		if !l.pingedAt.IsZero() {
			p.crowd.recordWait("pong", l.pingedAt)
			l.pingedAt = time.Time{}
		}
	case disconnect:
		if len(body) > 0 {
			p.crowd.note("disconnected", reasonOf(body[0], body[1:]))
		}
	}
}

func (p *phone) handleAck(l *link, body []byte) {
	l.owed--
	if l.owed == 0 {
		l.measure(l.owedSince)
	}
	id := int(binary.BigEndian.Uint16(body))
	isRefused := len(body) > 2 && body[2] >= 0x80
	if isRefused {
		p.crowd.note("rejected", "PUBACK "+reasonOf(body[2], body[3:]))
	}
	m, isMessage := p.outbox[id]
	if !isMessage {
		return
	}
	if !isRefused {
		p.crowd.recordAck(m)
	}
	p.crowd.add("unacked", -1)
	close(m.done)
	delete(p.outbox, id)
	if lane := p.lanes[m.topic]; len(lane) > 1 {
		p.lanes[m.topic] = lane[1:]
		p.post(l, lane[1])
	} else {
		delete(p.lanes, m.topic)
	}
}

func (p *phone) handlePublish(l *link, topic string, body []byte) {
	switch {
	case p.viewer != nil && p.viewer.receive(l, topic, body):
	case topic == "chat/me/changes":
		p.handleList(l, body)
	case topic == "chat/me/reply":
		l.missing--
		l.isRefused = !bytes.Contains(body, []byte(`"ok":true`))
		switch {
		case l.isRefused:
			p.crowd.note("rejected", "call "+field(body, "code")+" "+field(body, "title"))
		case l.response != nil:
			l.response <- bytes.Clone(body)
			l.response = nil
		case p.crowd.mode != "stored" && bytes.Contains(body, []byte(`"inbox":`)):
			l.subscribe("chat/users/" + name(p.id) + "/presence")
			p.call(l, "sync", fmt.Sprintf(`{"rooms":{%q:1},"limit":1000}`, p.room(0)))
		}
	case strings.Contains(topic, "/msg/"):
		p.crowd.add("delivered", 1)
	}
}

// handleList keeps the sync token, and checks that the user's first list has all their rooms.
func (p *phone) handleList(l *link, body []byte) {
	if p.syncToken == "" {
		l.rows += bytes.Count(body, []byte(`"unread":`))
	}
	next := field(body, "next")
	if next == "" {
		return
	}
	if p.syncToken == "" && l.rows < rooms {
		p.crowd.note("wrong", fmt.Sprintf("a list has %d of %d rooms", l.rows, rooms))
	}
	p.syncToken = next
	if !l.hasList {
		l.hasList, l.missing = true, l.missing-1
	}
}

// field returns the first string with this key in JSON. It costs far less than decoding.
func field(body []byte, key string) string {
	_, rest, _ := bytes.Cut(body, []byte(`"`+key+`":"`))
	value, _, _ := bytes.Cut(rest, []byte(`"`))
	return string(value)
}
