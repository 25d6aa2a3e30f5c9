package calls

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
)

func TestRoomIsCreatedWithAllMembersOrNotAtAll(t *testing.T) {
	r := newRig(t, func(c *Config) { c.RoomMembers, c.Limits().RoomsPerUser = 3, 2 })
	r.playRules([]ruleStep{
		{"ann", "room.create", `{"room":"alone","members":["ann"]}`, "", `"members":1,`},
		{"eve", "blocks.add", `{"user":"ann"}`, "", ""},
		{"admin", "user.delete", `{"user":"gone","mode":"anonymise"}`, "", ""},
		{"ann", "room.create", `{"room":"g","members":["bob","eve"]}`, problem.Forbidden, `"eve" cannot be invited`},
		{"ann", "room.create", `{"room":"g","members":["bob","gone"]}`, problem.NotFound, "deleted"},
		{"ann", "room.create", `{"room":"g","members":["bob","guest~1"]}`, problem.NotFound, "guests cannot be members"},
		{"ann", "room.create", `{"room":"g","members":["bob","cat","dan"]}`, problem.Limit, "rooms.members"},
		{"ann", "room.create", `{"room":"g","members":[` + strings.Repeat(`"bob",`, 100) + `"bob"]}`, problem.BadPayload, "at most 100"},
		{"ann", "room.create", `{"room":"g","members":["bob"],"attributes":{"a":"` + strings.Repeat("x", 5000) + `"}}`, problem.Limit, "attributes"},
		{"ann", "room.get", `{"room":"g"}`, problem.NotFound, ""},
		{"bob", "inbox", `{}`, "", `"entries":[]`},
		{"ann", "room.create", `{"room":"g","members":["cat","bob","ann","bob"],"attributes":{"topic":"tea"}}`, "", `{"topic":"tea"},"pinned":[],"members":3,`},
		{"bob", "rooms.list", `{}`, "", `{"room":"g","kind":"private"`},
		{"cat", "inbox", `{}`, "", `"type":"invited","data":{"room":"g","by":{"user":"ann"}`},
		{"bob", "room.create", `{"room":"h","members":["ann"]}`, problem.Limit, "ann is in 2 rooms"},
	})
}
