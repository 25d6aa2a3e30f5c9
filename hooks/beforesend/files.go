package beforesend

import (
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// A message can reach this node before the record of its upload does. The log would attach the file all the same, so a hook must
// never be asked without it.
const (
	filesWait = 2 * time.Second
	filesPoll = 20 * time.Millisecond
)

// filesOf returns the JSON list of the files of a message, nil if it has none. It refuses a message whose files this node lacks.
func (a *Client) filesOf(c *command.Append) ([]byte, *problem.Problem) {
	if len(c.Files) == 0 {
		return nil, nil
	}
	list := []byte{'['}
	for _, id := range c.Files {
		f, ok, err := a.rooms.File(command.FileKey{Room: c.Room, ID: id})
		if err != nil || !ok || f.Uploader != c.From.User {
			return nil, problem.New(problem.NotFound, "File %s is not among your uploads to this room; upload it again.", id)
		}
		list = append(f.AppendJSON(list), ',')
	}
	list[len(list)-1] = ']'
	return list, nil
}

func (a *Client) lacksFiles(c *command.Append) bool {
	_, bad := a.filesOf(c)
	return bad != nil && !a.isRepeat(c)
}

// isRepeat reports whether the log will answer a message by its cid, and store nothing.
func (a *Client) isRepeat(c *command.Append) bool {
	if c.CID == "" {
		return false
	}
	known, err := a.rooms.HasCID(c.Room, c.From.User, c.CID)
	return err == nil && known
}

// awaitFiles returns when this node has the files of a message, after filesWait, or when the Client is closed.
func (a *Client) awaitFiles(c *command.Append) {
	for waited := time.Duration(0); waited < filesWait && a.lacksFiles(c); waited += filesPoll {
		if !clock.Sleep(a.ctx, filesPoll) {
			return
		}
	}
}
