package calls

import (
	"slices"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
)

// encodeRow returns the same bytes as Encode. Each message makes a row for each member, so it writes the usual fields
// without reflection.
func encodeRow(r *ListedRoom, buf []byte) ([]byte, error) {
	if r.Role == "" || r.Read == nil || r.Unread == nil || r.Recent != 0 {
		return rpc.Encode(*r)
	}
	b := jsonText(slices.Grow(buf[:0], 384)).text(`{"room":`, r.Room).text(`,"kind":`, r.Kind).text(`,"name":`, r.Name).
		text(`,"role":`, string(r.Role)).number(`,"members":`, r.Members).
		number(`,"head":`, r.Head).number(`,"n":`, r.N).number(`,"read":`, *r.Read).number(`,"unread":`, *r.Unread)
	if m := r.Last; m != nil {
		b = b.number(`,"last":{"seq":`, m.Seq).signed(`,"ts":`, m.TS).text(`,"type":`, m.Type)
		if m.From != nil {
			b = append(b.text(`,"from":{"user":`, m.From.User).optional(`,"name":`, m.From.Name), '}')
		}
		if b = b.optional(`,"text":`, m.Text).optional(`,"file":`, m.File); m.ExpiresAt != 0 {
			b = b.signed(`,"expires_at":`, m.ExpiresAt)
		}
		b = append(b, '}')
	}
	if len(r.Attributes) > 0 {
		attributes, err := rpc.Encode(r.Attributes)
		if err != nil {
			return nil, err
		}
		b = append(append(b, `,"attributes":`...), attributes...)
	}
	if p := r.Peer; p != nil {
		if b = b.text(`,"peer":{"user":`, p.User).optional(`,"name":`, p.Name).optional(`,"avatar":`, p.Avatar); p.Level != nil {
			b = b.signed(`,"level":`, *p.Level)
		}
		b = append(b, '}')
	}
	if r.Managed {
		b = append(b, `,"managed":true`...)
	}
	if r.Frozen {
		b = append(b, `,"frozen":true`...)
	}
	if r.MaxLength > 0 {
		b = b.number(`,"max_length":`, uint64(r.MaxLength))
	}
	if r.NoFiles {
		b = append(b, `,"no_files":true`...)
	}
	if r.Hold {
		b = append(b, `,"hold":true`...)
	}
	b = b.optional(`,"parent":`, r.Parent).optional(`,"mention_all":`, r.MentionAll)
	if r.OwnFields == (OwnFields{}) {
		return append(b, '}'), nil
	}
	own, err := rpc.Encode(r.OwnFields)
	if err != nil {
		return nil, err
	}
	return append(append(b, ','), own[1:]...), nil
}

// jsonText is JSON that is being written. Its methods append a start, such as a key, and a value.
type jsonText []byte

func (b jsonText) number(start string, v uint64) jsonText {
	return strconv.AppendUint(append(b, start...), v, 10)
}

func (b jsonText) signed(start string, v int64) jsonText {
	return strconv.AppendInt(append(b, start...), v, 10)
}

func (b jsonText) text(start, v string) jsonText {
	b = append(b, start...)
	if strings.ContainsFunc(v, func(r rune) bool { return r == '\b' || r == '\f' || r == '\x7f' || r == '\ufffd' }) {
		quoted, _ := rpc.Encode(v) // it escapes these in another way, and cannot fail for a string
		return append(b, quoted...)
	}
	return problem.AppendString(b, v)
}

func (b jsonText) optional(start, v string) jsonText {
	if v == "" {
		return b
	}
	return b.text(start, v)
}
