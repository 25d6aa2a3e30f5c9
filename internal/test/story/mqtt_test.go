package story

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/madang-chat/madang/internal/test/mqtttest"
)

// connection is an MQTT connection whose packets are recorded.
type connection struct {
	*mqtttest.Client
	user, device string
}

func (s *story) dial(user, device string, keepsSession bool) *mqtttest.Client {
	return mqtttest.Dial(s.t, s.node.At(), mqtttest.Options{
		Flavour: mqtttest.Flavour{Version: mqtttest.V5},
		User:    "-", Password: s.tokens[user], ClientID: device, Keep: keepsSession,
	})
}

func (s *story) connect(user, device string, filters ...string) {
	c := &connection{s.dial(user, device, true), user, device}
	c.Subscribe(filters...)
	s.connections = append(s.connections, c)
	s.wait(stepTime)
}

// connectionOf returns the first open connection of a user.
func (s *story) connectionOf(user string) *connection {
	for _, c := range s.connections {
		if c.user == user && c.Alive() {
			return c
		}
	}
	s.t.Fatalf("%s has no connection", user)
	return nil
}

// publish publishes a payload that the node must accept. The first one of each kind is its example.
func (s *story) publish(user, topic, payload string, args ...any) {
	s.t.Helper()
	message := mqtttest.Message(topic, fmt.Sprintf(payload, args...), 1)
	if ack := s.connectionOf(user).Publish(message); ack.ReasonCode >= 0x80 {
		s.t.Errorf("%s %s is refused: %s", topic, message.Payload, ack.Properties.ReasonString)
	}
	s.Published = append(s.Published, newPacket(topic, message.Payload))
	s.wait(stepTime)
}

func newPacket(topic string, payload []byte) packet {
	if !json.Valid(payload) {
		payload = encode(string(payload))
	}
	return packet{Topic: topic, Payload: payload}
}

func (s *story) receive(c *connection) {
	for c.Waiting() > 0 {
		next := c.Next()
		p := newPacket(next.TopicName, next.Payload)
		p.IsRetained = next.FixedHeader.Retain
		switch {
		case c.user != reader || c.device != "phone":
			s.OtherEvents = append(s.OtherEvents, p)
		case strings.Contains(p.Topic, "/msg/"):
			name := textOf(p.Payload, "room")
			if s.Rooms[name] == nil {
				s.Rooms[name] = &room{History: map[string]raw{}}
			}
			s.Rooms[name].Entries = append(s.Rooms[name].Entries, p.Payload)
		default:
			s.Events = append(s.Events, p)
		}
	}
}

// callOverMQTT makes a call on a connection of its own.
func (s *story) callOverMQTT(c call) call {
	client, namespace := s.dial(c.User, "script", false), "chat"
	defer client.Cut()
	if before, _, ok := strings.Cut(c.User, "/"); ok {
		namespace = before
	}
	client.Subscribe(namespace + "/me/reply")
	if c.Name == "replay" {
		client.Subscribe(namespace + "/rooms/" + textOf(c.Params, "room") + "/msg/+")
	}
	payload := fmt.Sprintf(`{"id":1,"params":%s}`, c.Params)
	_, err := client.Send(mqtttest.Message(namespace+"/me/rpc/"+c.Name, payload, 0))
	must(s.t, err)
	reply := client.Next()
	for reply.TopicName != namespace+"/me/reply" {
		reply = client.Next()
	}
	c.Result = field(reply.Payload, "result")
	if refusal := field(reply.Payload, "error"); refusal != nil {
		c.Result, c.Status = refusal, as[int](field(refusal, "status"))
	}
	return c
}
