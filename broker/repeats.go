package broker

import (
	"errors"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
)

// countRefusedLogin counts a refusal of the credentials in a CONNECT, and reports whether it is a repeat. Other
// refusals do not count. Nor does no_quorum: such a client should try another node at once.
func (b *Broker) countRefusedLogin(conn *transport.Conn, pk *packets.Packet, err error) (isRepeat bool) {
	var refused *auth.Refusal
	if !errors.As(err, &refused) || problem.Code(refused.Code) == problem.NoQuorum {
		return false
	}
	return b.repeats.Record(gate.Login{
		Addr: conn.Client(), User: string(pk.Connect.Username), Password: string(pk.Connect.Password),
	})
}
