package walk

import (
	"cmp"
	"encoding/base64"
	"net/url"
	"strings"

	"github.com/madang-chat/madang/internal/test/chat"
)

func choosePicture(c *call) { c.body, c.contentType = chat.Picture(c.t, 2, 2), "image/png" }

func chooseFile(c *call) {
	c.body, c.contentType = c.write(text{audience: roomReaders}), "text/plain"
	if c.oneIn(2) {
		form, header := chat.Form(c.t, "file:film", c.body, "thumb:poster", chat.Picture(c.t, 2, 2))
		c.body, c.contentType = form, strings.TrimPrefix(header, "Content-Type: ")
	}
}

func chooseFileBytes(c *call) {
	c.body, c.contentType = c.write(text{audience: roomReaders}), "text/plain"
	c.params["size"] = len(c.body)
}

func chooseFilePart(c *call) {
	content := c.write(text{audience: roomReaders})
	c.params["size"], c.params["data"] = len(content), []byte(content)
}

// attachFile sends a message with the file that a call has uploaded.
func attachFile(upload *call) {
	id := cmp.Or(upload.result().text("id"), upload.result().child("file").text("id"))
	upload.followUp("message.post", generator{
		params:  "room ttl=seconds?",
		prepare: func(c *call) { c.params["files"], c.written = []string{id}, upload.written },
		then: func(c *call) {
			recordMessage(c)
			c.changeMessage(func(m *message) { m.file = id })
		},
	})
}

func checkFilePart(c *call) {
	content, err := base64.StdEncoding.DecodeString(c.result().text("data"))
	c.must(err)
	c.checkResponse(c.caller, c.name, string(content))
}

func keepFileLink(c *call) {
	if url := c.result().child("links").child(c.message.file).text("url"); strings.Contains(url, "link=") {
		c.derive(c.caller, fileLink, url)
	}
}

// ownFileLink returns the param link of an address that the caller gets for the file, or "".
func (c *call) ownFileLink() string {
	links := c.read(c.caller, "files.links", object{"room": c.room, "ids": []string{c.fileID()}}).result().child("links")
	_, link, _ := strings.Cut(links.child(c.fileID()).text("url"), "link=")
	return link
}

func recordAvatar(c *call) {
	c.ownerOf(c.user)
	address, err := url.PathUnescape(c.result().text("avatar"))
	c.must(err)
	c.lastAvatar = address
	c.followUp("avatar.get", generators["avatar.get"])
}

func chooseAvatar(c *call) {
	parts := strings.Split(cmp.Or(strings.TrimPrefix(c.lastAvatar, apiPrefix+"/avatars/"), "no/such/avatar"), "/")
	c.params = object{"namespace": parts[0], "room": parts[1], "id": parts[2]}
}
