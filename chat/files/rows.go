package files

import (
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
)

// Rows returns the calls of files.
func (s *Service) Rows() []*rpc.Call {
	const picture = "\nThe body is a JPEG, PNG, GIF or WebP picture, or a form with the part file. The node keeps a square of 256 pixels, and sets the attribute "
	const ranges = "\nA request with one Range gets 206 and these bytes."
	return rpc.About("files",
		rpc.Declare("files.upload", "POST /rooms/{room}/files", auth.ScopeSendAs, "Upload a file, to attach it to a message\n"+
			"The body is the file, with any Content-Type, or a form with the part file and an optional poster thumb. "+
			"After a 201 a majority of the voters has the file on disk. It is deleted after 24 hours without a message.",
			rpc.Creates, rpc.Conflict),
		rpc.Define("files.put", "POST /rooms/{room}/uploads", auth.ScopeSendAs, "Upload a file in parts\n"+
			"The first answer has upload, which each further part names. The last answer has the file. A part may be repeated.",
			s.Put, rpc.Conflict, rpc.LargeBody),
		rpc.Declare("files.append", "PUT /rooms/{room}/uploads", auth.ScopeSendAs, "Upload a file in binary parts\n"+
			"It works like files.put, but the body has the bytes, and may have any length. "+
			"The node keeps the start of a body that breaks off. An empty body returns the offset.", rpc.Conflict),
		rpc.Declare("files.download", "GET /rooms/{room}/files/{id}", auth.ScopeRead, "Get the content of a file"+ranges),
		rpc.Define("files.get", "", auth.ScopeRead, "Get a part of a file, in base64", s.Get),
		rpc.Declare("files.thumb", "GET /rooms/{room}/files/{id}/thumb", auth.ScopeRead, "Get the preview of a file"+ranges),
		rpc.Define("files.links", "POST /rooms/{room}/links", auth.ScopeRead, "Get addresses of up to 100 files that need no token\n"+
			"A link works for 12 to 24 hours, as long as you may read the file.", s.Links, rpc.NoQuota),
		rpc.Define("files.list", "GET /rooms/{room}/files", auth.ScopeRead, "List the files of a room's messages, newest first",
			s.List, rpc.Strong, rpc.Heavy),
		rpc.Define("files.quota", "GET /me/files", auth.ScopeSendAs, "Get whether you can upload, and how much", s.Quota, rpc.Strong),
		rpc.Declare("user.avatar.set", "PUT /users/{user}/avatar", auth.ScopeUsers, "Set the avatar of a user"+picture+"avatar to its address.",
			rpc.Conflict),
		rpc.Define("user.avatar.remove", "DELETE /users/{user}/avatar", auth.ScopeUsers, "Remove the avatar of a user",
			s.RemoveUserAvatar, rpc.Conflict),
		rpc.Declare("room.avatar.set", "PUT /rooms/{room}/avatar", auth.ScopeRooms,
			"Set the picture of a room, as an owner"+picture+"picture to its address.", rpc.Conflict),
		rpc.Define("room.avatar.remove", "DELETE /rooms/{room}/avatar", auth.ScopeRooms, "Remove the picture of a room, as an owner",
			s.RemoveRoomAvatar, rpc.Conflict),
		rpc.Declare("avatar.get", "GET /avatars/{namespace}/{room}/{id}", 0, "Get an avatar by the address in its attribute"+ranges, rpc.NoLogin),
	)
}
