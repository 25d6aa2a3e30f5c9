// Package envelope parses the payloads of clients into messages, and builds the JSON that subscribers get.
//
// Any bytes are accepted. The data of the message then is:
//
//	sent                                   type text              any other type
//	{"data":D,"cid":..} (an envelope)      D if an object,        D, byte for byte
//	                                       else {"text":D}
//	{..} any other JSON object             byte for byte          byte for byte
//	[..] a JSON array                      {"text":"[..]"}        byte for byte
//	"{..}" a string holding an object      as the object          as the object
//	any other UTF-8                        {"text":"<as sent>"}   "<as sent>"
//	not UTF-8                              {"text":"<base64>"}    "<base64>", both with "encoding":"base64"
//
// White space around a JSON value is ignored. U+FFFD replaces halves of surrogate pairs, and reactions get one form of
// each emoji; see package text. Parse lists the few reasons to refuse a payload.
package envelope

import (
	"crypto/sha256"
	"encoding/binary"
	"strconv"

	"github.com/madang-chat/madang/protocol/problem"
)

// Limits for the parts of a message.
const (
	MaxCID         = 64 // characters
	MaxCollapseKey = 128
	MaxMentions    = 50
	MaxMeta        = 4096      // bytes
	MaxTTL         = 1<<32 - 1 // seconds; the range of MQTT's Message Expiry Interval
	MaxNumber      = 1<<53 - 1 // maximum of target, reply_to, thread and if_ver
	MaxEmoji       = 64        // bytes, of a reaction
	// MaxDepth is the number of nested objects and arrays, the default of Options.MaxDepth. Some JSON parsers read 64
	// levels, and an answer with a page of messages adds up to four.
	MaxDepth = 60
)

// Types that the broker handles. Clients may define all others.
const (
	TypeText     = "text"
	TypeEdit     = "edit"
	TypeDelete   = "delete"
	TypeReaction = "reaction"
	TypeSystem   = "system"
)

// Message is a parsed and validated message. Data and Meta may alias the payload, and are valid as long as it is not
// changed.
type Message struct {
	Type        string
	CID         string // empty = none
	Data        []byte // valid JSON; an object if Type is text
	Base64      bool   // the string in Data is base64 of binary data
	Target      uint64 // seq; 0 = none, as for the next two
	ReplyTo     uint64
	Thread      uint64
	Mentions    []string // valid users without duplicates, in the order sent; empty but not nil in an edit that removes them
	TTL         int64    // seconds; 0 = forever
	CollapseKey string   // empty = none
	IfVer       *uint64  // nil = unconditional; 0 = only if the key is not set
	Meta        []byte   // a JSON object as sent; nil = none
	IsSilent    bool     // it is not unread, and has no preview and no push
	Files       []string // ids of uploads, without duplicates; the log adds their objects to the tail
}

// AppendTail appends the members that follow "from" in the delivered form, beginning with a comma. These are silent, cid, the
// other given keys, encoding, and at the end data as sent. The caller adds the closing brace.
func (m *Message) AppendTail(dst []byte) []byte {
	if m.IsSilent {
		dst = append(dst, `,"silent":true`...)
	}
	if m.CID != "" {
		dst = append(dst, `,"cid":`...)
		dst = problem.AppendString(dst, m.CID)
	}
	dst = appendNumber(dst, `,"target":`, m.Target)
	dst = appendNumber(dst, `,"reply_to":`, m.ReplyTo)
	dst = appendNumber(dst, `,"thread":`, m.Thread)
	if len(m.Mentions) > 0 {
		dst = append(dst, `,"mentions":`...)
		sep := byte('[')
		for _, u := range m.Mentions {
			dst = problem.AppendString(append(dst, sep), u)
			sep = ','
		}
		dst = append(dst, ']')
	} else if m.Mentions != nil && m.Type == TypeEdit {
		dst = append(dst, `,"mentions":[]`...)
	}
	dst = appendNumber(dst, `,"ttl":`, uint64(max(m.TTL, 0)))
	if m.CollapseKey != "" {
		dst = append(dst, `,"collapse_key":`...)
		dst = problem.AppendString(dst, m.CollapseKey)
	}
	if len(m.Meta) > 0 {
		dst = append(dst, `,"meta":`...)
		dst = append(dst, m.Meta...)
	}
	if m.Base64 {
		dst = append(dst, `,"encoding":"base64"`...)
	}
	dst = append(dst, `,"data":`...)
	if len(m.Data) == 0 {
		return append(dst, "null"...)
	}
	return append(dst, m.Data...)
}

func appendNumber(dst []byte, key string, n uint64) []byte {
	if n == 0 {
		return dst
	}
	dst = append(dst, key...)
	return strconv.AppendUint(dst, n, 10)
}

// Hash returns a hash of type and content that detects a reused cid: two messages with the same cid and different
// hashes are a cid_conflict. The hash does not cover the cid. Nor does it cover the ttl, since a client that repeats a
// message sends the remaining time. Hashes are stored, so the input must never change.
//
//	sha256( len type | len collapse_key | target | reply_to | thread | 0 or 1+if_ver | base64
//	      | count, len mention ... | sha256(meta) | sha256(data) | ids of files | 1 if silent ), the first 16 bytes; numbers as uvarint
func (m *Message) Hash() [16]byte {
	var room [512]byte
	b := room[:0]
	b = appendSized(b, m.Type)
	b = appendSized(b, m.CollapseKey)
	b = binary.AppendUvarint(b, m.Target)
	b = binary.AppendUvarint(b, m.ReplyTo)
	b = binary.AppendUvarint(b, m.Thread)
	if m.IfVer == nil {
		b = append(b, 0)
	} else {
		b = binary.AppendUvarint(b, *m.IfVer+1)
	}
	if m.Base64 {
		b = append(b, 1)
	} else {
		b = append(b, 0)
	}
	b = binary.AppendUvarint(b, uint64(len(m.Mentions)))
	for _, u := range m.Mentions {
		b = appendSized(b, u)
	}
	sum := sha256.Sum256(m.Meta)
	b = append(b, sum[:]...)
	sum = sha256.Sum256(m.Data)
	b = append(b, sum[:]...)
	for _, id := range m.Files {
		b = append(b, id...)
	}
	if m.IsSilent {
		b = append(b, 1)
	}
	sum = sha256.Sum256(b)
	return [16]byte(sum[:16])
}

func appendSized(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}
