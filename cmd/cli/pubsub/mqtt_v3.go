package pubsub

import (
	"cmp"
	"fmt"
	"io"

	"github.com/eclipse/paho.golang/packets"
	v3 "github.com/eclipse/paho.mqtt.golang/packets"
)

// refusedBit is added to the return code of a refused MQTT 3 login. The MQTT 5 client treats lower codes as success.
const refusedBit = 0x80

var v3Refusals = map[byte]string{
	1: "unsupported protocol version", 2: "invalid client id", 3: "broker unavailable",
	4: "wrong user name or password", 5: "not authorized",
}

// writeV3 writes a packet of the client as MQTT 3.1 or 3.1.1.
func writeV3(w io.Writer, packet *packets.ControlPacket, version byte) error {
	converted := v3.NewControlPacket(packet.Type)
	switch to := converted.(type) {
	case *v3.ConnectPacket:
		p := packet.Content.(*packets.Connect)
		to.ProtocolName, to.ProtocolVersion = "MQTT", version
		if version == mqtt31 {
			to.ProtocolName = "MQIsdp"
		}
		to.ClientIdentifier, to.CleanSession, to.Keepalive = p.ClientID, p.CleanStart, p.KeepAlive
		to.UsernameFlag, to.Username = p.UsernameFlag, p.Username
		to.PasswordFlag, to.Password = p.PasswordFlag, p.Password
		to.WillFlag, to.WillTopic, to.WillMessage = p.WillFlag, p.WillTopic, p.WillMessage
		to.WillQos, to.WillRetain = p.WillQOS, p.WillRetain
	case *v3.PublishPacket:
		p := packet.Content.(*packets.Publish)
		to.MessageID, to.TopicName, to.Payload = p.PacketID, p.Topic, p.Payload
		to.Qos, to.Retain, to.Dup = p.QoS, p.Retain, p.Duplicate
	case *v3.SubscribePacket:
		to.MessageID = packet.PacketID()
		for _, s := range packet.Content.(*packets.Subscribe).Subscriptions {
			to.Topics, to.Qoss = append(to.Topics, s.Topic), append(to.Qoss, s.QoS)
		}
	case *v3.PubackPacket:
		to.MessageID = packet.PacketID()
	case *v3.PubrecPacket:
		to.MessageID = packet.PacketID()
	case *v3.PubrelPacket:
		to.MessageID = packet.PacketID()
	case *v3.PubcompPacket:
		to.MessageID = packet.PacketID()
	case *v3.PingreqPacket, *v3.DisconnectPacket:
	default:
		return fmt.Errorf("cannot send %s with MQTT 3", packet.PacketType())
	}
	return converted.Write(w)
}

// readV3 reads an MQTT 3.1 or 3.1.1 packet of the broker and returns its MQTT 5 equivalent.
func readV3(r io.Reader) (packets.Packet, error) {
	packet, err := v3.ReadPacket(r)
	if err != nil {
		return nil, err
	}
	id, props := packet.Details().MessageID, new(packets.Properties)
	switch p := packet.(type) {
	case *v3.ConnackPacket:
		ack := &packets.Connack{SessionPresent: p.SessionPresent, Properties: props}
		if p.ReturnCode != v3.Accepted {
			ack.ReasonCode = p.ReturnCode | refusedBit
			props.ReasonString = cmp.Or(v3Refusals[p.ReturnCode], "unknown return code")
		}
		return ack, nil
	case *v3.PublishPacket:
		return &packets.Publish{
			PacketID: id, Topic: p.TopicName, Payload: p.Payload, QoS: p.Qos, Retain: p.Retain, Duplicate: p.Dup, Properties: props,
		}, nil
	case *v3.SubackPacket:
		props.ReasonString = "MQTT 3 gives no reason; use -V 5 to see it" // printed only for a refused subscription
		return &packets.Suback{PacketID: id, Reasons: p.ReturnCodes, Properties: props}, nil
	case *v3.PubackPacket:
		return &packets.Puback{PacketID: id, Properties: props}, nil
	case *v3.PubrecPacket:
		return &packets.Pubrec{PacketID: id, Properties: props}, nil
	case *v3.PubrelPacket:
		return &packets.Pubrel{PacketID: id, Properties: props}, nil
	case *v3.PubcompPacket:
		return &packets.Pubcomp{PacketID: id, Properties: props}, nil
	case *v3.PingrespPacket:
		return &packets.Pingresp{}, nil
	}
	return nil, fmt.Errorf("the broker sent an unexpected packet (%T)", packet)
}
