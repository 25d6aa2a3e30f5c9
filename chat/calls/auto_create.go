package calls

import (
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// LogCreated logs a room that a user's first message has created (rooms.auto_create): the name may be misspelt. It logs
// at most ten rooms, then one a second. Direct rooms are always created so and are not logged.
func (c *Calls) LogCreated(k storage.RoomKey, user string) {
	if !topic.ValidRoom(k.Room) {
		return
	}
	c.created.Do(func() {
		c.log.Info("a message created a room (rooms.auto_create); delete the room if its name is a mistake", "room", k.NS+"/"+k.Room, "by", user)
	})
}
