package pubsub

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	mochi "github.com/mochi-mqtt/server/v2/packets"
)

// packetRecorder is a broker for one connection of any protocol version. Its codec is independent of the client's.
type packetRecorder struct {
	connackCode, subackCode byte
	messages                []mochi.Packet // sent after SUBACK, each when the previous one is acknowledged

	version byte
	got     map[byte]mochi.Packet // the last packet of each type
}

// run runs a command line against the broker and waits for the end of the connection.
func (b *packetRecorder) run(t *testing.T, stdin string, code int, line string, more ...string) (stdout, stderr string) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer b.start(t, ln)()
	return command(t, stdin, code, append(strings.Fields(line+" --url mqtt://"+ln.Addr().String()), more...)...)
}

// start serves one connection. The returned function closes ln and waits for the end of the connection.
func (b *packetRecorder) start(t *testing.T, ln net.Listener) (wait func()) {
	b.got = map[byte]mochi.Packet{}
	var done sync.WaitGroup
	done.Go(func() {
		conn, err := ln.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		in := bufio.NewReader(conn)
		for {
			if _, err := in.Peek(1); err != nil {
				return
			}
			p, err := b.read(in)
			if err != nil {
				t.Errorf("packet of type %d: %v", p.FixedHeader.Type, err)
				return
			}
			b.version, b.got[p.FixedHeader.Type] = p.ProtocolVersion, p
			if answer := b.answer(p); len(answer) > 0 {
				conn.Write(answer)
			}
		}
	})
	return func() {
		ln.Close()
		done.Wait()
	}
}

func (b *packetRecorder) read(in *bufio.Reader) (p mochi.Packet, err error) {
	p.ProtocolVersion = b.version
	first, _ := in.ReadByte()
	if err := p.FixedHeader.Decode(first); err != nil {
		return p, err
	}
	if p.FixedHeader.Remaining, _, err = mochi.DecodeLength(in); err != nil {
		return p, err
	}
	body := make([]byte, p.FixedHeader.Remaining)
	if _, err := io.ReadFull(in, body); err != nil {
		return p, err
	}
	err = map[byte]func([]byte) error{
		mochi.Connect: p.ConnectDecode, mochi.Publish: p.PublishDecode, mochi.Subscribe: p.SubscribeDecode,
		mochi.Puback: p.PubackDecode, mochi.Pubrec: p.PubrecDecode, mochi.Pubrel: p.PubrelDecode, mochi.Pubcomp: p.PubcompDecode,
		mochi.Pingreq: p.PingreqDecode, mochi.Disconnect: p.DisconnectDecode,
	}[p.FixedHeader.Type](body)
	return p, err
}

func (b *packetRecorder) answer(p mochi.Packet) []byte {
	var out bytes.Buffer
	reply := func(kind byte) *mochi.Packet {
		return &mochi.Packet{
			FixedHeader:     mochi.FixedHeader{Type: kind, Qos: byte(bit(kind == mochi.Pubrel))},
			ProtocolVersion: b.version, PacketID: p.PacketID, ReasonCode: b.connackCode, ReasonCodes: []byte{b.subackCode},
		}
	}
	switch p.FixedHeader.Type {
	case mochi.Connect:
		reply(mochi.Connack).ConnackEncode(&out)
	case mochi.Publish:
		switch p.FixedHeader.Qos {
		case 1:
			reply(mochi.Puback).PubackEncode(&out)
		case 2:
			reply(mochi.Pubrec).PubrecEncode(&out)
		}
	case mochi.Pubrec:
		reply(mochi.Pubrel).PubrelEncode(&out)
	case mochi.Pubrel:
		reply(mochi.Pubcomp).PubcompEncode(&out)
	case mochi.Subscribe:
		reply(mochi.Suback).SubackEncode(&out)
		b.deliver(&out)
	case mochi.Puback, mochi.Pubcomp:
		b.deliver(&out)
	}
	return out.Bytes()
}

// deliver encodes the next messages, up to the first one that needs an acknowledgement.
func (b *packetRecorder) deliver(out *bytes.Buffer) {
	for len(b.messages) > 0 {
		m := b.messages[0]
		b.messages = b.messages[1:]
		m.FixedHeader.Type, m.ProtocolVersion = mochi.Publish, b.version
		m.PublishEncode(out)
		if m.FixedHeader.Qos > 0 {
			return
		}
	}
}
