package current

import (
	"bytes"
	"strconv"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Form returns a message as pages of history show it: with the content of its newest edit (nil = none), its reactions,
// replies and annotations. mine are the reactions of the reader.
func Form(e *storage.Entry, f *storage.Fold, edit *storage.Entry, mine []string) []byte {
	var dst []byte
	message := e.JSON
	if edit == nil || edit.Erased > 0 {
		dst = append(dst, message[:len(message)-1]...)
	} else {
		message = withEditedKeys(message, edit.JSON)
		from, said := ContentAt(edit.JSON)
		upto, _ := ContentAt(message)
		dst = append(dst, message[:upto]...)
		// In messages of type text, data is always an object.
		if data := edit.JSON[said : len(edit.JSON)-1]; e.Type == envelope.TypeText && from == said-len(dataName) && data[0] == '"' {
			dst = append(append(append(dst, `,"data":{"text":`...), data...), '}')
		} else {
			dst = append(dst, edit.JSON[from:len(edit.JSON)-1]...)
		}
		if edit.EndedStream() == 0 {
			dst = strconv.AppendUint(append(dst, `,"edited":{"seq":`...), edit.Seq, 10)
			dst = append(strconv.AppendInt(append(dst, `,"ts":`...), edit.TS, 10), '}')
		}
	}
	for i, r := range f.Reactions {
		if i == 0 {
			dst = append(dst, `,"reactions":{`...)
		} else {
			dst = append(dst, ',')
		}
		dst = strconv.AppendUint(append(problem.AppendString(dst, r.Emoji), ':'), r.N, 10)
	}
	if len(f.Reactions) > 0 {
		dst = append(dst, '}')
	}
	for i, emoji := range mine {
		if i == 0 {
			dst = append(dst, `,"mine":[`...)
		} else {
			dst = append(dst, ',')
		}
		dst = problem.AppendString(dst, emoji)
	}
	if len(mine) > 0 {
		dst = append(dst, ']')
	}
	if f.Replies > 0 {
		dst = strconv.AppendUint(append(dst, `,"replies":`...), f.Replies, 10)
	}
	if f.Annotations != nil {
		dst = append(append(dst, `,"annotations":`...), f.Annotations...)
	}
	return append(dst, '}')
}

// withEditedKeys returns a message with the mentions, the meta and the end of its edit, if the edit has them.
func withEditedKeys(message, edit []byte) []byte {
	message = storage.WithEnvelopeKey(storage.WithEnvelopeKey(message, "open", nil), "end", text.Member(edit, "end"))
	switch mentions := text.Member(edit, "mentions"); string(mentions) {
	case "":
	case "[]":
		message = storage.WithEnvelopeKey(message, "mentions", nil)
	default:
		message = storage.WithEnvelopeKey(message, "mentions", mentions)
	}
	if meta := text.Member(edit, "meta"); meta != nil {
		message = storage.WithEnvelopeKey(message, "meta", meta)
	}
	return message
}

// The content of a delivered message is at its end; see envelope.Message.AppendTail.
const (
	dataName     = `,"data":`
	encodingName = `,"encoding":"base64"`
)

// ContentAt returns where the content of a delivered message begins, including the comma before it. The content is the
// member encoding, if there is one, and data. The second result is where the value of data begins.
func ContentAt(message []byte) (from, data int) {
	from, data = len(message)-1, len(message)-1
	text.EachMember(message, func(at int) bool {
		if !bytes.HasPrefix(message[at:], []byte(dataName)) {
			return true
		}
		from, data = at, at+len(dataName)
		if before := at - len(encodingName); before > 0 && bytes.HasPrefix(message[before:], []byte(encodingName)) {
			from = before
		}
		return false
	})
	return from, data
}
