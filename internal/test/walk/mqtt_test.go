package walk

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

const maxConnections = 6 // to one cluster

// connection is an app that subscribes to all that it can, or a connection of a session.
type connection struct {
	*mqtttest.Client
	token     *item
	isSession bool
	syncs     []object          // from me/sync
	rooms     map[string]object // its list, from me/changes; nil = it has none
	entries   map[string]object // by entryKey
	reply     object            // the newest
	unchecked []string          // packets with their topics

	annotations []string // the marks that have arrived on tally
}

func entryKey(room string, seq uint64) string { return fmt.Sprint(room, "/", seq) }

func (s scene) connectionOf(token *item) *connection {
	for _, conn := range s.connections {
		if conn.token == token && !conn.isSession && conn.Alive() {
			return conn
		}
	}
	return nil
}

// connectSomebody connects with a token that should work, and tries any other.
func (s scene) connectSomebody() {
	s.connect(pick(s, filter(s.items, func(it *item) bool { return it.isBearer() && it.ns != mirror })...))
	if token := pick(s, s.usable(func(it *item) bool { return it.isBearer() && it.user != operator })...); token != nil {
		s.connect(token)
	}
}

// connect returns the connection of a token, or nil if the node refuses it.
func (s scene) connect(token *item) *connection {
	if conn := s.connectionOf(token); conn != nil {
		return conn
	}
	conn := s.dial(token, mqtttest.Options{
		Flavour: mqtttest.Flavour{Version: mqtttest.V5}, ClientID: fmt.Sprint("app-", token.id), Keep: token.id%2 == 0,
	})
	if conn == nil {
		return nil
	}
	filters := []mqtttest.Filter{{Filter: token.ns + "/me/reply"}, {Filter: token.ns + "/me/changes", Qos: 1}}
	filters = append(filters, mqtttest.Filter{Filter: token.ns + "/#", Qos: 1})
	for _, name := range roomNames {
		filters = append(filters, mqtttest.Filter{Filter: "$last/20/" + token.ns + "/rooms/" + name + "/#", Qos: 1})
	}
	conn.SubscribeAs(nil, filters...)
	return conn
}

// dial opens a connection, and closes the oldest if there are too many. It returns nil if the node refuses the token.
func (s scene) dial(token *item, options mqtttest.Options) *connection {
	if token.secret == s.keyForAll && token.ns != home { // MQTT has no header that names the namespace
		return nil
	}
	options.User, options.Password = "-", token.secret
	client, err := mqtttest.TryDial(s.t, s.node().At(), options)
	s.note("%s connects as %s -> %v", token, options.ClientID, err)
	if err != nil || !s.checkAccepted(token) {
		return nil
	}
	if len(s.connections) == maxConnections {
		s.connections[0].Cut()
		s.connections = s.connections[1:]
	}
	conn := &connection{Client: client, token: token, entries: map[string]object{}}
	s.connections = append(s.connections, conn)
	return conn
}

// rpc makes a call over MQTT. Other packets wait for checkDeliveries, since the model lacks the call's effect.
func (s scene) rpc(token *item, name string, params object) response {
	conn := s.connect(token)
	if conn == nil {
		return response{status: http.StatusUnauthorized}
	}
	request := mqtttest.Message(token.ns+"/me/rpc/"+name, encode(object{"id": s.newID(), "params": params}), 1)
	conn.Publish(request)
	sim.Settle()
	conn.reply = nil
	conn.receive()
	if conn.reply["ok"] == true {
		return response{http.StatusOK, encode(conn.reply["result"])}
	}
	return response{http.StatusBadRequest, encode(conn.reply["error"])}
}

// receive takes the packets that have arrived.
func (conn *connection) receive() {
	for conn.Waiting() > 0 {
		packet := conn.Next()
		topic, payload := packet.TopicName, string(packet.Payload)
		switch {
		case strings.HasSuffix(topic, "/me/reply"):
			conn.reply = decode(payload)
			continue
		case strings.HasSuffix(topic, "/me/changes"):
			conn.applyChanges(decode(payload))
		case strings.HasSuffix(topic, "/me/sync"):
			conn.syncs = append(conn.syncs, decode(payload))
		case strings.HasSuffix(topic, "/tally"):
			conn.annotations = append(conn.annotations, marksIn(payload)...)
		case strings.Contains(topic, "/msg/"):
			entry := decode(payload)
			conn.entries[entryKey(entry.text("room"), entry.number("seq"))] = entry
		}
		conn.unchecked = append(conn.unchecked, topic+" "+payload)
	}
}

func (conn *connection) applyChanges(update object) {
	if update["reset"] == true || conn.rooms == nil {
		conn.rooms = map[string]object{}
	}
	for _, row := range update.list("rooms") {
		conn.rooms[row.text("room")] = row
		if row["removed"] == true {
			delete(conn.rooms, row.text("room"))
		}
	}
}

// checkDeliveries checks what the connections have got, and that they end with their tokens.
func (s scene) checkDeliveries() {
	for _, conn := range s.connections {
		conn.receive()
		for _, packet := range conn.unchecked {
			s.checkDelivery(conn.token, "a subscription", packet)
		}
		conn.unchecked = nil
		if objection := s.objectionTo(conn.token); objection != "" && conn.Alive() {
			s.violate("a connection "+objection, "%s", conn.token)
			conn.Cut()
		}
	}
	s.connections = slices.DeleteFunc(s.connections, func(conn *connection) bool { return !conn.Alive() })
}
