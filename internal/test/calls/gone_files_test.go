package calls

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
)

// sentFile is a file of zelda whose content is a mark. Its name is that mark and "name".
type sentFile struct {
	room, id, mark string
	link           string // of bob, from the time when he could read the file
}

// upload uploads a file with a poster, and returns its id.
func (w *goneWorld) upload(room, mark string) string {
	body, header := chat.Form(w.t, "file:"+mark+"name", mark, "thumb:poster", chat.Picture(w.t, 2, 2))
	id := chat.Upload(w.t, w.node(), w.tokens[user], room, body, header)
	w.files = append(w.files, sentFile{room: room, id: id, mark: mark})
	return id
}

// linkFiles gets bob's link to the newest file.
func (w *goneWorld) linkFiles() {
	f := &w.files[len(w.files)-1]
	f.link = chat.Link(w.t, w.node(), w.tokens["bob"], f.room, f.id)
}

func (w *goneWorld) writeFiles() {
	w.must(w.request(user, "PUT /rooms/r/uploads?name=MARKunsent&size=2", "hi"))
	w.must(w.call("message.post", user, params{"room": "r", "files": []string{w.upload("r", "MARKfile")}}))
	w.linkFiles()
	w.must(w.request(user, "PUT /rooms/r/avatar", chat.Picture(w.t, 2, 2)))
	var set struct{ Avatar string }
	if err := json.Unmarshal([]byte(w.request(user, "PUT /users/"+user+"/avatar", chat.Picture(w.t, 2, 2)).Body), &set); err != nil {
		w.t.Fatal(err)
	}
	w.avatar = strings.TrimPrefix(set.Avatar, "/api/v1")
	w.require("after the upload, reading", w.readFiles()[0].body, []string{"MARKavatar"})
}

// readFiles makes the calls in fileReads. A picture or a link that it gets stands as a mark in the answer.
func (w *goneWorld) readFiles() (all []answer) {
	add := func(call string, isThere bool, body string) {
		if !isThere {
			body = ""
		}
		all = append(all, answer{read{call: call, by: "bob"}, body})
	}
	add("avatar.get", w.request("bob", "GET "+w.avatar, "").Status == http.StatusOK, "MARKavatar")
	bob := chat.Caller(w.t, w.node(), mqtttest.Flavours[1], "bob")
	defer bob.Disconnect()
	for _, f := range w.files {
		in := params{"room": f.room, "id": f.id}
		add("files.download", true, w.call("files.download", "bob", in).Body)
		add("files.get", chat.TryCall(w.t, bob, "files.get", fmt.Sprintf(`{"room":%q,"id":%q}`, f.room, f.id)).OK, f.mark+"part")
		add("a link", true, chat.Request(w.t, w.node(), "", f.link, "").Body)
		add("files.thumb", w.call("files.thumb", "bob", in).Status == http.StatusOK, f.mark+"thumb")
		add("files.links", chat.Link(w.t, w.node(), w.tokens["bob"], f.room, f.id) != "", f.mark+"link")
	}
	return all
}
