package calls

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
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
	c.Subscribe(strings.Fields(s.ids.replace(strings.Join(filters, " ")))...)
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
	payload = fmt.Sprintf(payload, args...)
	if ack := s.publishAs(user, topic, payload); ack.ReasonCode >= 0x80 {
		s.t.Errorf("%s %s is refused: %s", topic, payload, ack.Properties.ReasonString)
	}
	s.Published = append(s.Published, newPacket(topic, []byte(payload)))
	s.wait(stepTime)
}

// publishAs publishes a payload, and returns the PUBACK.
func (s *story) publishAs(user, topic, payload string) packets.Packet {
	return s.connectionOf(user).Publish(mqtttest.Message(s.ids.replace(topic), s.ids.replace(payload), 1))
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
		p := newPacket(s.ids.restore(next.TopicName), []byte(s.ids.restore(string(next.Payload))))
		p.IsRetained = next.FixedHeader.Retain
		switch {
		case c.user != reader || c.device != "phone":
			s.OtherEvents = append(s.OtherEvents, p)
		case strings.Contains(p.Topic, "/msg/"):
			name := storyTextOf(p.Payload, "room")
			if s.Rooms[name] == nil {
				s.Rooms[name] = &storyRoom{History: map[string]raw{}}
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
	defer sim.Sleep(s.t, time.Millisecond) // The node notices the cut, and the next call does not list this device.
	defer client.Cut()
	if before, _, ok := strings.Cut(c.User, "/"); ok {
		namespace = before
	}
	client.Subscribe(namespace + "/me/reply")
	if c.Name == "replay" {
		client.Subscribe(namespace + "/rooms/" + s.ids.replace(storyTextOf(c.Params, "room")) + "/msg/+")
	}
	payload := fmt.Sprintf(`{"id":1,"params":%s}`, s.ids.replace(string(c.Params)))
	_, err := client.Send(mqtttest.Message(namespace+"/me/rpc/"+c.Name, payload, 0))
	must(s.t, err)
	reply := client.Next()
	for reply.TopicName != namespace+"/me/reply" {
		reply = client.Next()
	}
	response := raw(s.ids.restore(string(reply.Payload)))
	c.Status, c.Result = 0, field(response, "result")
	if refusal := field(response, "error"); refusal != nil {
		c.Result, c.Status = refusal, as[int](field(refusal, "status"))
	}
	return c
}
