package broker

import (
	"bytes"
	"math"
	"strconv"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/plain"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// connack encodes the CONNACK, with everything that was granted and the limits that the client must know.
func (b *Broker) connack(c *client, pk *packets.Packet, present bool, expiry uint32, will *problem.Problem) []byte {
	out := packets.Packet{
		ProtocolVersion: c.Version, FixedHeader: packets.FixedHeader{Type: packets.Connack}, SessionPresent: present,
	}
	if c.Version == frame.V5 {
		l := b.limits()
		p := &out.Properties
		p.AuthenticationMethod = pk.Properties.AuthenticationMethod // MQTT 5, 4.12
		p.ReceiveMaximum = uint16(min(c.announced.inFlight, math.MaxUint16))
		p.MaximumPacketSize = uint32(c.announced.packet)
		// Paho Java uses aliases whenever they are offered, and repeats a PUBLISH with the alias of its last connection.
		// It has no setting against that, but it can send this property.
		if userProperty(pk.Properties.User, "aliases") != "off" {
			p.TopicAliasMaximum = topicAliasMaximum
		}
		if userProperty(pk.Properties.User, topic.MeChanges) == "on" { // an older node does not repeat it
			p.User = append(p.User, packets.UserProperty{Key: topic.MeChanges, Val: "on"})
		}
		if b.cfg.LineageID != nil && userProperty(pk.Properties.User, "lineage") == "on" {
			p.User = append(p.User, packets.UserProperty{Key: "lineage", Val: b.cfg.LineageID()})
			if ms := b.reconnectJitter().Milliseconds(); ms > 0 {
				p.User = append(p.User, packets.UserProperty{Key: "reconnect_jitter", Val: strconv.FormatInt(ms, 10)})
			}
		}
		if userProperty(pk.Properties.User, "time") == "on" { // The clock of a device can be wrong by hours.
			p.User = append(p.User, packets.UserProperty{Key: "time", Val: strconv.FormatInt(b.cfg.Store.Now(), 10)})
		}
		p.RetainAvailableFlag, p.RetainAvailable = true, 1
		p.WildcardSubAvailableFlag, p.WildcardSubAvailable = true, 1
		p.SubIDAvailableFlag, p.SubIDAvailable = true, 1
		p.SharedSubAvailableFlag, p.SharedSubAvailable = true, 0
		if c.plainOpen() {
			p.SharedSubAvailable = 1
		}
		if pk.Connect.ClientIdentifier == "" { // MQTT 5, 3.2.2.3.7; mosquitto clients disconnect if they get it without need
			p.AssignedClientID = c.Session.Client
		}
		if k := uint16(c.KeepAlive / time.Second); k != pk.Connect.Keepalive {
			p.ServerKeepAliveFlag, p.ServerKeepAlive = true, k
		}
		kept := expiry
		if !c.Stored && !c.plain.isPersistent {
			kept = 0
		}
		if kept != pk.Properties.SessionExpiryInterval {
			p.SessionExpiryIntervalFlag, p.SessionExpiryInterval = true, kept
		}
		if c.ProblemInfo {
			p.User = append(p.User, packets.UserProperty{Key: "message-limit", Val: strconv.Itoa(int(l.Message))})
			if c.plain.hasLoss {
				p.ReasonString = plain.LossText
			} else if will != nil {
				p.ReasonString = "the will is refused: " + will.Sentence()
			}
		}
	}
	return fit(&out, out.ConnackEncode, c.MaxPacket)
}

// fit encodes a packet for a client. If it is above the client's Maximum Packet Size, its reason string and user
// properties are left out (MQTT 5, 3.2.2.3 and 3.9.2.1).
func fit(pk *packets.Packet, encode func(*bytes.Buffer) error, limit uint32) []byte {
	var buf bytes.Buffer
	_ = encode(&buf) // the codec returns no error for CONNACK and SUBACK
	if limit > 0 && uint32(buf.Len()) > limit {
		pk.Properties.ReasonString, pk.Properties.User = "", nil
		buf.Reset()
		_ = encode(&buf)
	}
	return buf.Bytes()
}
