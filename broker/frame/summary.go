package frame

import (
	"encoding/binary"
	"iter"
	"strings"
)

// Summary describes a packet without its payload, properties and credentials. It shares no memory with the packet.
type Summary struct {
	Type  string // such as PUBLISH
	Topic string // of a PUBLISH, or the filters of a SUBSCRIBE or UNSUBSCRIBE between spaces
	Bytes int    // of the whole packet
	ID    uint16
	QoS   byte
	Code  byte // reason code; of a SUBACK or UNSUBACK the highest
}

// maxSummaryTopic is the most bytes of Summary.Topic.
const maxSummaryTopic = 256

var typeNames = [16]string{
	"RESERVED", "CONNECT", "CONNACK", "PUBLISH", "PUBACK", "PUBREC", "PUBREL", "PUBCOMP",
	"SUBSCRIBE", "SUBACK", "UNSUBSCRIBE", "UNSUBACK", "PINGREQ", "PINGRESP", "DISCONNECT", "AUTH",
}

const (
	typeConnack  = 2 << 4
	typeSuback   = 9 << 4
	typeUnsuback = 11 << 4
)

// Summarize describes a packet by its first byte and its body. Fields that a malformed body lacks stay zero.
func Summarize(version, first byte, body []byte) Summary {
	s := Summary{Type: typeNames[first>>4], Bytes: Size(len(body))}
	f := fields(body)
	switch kind := first & TypeMask; kind {
	case TypePublish:
		s.Topic = shortTopic(f.text())
		if s.QoS = first >> 1 & 3; s.QoS > 0 {
			s.ID = f.number()
		}
	case TypePuback, TypePubrec, TypePubrel, TypePubcomp:
		s.ID, s.Code = f.number(), f.code()
	case TypeSubscribe, TypeUnsubscribe:
		s.ID = f.number()
		f.skipProperties(version)
		var filters []string
		for size := 0; len(f) > 0 && size < maxSummaryTopic; {
			filter := shortTopic(f.text())
			filters, size = append(filters, filter), size+len(filter)+1
			if kind == TypeSubscribe {
				s.QoS = max(s.QoS, f.code()&3)
			}
		}
		s.Topic = shortTopic([]byte(strings.Join(filters, " ")))
	case typeSuback, typeUnsuback:
		s.ID = f.number()
		f.skipProperties(version)
		for _, code := range f {
			s.Code = max(s.Code, code)
		}
	case typeConnack:
		f.take(1)
		s.Code = f.code()
	case TypeDisconnect, TypeAuth:
		s.Code = f.code()
	}
	return s
}

// Summaries describes the packets in a buffer. It stops at one that is not complete.
func Summaries(version byte, packets []byte) iter.Seq[Summary] {
	return func(yield func(Summary) bool) {
		for f := fields(packets); len(f) > 1; {
			first := f.code()
			size := f.length()
			if size > len(f) || !yield(Summarize(version, first, f.take(size))) {
				return
			}
		}
	}
}

func shortTopic(b []byte) string { return string(b[:min(len(b), maxSummaryTopic)]) }

// fields is the unread part of a packet. A read beyond its end returns zero and leaves nothing.
type fields []byte

func (f *fields) take(n int) (b []byte) {
	if n > len(*f) {
		*f = nil
		return nil
	}
	b, *f = (*f)[:n], (*f)[n:]
	return b
}

func (f *fields) code() byte {
	if b := f.take(1); len(b) == 1 {
		return b[0]
	}
	return 0
}

func (f *fields) number() uint16 {
	if b := f.take(2); len(b) == 2 {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

func (f *fields) text() []byte { return f.take(int(f.number())) }

// length reads a variable byte integer.
func (f *fields) length() int {
	n, size := binary.Uvarint((*f)[:min(len(*f), 4)])
	if size <= 0 {
		*f = nil
		return 0
	}
	f.take(size)
	return int(n)
}

func (f *fields) skipProperties(version byte) {
	if version == V5 {
		f.take(f.length())
	}
}
