package calls

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"strings"
	"time"
)

const club = `{"room":"club"}`

// post sends an entry with these fields to a room, and returns its seq.
func (s *story) post(user, room, fields string, args ...any) int {
	s.t.Helper()
	return seqOf(s.call(user, "message.post", `{"room":%q,%s}`, room, fmt.Sprintf(fields, args...)))
}

func (s *story) openRooms() {
	s.connect(reader, "phone", "chat/#")
	s.connect(reader, "laptop", "chat/me/changes")
	s.connect("ann", "phone", "chat/me/rooms")
	s.call("ann", "room.create", `{"room":"club","kind":"public","name":"Club"}`)
	s.call("bob", "room.join", club)
	s.call("cat", "room.join", club)
	s.call("ann", "room.set", `{"room":"club","name":"The Club","attributes":{"topic":"chess"}}`)
	s.call("admin", "room.put", `{"room":"order-1","name":"Red bike","members":[{"user":"ann"},{"user":"bob"}]}`)
}

func (s *story) write() {
	hello := s.post("ann", "club", `"data":{"text":"hello"},"cid":"c-1"`)
	s.publish("bob", "chat/rooms/club/send", `{"data":{"text":"안녕"},"cid":"c-7f3"}`)
	s.publish("bob", "chat/rooms/club/send", `{"data":{"text":"안녕"},"cid":"c-7f3"}`) // The node stores it once.
	s.post("bob", "club", `"type":"reaction","target":%d,"data":{"emoji":"👍"}`, hello)
	s.call("bob", "history", `{"room":"club","limit":2}`)
	s.call(nobody, "recent.first", club)
	s.call(nobody, "recent", club)
	s.call("bob", "reactions", `{"room":"club","seq":%d}`, hello)
	s.call("bob", "sync", `{"rooms":{"club":%d}}`, hello)
	s.call("bob", "events", `{"room":"club","after":%d,"wait":1}`, hello)
	s.call("bob", "search", `{"q":"hello"}`)
	s.call("bob", "rooms.list", `{"sort":"newest","limit":1}`)
	s.call("bob", "home", `{"limit":1}`)
	s.call("bob", "read", `{"room":"club","seq":%d}`, hello)
	s.publish("ann", "chat/rooms/club/read", `{"seq":%d}`, hello+1)
	s.post("cat", "club", `"type":"reaction","target":%d,"data":{"emoji":"🎉"}`, hello)
	s.post("cat", "club", `"type":"reaction","target":%d,"data":{"emoji":"🎉","on":false}`, hello)

	s.post("cat", "club", `"data":{"text":"@bob, a game?"},"reply_to":%d,"mentions":["bob"],"meta":{"board":3}`, hello)
	inThread := s.post("cat", "club", `"data":{"text":"I play white"},"thread":%d`, hello)
	s.call("bob", "threads.list", club)
	s.call("bob", "threads.read", `{"room":"club","thread":%d,"seq":%d}`, hello, inThread)

	typo := s.post("ann", "club", `"data":{"text":"We meet at sevn"}`)
	s.post("ann", "club", `"type":"edit","target":%d,"data":{"text":"We meet at seven"}`, typo)
	mistake := s.post("ann", "club", `"data":{"text":"Wrong room"}`)
	s.post("ann", "club", `"type":"delete","target":%d,"data":{}`, mistake)
	s.post("ann", "club", `"data":{"text":"The door code is 1234"},"ttl":5`)
	s.post("ann", "club", `"data":{"text":"The board is set up"},"silent":true`)
	s.post("ann", "club", `"data":{"text":"Ten minutes away"},"collapse_key":"arrival"`)
	s.post("ann", "club", `"data":{"text":"Two minutes away"},"collapse_key":"arrival"`)
	s.publish("ann", "chat/rooms/club/send/move", `{"data":{"from":"e2","to":"e4"}}`)
	s.publish("ann", "chat/rooms/club/send/clock", "\xff\xfe")
	s.call("admin", "publish", `{"topic":"chat/rooms/order-1/send","payload":"Your order is paid"}`)
	s.call("admin", "publish.bulk", `[{"topic":"chat/rooms/order-1/send","payload":"Your order is on its way"}]`)
	s.publish("ann", "chat/users/bob/send", `{"data":{"text":"Are you coming?"}}`)
	s.publish("bob", "chat/users/ann/send/place", `{"data":{"lat":37.57,"lon":126.98}}`)

	s.call("admin", "broadcast.post", `{"type":"notice","data":{"text":"We move at noon"}}`)
	s.call("bob", "broadcast.list", `{}`)
	s.connect("admin", "console", "chat/me/ack")
	s.publish("admin", "chat/broadcast/notice", `{"data":{"text":"We have moved"},"cid":"c-2","meta":{"floor":2}}`)
	s.call("admin", "broadcast.post", `{"type":"version","data":{"app":7}}`)
	s.post("ann", "order-1", `"data":{"text":"Thank you"}`)
}

// stream ends a stream in each way.
func (s *story) stream() {
	start := func(text string) int {
		seq := seqOf(s.call("ann", "stream.start", club))
		s.publish("ann", "chat/rooms/club/stream", `{"seq":%d,"offset":0,"text":%q}`, seq, text)
		return seq
	}
	seq := start("Knight to")
	s.call("bob", "stream.get", `{"room":"club","seq":%d}`, seq)
	s.call("bob", "history", `{"room":"club","limit":1}`)
	s.call("ann", "stream.end", `{"room":"club","seq":%d,"text":"Knight to f3"}`, seq)
	s.call("ann", "stream.stop", `{"room":"club","seq":%d}`, start("Bishop to"))
	s.call("ann", "stream.end", `{"room":"club","seq":%d,"text":"Queen to","interrupted":true}`, start("Queen to"))
	s.upload("ann", "message.stream", club, "text/plain", []byte("Check"))
}

func (s *story) shareFiles() {
	var picture bytes.Buffer
	must(s.t, png.Encode(&picture, image.NewGray(image.Rect(0, 0, 800, 600))))
	uploaded := s.upload("ann", "files.upload", `{"room":"club","name":"board.png"}`, binaryType, picture.Bytes())
	board := field(uploaded, "id")
	note := field(s.call("ann", "files.put", `{"room":"club","name":"note.txt","size":5,"data":"aGVsbG8="}`), "file", "id")
	s.upload("ann", "files.append", `{"room":"club","name":"moves.txt","size":8}`, binaryType, []byte("1. e4"))
	s.post("ann", "club", `"data":{"text":"The final position"},"files":[%s]`, board)
	s.call("bob", "files.list", club)
	s.post("ann", "club", `"files":[%s]`, note)
	s.call("bob", "files.links", `{"room":"club","ids":[%s]}`, board)
	s.call("bob", "files.download", `{"room":"club","id":%s}`, board)
	s.call("bob", "files.thumb", `{"room":"club","id":%s}`, board)
	s.call("bob", "files.get", `{"room":"club","id":%s}`, note)
	s.call("ann", "files.quota", `{}`)

	path := storyTextOf(s.upload("ann", "room.avatar.set", club, binaryType, picture.Bytes()), "picture")
	s.call(nobody, "avatar.get", `{"namespace":"chat","room":"club","id":%q}`, path[strings.LastIndex(path, "/")+1:])
	s.call("ann", "room.avatar.remove", club)
	s.upload("ann", "user.avatar.set", `{"user":"ann"}`, binaryType, picture.Bytes())
	s.call("ann", "user.avatar.remove", `{"user":"ann"}`)
}

// shareValues sends what is no entry: state, live values, cheers and presence.
func (s *story) shareValues() {
	s.call("ann", "state.set", `{"room":"club","key":"score","data":{"home":1},"if_ver":0}`)
	s.call("bob", "state.get", `{"room":"club","key":"score"}`)
	s.publish("ann", "chat/rooms/club/state/clock", `{"data":{"white":300}}`)
	s.publish("ann", "chat/rooms/club/state/clock", "")
	s.publish("ann", "chat/rooms/club/live/typing/ann", `{"typing":true}`)
	s.publish("ann", "chat/rooms/club/cheer/heart", `{}`)
	s.connect("cat", "phone", "chat/rooms/club/msg/+")
	s.connect("cat", "laptop", "chat/rooms/club/msg/+")
	s.call("bob", "presence.get", `{"user":"ann"}`)
	s.call("bob", "presence.room", club)
	s.call("bob", "presence.list", club)
	s.call("admin", "occupancy", `{}`)
	s.call(nobody, "viewers.report", `{"room":"club","id":1234567}`)
	s.call("bob", "viewers.cheer", `{"room":"club","name":"heart"}`)
	s.connectionOf("cat").Disconnect()
	s.wait(stepTime)
	s.connectionOf("cat").Disconnect()
	s.wait(time.Minute)
}

func (s *story) moderate() {
	s.call("ann", "room.invite", `{"room":"club","user":"dan"}`)
	spam := s.post("dan", "club", `"data":{"text":"Cheap watches"}`)
	s.call("bob", "report", `{"room":"club","seq":%d,"reason":"spam","text":"An advertisement"}`, spam)
	s.call("ann", "reports.list", club)
	s.call("ann", "reports.resolve", `{"room":"club","seq":%d,"action":"dismiss","note":"A first warning"}`, spam)
	s.call("ann", "mod.delete", `{"room":"club","seq":%d,"reason":"spam"}`, spam)
	s.call("ann", "mod.mute", `{"room":"club","user":"dan","seconds":60,"reason":"loud"}`)
	s.call("ann", "mod.mutes", club)
	s.call("ann", "mod.audit", `{"room":"club","limit":2}`)
	s.call("admin", "message.delivery", `{"room":"club","seq":%d,"user":"dan"}`, spam)
	s.call("admin", "room.access", `{"room":"club","user":"dan"}`)
	s.refuse("muted", "dan", "message.post", `{"room":"club","data":{"text":"Cheap rings"}}`)
	s.call("ann", "mod.unmute", `{"room":"club","user":"dan"}`)
	s.call("ann", "mod.kick", `{"room":"club","user":"dan","reason":"spam"}`)
	s.call("ann", "mod.ban", `{"room":"club","user":"dan","seconds":3600,"reason":"spam"}`)
	s.call("ann", "mod.bans", club)
	s.call("ann", "mod.unban", `{"room":"club","user":"dan"}`)

	s.call("ann", "mod.freeze", `{"room":"club","reason":"a break"}`)
	s.publishAs("bob", "chat/rooms/club/send", `{"data":{"text":"Why?"},"cid":"c-3"}`)
	s.call("ann", "mod.unfreeze", club)
	s.call("ann", "mod.slow", `{"room":"club","seconds":30}`)
	s.call("ann", "mod.slow", `{"room":"club","seconds":0}`)
	rules := s.post("ann", "club", `"data":{"text":"No advertisements, please"}`)
	s.call("admin", "message.annotate", `{"room":"club","seq":%d,"if_ver":%[1]d,
		"annotations":{"link":{"url":"https://club.example/rules","title":"The rules of the club"}}}`, rules)
	s.call("ann", "mod.pin", `{"room":"club","seq":%d}`, rules)
	s.call("ann", "mod.pin", `{"room":"club","seq":%d,"on":false}`, rules)
	s.call("ann", "mod.announce", `{"room":"club","text":"The tournament begins at noon"}`)
	s.call("ann", "mod.role", `{"room":"club","user":"bob","role":"operator"}`)
	s.call("cat", "room.leave", club)
	s.call("ann", "mod.audit", club)
}

// stopRaid has a room of its own, because a clear would delete the other examples.
func (s *story) stopRaid() {
	const stage, spam = `{"room":"stage"}`, `{"room":"stage","data":{"text":"Cheap rings"}}`
	s.call("ann", "room.create", `{"room":"stage","kind":"public"}`)
	s.call(reader, "room.join", stage)
	s.call("ann", "mod.no_repeats", stage)
	s.call("dan", "message.post", spam)
	s.refuse("repeated", "dan", "message.post", spam)
	s.call("ann", "mod.min_level", `{"room":"stage","level":1}`)
	s.refuse("level_too_low", "dan", "message.post", spam)
	s.call("ann", "mod.clear", `{"room":"stage","seconds":300}`)
}

// visitCafe lets a guest write, and a user who is no member.
func (s *story) visitCafe() {
	s.call("ann", "room.create", `{"room":"cafe","kind":"public","name":"Cafe","guest":"write"}`)
	s.call("bob", "room.join", `{"room":"cafe"}`)
	guest := s.keepToken(s.call(nobody, "guest", `{"name":"Mia"}`))
	s.connect(guest, "browser", "chat/rooms/cafe/#")
	s.publish(guest, "chat/rooms/cafe/send", `{"data":{"text":"May I watch?"}}`)
	s.post("dan", "cafe", `"data":{"text":"Just passing by"}`)
	for _, user := range []string{guest, "dan"} {
		s.call(user, "whoami", `{}`)
		s.call(user, "history", `{"room":"cafe"}`)
	}
	s.call("bob", "room.get", club)
	s.call(guest, "room.get", `{"room":"cafe"}`)
	s.call("dan", "room.get", `{"room":"cafe"}`)
	s.call("dan", "rooms.list", `{"public":true}`)
}

// goLive shows a public managed room. Joe writes without joining, and a ban deletes his message.
func (s *story) goLive() {
	s.logIn("joe")
	s.call("admin", "user.set", `{"user":"joe","name":"Joe","attributes":{"avatar":"https://app.example/joe.png"}}`)
	s.call("admin", "room.put", `{"room":"live","kind":"public","guest":"read","slow_mode":5,"max_length":200,
		"no_files":true,"members":[{"user":"dan","role":"operator"}]}`)
	s.post("joe", "live", `"data":{"text":"Buy followers"}`)
	s.call("dan", "history", `{"room":"live"}`)
	s.call("dan", "mod.ban", `{"room":"live","user":"joe","delete_messages":3600}`)
	s.call("dan", "mod.audit", `{"room":"live"}`)
	s.call("admin", "room.put", `{"room":"live","frozen":true}`)
	s.call("dan", "rooms.list", `{}`)
	s.call("admin", "room.delete", `{"room":"live"}`)
}

func (s *story) runCommunity() {
	s.call("admin", "room.put", `{"room":"guild","name":"The Guild","quiet":true}`)
	s.call("admin", "room.put", `{"room":"guild-raids","name":"Raids","parent":"guild"}`)
	s.call("admin", "room.invite", `{"room":"guild","users":["cat","dan","no one"]}`)
	s.post("dan", "guild-raids", `"data":{"text":"@all on Friday"},"mentions":["all~"]`)
	s.call("admin", "room.delete", `{"room":"guild-raids"}`)
	s.call("admin", "room.delete", `{"room":"guild"}`)
}

func (s *story) importRoom() {
	const header = `{"madang":"history","version":1,"source":"forum:7","room":{"kind":"private","name":"Old times"}}`
	s.upload("admin", "room.import", `{"room":"old"}`, linesType, []byte(header+`
{"message":{"id":1,"ts":1790000000000,"user":"ann","text":"Lunch?","reactions":[{"emoji":"👍","users":["bob"]}]}}
{"message":{"id":2,"ts":1790000060000,"user":"bob","text":"Yes","thread":1}}
{"message":{"id":3,"ts":1790000120000,"user":"deleted~","text":"At the market","reply_to":1,"pinned":true}}
{"member":{"user":"ann","role":"owner"}}
{"member":{"user":"bob"}}
{"end":{}}
`))
	s.publish("bob", "chat/me/rpc/whoami", `{"id":1,"params":{}}`)
	s.publish("bob", "chat/me/rpc/replay", `{"id":2,"params":{"room":"old","last":100}}`)
	s.publish("bob", "chat/me/rpc/room.get", `{"id":3,"params":{"room":"nowhere"}}`)
	s.call("admin", "imports.list", `{}`)
	s.call("admin", "imports.check", `{"source":"forum:7","user":"bob"}`)
	s.call("ann", "room.export", `{"room":"old"}`)
}

func (s *story) readRooms() {
	s.call("bob", "members", club)
	s.call("ann", "room.search", `{"q":"club"}`)
	s.call("ann", "replay", `{"room":"club","last":1}`)
	s.call("bob", "list.set", `{"room":"club","pinned":true}`)
	s.call("bob", "push.room", `{"room":"cafe","notify":"none","seconds":3600}`)
	s.call("bob", "sync", `{"rooms":{"nowhere":0}}`)
	s.call("ann", "list.set", `{"room":"order-1","archived":true,"hidden":true,"marked_unread":true}`)
	s.call("ann", "room.clear", `{"room":"dm~ann~bob"}`)
	s.call("admin", "rooms.list", `{"all":true}`)
}

// readHistories records each view of the reader's rooms.
func (s *story) readHistories() {
	s.call(reader, "home", `{}`)
	s.call(reader, "rooms.list", `{}`)
	s.call(reader, "inbox", `{}`)
	s.call(reader, "broadcast.list", `{}`)
	for _, name := range keysOf(s.Rooms) {
		s.call(reader, "room.get", `{"room":%q}`, name)
		for _, view := range []string{"chat", "timeline", "log"} {
			params := encode(object{"room": name, "view": view, "limit": 200})
			s.Rooms[name].History[view] = s.callOverHTTP(call{Name: "history", User: reader, Params: params}).Result
		}
	}
}
