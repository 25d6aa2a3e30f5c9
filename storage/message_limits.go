package storage

import (
	"encoding/json"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
)

// A room can limit the length of messages, and forbid files. Only commands of level 6 set these limits.

// minOtherData is the number of characters that data may always have beside its text, such as for a format or an emoji.
const minOtherData = 128

// CheckFiles refuses an upload, or a message with files, if the room forbids them.
func (st *settings) CheckFiles() command.Result {
	if st.NoFiles {
		return command.Result{Outcome: command.Forbidden, Detail: "this room takes no files (no_files); send only text"}
	}
	return command.Result{}
}

// CheckLength refuses a text of that many characters if the room's limit is lower.
func (st *settings) CheckLength(characters int) command.Result {
	if st.MaxLength == 0 || int64(characters) <= int64(st.MaxLength) {
		return command.Result{}
	}
	const detail = "the text has %d characters, and this room allows %d (max_length); shorten it"
	return command.Result{Outcome: command.TooLarge, Detail: fmt.Sprintf(detail, characters, st.MaxLength)}
}

// CheckContent refuses a message that is too long for the room, or has files that it forbids, whoever sends it.
func (st *settings) CheckContent(c *command.Append) command.Result {
	if c.Type == TypeDelete { // Its limit depends on the sender's role.
		return command.Result{}
	}
	return st.checkContent(c, "", false)
}

// checkContent refuses an entry that breaks a limit of the room. A moderator's deletion is exempt, for its reason.
func (st *settings) checkContent(c *command.Append, role Role, isViewer bool) command.Result {
	if len(c.Files) > 0 && st.NoFiles {
		return st.CheckFiles()
	}
	isModerator := c.From.Admin || rankOf(role) >= rankOperator
	if st.MaxLength == 0 || int64(len(c.Tail)) <= int64(st.MaxLength) || (c.Type == TypeDelete && isModerator) {
		return command.Result{}
	}
	envelope, most := slices.Concat([]byte(`{"":0`), c.Tail, []byte("}")), max(st.MaxLength, minOtherData)
	if inMeta := utf8.RuneCount(text.Member(envelope, "meta")); isViewer && int64(inMeta) > int64(most) {
		const detail = "meta has %d characters, and this room allows %d (max_length); shorten it"
		return command.Result{Outcome: command.TooLarge, Detail: fmt.Sprintf(detail, inMeta, most)}
	}
	inText, inOther := countCharacters(text.Member(envelope, "data"))
	if int64(inOther) > int64(most) {
		const detail = "data has %d characters beside its text, and this room allows %d (max_length); shorten it"
		return command.Result{Outcome: command.TooLarge, Detail: fmt.Sprintf(detail, inOther, most)}
	}
	return st.CheckLength(inText)
}

// countCharacters returns the code points of the text in a message's data, and those of the remaining JSON of the data.
// The text is data.text, or data itself if that is a string.
func countCharacters(data []byte) (inText, inOther int) {
	quoted := data
	var members map[string]json.RawMessage // Clients write data in any form, which text.Member cannot read.
	if json.Unmarshal(data, &members) == nil {
		quoted = members["text"]
	}
	var said string
	if json.Unmarshal(quoted, &said) != nil {
		return 0, utf8.RuneCount(data)
	}
	return utf8.RuneCountInString(said), utf8.RuneCount(data) - utf8.RuneCount(quoted)
}
