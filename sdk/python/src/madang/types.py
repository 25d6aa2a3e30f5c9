"""Generated from the OpenAPI document of a node. After a change of the calls run: make api-types"""

from typing import Any, NotRequired, TypedDict

Problem = TypedDict("Problem", {
    "code": str,  # stable name of the error, for programs
    "status": int,  # the HTTP status
    "title": str,  # what the code means
    "type": str,  # urn:madang:problem: and the code
    "detail": NotRequired[str],  # explanation of this occurrence
    "location": NotRequired[str],  # with moved: the URL of the cluster that serves the namespace
    "reason": NotRequired[str],  # with banned: the reason that the moderator has given
    "retry_after": NotRequired[int],  # seconds after which the same request may succeed
    "revoked": NotRequired[bool],  # with unauthenticated: somebody has ended the login or the user
})

Token = TypedDict("Token", {
    "expires_at": int,  # when the token expires, in ms since the epoch
    "token": str,  # the token, for the header Authorization or as MQTT password
    "device": NotRequired[str],  # the device of the login, if it named one
    "renewal": NotRequired[str],  # secret with which POST /auth/renew returns a new token, without the password
    "renewal_expires_at": NotRequired[int],  # when the secret expires if it is not used
})

UploadedFile = TypedDict("UploadedFile", {
    "id": str,  # id of the file
    "name": str,  # name of the file, without a directory
    "sha256": str,  # hash of the stored bytes, in hex
    "size": int,  # bytes, as stored
    "type": str,  # media type, by the content
    "blurhash": NotRequired[str],  # placeholder to show while the picture loads
    "duration": NotRequired[float],  # seconds of audio or video
    "height": NotRequired[int],  # pixels of the upright picture
    "thumb": NotRequired[bool],  # the file has a preview
    "warnings": NotRequired[list[str]],  # metadata_kept: the node cannot remove a location from this format; no_preview: it could not decode the picture or the poster
    "width": NotRequired[int],  # pixels of the upright picture
})

Posted = TypedDict("Posted", {
    "seq": int,  # number of the entry in the room
    "ts": int,  # time in ms since the epoch
    "duplicate": NotRequired[bool],  # the cid was used before; seq and ts are of that message
})

AuthRenewResult = TypedDict("AuthRenewResult", {
    "expires_at": int,  # end of the token, in ms since the epoch
    "user": str,
})

BlockChange = TypedDict("BlockChange", {
    "blocked": bool,  # you block the user
    "changed": bool,  # false if there was nothing to change
    "user": str,  # id of the user
})

BlockedUser = TypedDict("BlockedUser", {
    "ts": int,  # time in ms since the epoch
    "user": str,  # id of the user
    "avatar": NotRequired[str],  # the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
})

BlocksPage = TypedDict("BlocksPage", {
    "blocks": list[BlockedUser],  # the blocked users, by id
    "more": bool,  # further pages follow
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

Sender = TypedDict("Sender", {
    "user": str,  # id of the user
    "avatar": NotRequired[str],  # The writer's picture, in a message of a public managed room.
    "deleted": NotRequired[bool],  # the user was deleted, and user is deleted~
    "device": NotRequired[str],  # client id with which it was sent
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
    "role": NotRequired[str],  # role of the writer in the room, for messages
})

Broadcast = TypedDict("Broadcast", {
    "data": Any,  # the content: any JSON; messages of type text have an object with text
    "from": Sender,  # the writer
    "n": int,  # number of the message among the messages of the room; other entries have that of the message before them
    "seq": int,  # number of the broadcast in its namespace
    "ts": int,  # when the broker stored it, in ms since the epoch
    "type": str,  # text, edit, delete, reaction, system, or a type of your app
    "cid": NotRequired[str],  # the writer's id of the message; a message that is sent again with it is stored once
    "collapse_key": NotRequired[str],  # of one writer's messages with the same key, only the newest counts
    "encoding": NotRequired[str],  # data has bytes that are not UTF-8, in base64
    "if_ver": NotRequired[int],  # as the writer sent it; it has no effect on a message
    "mentions": NotRequired[list[str]],  # users that the message names; all~ is the whole room
    "meta": NotRequired[Any],  # JSON object of the app
    "reply_to": NotRequired[int],  # seq of the message to which this one replies
    "target": NotRequired[int],  # seq of the message that this entry changes
    "thread": NotRequired[int],  # seq of the message that began the thread
    "ttl": NotRequired[int],  # seconds after which the message expires
})

BroadcastPage = TypedDict("BroadcastPage", {
    "first": int,  # seq of the oldest stored entry that you can read
    "head": int,  # seq of the newest entry
    "messages": list[Broadcast],  # the broadcasts, oldest first
    "more": bool,  # further pages follow
    "next": NotRequired[int],  # pass this on to get the next page; absent on the last page
})

ContactChange = TypedDict("ContactChange", {
    "changed": bool,  # false if there was nothing to change
    "status": str,  # pending: you have sent a request; requested: you have received one
    "user": str,  # id of the user
})

ListedContact = TypedDict("ListedContact", {
    "status": str,  # pending: you have sent a request; requested: you have received one
    "ts": int,  # time in ms since the epoch
    "user": str,  # id of the user
    "avatar": NotRequired[str],  # the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
})

ContactsPage = TypedDict("ContactsPage", {
    "contacts": list[ListedContact],  # the contacts and requests, by id
    "more": bool,  # further pages follow
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

Kicked = TypedDict("Kicked", {
    "devices": list[str],  # client ids of the removed devices
    "user": str,  # id of the user
    "missing": NotRequired[list[str]],  # nodes that did not answer; connections may still exist there
})

PushToken = TypedDict("PushToken", {
    "provider": str,  # service that wakes the device
    "set_at": int,  # when the token was set, in ms since the epoch
    "token": NotRequired[str],  # the token; only its own user sees it
})

Device = TypedDict("Device", {
    "connected": bool,  # the device has a connection
    "device": str,  # client id of the device
    "stored": bool,  # the device has a session that outlives its connection
    "address": NotRequired[str],  # address of the client
    "clients": NotRequired[list[str]],  # other client ids that use the login of this device, such as tabs of a browser; at most 64
    "current": NotRequired[bool],  # this call came from the device
    "keys": NotRequired[bool],  # the device has published keys
    "last_active": NotRequired[int],  # when the device last sent something, in ms since the epoch
    "node": NotRequired[str],  # the node to which the device is connected
    "protocol": NotRequired[str],  # version of MQTT
    "push": NotRequired[list[PushToken]],  # push tokens of the device
    "renewal_expires_at": NotRequired[int],  # when the refresh token expires if it is not used, in ms since the epoch
    "since": NotRequired[int],  # when the device connected, in ms since the epoch
    "transport": NotRequired[str],  # how the device is connected
})

DeviceList = TypedDict("DeviceList", {
    "devices": list[Device],  # the devices
    "user": str,  # id of the user
    "missing": NotRequired[list[str]],  # nodes that did not answer
    "more": NotRequired[bool],  # the list is not complete
})

PushSet = TypedDict("PushSet", {
    "device": str,  # client id of the device
    "provider": str,  # service that wakes the device
    "set": bool,  # false if the token was deleted
})

FilePart = TypedDict("FilePart", {
    "data": str,  # the bytes, in base64
    "more": bool,  # further bytes follow
    "offset": int,  # position of data in the file
    "size": int,  # bytes of the whole file
})

FileLink = TypedDict("FileLink", {
    "url": str,  # path of the content, on any node
    "thumb": NotRequired[str],  # path of the preview; absent if the file has no preview
})

FileLinks = TypedDict("FileLinks", {
    "expires": int,  # when the links expire, in ms since the epoch
    "links": dict[str, FileLink],  # by id; files that you cannot read are absent
})

Uploader = TypedDict("Uploader", {
    "user": str,  # id of the user
})

ListedFile = TypedDict("ListedFile", {
    "id": str,  # id of the file
    "name": str,  # name of the file, without a directory
    "seq": int,  # seq of the message
    "sha256": str,  # hash of the stored bytes, in hex
    "size": int,  # bytes, as stored
    "ts": int,  # time of the message, in ms since the epoch
    "type": str,  # media type, by the content
    "blurhash": NotRequired[str],  # placeholder to show while the picture loads
    "duration": NotRequired[float],  # seconds of audio or video
    "from": NotRequired[Uploader],  # absent if the user was deleted
    "height": NotRequired[int],  # pixels of the upright picture
    "thumb": NotRequired[bool],  # the file has a preview
    "width": NotRequired[int],  # pixels of the upright picture
})

FilePage = TypedDict("FilePage", {
    "files": list[ListedFile],  # the files, newest message first
    "more": bool,  # further pages follow
    "next": NotRequired[int],  # pass this on to get the next page; absent on the last page
})

FileProgress = TypedDict("FileProgress", {
    "offset": int,  # bytes that have arrived; the offset of the next part
    "upload": str,  # names the upload in further parts
    "file": NotRequired[UploadedFile],  # the stored file, after the last part
})

FileQuota = TypedDict("FileQuota", {
    "enabled": bool,  # this node accepts uploads from you
    "max_size": int,  # bytes of the largest file; 0 = no limit
    "quota": int,  # bytes that they may count for; 0 = no limit
    "used": int,  # bytes that your files count for
    "namespace_left": NotRequired[int],  # bytes left of the namespace's limit, if it has one
})

EntryAnswersLast = TypedDict("EntryAnswersLast", {
    "from": Sender,  # the writer
    "seq": int,  # seq of the reply
    "ts": int,  # when the broker stored it, in ms since the epoch
})

EntryAnswers = TypedDict("EntryAnswers", {
    "count": int,  # number of replies
    "last": EntryAnswersLast,  # the newest reply
    "read": NotRequired[int],  # you have read the replies up to this seq; for members
    "unread": NotRequired[int],  # replies of others after read, among the newest 100; for members
})

EntryEdited = TypedDict("EntryEdited", {
    "seq": int,  # seq of the edit
    "ts": int,  # when it was edited, in ms since the epoch
})

EntryFilesItem = TypedDict("EntryFilesItem", {
    "id": str,  # id of the file in its room
    "name": str,  # name that the uploader gave
    "sha256": str,  # hash of the bytes, in hexadecimal digits
    "size": int,  # number of bytes
    "type": str,  # media type, found from the content
    "blurhash": NotRequired[str],  # blurred placeholder of the picture
    "duration": NotRequired[float],  # playing time in seconds
    "height": NotRequired[int],  # height in pixels
    "thumb": NotRequired[bool],  # the file has a thumbnail
    "width": NotRequired[int],  # width in pixels
})

Entry = TypedDict("Entry", {
    "data": Any,  # the content: any JSON; messages of type text have an object with text
    "from": Sender,  # the writer
    "n": int,  # number of the message among the messages of the room; other entries have that of the message before them
    "room": str,  # id of the room
    "seq": int,  # number of the entry in the room
    "ts": int,  # when the broker stored it, in ms since the epoch
    "type": str,  # text, edit, delete, reaction, system, or a type of your app
    "annotations": NotRequired[dict[str, Any]],  # what your backend has attached; only in pages and searches
    "answers": NotRequired[EntryAnswers],  # the replies in the thread of this message; only in the views chat and timeline, and in the list of threads
    "cid": NotRequired[str],  # the writer's id of the message; a message that is sent again with it is stored once
    "collapse_key": NotRequired[str],  # of one writer's messages with the same key, only the newest counts
    "deleted": NotRequired[bool],  # the message was deleted; data is empty
    "edited": NotRequired[EntryEdited],  # the newest edit, whose content data has; only in pages and searches
    "encoding": NotRequired[str],  # data has bytes that are not UTF-8, in base64
    "end": NotRequired[str],  # how a stream has ended
    "files": NotRequired[list[EntryFilesItem]],  # the files of the message, as their uploads returned them
    "if_ver": NotRequired[int],  # as the writer sent it; it has no effect on a message
    "mentions": NotRequired[list[str]],  # users that the message names; all~ is the whole room
    "meta": NotRequired[Any],  # JSON object of the app
    "mine": NotRequired[list[str]],  # emoji that you chose; only in pages and searches
    "open": NotRequired[bool],  # the message is a stream, whose text follows in an edit
    "reactions": NotRequired[dict[str, int]],  # how many users chose each emoji; only in pages and searches
    "replies": NotRequired[int],  # number of replies; only in pages and searches
    "reply_to": NotRequired[int],  # seq of the message to which this one replies
    "silent": NotRequired[bool],  # the message is not unread, and has no preview and no push
    "target": NotRequired[int],  # seq of the message that this entry changes
    "thread": NotRequired[int],  # seq of the message that began the thread
    "ttl": NotRequired[int],  # seconds after which the message expires
})

Page = TypedDict("Page", {
    "first": int,  # seq of the oldest stored entry that you can read
    "head": int,  # seq of the newest entry
    "messages": list[Entry],  # the messages, oldest first; for the room inbox~{you} they are of the schema Notice, for broadcast~ of the schema Broadcast
    "more": bool,  # further pages follow
    "next": NotRequired[int],  # pass this on to get the next page; absent on the last page
})

HoldsPage = TypedDict("HoldsPage", {
    "more": bool,  # further pages follow
    "rooms": list[str],  # their ids, in byte order
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

ReadMark = TypedDict("ReadMark", {
    "delivered": int,  # a device has received all entries up to this seq
    "room": str,  # id of the room
    "seq": int,  # your read mark: you have read all entries up to this seq
    "unread": int,  # messages of others that you have not read
})

LastMessage = TypedDict("LastMessage", {
    "seq": int,  # number of the entry in the room
    "ts": int,  # time in ms since the epoch
    "type": str,  # type of the message
    "expires_at": NotRequired[int],  # when the message expires, in ms since the epoch; absent without a ttl
    "file": NotRequired[str],  # media type of its first file
    "from": NotRequired[Sender],  # the writer
    "text": NotRequired[str],  # the first 80 characters
})

Peer = TypedDict("Peer", {
    "user": str,  # id of the user
    "avatar": NotRequired[str],  # the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
})

ListedRoom = TypedDict("ListedRoom", {
    "head": int,  # seq of the newest entry
    "kind": str,  # who reads and writes: any user, members, or two users
    "members": int,  # number of members
    "n": int,  # number of messages
    "name": str,  # display name; empty for a direct room
    "room": str,  # id of the room
    "archived": NotRequired[bool],  # you have archived the room
    "attributes": NotRequired[dict[str, Any]],  # JSON values by name
    "frozen": NotRequired[bool],  # only owners and operators can write
    "hidden": NotRequired[bool],  # you have hidden the room; a direct room is hidden until its next message
    "hold": NotRequired[bool],  # the room is on hold, so messages cannot be edited or deleted
    "last": NotRequired[LastMessage],  # the newest message; absent if no message is stored
    "managed": NotRequired[bool],  # the app's backend governs the room: members cannot invite, leave, or change it
    "marked_unread": NotRequired[bool],  # you have marked the room as unread, and your read mark has not moved since
    "max_length": NotRequired[int],  # the most characters of a message's text; absent = no limit
    "mention_all": NotRequired[str],  # who may mention all~; absent = all members
    "mentions": NotRequired[int],  # unread messages that mention you, at most 100
    "muted": NotRequired[bool],  # a moderator has forbidden you to write
    "muted_until": NotRequired[int],  # end of your mute, in ms since the epoch; absent = no end
    "no_files": NotRequired[bool],  # the room refuses uploads, and messages with files
    "notify": NotRequired[str],  # which messages notify you now; absent = all
    "notify_own": NotRequired[str],  # your own choice of notify; absent = the default of the room
    "notify_until": NotRequired[int],  # when notify_own ends, in ms since the epoch; absent = no end
    "parent": NotRequired[str],  # the room whose members, roles, mutes and bans this one has
    "peer": NotRequired[Peer],  # the other user of a direct room
    "pinned_at": NotRequired[int],  # when you pinned the room in your list, in ms since the epoch
    "read": NotRequired[int],  # all entries up to this seq have been read
    "recent": NotRequired[int],  # entries of the last five minutes; only in the list of all rooms
    "role": NotRequired[str],  # your role; absent if you are not a member
    "unread": NotRequired[int],  # messages of others that you have not read
    "visible_from": NotRequired[int],  # the first seq that you can read, if the room hides its history or you have cleared it
})

UserRemoved = TypedDict("UserRemoved", {
    "messages": int,  # messages that lost the user's name and, with erase, their content
    "rooms": int,  # memberships that ended
    "states": int,  # the same for state keys
    "done_at": NotRequired[int],  # when the deletion was complete, in ms since the epoch
    "held_rooms": NotRequired[list[str]],  # the first 100 rooms on hold that the deletion waits for
})

Profile = TypedDict("Profile", {
    "attributes": dict[str, Any],  # JSON values by name
    "user": str,  # id of the user
    "created_at": NotRequired[int],  # when it was created, in ms since the epoch
    "deleted": NotRequired[str],  # how the user was deleted; for admins
    "deleting": NotRequired[bool],  # the deletion is not complete
    "disabled": NotRequired[bool],  # the user cannot log in
    "name": NotRequired[str],  # display name
    "password": NotRequired[bool],  # the user has a password
    "removed": NotRequired[UserRemoved],  # what the deletion has removed until now
    "updated_at": NotRequired[int],  # when it was last changed, in ms since the epoch
})

Home = TypedDict("Home", {
    "inbox": ReadMark,  # how far you have read your inbox
    "more": bool,  # further pages follow
    "requests": list[ListedContact],  # contact requests of others
    "rooms": list[ListedRoom],  # the rooms with the newest messages, newest first
    "user": Profile,  # your profile
    "badge": NotRequired[int],  # unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page
    "next": NotRequired[str],  # pass this as after to GET /rooms with sort=newest; absent if there are no more rooms
    "unread": NotRequired[int],  # unread messages of all rooms
})

NoticeData = TypedDict("NoticeData", {
    "at": NotRequired[int],
    "by": NotRequired[Sender],
    "event": NotRequired[str],
    "from": NotRequired[int],  # with restored: the first seq that was skipped
    "name": NotRequired[str],
    "reason": NotRequired[str],
    "role": NotRequired[str],
    "room": NotRequired[str],
    "status": NotRequired[str],
    "to": NotRequired[int],  # with restored: the last seq that was skipped
    "until": NotRequired[int],
    "user": NotRequired[str],
})

Notice = TypedDict("Notice", {
    "data": NoticeData,  # the room or user that it is about
    "n": int,  # count of the inbox's entries up to this one
    "seq": int,  # number of the entry in the inbox
    "ts": int,  # time in ms since the epoch
    "type": str,  # what has happened
    "user": str,  # the owner of the inbox
})

InboxPage = TypedDict("InboxPage", {
    "entries": list[Notice],  # the entries, oldest first
    "first": int,  # seq of the oldest stored entry that you can read
    "head": int,  # seq of the newest entry
    "more": bool,  # further pages follow
    "read": int,  # all entries up to this seq have been read
    "unread": int,  # entries after it, without your own actions and mentions that you have read in their room or that were removed
    "next": NotRequired[int],  # pass this on to get the next page; absent on the last page
})

Invitation = TypedDict("Invitation", {
    "by": Peer,  # the user who has invited you
    "name": str,  # display name of the room
    "room": str,  # id of the room
    "ts": int,  # time of the invitation, in ms since the epoch
})

InvitationsPage = TypedDict("InvitationsPage", {
    "invitations": list[Invitation],  # the invitations, by the ids of their rooms
    "more": bool,  # further pages follow
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

Declined = TypedDict("Declined", {
    "changed": bool,  # false if there was nothing to change
    "room": str,  # id of the room
})

ClaimedPackage = TypedDict("ClaimedPackage", {
    "device": str,  # client id of the device
    "last_resort": NotRequired[bool],  # other callers can get the same package
    "package": NotRequired[Any],  # absent if the device has none
})

KeysClaimed = TypedDict("KeysClaimed", {
    "devices": list[ClaimedPackage],  # the devices that have published keys
    "user": str,  # id of the user
})

DeviceKeys = TypedDict("DeviceKeys", {
    "device": str,  # client id of the device
    "keys": Any,  # the public keys of the device, in the form that the app chose
    "set_at": int,  # when the keys were set, in ms since the epoch
})

KeysOfUser = TypedDict("KeysOfUser", {
    "devices": list[DeviceKeys],  # the devices that have published keys
    "user": str,  # id of the user
})

KeysSet = TypedDict("KeysSet", {
    "device": str,  # client id of the device
    "set": bool,  # false if the keys were removed
})

KeysUploaded = TypedDict("KeysUploaded", {
    "device": str,  # client id of the device
    "last_resort": bool,  # the device has a last resort
    "unused": int,  # number of packages that nobody has claimed
})

LoggedOut = TypedDict("LoggedOut", {
    "user": str,  # id of the user
    "all": NotRequired[bool],  # all logins of the user have ended
    "device": NotRequired[str],  # the device whose login has ended
})

ListedMember = TypedDict("ListedMember", {
    "joined_at": int,  # when the membership began, in ms since the epoch
    "role": str,  # role of the member; absent for a user who is not a member
    "since": int,  # seq of the entry with which the membership began
    "user": str,  # id of the user
    "avatar": NotRequired[str],  # the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
    "delivered": NotRequired[int],  # seq up to which a device of the member has received the room; in rooms whose members get receipts
    "level": NotRequired[int],  # the attribute level of the user
    "muted_until": NotRequired[int],  # when the mute of the member ends, in ms since the epoch; for owners, operators and admins
    "name": NotRequired[str],  # display name
    "read": NotRequired[int],  # seq up to which the member has read; in rooms whose members get receipts
})

MembersPage = TypedDict("MembersPage", {
    "members": list[ListedMember],  # the members, by id
    "more": bool,  # further pages follow
    "total": int,  # number of all members
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

Annotated = TypedDict("Annotated", {
    "changed": bool,  # the message had other annotations before
    "room": str,  # id of the room
    "seq": int,  # seq of the message
    "ver": int,  # seq of the message's newest edit, or else its own
})

RefusedUser = TypedDict("RefusedUser", {
    "code": str,  # the error code that a call for this user alone would get
    "detail": str,  # the cause, for people
    "user": str,  # name of the user
})

Acted = TypedDict("Acted", {
    "changed": bool,  # false if there was nothing to change
    "room": str,  # id of the room
    "seq": int,  # seq of the entry that records the action
    "held": NotRequired[list[str]],  # children whose messages delete_messages has left, because of a hold
    "pending": NotRequired[bool],  # the invited user becomes a member only by room.join
    "refused": NotRequired[list[RefusedUser]],  # with users: those for whom the call has no effect
    "ts": NotRequired[int],  # time in ms since the epoch
})

Audited = TypedDict("Audited", {
    "act": str,  # the action
    "by": str,  # the user who did it
    "seq": int,  # number of the entry in the room
    "ts": int,  # time in ms since the epoch
    "action": NotRequired[str],  # with the act resolve: the decision about the reported message
    "delete_messages": NotRequired[int],  # the action has deleted messages of this many seconds
    "level": NotRequired[int],  # with the act min_level: the lowest user level that may write
    "reason": NotRequired[str],  # the reason that was given
    "role": NotRequired[str],  # the role that was given
    "seconds": NotRequired[int],  # duration that was given
    "target": NotRequired[int],  # seq of the affected message
    "until": NotRequired[int],  # when it ends, in ms since the epoch; absent = no end
    "user": NotRequired[str],  # the affected user
})

AuditPage = TypedDict("AuditPage", {
    "acts": list[Audited],  # the actions, newest first
    "more": bool,  # further pages follow
    "next": NotRequired[int],  # pass this on to get the next page; absent on the last page
})

RoomUser = TypedDict("RoomUser", {
    "user": str,  # id of the user
    "avatar": NotRequired[str],  # the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
    "until": NotRequired[int],  # end of the ban or mute, in ms since the epoch; absent = no end
})

RoomUsersPage = TypedDict("RoomUsersPage", {
    "more": bool,  # further pages follow
    "users": list[RoomUser],  # the users, by id
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

NamespaceRules = TypedDict("NamespaceRules", {
    "accept_invitations": bool,  # an invited user becomes a member only by room.join
    "create_rooms": str,  # who may create public and private rooms
    "find_users": str,  # which users user.search finds; none: only admins search
    "invite": str,  # the lowest role that may invite
    "on_forbidden": str,  # what happens to a message with a forbidden word or link
    "write_to_strangers": str,  # contacts: a new direct room needs mutual contacts
    "admin": NotRequired[bool],  # the caller is an admin of the namespace
    "allowed_words": NotRequired[list[str]],  # only for admins; words that stay although a forbidden word matches within them
    "backend_only": NotRequired[bool],  # only the backend makes rooms, and sets names and pictures
    "edit_window": NotRequired[int],  # seconds for edits and deletions; absent = no limit
    "forbidden_links": NotRequired[list[str]],  # only for admins; hosts with their subdomains, or * for all links
    "forbidden_words": NotRequired[list[str]],  # only for admins; * at an end matches the rest of a word
    "stream_writers": NotRequired[list[str]],  # only for admins; users who may stream in rooms with a before-send hook
})

OccupiedRoom = TypedDict("OccupiedRoom", {
    "connections": int,  # number of connections
    "kind": str,  # who reads and writes: any user, members, or two users
    "name": str,  # display name
    "room": str,  # id of the room
    "users": int,  # number of users
})

OccupiedRoomsPage = TypedDict("OccupiedRoomsPage", {
    "more": bool,  # further pages follow
    "rooms": list[OccupiedRoom],  # the rooms, by id
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

PasswordLink = TypedDict("PasswordLink", {
    "expires_at": int,  # when the token expires, in ms since the epoch
    "token": str,  # the secret in the url, for a page of your own
    "url": str,  # the page that sets the password
})

OnlineUser = TypedDict("OnlineUser", {
    "devices": int,  # number of connected devices
    "user": str,  # id of the user
    "avatar": NotRequired[str],  # the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
})

PresenceGetResult = TypedDict("PresenceGetResult", {
    "avatar": NotRequired[str],  # the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
    "devices": NotRequired[int],  # number of connected devices
    "keys_ver": NotRequired[int],  # changes when a device of the user sets or loses its keys
    "last_active_at": NotRequired[int],  # when the user was last online, in ms since the epoch; absent if unknown
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
    "status": NotRequired[str],  # whether the user is online
    "user": NotRequired[str],  # id of the user
    "connections": NotRequired[int],  # number of connections
    "mode": NotRequired[str],  # full: online has all users; count: they are too many, or hidden
    "online": NotRequired[list[OnlineUser]],  # the users who are present; absent with mode count
    "room": NotRequired[str],  # id of the room
    "users": NotRequired[int],  # number of users
    "v": NotRequired[int],  # version of the list; each change over MQTT has the next one
})

PresentUsersPage = TypedDict("PresentUsersPage", {
    "more": bool,  # further pages follow
    "online": list[OnlineUser],  # the users, by id
    "missing": NotRequired[list[str]],  # nodes that did not answer
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

Profiles = TypedDict("Profiles", {
    "missing": list[str],  # users who do not exist or have no profile
    "users": list[Profile],  # the profiles, in the order of the request
    "rest": NotRequired[list[str]],  # users whose profiles did not fit into the answer; ask again for them
})

PushInfo = TypedDict("PushInfo", {
    "badge": int,  # your unread messages and mentions that notify, over all rooms
    "providers": list[str],  # providers of your namespace to which the node sends, for devices.push
    "services": NotRequired[dict[str, str]],  # service of each provider for phones: fcm, apns or apns-sandbox
    "vapid_key": NotRequired[str],  # applicationServerKey for Web Push, in base64url; absent if Web Push is off
})

PushOutcome = TypedDict("PushOutcome", {
    "device": str,  # client id of the device
    "provider": str,  # service that wakes the device
    "status": str,  # sent = the service accepted the push; dead = the token was removed; nothing is repeated
    "reason": NotRequired[str],  # why it was not sent and what to do, for people
})

PushSent = TypedDict("PushSent", {
    "devices": list[PushOutcome],  # one element for each push token of the user
    "user": str,  # id of the user
})

ListedReaction = TypedDict("ListedReaction", {
    "emoji": str,  # the reaction
    "user": str,  # id of the user
    "avatar": NotRequired[str],  # the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
})

ReactionsPage = TypedDict("ReactionsPage", {
    "more": bool,  # further pages follow
    "reactions": list[ListedReaction],  # the reactions, by user
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

ReplayResult = TypedDict("ReplayResult", {
    "from": int,  # seq at which the replay begins
    "head": int,  # seq of the newest entry
    "room": str,
})

ReportChange = TypedDict("ReportChange", {
    "changed": bool,  # false if there was nothing to change
    "room": str,  # id of the room
    "seq": int,  # seq of the message
})

Reporter = TypedDict("Reporter", {
    "at": int,  # time of the report, in ms since the epoch
    "reason": str,  # what is wrong with the message
    "user": str,  # id of the user
    "text": NotRequired[str],  # details that the user gave
})

Resolution = TypedDict("Resolution", {
    "action": str,  # what the moderator has done
    "at": int,  # time of the decision, in ms since the epoch
    "by": str,  # the user who did it
    "note": NotRequired[str],  # the moderator's note
})

Report = TypedDict("Report", {
    "count": int,  # number of reports, with those of deleted users
    "first_at": int,  # time of the first report, in ms since the epoch
    "from": str,  # the writer
    "last_at": int,  # time of the newest report, in ms since the epoch
    "reasons": dict[str, int],  # number of reports by reason
    "reporters": list[Reporter],  # the newest 20 reports, newest first
    "room": str,  # id of the room
    "seq": int,  # seq of the message
    "status": str,  # a new report opens a resolved message again
    "later": NotRequired[list[Any]],  # at most two later versions of the message that were reported too
    "message": NotRequired[Any],  # the message as it was reported; absent after its writer was erased
    "omitted": NotRequired[bool],  # message, later and reporters are left out, because they exceed the size of a page
    "resolution": NotRequired[Resolution],  # the decision, if the status is resolved
})

ReportsPage = TypedDict("ReportsPage", {
    "more": bool,  # further pages follow
    "reports": list[Report],  # the reported messages, newest report first
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

RetentionRule = TypedDict("RetentionRule", {
    "age": NotRequired[str],  # age of the oldest entry, with a unit, such as 365d; absent = no limit
    "bytes": NotRequired[str],  # size of all entries, with a unit, such as 1GB; absent = no limit
    "count": NotRequired[int],  # number of entries; absent = no limit
})

WaitingRetention = TypedDict("WaitingRetention", {
    "at": int,  # when the wait ends, in ms since the epoch
    "entries": int,  # to be deleted; a cluster admin sees the total for a default
    "id": int,  # for retention.confirm
    "rule": RetentionRule,  # what each room will keep
    "scope": str,  # default: it comes from the configuration
    "setting": NotRequired[str],  # with the scope default: the setting that has changed
})

RetentionState = TypedDict("RetentionState", {
    "is_default": bool,  # the namespace follows the configuration of the cluster
    "rule": RetentionRule,  # what each room keeps now
    "waiting": list[WaitingRetention],  # stricter rules that are not in force yet
})

Announcement = TypedDict("Announcement", {
    "data": Any,  # the data of its system entry: event, and the content as announcement
    "seq": int,  # number of the entry in the room
    "ts": int,  # time in ms since the epoch
    "from": NotRequired[Sender],  # the writer
})

RoomInfo = TypedDict("RoomInfo", {
    "created_at": int,  # when it was created, in ms since the epoch
    "first": int,  # seq of the oldest stored entry that you can read
    "frozen": bool,  # only owners, operators and admins write
    "guest": str,  # what guests may do in a public room
    "head": int,  # seq of the newest entry
    "kind": str,  # who reads and writes: any user, members, or two users
    "live_interval_ms": int,  # minimal time between two updates of a live value for a reader; 0 = every update
    "members": int,  # number of members
    "n": int,  # number of messages
    "name": str,  # display name; empty for a direct room
    "pinned": list[int],  # seq of each pinned message, the latest pin first
    "room": str,  # id of the room
    "slow_mode": int,  # minimal seconds between two messages of a member; 0 = off
    "state": str,  # who may set state keys
    "state_interval_ms": int,  # minimal time between two updates of a state key for a reader; 0 = every update
    "announcement": NotRequired[Announcement],  # the newest announcement, while it is stored
    "archived": NotRequired[bool],  # you have archived the room
    "attributes": NotRequired[dict[str, Any]],  # JSON values by name
    "before_send": NotRequired[str],  # whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes
    "children": NotRequired[list[str]],  # the rooms that have this one as their parent, oldest first
    "hidden": NotRequired[bool],  # you have hidden the room; a direct room is hidden until its next message
    "history": NotRequired[str],  # new members read nothing from before their joining; absent = they read everything
    "hold": NotRequired[bool],  # the room is on hold, so messages cannot be edited or deleted
    "managed": NotRequired[bool],  # the app's backend governs the room: members cannot invite, leave, or change it
    "marked_unread": NotRequired[bool],  # you have marked the room as unread, and your read mark has not moved since
    "max_length": NotRequired[int],  # the most characters of a message's text; absent = no limit
    "mention_all": NotRequired[str],  # who may mention all~; absent = all members
    "mentions": NotRequired[int],  # unread messages that mention you, at most 100
    "min_level": NotRequired[int],  # lowest user level that may write; absent = no limit
    "mute_reason": NotRequired[str],  # the reason for your mute, while its entry is stored
    "muted": NotRequired[bool],  # a moderator has forbidden you to write
    "muted_until": NotRequired[int],  # end of your mute, in ms since the epoch; absent = no end
    "no_files": NotRequired[bool],  # the room refuses uploads, and messages with files
    "no_repeats": NotRequired[bool],  # a viewer cannot repeat a text within 30 s
    "notify": NotRequired[str],  # which messages notify you now; absent = all
    "notify_default": NotRequired[str],  # which messages notify members without a choice of their own; absent = all up to 100 members, else mentions
    "notify_own": NotRequired[str],  # your own choice of notify; absent = the default of the room
    "notify_until": NotRequired[int],  # when notify_own ends, in ms since the epoch; absent = no end
    "parent": NotRequired[str],  # the room whose members, roles, mutes and bans this one has
    "peer": NotRequired[Peer],  # the other user of a direct room
    "pending": NotRequired[bool],  # from room.create: the invited users become members only by room.join
    "pinned_at": NotRequired[int],  # when you pinned the room in your list, in ms since the epoch
    "quiet": NotRequired[bool],  # a change of members appends no entry, and notifies nobody
    "role": NotRequired[str],  # your role; absent if you are not a member
    "visible_from": NotRequired[int],  # the first seq that you can read, if the room hides its history or you have cleared it
})

RoomDeleted = TypedDict("RoomDeleted", {
    "head": int,  # a new room with the same id continues after this seq
    "room": str,  # id of the room
})

RoomHold = TypedDict("RoomHold", {
    "changed": bool,  # this call has changed that
    "hold": bool,  # the room is on hold
    "room": str,  # id of the room
})

Membership = TypedDict("Membership", {
    "room": str,  # id of the room
    "seq": int,  # seq of the entry that records the change
    "role": NotRequired[str],  # your role; absent after leaving
})

ManagedMember = TypedDict("ManagedMember", {
    "user": str,  # id of the user
    "name": NotRequired[str],  # the user's display name in all rooms; needs the scope users
    "picture": NotRequired[str],  # address of the user's picture in all rooms; needs the scope users
    "role": NotRequired[str],  # operator or member; without it, a member keeps their role
    "unread": NotRequired[bool],  # if this call adds the member, the readable history is unread
})

MemberBlock = TypedDict("MemberBlock", {
    "users": list[str],  # ids of the two members, in byte order
})

ManagedRoom = TypedDict("ManagedRoom", {
    "changed": bool,  # this call has created or changed the room, or changed a name or picture
    "created": bool,  # this call has created the room
    "created_at": int,  # when it was created, in ms since the epoch
    "first": int,  # seq of the oldest stored entry that you can read
    "frozen": bool,  # only owners, operators and admins write
    "guest": str,  # what guests may do in a public room
    "head": int,  # seq of the newest entry
    "kind": str,  # who reads and writes: any user, members, or two users
    "live_interval_ms": int,  # minimal time between two updates of a live value for a reader; 0 = every update
    "members": int,  # number of members
    "n": int,  # number of messages
    "name": str,  # display name
    "pinned": list[int],  # seq of each pinned message, the latest pin first
    "room": str,  # id of the room
    "slow_mode": int,  # minimal seconds between two messages of a member; 0 = off
    "state": str,  # who may set state keys
    "state_interval_ms": int,  # minimal time between two updates of a state key for a reader; 0 = every update
    "announcement": NotRequired[Announcement],  # the newest announcement, while it is stored
    "archived": NotRequired[bool],  # you have archived the room
    "attributes": NotRequired[dict[str, Any]],  # JSON values by name
    "banned": NotRequired[list[str]],  # listed users who are no members, because they are banned
    "before_send": NotRequired[str],  # whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes
    "blocks": NotRequired[list[MemberBlock]],  # blocks between members of a private room
    "children": NotRequired[list[str]],  # the rooms that have this one as their parent, oldest first
    "cleaned_names": NotRequired[list[str]],  # listed users whose name was shortened or cleaned
    "dropped_pictures": NotRequired[list[str]],  # listed users whose picture was too long to use
    "filling": NotRequired[bool],  # some members of the parent are still being added
    "hidden": NotRequired[bool],  # you have hidden the room; a direct room is hidden until its next message
    "history": NotRequired[str],  # new members read nothing from before their joining; absent = they read everything
    "hold": NotRequired[bool],  # the room is on hold, so messages cannot be edited or deleted
    "managed": NotRequired[bool],  # the app's backend governs the room: members cannot invite, leave, or change it
    "marked_unread": NotRequired[bool],  # you have marked the room as unread, and your read mark has not moved since
    "max_length": NotRequired[int],  # the most characters of a message's text; absent = no limit
    "mention_all": NotRequired[str],  # who may mention all~; absent = all members
    "mentions": NotRequired[int],  # unread messages that mention you, at most 100
    "min_level": NotRequired[int],  # lowest user level that may write; absent = no limit
    "mute_reason": NotRequired[str],  # the reason for your mute, while its entry is stored
    "muted": NotRequired[bool],  # a moderator has forbidden you to write
    "muted_until": NotRequired[int],  # end of your mute, in ms since the epoch; absent = no end
    "no_files": NotRequired[bool],  # the room refuses uploads, and messages with files
    "no_repeats": NotRequired[bool],  # a viewer cannot repeat a text within 30 s
    "notify": NotRequired[str],  # which messages notify you now; absent = all
    "notify_default": NotRequired[str],  # which messages notify members without a choice of their own; absent = all up to 100 members, else mentions
    "notify_own": NotRequired[str],  # your own choice of notify; absent = the default of the room
    "notify_until": NotRequired[int],  # when notify_own ends, in ms since the epoch; absent = no end
    "parent": NotRequired[str],  # the room whose members, roles, mutes and bans this one has
    "peer": NotRequired[Peer],  # the other user of a direct room
    "pending": NotRequired[bool],  # from room.create: the invited users become members only by room.join
    "pinned_at": NotRequired[int],  # when you pinned the room in your list, in ms since the epoch
    "quiet": NotRequired[bool],  # a change of members appends no entry, and notifies nobody
    "role": NotRequired[str],  # your role; absent if you are not a member
    "visible_from": NotRequired[int],  # the first seq that you can read, if the room hides its history or you have cleared it
})

RoomsPage = TypedDict("RoomsPage", {
    "more": bool,  # further pages follow
    "rooms": list[ListedRoom],  # the rooms
    "badge": NotRequired[int],  # unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
    "unread": NotRequired[int],  # unread messages of all your rooms; only on the first page
})

Found = TypedDict("Found", {
    "messages": list[Entry],  # the messages in their present form, newest first
    "more": bool,  # further pages follow
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

SessionSetResult = TypedDict("SessionSetResult", {
    "backlog": int,
    "focus": list[str],
})

Settings = TypedDict("Settings", {
    "settings": dict[str, Any],  # all settings by name
    "ver": int,  # version of the settings, for if_ver
})

SettingsSet = TypedDict("SettingsSet", {
    "changed": bool,  # false if there was nothing to change
    "ver": int,  # version of the settings, for if_ver
})

SignalSent = TypedDict("SignalSent", {
    "devices": int,  # number of devices to which it was sent; 0 if the user hides their presence
})

StateValue = TypedDict("StateValue", {
    "from": Sender,  # the user who set it
    "key": str,  # the state key
    "room": str,  # id of the room
    "seq": int,  # head of the room at that time
    "ts": int,  # time in ms since the epoch
    "ver": int,  # version of the value, for if_ver
    "data": NotRequired[Any],  # the value: any JSON
    "deleted": NotRequired[bool],  # the key was deleted
    "encoding": NotRequired[str],  # data has bytes that are not UTF-8, in base64
})

StateSet = TypedDict("StateSet", {
    "key": str,  # the state key
    "room": str,  # id of the room
    "seq": int,  # head of the room at that time
    "ts": int,  # time in ms since the epoch
    "ver": int,  # version of the value, for if_ver
})

StreamState = TypedDict("StreamState", {
    "seq": int,  # seq of the message that starts the stream
    "text": str,  # the text so far, or all of it; an API key needs the scope read for a user's text
    "ts": int,  # time in ms since the epoch
    "end": NotRequired[str],  # absent while the stream is open
    "truncated": NotRequired[bool],  # text has only its first 32 KiB, because a reply over MQTT has no space for all
})

SyncedRoomsItem = TypedDict("SyncedRoomsItem", {
    "first": NotRequired[int],  # seq of the oldest stored entry
    "from": NotRequired[int],  # seq of the first missing entry
    "gap": NotRequired[bool],  # some entries are no longer stored, or a restore removed them
    "live": NotRequired[bool],  # to is the head of the room
    "messages": NotRequired[list[Entry]],  # the missing entries, as MQTT delivers them
    "room": NotRequired[str],  # id of the room
    "to": NotRequired[int],  # you now have all entries up to this seq; if live is false, call again with it
    "error": NotRequired[Problem],  # why you cannot read the room
})

Synced = TypedDict("Synced", {
    "more": bool,  # some rooms have further entries; call again with the to of each room
    "rooms": list[SyncedRoomsItem],  # direct rooms first, then the others by id
})

ThreadsPage = TypedDict("ThreadsPage", {
    "messages": list[Entry],  # the first messages of the threads, newest reply first
    "more": bool,  # further pages follow
    "next": NotRequired[int],  # pass this on to get the next page; absent on the last page
})

ThreadMark = TypedDict("ThreadMark", {
    "read": int,  # all replies up to this seq have been read
    "room": str,  # id of the room
    "thread": int,  # seq of the message that began the thread
    "unread": int,  # later replies of others, among the newest 100
})

UserDeleted = TypedDict("UserDeleted", {
    "mode": str,  # what happens to the messages of the user
    "user": str,  # id of the user
    "deleting": NotRequired[bool],  # the user's messages are being changed; user.get shows an admin when that is done, and what was removed
})

UsersPage = TypedDict("UsersPage", {
    "more": bool,  # further pages follow
    "users": list[Profile],  # the users
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
})

WebhookInfo = TypedDict("WebhookInfo", {
    "dead": int,  # dead letters, which can be sent again
    "dropped": int,  # dead letters that were removed for newer ones
    "lag": int,  # events that wait to be sent
    "name": str,  # name of the webhook
    "place": int,  # number of the last event that is done
    "error": NotRequired[str],  # why the last attempt failed
    "off": NotRequired[bool],  # the receiver answered 410; the next reload of the configuration tries again
})

WebhookList = TypedDict("WebhookList", {
    "webhooks": list[WebhookInfo],  # the webhooks of the configuration
})

DeadInfo = TypedDict("DeadInfo", {
    "at": int,  # when it became a dead letter, in ms since the epoch
    "error": str,  # why the last attempt failed
    "id": int,  # id of the event
    "namespace": str,  # the namespace of users and rooms
    "room": str,  # id of the room
    "tries": int,  # how often it was sent
    "event": NotRequired[str],  # for an event without an entry
    "seq": NotRequired[int],  # number of the entry in the room
})

DeadPage = TypedDict("DeadPage", {
    "dead": list[DeadInfo],  # events that the receiver did not accept, oldest first
    "more": bool,  # further pages follow
    "next": NotRequired[int],  # pass this on to get the next page; absent on the last page
})

Retried = TypedDict("Retried", {
    "name": str,  # name of the webhook
    "retried": int,  # number of events that are sent again
})

Whoami = TypedDict("Whoami", {
    "admin": bool,  # the caller is an admin of the namespace
    "guest": bool,  # the caller is a guest
    "namespace": str,  # the namespace of users and rooms
    "user": str,  # id of the user
    "auditor": NotRequired[bool],  # the caller may read everything in the namespace
    "expires_at": NotRequired[int],  # when the login expires, in ms since the epoch; absent if it does not
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
    "node": NotRequired[str],  # the node that answered
})

ClientRow = TypedDict("ClientRow", {
    "addr": str,  # address of the client
    "connected_at": int,  # when it connected, in ms since the epoch
    "device": str,  # client id of the device
    "lag": int,  # entries that wait because its window or socket is full
    "listener": str,  # the listener that accepted it
    "node": str,  # name of the node
    "protocol": str,  # version of MQTT
    "queued": int,  # bytes that wait for its socket
    "received": int,  # PUBLISH packets from the client
    "refused": int,  # its publishes that were refused
    "sent": int,  # PUBLISH packets to the client
    "throttled": int,  # its packets that a rate limit delayed
    "user": str,  # id of the user
    "filters": NotRequired[list[str]],  # its first 20 subscriptions in chat; only with q
})

ClientList = TypedDict("ClientList", {
    "clients": list[ClientRow],  # the connections, highest value first
    "silent": list[str],  # nodes that did not answer
})

BackupStatus = TypedDict("BackupStatus", {
    "checked_until": NotRequired[int],  # newest time in ms whose base and log were read back intact
    "complete_until": NotRequired[int],  # time in ms up to which all changes are uploaded
    "verified_moment": NotRequired[int],  # newest intact time in ms that madang verify restored
})

ClusterNode = TypedDict("ClusterNode", {
    "address": str,  # cluster.bind of the node
    "connections": int,  # number of connections
    "node": str,  # name of the node
    "up": bool,  # the answering node had contact with it in the last seconds
    "voter": bool,  # the node has a vote
    "cpu": NotRequired[float],  # cores in use, over 5 seconds
    "disk_free_bytes": NotRequired[int],  # free space on the disk of node.data_dir
    "disk_total_bytes": NotRequired[int],  # size of that disk
    "draining": NotRequired[bool],  # the node moves its clients to others
    "failed": NotRequired[list[str]],  # checks of /readyz?leader that fail there: disk, leader
    "files_lost": NotRequired[int],  # files that the voter has found on no voter
    "files_missing": NotRequired[int],  # files that the voter has still to fetch from another
    "lag": NotRequired[int],  # raft entries that other nodes have applied and this one has not
    "level": NotRequired[int],  # highest level that the node supports; absent for a node that is not up
    "memory_bytes": NotRequired[int],  # memory of the process
    "snapshot_percent": NotRequired[int],  # how much of the leader's store the node has received; only during a transfer
    "started_at": NotRequired[int],  # when the node started, in ms since the epoch
    "store_bytes": NotRequired[int],  # size of the store, without the log and uploaded files
    "users_online": NotRequired[int],  # users with a connection to the node
    "version": NotRequired[str],  # absent for a node that is not up
    "zone": NotRequired[str],  # zone of the node
})

ClusterStatus = TypedDict("ClusterStatus", {
    "applied": int,  # index of the newest log entry that the store has applied
    "leader": str,  # the node that leads the cluster; empty without a leader
    "level": int,  # level of the formats and rules in use; madang cluster upgrade raises it
    "node": str,  # the node that answered
    "nodes": list[ClusterNode],  # all nodes
    "role": str,  # what the node does in Raft
    "term": int,  # term of Raft
    "users_online": int,  # users who are online on any node, each once
    "backup": NotRequired[BackupStatus],  # absent without a continuous backup
    "rooms": NotRequired[int],  # rooms, direct ones included; absent until they are counted
    "users": NotRequired[int],  # users who have a profile or have logged in; absent until they are counted
})

Alert = TypedDict("Alert", {
    "name": str,  # kind of the fault
    "node": str,  # the node that has the fault; empty for a fault of the whole cluster
    "remedy": str,  # command that ends the fault or shows its cause
    "since": int,  # start of the fault, in milliseconds since the epoch
    "text": str,  # what is wrong and what to do
})

AlertList = TypedDict("AlertList", {
    "alerts": list[Alert],  # the oldest first
    "silent": list[str],  # nodes whose alerts are unknown: they do not answer
})

TenantCounts = TypedDict("TenantCounts", {
    "file_bytes": int,  # bytes of the files and their thumbnails
    "message_bytes": int,  # bytes of all entries in rooms, as retention counts them
    "messages": int,  # stored messages; the stub of a deleted one counts too
    "rooms": int,  # rooms, direct ones included
    "users": int,  # users who have a profile or have logged in, without deleted ones
})

NamespaceState = TypedDict("NamespaceState", {
    "data": str,  # whether this cluster has its records
    "namespace": str,  # name of the namespace
    "state": str,  # whether this cluster serves it
    "created_at": NotRequired[int],  # when namespaces.put created it, in ms since the epoch
    "max_file_bytes": NotRequired[int],  # the most bytes of all files; absent = no limit
    "max_users": NotRequired[int],  # the most users; absent = no limit
    "suspended": NotRequired[bool],  # nobody can log in to the namespace
    "until": NotRequired[int],  # when the pause ends, in ms since the epoch
    "urls": NotRequired[list[str]],  # of the cluster to which it has moved
    "usage": NotRequired[TenantCounts],  # absent until the data of earlier releases is counted
})

NamespaceStates = TypedDict("NamespaceStates", {
    "applied": int,  # index of the last log entry that this node has applied
    "namespaces": list[NamespaceState],  # in byte order
    "cluster": NotRequired[str],  # id of this cluster
})

PlaceOwner = TypedDict("PlaceOwner", {
    "owner": str,  # id of the cluster that may delete there
    "place": str,  # its key in the configuration
    "reason": NotRequired[str],  # why this cluster waits; absent if it is the owner
})

Owners = TypedDict("Owners", {
    "cluster": str,  # id of this cluster
    "places": list[PlaceOwner],  # those in the configuration of this node
    "postponed": int,  # deleted files whose objects wait in the bucket
})

SeriesPoint = TypedDict("SeriesPoint", {
    "at": int,  # end of the step, in ms since the epoch; a multiple of the step
    "connections": int,  # number of connections
    "cpu": float,  # cores in use
    "memory_bytes": int,  # memory of the process
    "messages": float,  # messages per second that came through the node and were stored
    "publish_p99": float,  # seconds from a PUBLISH to its acknowledgement, 99th percentile; 0 without publishes
    "refusals": float,  # refused logins and requests per second
    "users": int,  # users with a connection to the node
})

NodeSeries = TypedDict("NodeSeries", {
    "node": str,  # name of the node
    "points": list[SeriesPoint],  # oldest first
})

ClusterSeries = TypedDict("ClusterSeries", {
    "nodes": list[NodeSeries],  # the nodes that answered, by name
    "silent": list[str],  # nodes that did not answer
    "step_seconds": int,  # time between two points
})

AlertResult = TypedDict("AlertResult", {
    "answer": str,  # response of the receiver, or the error if it did not respond
    "channel": str,  # the way to the receiver
    "ok": bool,  # the receiver accepted the notice
})

AlertTest = TypedDict("AlertTest", {
    "node": str,  # the node that sent the notice
    "results": list[AlertResult],  # one for each configured channel
})

Accounts = TypedDict("Accounts", {
    "guest": bool,  # public rooms can be read without a login
    "password": str,  # any: a name is enough; none: users have tokens of another service
    "register": str,  # who can register
    "min_password_length": NotRequired[int],  # minimum characters of a new password
    "sso": NotRequired[str],  # single sign-on of the pages; only: no password form
})

Server = TypedDict("Server", {
    "load": float,  # connections divided by limits.connections
    "node": str,  # name of the node
    "mqtt": NotRequired[str],  # address for MQTT over TCP
    "mqtts": NotRequired[str],  # address for MQTT over TLS
    "ws": NotRequired[str],  # address for MQTT over WebSocket
    "zone": NotRequired[str],  # zone of the node
})

Servers = TypedDict("Servers", {
    "accounts": Accounts,  # available ways to log in
    "servers": list[Server],  # the best one first
    "lineage": NotRequired[str],  # id of the data; a restore or move keeps it, and a copy has its own
})

GuestToken = TypedDict("GuestToken", {
    "expires_at": int,  # when the token expires, in ms since the epoch
    "token": str,  # the token, for the header Authorization or as MQTT password
    "user": str,  # id of the guest
    "device": NotRequired[str],  # the device of the login, if it named one
    "renewal": NotRequired[str],  # secret with which POST /auth/renew returns a new token, without the password
    "renewal_expires_at": NotRequired[int],  # when the secret expires if it is not used
})

Health = TypedDict("Health", {
    "status": str,  # the process answers
})

ImportCheck = TypedDict("ImportCheck", {
    "free": bool,  # password.link accepts the name for an invitation
    "deleted": NotRequired[str],  # how the source, or else the user, was deleted
})

ImportLimits = TypedDict("ImportLimits", {
    "bytes": NotRequired[int],  # bytes that a room keeps; absent = all
    "entries": NotRequired[int],  # entries that a room keeps; absent = all
    "oldest": NotRequired[int],  # retention deletes entries before this time, in ms since the epoch
})

RoomSize = TypedDict("RoomSize", {
    "bytes": NotRequired[int],  # their size
    "entries": NotRequired[int],  # stored entries of the room
})

ImportedSource = TypedDict("ImportedSource", {
    "done": bool,  # an import has ended, so the room is open
    "last_id": str,  # id of the newest imported message, in decimal
    "room": str,  # id of the room
    "source": str,  # name of the room in the other system
    "size": NotRequired[RoomSize],  # only if the retention limits it
})

ImportsPage = TypedDict("ImportsPage", {
    "max_message": int,  # bytes of data that an imported message may have; 0 = no limit
    "more": bool,  # further pages follow
    "rooms": list[ImportedSource],  # in the order of their ids
    "next": NotRequired[str],  # pass this on to get the next page; absent on the last page
    "retention": NotRequired[ImportLimits],  # an import that exceeds it fails without accept_loss
    "users_left": NotRequired[int],  # free places of the namespace's max_users, if it has one
})

DeliveryFilter = TypedDict("DeliveryFilter", {
    "filter": str,  # the topic filter
    "matches": bool,  # it matches the topic of the message
    "qos": int,  # the granted QoS
})

DeviceDelivery = TypedDict("DeviceDelivery", {
    "detail": str,  # a sentence that explains the state
    "device": str,  # client id of the device
    "filters": list[DeliveryFilter],  # at most 20 of its subscriptions in chat, the matching ones first
    "state": str,  # such as acknowledged, waiting, no_filter or not_member
    "node": NotRequired[str],  # the node of its connection; absent if it is offline
})

MessageDelivery = TypedDict("MessageDelivery", {
    "detail": str,  # a sentence that explains the state
    "devices": list[DeviceDelivery],  # at most 100 connections and stored sessions, best state first
    "silent": list[str],  # nodes that did not answer
    "state": str,  # that of the first device, or why the user has none
})

NamespaceSetInput = TypedDict("NamespaceSetInput", {
    "accept_invitations": NotRequired[bool],  # an invited user becomes a member only by room.join
    "allowed_words": NotRequired[list[str]],  # replaces the list; words that stay although a forbidden word matches within them
    "create_rooms": NotRequired[str],  # who may create public and private rooms
    "edit_window": NotRequired[int],  # seconds for edits and deletions; 0 = no limit
    "find_users": NotRequired[str],  # which users user.search finds; none: only admins search
    "forbidden_links": NotRequired[list[str]],  # replaces the list; hosts with their subdomains, or * for all links
    "forbidden_words": NotRequired[list[str]],  # replaces the list; * at an end matches the rest of a word
    "invite": NotRequired[str],  # the lowest role that may invite
    "on_forbidden": NotRequired[str],  # what happens to a message with a forbidden word or link
    "stream_writers": NotRequired[list[str]],  # replaces the list; users who may stream in rooms with a before-send hook
    "write_to_strangers": NotRequired[str],  # contacts: a new direct room needs mutual contacts
})

Tenant = TypedDict("Tenant", {
    "created": bool,  # this is the first namespaces.put for it
    "namespace": str,  # name of the namespace
    "created_at": NotRequired[int],  # when namespaces.put created it, in ms since the epoch
    "max_file_bytes": NotRequired[int],  # the most bytes of all files; absent = no limit
    "max_users": NotRequired[int],  # the most users; absent = no limit
    "suspended": NotRequired[bool],  # nobody can log in to the namespace
})

ActiveMonth = TypedDict("ActiveMonth", {
    "month": str,  # in UTC, such as 2027-01
    "users": int,  # different users who were connected over MQTT
})

TenantUsage = TypedDict("TenantUsage", {
    "active_users": list[ActiveMonth],  # the last 24 months that had active users, oldest first
    "connections": int,  # open MQTT connections on all nodes
    "file_bytes": int,  # bytes of the files and their thumbnails
    "message_bytes": int,  # bytes of all entries in rooms, as retention counts them
    "messages": int,  # stored messages; the stub of a deleted one counts too
    "namespace": str,  # name of the namespace
    "rooms": int,  # rooms, direct ones included
    "users": int,  # users who have a profile or have logged in, without deleted ones
    "created_at": NotRequired[int],  # when namespaces.put created it, in ms since the epoch
    "max_file_bytes": NotRequired[int],  # the most bytes of all files; absent = no limit
    "max_users": NotRequired[int],  # the most users; absent = no limit
    "silent": NotRequired[list[str]],  # nodes that did not answer, whose connections are missing
    "suspended": NotRequired[bool],  # nobody can log in to the namespace
})

LinkedUser = TypedDict("LinkedUser", {
    "login": str,  # user name for the login, with the namespace unless that is the default one
    "reset": bool,  # the link replaces a password
    "name": NotRequired[str],  # display name
    "password_only": NotRequired[bool],  # single sign-on cannot redeem the link; set by password.check
})

PresenceOf = TypedDict("PresenceOf", {
    "devices": int,  # number of connected devices
    "status": str,  # whether the user is online
    "user": str,  # id of the user
    "avatar": NotRequired[str],  # the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
    "keys_ver": NotRequired[int],  # changes when a device of the user sets or loses its keys
    "last_active_at": NotRequired[int],  # when the user was last online, in ms since the epoch; absent if unknown
    "level": NotRequired[int],  # the attribute level of the user
    "name": NotRequired[str],  # display name
})

RoomPresence = TypedDict("RoomPresence", {
    "connections": int,  # number of connections
    "mode": str,  # full: online has all users; count: they are too many, or hidden
    "room": str,  # id of the room
    "users": int,  # number of users
    "v": int,  # version of the list; each change over MQTT has the next one
    "online": NotRequired[list[OnlineUser]],  # the users who are present; absent with mode count
})

PublishProperties = TypedDict("PublishProperties", {
    "content_type": NotRequired[str],  # ignored in chat: put it into data or meta
    "correlation_data": NotRequired[str],  # ignored in chat: put it into meta
    "message_expiry_interval": NotRequired[int],  # seconds
    "payload_format_indicator": NotRequired[int],  # ignored in chat: the broker detects text itself
    "response_topic": NotRequired[str],  # ignored in chat: use reply_to for replies
    "user_properties": NotRequired[dict[str, str]],  # cid: a message that is sent again with the same id is stored once
})

PublishAnswer = TypedDict("PublishAnswer", {
    "id": str,  # room and seq of the stored entry; empty if no room stores it, as for live values and plain topics
    "reply": NotRequired[Any],  # result of a call (me/rpc/{method}), as an MQTT client gets it on me/reply
    "seq": NotRequired[int],  # number of the entry in the room
    "ts": NotRequired[int],  # ms since the epoch
})

Cheers = TypedDict("Cheers", {
    "counts": dict[str, int],  # by the name of the cheer
    "time": int,  # the end of that second, in ms since the epoch
})

ClearedRange = TypedDict("ClearedRange", {
    "seq": int,  # seq of the entry of the clear; the viewers' messages before it are deleted
    "since": int,  # messages before this time stay, in ms since the epoch
})

Recent = TypedDict("Recent", {
    "after": int,  # the response covers all deletions and edits after this seq
    "erased": int,  # a first page with a lower position may show text that has been erased
    "extras": str,  # changes with pin and staff, which only the first page contains
    "first": int,  # retention has removed the messages before this seq
    "generation": str,  # changes after a restore, and when the room is created again
    "head": int,  # seq of the newest entry
    "messages": list[Entry],  # new and edited messages in their current form, oldest first
    "poll_ms": int,  # ms until the next poll
    "position": int,  # rises with each write of the cluster; ignore a response with a lower one
    "room": str,  # id of the room
    "share": float,  # the share of the viewers who report and cheer, from 0 to 1
    "time": int,  # when the node built the response, in ms since the epoch
    "viewers": int,  # connected users, plus an estimate of the viewers who poll
    "cheers": NotRequired[list[Cheers]],  # the cheers of the last seconds
    "cleared": NotRequired[ClearedRange],  # the range of the newest mod.clear
    "deleted": NotRequired[list[int]],  # seqs of the messages to remove from the screen
    "edit_window": NotRequired[int],  # seconds for a viewer to delete; absent = no limit
    "frozen": NotRequired[bool],  # only owners, operators and admins write
    "max_length": NotRequired[int],  # the most characters of a message's text; absent = no limit
    "min_level": NotRequired[int],  # lowest user level that may write; absent = no limit
    "no_repeats": NotRequired[bool],  # a viewer cannot repeat a text within 30 s
    "pin": NotRequired[Any],  # the newest pinned message, unless it is larger than 8 KiB
    "skipped": NotRequired[int],  # seq of the newest message that did not fit in the response
    "slow_mode": NotRequired[int],  # minimal seconds between two messages of a viewer
    "staff": NotRequired[list[int]],  # the low 16 bits of the FNV-1a hash of each moderator's id
})

AccessVerdict = TypedDict("AccessVerdict", {
    "allowed": bool,  # no rule refuses it
    "code": NotRequired[str],  # stable name of the error, for programs
    "detail": NotRequired[str],  # the sentence that the user would get
    "until": NotRequired[int],  # when the refusal ends, in ms since the epoch; absent if it has no known end
})

RoomAccess = TypedDict("RoomAccess", {
    "read": AccessVerdict,  # whether the user may read the room
    "write": AccessVerdict,  # whether the user may send a message to it
    "role": NotRequired[str],  # role of the member; absent for a user who is not a member
})

ServiceKey = TypedDict("ServiceKey", {
    "name": str,  # the key acts as svc~NAME; several keys can have the same name
    "namespace": str,  # namespace of the key; * = all
    "scopes": list[str],  # what the key may do
})

ServiceKeys = TypedDict("ServiceKeys", {
    "keys": list[ServiceKey],  # in the order of the file
})

DeskInfo = TypedDict("DeskInfo", {
    "color": str,  # colour of the panel; empty if no admin has set one
    "desk": str,  # namespace of the desk
    "files": bool,  # uploads are enabled
    "greeting": str,  # first text of the panel; empty if no admin has set one
    "mail": bool,  # the desk mails the answers that a visitor has missed
    "name": str,  # title of the panel; empty if no admin has set one
    "open": bool,  # it is within the office hours, and an operator on duty can be reached
    "opens_at": NotRequired[int],  # outside the office hours, their next start in ms since the epoch
    "origins": NotRequired[list[str]],  # sites that may show the panel; the inbox links only their pages
    "texts": NotRequired[dict[str, dict[str, Any]]],  # the desk's own texts, by language and key
})

Unsubscribed = TypedDict("Unsubscribed", {
    "desk": str,  # namespace of the desk
})

VisitorLogin = TypedDict("VisitorLogin", {
    "expires_at": int,  # when the token expires, in ms since the epoch
    "namespace": str,  # namespace of the desk
    "room": str,  # id of the conversation
    "token": str,  # the token, for the header Authorization or as MQTT password
    "user": str,  # the visitor
    "name": NotRequired[str],  # the name in the identity
})

UserEvent = TypedDict("UserEvent", {
    "at": int,  # when it happened first, in ms since the epoch
    "count": int,  # how often it happened
    "event": str,  # name of the event, as in the log
    "node": str,  # name of the node
    "addr": NotRequired[str],  # address of the client
    "code": NotRequired[str],  # stable name of the error, for programs
    "detail": NotRequired[str],  # a sentence about this case
    "device": NotRequired[str],  # client id of the device
    "lag": NotRequired[int],  # entries that waited for the client
    "last_at": NotRequired[int],  # when it happened last, if it was repeated
    "limit": NotRequired[str],  # configuration key of the limit that was reached
    "listener": NotRequired[str],  # the listener that accepted the connection
    "op": NotRequired[str],  # publish, subscribe, will, or the name of a call
    "protocol": NotRequired[str],  # protocol of the connection
    "queued": NotRequired[int],  # bytes that waited for its socket
    "reason": NotRequired[str],  # why the connection ended
    "received": NotRequired[int],  # PUBLISH packets from the client
    "refused": NotRequired[int],  # its publishes that were refused
    "resumed": NotRequired[bool],  # the connection continues a stored session
    "room": NotRequired[str],  # id of the room
    "seconds": NotRequired[int],  # how long the connection or the condition lasted
    "sent": NotRequired[int],  # PUBLISH packets to the client
    "throttled": NotRequired[int],  # its packets that a rate limit delayed
    "topic": NotRequired[str],  # topic or filter of the request
})

UserEventList = TypedDict("UserEventList", {
    "events": list[UserEvent],  # the events, newest first
    "silent": list[str],  # nodes that did not answer
})

Counted = TypedDict("Counted", {
    "counted": bool,  # false for an early repeat, and above the limit of an address
})
