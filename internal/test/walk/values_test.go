package walk

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/madang-chat/madang/storage/command"
)

// values draws the params that generators name.
var values = map[string]func(*call) any{
	"room":   func(c *call) any { return c.room },
	"rooms":  func(c *call) any { return []string{c.room} },
	"user":   func(c *call) any { return c.user },
	"users":  func(c *call) any { return c.someUsers() },
	"seq":    func(c *call) any { return c.message.seq },
	"file":   func(c *call) any { return c.fileID() },
	"files":  func(c *call) any { return []string{c.fileID()} },
	"token":  func(c *call) any { return c.caller.secret },
	"device": oneOf(deviceNames...),
	"source": func(c *call) any { return "forum:" + c.room },
	"cid":    func(c *call) any { return fmt.Sprint("c", c.newID()) },

	"mentions":    func(c *call) any { return c.someMentions() },
	"everybody":   oneOf([]string{command.Everybody}),
	"mention_all": oneOf("default", "members", "operators"),
	"edit":        oneOf("edit"),

	// Options of reads.
	"position":  func(c *call) any { return c.somePosition() },
	"positions": func(c *call) any { return object{c.room: c.somePosition()} },
	"time":      func(c *call) any { return c.someTime() },
	"link":      func(c *call) any { return c.ownFileLink() },
	"q":         func(c *call) any { return pick(c, markPrefix, markPrefix, "hello", c.user[:2]) },
	"limit":     oneOf(1, 2, 20, 100),
	"offset":    oneOf(0, 1, 4),
	"type":      oneOf("text", "text", "note", "system", "edit"),
	"emoji":     oneOf("👍", "🎉"),

	"password": func(c *call) any { return fmt.Sprint("long password ", c.newID()) },

	// Texts, by their audience.
	"name":     func(c *call) any { return c.writeName() },
	"text":     func(c *call) any { return c.write(text{audience: roomReaders}) },
	"data":     func(c *call) any { return object{"text": c.writeMessage()} },
	"meta":     func(c *call) any { return object{"note": c.write(text{audience: roomReaders})} },
	"remark":   func(c *call) any { return c.write(text{audience: roomReaders, outlivesRoom: true}) },
	"news":     func(c *call) any { return object{"text": c.write(text{audience: wholeNamespace})} },
	"whisper":  func(c *call) any { return c.write(text{addressees: []string{c.user}}) },
	"settings": func(c *call) any { return object{"draft": c.write(text{})} },
	"push":     func(c *call) any { return c.write(text{login: c.caller.login}) },
	"keys":     func(c *call) any { return c.write(text{audience: wholeNamespace, login: c.caller.login}) },
	"reason": func(c *call) any {
		return c.write(text{audience: roomReaders, addressees: []string{c.user}, outlivesRoom: true})
	},
	"packages": func(c *call) any {
		t := text{audience: wholeNamespace, login: c.caller.login, isOneTime: true}
		return []string{c.write(t), c.write(t)}
	},

	"true":      oneOf(true),
	"bool":      oneOf(true, false),
	"1":         oneOf(1),
	"20":        oneOf(20),
	"seconds":   oneOf[uint64](2, 5, 30),
	"length":    oneOf[uint64](0, 2, 5),
	"rarely":    oneOf(false, false, false, true),
	"slow":      oneOf[uint64](0, 0, 4, 8),
	"level":     oneOf[uint64](0, 0, 0, 1),
	"hour":      oneOf[uint64](60 * 60),
	"term":      oneOf[uint64](0, 2, 5, 30),
	"most":      oneOf[uint64](0, 0, 1000),
	"week":      oneOf[uint64](7 * 24 * 60 * 60),
	"key":       oneOf("topic"),
	"desk":      oneOf(desk),
	"webhook":   oneOf(webhookName),
	"provider":  oneOf("own"),
	"kind":      oneOf("public", "private", "private"),
	"history":   oneOf("all", "joined"),
	"role":      oneOf("owner", "operator", "member"),
	"notify":    oneOf("all", "mentions", "none"),
	"mode":      oneOf("erase", "anonymise"),
	"offence":   oneOf("spam", "abuse"),
	"action":    oneOf("dismiss", "delete"),
	"strangers": oneOf("all", "all", "contacts"),
	"finds":     oneOf("all", "registered", "none"),
	"invite":    oneOf("operators", "members", "owners"),
	"words":     oneOf([]string{}, []string{rudeWord}),
	"window":    oneOf[uint64](0, 0, shortWindow, shortWindow, 300),
	"change":    oneOf("edit", "delete"),
	"namespace": oneOf(home, tenant, tenant, desk),
	"filter":    oneOf("refuse", "mask"),
}

func oneOf[T any](choices ...T) func(*call) any {
	return func(c *call) any { return pick(c, choices...) }
}

func (w *world) someUsers() []string {
	return filter(userNames, func(string) bool { return w.oneIn(2) })
}

// someMessage returns any message of the room, or the zero value.
func (c *call) someMessage() message {
	return pick(c, cmp.Or(c.space().rooms[c.room], &room{}).messages...)
}

// somePosition returns the start of the room, or a seq at or beside one of its messages.
func (c *call) somePosition() uint64 {
	seq := max(c.someMessage().seq, 1)
	return pick(c, 0, seq-1, seq, seq+1)
}

// someTime returns the present, or a time at or just after a message of the room, in ms since the epoch.
func (c *call) someTime() uint64 {
	now := uint64(time.Now().UnixMilli())
	return pick(c, now, cmp.Or(c.someMessage().ts, now)) + uint64(c.roll(2))
}

func (c *call) fileID() string { return cmp.Or(c.message.file, strings.Repeat("a", 26)) }

const (
	rudeWord     = "darn"  // namespaces can forbid it
	deniedWord   = "taboo" // the before-send hook denies it
	messageLimit = 128 << 10
)

// writeMessage returns a text for the readers of the room. Some have words or characters that need care.
func (c *call) writeMessage() string {
	mark := c.write(text{audience: roomReaders}) + " "
	special := pick(c, "한", `"`, "<", "\x1b")
	if c.oneIn(60) {
		return mark + strings.Repeat(special, (messageLimit-200)/len(special))
	}
	return mark + pick(c, "hello", "hello", special, special, rudeWord, deniedWord) + " "
}
