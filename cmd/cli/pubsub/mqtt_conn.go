package pubsub

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"sync"

	"github.com/eclipse/paho.golang/packets"
)

// packetConn passes whole packets between the MQTT 5 client and the broker. It logs them for -d and converts them for
// -V, so that one client serves all protocol versions. The client holds the lock while it writes a packet.
type packetConn struct {
	net.Conn
	sync.Mutex

	version byte
	log     *packetLog   // nil without -d
	unsent  bytes.Buffer // start of the packet that the client is writing
	unread  bytes.Buffer // rest of the packet that the client is reading
}

// wrap returns conn as a packetConn if a flag needs one.
func (f *clientFlags) wrap(conn net.Conn) net.Conn {
	switch {
	case f.debug:
		return &packetConn{Conn: conn, version: f.version, log: &packetLog{out: f.debugOut, version: f.version}}
	case f.version != mqtt5:
		return &packetConn{Conn: conn, version: f.version}
	}
	return conn
}

// Write collects the parts of a packet and sends the packet when it is complete.
func (c *packetConn) Write(part []byte) (int, error) {
	c.unsent.Write(part)
	raw := c.unsent.Bytes()
	if !isWholePacket(raw) {
		return len(part), nil
	}
	defer c.unsent.Reset()
	p, err := packets.ReadPacket(bytes.NewReader(raw))
	if err != nil {
		return 0, err
	}
	c.log.print("sending", p)
	if c.version == mqtt5 {
		_, err = c.Conn.Write(raw)
	} else {
		err = writeV3(c.Conn, p, c.version)
	}
	return len(part), err
}

// isWholePacket reports whether raw has all bytes that its fixed header announces.
func isWholePacket(raw []byte) bool {
	if len(raw) == 0 {
		return false
	}
	length, n := binary.Uvarint(raw[1:])
	return n > 0 && uint64(len(raw)-1-n) >= length
}

// Read returns bytes of the current packet, or of the next one.
func (c *packetConn) Read(b []byte) (int, error) {
	if c.unread.Len() == 0 {
		p, err := c.receive()
		if err != nil {
			return 0, err
		}
		c.log.print("received", p)
	}
	return c.unread.Read(b)
}

// receive reads a packet from the broker and stores its MQTT 5 encoding in unread.
func (c *packetConn) receive() (*packets.ControlPacket, error) {
	if c.version == mqtt5 {
		return packets.ReadPacket(io.TeeReader(c.Conn, &c.unread))
	}
	p, err := readV3(c.Conn)
	if err != nil {
		return nil, err
	}
	if _, err := p.WriteTo(&c.unread); err != nil {
		return nil, err
	}
	return packets.ReadPacket(bytes.NewReader(c.unread.Bytes()))
}
