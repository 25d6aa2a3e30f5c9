package envelope

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// key identifies a key of an envelope.
type key uint8

const (
	keyCID key = iota
	keyTarget
	keyReplyTo
	keyThread
	keyMentions
	keyTTL
	keyCollapseKey
	keyIfVer
	keyMeta
	keyData
	keyType   // HTTP only
	keyFiles  // see Options.Files
	keySilent // over MQTT only beside a cid
	keyCount
)

var keyNames = [keyCount]string{
	"cid", "target", "reply_to", "thread", "mentions", "ttl", "collapse_key", "if_ver", "meta", "data", "type", "files", "silent",
}

func keyOf(name string) (key, bool) {
	for k, n := range keyNames {
		if n == name {
			return key(k), true
		}
	}
	return 0, false
}

// refuseSpelling refuses an object in which a key of an envelope is misspelled, such as "replyTo" or "Reply-To" for
// reply_to. Libraries for other languages write keys like that. Stored as content, the object would lose what the key
// says. b is a valid object, and known has the keys of its envelope.
func refuseSpelling(b []byte, known []string) *problem.Problem {
	for m := range children(b) {
		for _, k := range known {
			if sent := m.name[1 : len(m.name)-1]; string(sent) != k && sameLetters(sent, k) {
				return problem.New(problem.BadPayload, "An envelope has %s, not %s; to send the object as content, put it into data.",
					k, shortKey(m.name))
			}
		}
	}
	return nil
}

// sameLetters reports whether name is known with other upper-case letters, underscores and hyphens. known is in lower
// case.
func sameLetters(name []byte, known string) bool {
	for _, c := range name {
		if c == '_' || c == '-' {
			continue
		}
		known = strings.TrimPrefix(known, "_")
		if known == "" || c|0x20 != known[0] {
			return false
		}
		known = known[1:]
	}
	return known == ""
}

// object is a JSON object with its envelope keys.
type object struct {
	values  [keyCount][]byte // nil = the key is absent
	twice   string           // a known key that is there more than once
	unknown []byte           // first unknown key, with quotes
	named   int              // number of members whose name is a key in any spelling, except type
	hasData bool             // one of them is data
}

func (o *object) has(k key) bool { return o.values[k] != nil }

func (o *object) isEnvelope() bool { return (o.has(keyData) || o.has(keyFiles)) && o.unknown == nil }

// noteName counts a member whose name is a key of an envelope in any spelling.
func (o *object) noteName(name []byte) {
	i := slices.IndexFunc(keyNames[:], func(known string) bool { return sameLetters(name, known) })
	if i >= 0 && key(i) != keyType {
		o.named++
		o.hasData = o.hasData || key(i) == keyData
	}
}

// resemblesEnvelope reports whether the object has data or uploads beside another key of an envelope. As content it
// would be acknowledged, although that key has no effect. Apps commonly use {type, data} as content.
func (o *object) resemblesEnvelope() bool { return (o.hasData || o.has(keyFiles)) && o.named > 1 }

// refusal explains why b, the JSON of the object, is no envelope of MQTT.
func (o *object) refusal(b []byte) *problem.Problem {
	if p := refuseSpelling(b, keyNames[:]); p != nil {
		return p
	}
	var fault string
	switch unquote(o.unknown) {
	case "files":
		fault = `has the key "files" only with ids of uploads, and if files.enabled is set`
	case "silent":
		fault = `has the key "silent" only beside a cid`
	case "type":
		fault = `has no key "type", because the topic names the type, as in .../send/note`
	default:
		fault = "has no key " + shortKey(o.unknown) +
			"; it takes cid, target, reply_to, thread, mentions, ttl, collapse_key, if_ver, meta, silent, files and data"
	}
	return problem.New(problem.BadPayload, "An envelope %s. To send the object as content, put it into data.", fault)
}

// optional returns the value of an optional key. null counts as absent, because many libraries write it for missing
// values.
func (o *object) optional(k key) ([]byte, bool) {
	v := o.values[k]
	return v, v != nil && string(v) != "null"
}

// readObject parses b, which must begin with a brace and have no white space at the end. In a strict envelope, "type" and "files"
// are always known keys.
func readObject(b []byte, opt Options, isStrict bool) (object, verdict) {
	var o object
	v := scan(b, opt.depth(), func(m child) bool {
		name, value := m.name, m.value
		letters := name[1 : len(name)-1]
		if bytes.IndexByte(name, '\\') >= 0 {
			letters = []byte(unquote(name))
		}
		o.noteName(letters)
		k, known := keyOf(string(letters))
		switch {
		case !known, !isStrict && (k == keyType || k == keyFiles && !(opt.Files && listsFiles(value))):
			if o.unknown == nil {
				o.unknown = name
			}
		case o.has(k):
			o.twice = keyNames[k]
		default:
			o.values[k] = value
		}
		return true
	})
	if !isStrict && o.has(keySilent) && !o.has(keyCID) {
		o.unknown = []byte(`"silent"`)
	}
	return o, v
}

// open sets the fields of m from an envelope.
func (m *Message) open(o *object) *problem.Problem {
	if o.twice != "" {
		return problem.New(problem.BadPayload, "The envelope has the key %q twice; send it once.", o.twice)
	}
	if v, ok := o.optional(keyCID); ok {
		if v[0] != '"' {
			return problem.New(problem.BadPayload, "cid must be a string of 1-%d characters.", MaxCID)
		}
		m.CID = unquote(v)
		if p := checkCID(m.CID); p != nil {
			return p
		}
	}
	for _, n := range [...]struct {
		key key
		to  *uint64
	}{{keyTarget, &m.Target}, {keyReplyTo, &m.ReplyTo}, {keyThread, &m.Thread}} {
		if v, ok := o.optional(n.key); ok {
			seq, ok := parseUint(v)
			if !ok || seq == 0 {
				return problem.New(problem.BadPayload, "%s must be the seq of an entry: a whole number from 1.", keyNames[n.key])
			}
			*n.to = seq
		}
	}
	if v, ok := o.optional(keyTTL); ok {
		ttl, ok := parseUint(v)
		if !ok || ttl == 0 || ttl > MaxTTL {
			return problem.New(problem.BadPayload, "ttl must be a whole number of seconds from 1 to %d.", uint64(MaxTTL))
		}
		m.TTL = int64(ttl)
	}
	if v, ok := o.optional(keyIfVer); ok {
		ver, ok := parseUint(v)
		if !ok {
			return problem.New(problem.BadPayload, "if_ver must be the ver you have read: a whole number, 0 if there was none.")
		}
		m.IfVer = &ver
	}
	if v, ok := o.optional(keyCollapseKey); ok {
		if v[0] == '"' {
			m.CollapseKey = unquote(v)
		}
		if !printable(m.CollapseKey, MaxCollapseKey) {
			return problem.New(problem.BadPayload, "collapse_key must be a string of 1-%d characters without control characters.",
				MaxCollapseKey)
		}
	}
	if v, ok := o.optional(keySilent); ok {
		if m.IsSilent = string(v) == "true"; !m.IsSilent && string(v) != "false" {
			return problem.New(problem.BadPayload, "silent must be true or false.")
		}
	}
	if v, ok := o.optional(keyMeta); ok {
		if v[0] != '{' || len(v) > MaxMeta {
			return problem.New(problem.BadPayload, "meta must be a JSON object of at most %d bytes.", MaxMeta)
		}
		m.Meta = v
	}
	if v, ok := o.optional(keyMentions); ok {
		if p := m.readMentions(v); p != nil {
			return p
		}
	}
	if v, ok := o.optional(keyFiles); ok {
		if p := m.readFiles(v); p != nil {
			return p
		}
	}
	if m.Data = o.values[keyData]; m.Data == nil {
		if len(m.Files) == 0 {
			return problem.New(problem.BadPayload, `The body has no data; send {"data":{"text":"hello"}}.`)
		}
		m.Data = m.emptyData()
	}
	if m.Type == TypeText && m.Data[0] != '{' {
		m.wrapData()
	}
	return nil
}

// wrapData turns data into an object with the member text. A string is copied as written; other values become a string
// with their JSON.
func (m *Message) wrapData() {
	if m.Data[0] != '"' {
		m.Data = m.text(m.Data)
		return
	}
	b := append(make([]byte, 0, len(textOpen)+len(m.Data)+len(textClose)), textOpen...)
	m.Data = append(append(b, m.Data...), textClose...)
}

// Everybody is the mention of the whole room.
const Everybody = "all~"

func (m *Message) readMentions(v []byte) *problem.Problem {
	bad := func() *problem.Problem {
		return problem.New(problem.BadPayload, `mentions must be a list of at most %d users, as in ["alice","bob"].`, MaxMentions)
	}
	if v[0] != '[' {
		return bad()
	}
	if m.Type == TypeEdit {
		m.Mentions = []string{}
	}
	seen := 0
	for e := range children(v) {
		seen++
		if seen > MaxMentions || e.value[0] != '"' {
			return bad()
		}
		user := unquote(e.value)
		if !topic.ValidUser(user) && user != Everybody {
			return problem.New(problem.BadPayload, "mentions holds %.40q, which is not a valid user name.", user)
		}
		if !slices.Contains(m.Mentions, user) {
			m.Mentions = append(m.Mentions, user)
		}
	}
	return nil
}

// parseUint parses a non-negative integer of at most MaxNumber, which must consist of digits only.
func parseUint(v []byte) (uint64, bool) {
	if len(v) > 16 {
		return 0, false
	}
	var n uint64
	for _, c := range v {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + uint64(c-'0')
	}
	return n, len(v) > 0 && n <= MaxNumber
}

func checkCID(cid string) *problem.Problem {
	if printable(cid, MaxCID) {
		return nil
	}
	return problem.New(problem.BadPayload, "A cid must have 1-%d characters and no control characters.", MaxCID)
}

// printable reports whether s is valid UTF-8 of 1 to most characters, without control characters.
func printable(s string, most int) bool {
	return s != "" && len(s) <= most*utf8.UTFMax && utf8.ValidString(s) && utf8.RuneCountInString(s) <= most &&
		!strings.ContainsFunc(s, unicode.IsControl)
}

// Reaction returns the emoji of a validated reaction, and whether the reaction is removed.
func (m *Message) Reaction() (emoji string, off bool) {
	for member := range children(m.Data) {
		switch unquote(member.name) {
		case "emoji":
			emoji = unquote(member.value)
		case "on":
			off = string(member.value) == "false"
		}
	}
	return emoji, off
}

// checkReaction validates the data {"emoji":"👍","on":true}, and gives the emoji the form in which it is counted. The
// default for on is true.
func (m *Message) checkReaction() *problem.Problem {
	bad := func() *problem.Problem {
		return problem.New(problem.BadPayload,
			`The data of a reaction is {"emoji":"👍","on":true}; emoji has at most %d bytes.`, MaxEmoji)
	}
	if m.Data[0] != '{' {
		return bad()
	}
	emoji, on := false, false
	data := m.Data
	for member := range children(data) {
		switch value := member.value; unquote(member.name) {
		case "emoji":
			if emoji || value[0] != '"' {
				return bad()
			}
			s := unquote(value)
			emoji = len(s) <= MaxEmoji && printable(s, MaxEmoji)
			if !emoji {
				return bad()
			}
			if form := text.Emoji(s); form != s && len(form) <= MaxEmoji {
				m.Data = slices.Concat(data[:member.end-len(value)], problem.AppendString(nil, form), data[member.end:])
			}
		case "on":
			if on || (string(value) != "true" && string(value) != "false") {
				return bad()
			}
			on = true
		}
	}
	if !emoji {
		return bad()
	}
	return nil
}
