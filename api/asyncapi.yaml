# The topics and messages over MQTT, from the view of the broker: clients publish what it receives, and subscribe to what
# it sends. Served as JSON at /api/asyncapi.json, with the examples of examples.json.
asyncapi: 3.0.0
info:
  title: Madang
  version: "1"
  description: >
    Rooms and messages of a Madang broker over MQTT 3.1.1 and 5, TCP and WebSocket. {ns} is the namespace, chat by default.
    me is literal: the same text for every client. Refusals come on me/error for every version, and as reason code and
    reason string for MQTT 5. Calls on me/rpc have the names and results of the HTTP calls, see /api/openapi.json.
defaultContentType: application/json
channels:
  send:
    address: "{ns}/rooms/{room}/send"
    description: "A message of type text."
    messages: {posted: {$ref: "#/components/messages/posted"}}
  sendTyped:
    address: "{ns}/rooms/{room}/send/{type}"
    description: "A message of another type. edit, delete and reaction change the message in target."
    messages: {posted: {$ref: "#/components/messages/posted"}}
  userSend:
    address: "{ns}/users/{user}/send"
    description: "A message to the direct room of the sender and the user."
    messages: {posted: {$ref: "#/components/messages/posted"}}
  userSendTyped:
    address: "{ns}/users/{user}/send/{type}"
    messages: {posted: {$ref: "#/components/messages/posted"}}
  msg:
    address: "{ns}/rooms/{room}/msg/{type}"
    description: "The entries of the room's log, with the same bytes for every subscriber. QoS is 0 or 1."
    messages: {entry: {$ref: "#/components/messages/entry"}}
  live:
    address: "{ns}/rooms/{room}/live/{name}/{user}"
    description: "A value that is not stored, such as typing. At most 4 KiB, delivered at most once. New subscribers get the newest one as a retained message for rooms.live_ttl. Empty when it ends; typing ends by itself after rooms.typing_ttl."
    messages: {live: {$ref: "#/components/messages/live"}}
  state:
    address: "{ns}/rooms/{room}/state/{key}"
    description: "The last value of a key, stored on all nodes. Publish data or an envelope with if_ver; an empty payload deletes the key. Subscribers get it as a retained message with version, time and writer. A stored session that resumes also gets the deletions since it subscribed."
    messages:
      set: {$ref: "#/components/messages/set"}
      state: {$ref: "#/components/messages/state"}
  read:
    address: "{ns}/rooms/{room}/read"
    messages: {mark: {$ref: "#/components/messages/mark"}}
  meta:
    address: "{ns}/rooms/{room}/meta"
    description: "Settings of the room. Retained, published after each change."
    messages: {meta: {$ref: "#/components/messages/meta"}}
  head:
    address: "{ns}/rooms/{room}/head"
    description: "Number, time, type, writer and first 80 characters of the newest message. Retained, at most once a second."
    messages: {head: {$ref: "#/components/messages/head"}}
  roomPresence:
    address: "{ns}/rooms/{room}/presence"
    description: "The users who are online in the room. A new subscriber gets the list as a retained message, then the changes. With more than 100 users online there is only mode count."
    messages: {roomPresence: {$ref: "#/components/messages/roomPresence"}}
  occupancy:
    address: "{ns}/rooms/{room}/occupancy"
    description: "Number of users and connections in the room, guests included. Retained, at most once a second."
    messages: {occupancy: {$ref: "#/components/messages/occupancy"}}
  userPresence:
    address: "{ns}/users/{user}/presence"
    description: "Whether the user is online. Retained. Contacts and users who share a direct or private room can read it."
    messages: {userPresence: {$ref: "#/components/messages/userPresence"}}
  receipts:
    address: "{ns}/rooms/{room}/receipts"
    description: "Read marks of the members, in rooms of at most 100 members. At most once a second for each user."
    messages: {receipt: {$ref: "#/components/messages/receipt"}}
  cheer:
    address: "{ns}/rooms/{room}/cheer/{name}"
    description: "A cheer is counted and not stored. The payload has no meaning."
    messages: {cheer: {$ref: "#/components/messages/cheer"}}
  stream:
    address: "{ns}/rooms/{room}/stream"
    description: "Pieces of messages that grow, joined every 50 ms and delivered at most once. New subscribers get the text so far as a retained message."
    messages: {piece: {$ref: "#/components/messages/piece"}}
  tally:
    address: "{ns}/rooms/{room}/tally"
    description: "New cheers, and reactions in large rooms. At most once a second."
    messages: {tally: {$ref: "#/components/messages/tally"}}
  inbox:
    address: "{ns}/users/{user}/inbox"
    description: "A log that only this user reads: invitations, removals, roles, mentions and contacts. It is resumed and replayed like a room, under the name inbox~{user}."
    messages: {told: {$ref: "#/components/messages/told"}}
  broadcast:
    address: "{ns}/broadcast/{type}"
    description: "Messages of admins and service keys to all users of the namespace. A log like that of a room, under the name broadcast~."
    messages:
      posted: {$ref: "#/components/messages/posted"}
      broadcast: {$ref: "#/components/messages/broadcast"}
  rpc:
    address: "{ns}/me/rpc/{method}"
    messages: {call: {$ref: "#/components/messages/call"}}
  reply:
    address: "{ns}/me/reply"
    messages: {reply: {$ref: "#/components/messages/reply"}}
  ack:
    address: "{ns}/me/ack"
    description: "Sent before the acknowledgement of a message that was stored."
    messages: {ack: {$ref: "#/components/messages/ack"}}
  error:
    address: "{ns}/me/error"
    description: "Sent before the acknowledgement of a publish that was refused, and for refused subscriptions, wills and sessions. Also for subscriptions that deliver nothing yet, and once for messages above the client's Maximum Packet Size."
    messages: {error: {$ref: "#/components/messages/error"}}
  sync:
    address: "{ns}/me/sync"
    description: "Sent in order with the entries: after the newest entry of a room, and where the entries from to to are skipped (gap)."
    messages: {sync: {$ref: "#/components/messages/sync"}}
  meRead:
    address: "{ns}/me/read"
    description: "Sent to all devices of the user when one of them moved a read mark."
    messages: {read: {$ref: "#/components/messages/read"}}
  meRooms:
    address: "{ns}/me/rooms"
    description: "Sent to all devices of the user when a room in their list is new, has changed or has gone: membership, role, name, settings and read mark. New messages come on head."
    messages: {listed: {$ref: "#/components/messages/listed"}}
  meChanges:
    address: "{ns}/me/changes"
    description: "The rooms of the user's list that have changed since the token in $since/{token}/, or all of them, and then each change. No wildcard matches this topic. It replaces me/rooms and the marks of rooms on me/read for its connection."
    messages: {changes: {$ref: "#/components/messages/changes"}}
  meSettings:
    address: "{ns}/me/settings"
    description: "The private settings of the user. A new subscriber gets all of them as a retained message, if there are any. Then all devices of the user get each change."
    messages: {settings: {$ref: "#/components/messages/settings"}}
  meThreads:
    address: "{ns}/me/threads"
    description: "Sent to all devices of the user when the call threads.read has moved their mark in a thread."
    messages: {threadMark: {$ref: "#/components/messages/threadMark"}}
  meNode:
    address: "{ns}/me/node"
    description: "Sent when the node falls behind its cluster, and when it has recovered. A new subscriber gets it only while the node is behind."
    messages: {nodeState: {$ref: "#/components/messages/nodeState"}}
  meSignal:
    address: "{ns}/me/signal"
    description: "What another device sent to this one by the call signal. It is not stored."
    messages: {signal: {$ref: "#/components/messages/signal"}}
operations:
  post: {action: receive, channel: {$ref: "#/channels/send"}}
  postTyped: {action: receive, channel: {$ref: "#/channels/sendTyped"}}
  postToUser: {action: receive, channel: {$ref: "#/channels/userSend"}}
  postTypedToUser: {action: receive, channel: {$ref: "#/channels/userSendTyped"}}
  deliver: {action: send, channel: {$ref: "#/channels/msg"}}
  setLive: {action: receive, channel: {$ref: "#/channels/live"}}
  tellLive: {action: send, channel: {$ref: "#/channels/live"}}
  setState: {action: receive, channel: {$ref: "#/channels/state"}, messages: [{$ref: "#/channels/state/messages/set"}]}
  tellState: {action: send, channel: {$ref: "#/channels/state"}, messages: [{$ref: "#/channels/state/messages/state"}]}
  markRead: {action: receive, channel: {$ref: "#/channels/read"}}
  tellMeta: {action: send, channel: {$ref: "#/channels/meta"}}
  tellHead: {action: send, channel: {$ref: "#/channels/head"}}
  tellRoomPresence: {action: send, channel: {$ref: "#/channels/roomPresence"}}
  tellOccupancy: {action: send, channel: {$ref: "#/channels/occupancy"}}
  tellUserPresence: {action: send, channel: {$ref: "#/channels/userPresence"}}
  tellReceipts: {action: send, channel: {$ref: "#/channels/receipts"}}
  takeCheer: {action: receive, channel: {$ref: "#/channels/cheer"}}
  takePiece: {action: receive, channel: {$ref: "#/channels/stream"}}
  sendPiece: {action: send, channel: {$ref: "#/channels/stream"}}
  tellTally: {action: send, channel: {$ref: "#/channels/tally"}}
  tellInbox: {action: send, channel: {$ref: "#/channels/inbox"}}
  broadcast: {action: receive, channel: {$ref: "#/channels/broadcast"}, messages: [{$ref: "#/channels/broadcast/messages/posted"}]}
  tellBroadcast: {action: send, channel: {$ref: "#/channels/broadcast"}, messages: [{$ref: "#/channels/broadcast/messages/broadcast"}]}
  answer:
    action: receive
    channel: {$ref: "#/channels/rpc"}
    reply: {channel: {$ref: "#/channels/reply"}}
  reply: {action: send, channel: {$ref: "#/channels/reply"}}
  acknowledge: {action: send, channel: {$ref: "#/channels/ack"}}
  refuse: {action: send, channel: {$ref: "#/channels/error"}}
  tellSync: {action: send, channel: {$ref: "#/channels/sync"}}
  tellRead: {action: send, channel: {$ref: "#/channels/meRead"}}
  tellRooms: {action: send, channel: {$ref: "#/channels/meRooms"}}
  sendSettings: {action: send, channel: {$ref: "#/channels/meSettings"}}
  sendChanges: {action: send, channel: {$ref: "#/channels/meChanges"}}
  sendThreadMark: {action: send, channel: {$ref: "#/channels/meThreads"}}
  sendNodeState: {action: send, channel: {$ref: "#/channels/meNode"}}
  sendSignal: {action: send, channel: {$ref: "#/channels/meSignal"}}
components:
  messages:
    posted:
      description: "Any bytes. A JSON object with data and otherwise only keys of this schema is an envelope."
      payload: {$ref: "#/components/schemas/posted"}
    set:
      description: "Any bytes, or an envelope without ttl. An empty payload deletes the key."
      payload: {$ref: "#/components/schemas/set"}
    entry: {payload: {$ref: "#/components/schemas/Message"}}
    live:
      description: "Any bytes, as they were sent."
      contentType: application/octet-stream
      payload: true
    state: {payload: {$ref: "#/components/schemas/state"}}
    mark:
      payload: {$ref: "#/components/schemas/mark"}
    meta: {payload: {$ref: "#/components/schemas/meta"}}
    head: {payload: {$ref: "#/components/schemas/head"}}
    roomPresence: {payload: {$ref: "#/components/schemas/roomPresence"}}
    occupancy: {payload: {$ref: "#/components/schemas/occupancy"}}
    userPresence: {payload: {$ref: "#/components/schemas/userPresence"}}
    receipt: {payload: {$ref: "#/components/schemas/receipt"}}
    cheer:
      payload: true
    piece:
      payload:
        type: object
        required: [seq, text]
        additionalProperties: false
        properties:
          seq: {$ref: "#/components/schemas/number"}
          offset: {description: "bytes of UTF-8 before this piece; a writer may omit it", type: integer, minimum: 0}
          text: {type: string}
    tally: {payload: {$ref: "#/components/schemas/tally"}}
    told: {payload: {$ref: "#/components/schemas/told"}}
    broadcast: {payload: {$ref: "#/components/schemas/broadcast"}}
    call:
      payload: {$ref: "#/components/schemas/call"}
    reply: {payload: {$ref: "#/components/schemas/reply"}}
    ack: {payload: {$ref: "#/components/schemas/ack"}}
    error: {payload: {$ref: "#/components/schemas/error"}}
    sync: {payload: {$ref: "#/components/schemas/sync"}}
    read: {payload: {$ref: "#/components/schemas/read"}}
    listed: {payload: {$ref: "#/components/schemas/listed"}}
    changes: {payload: {$ref: "#/components/schemas/changes"}}
    settings: {payload: {$ref: "#/components/schemas/settings"}}
    nodeState: {payload: {$ref: "#/components/schemas/nodeState"}}
    threadMark: {payload: {$ref: "#/components/schemas/threadMark"}}
    signal: {payload: {$ref: "#/components/schemas/signal"}}
  schemas:
    number: {type: integer, format: int64, minimum: 0, exclusiveMaximum: 9007199254740992}
    user: {type: string, pattern: '^(guest~|svc~)?[A-Za-z0-9._:@|=-]{1,60}$|^deleted~$'}
    mention: {type: string, pattern: '^(guest~|svc~)?[A-Za-z0-9._:@|=-]{1,60}$|^deleted~$|^all~$'}
    room: {type: string, pattern: '^[A-Za-z0-9._:@|=~-]{1,128}$'}
    cid: {type: string, minLength: 1, maxLength: 64}
    role: {type: string, enum: [owner, operator, member, guest, admin, service]}
    changes:
      type: object
      required: [rooms]
      properties:
        reset: {type: boolean, description: "This update has the whole list. Drop the rooms that it lacks."}
        rooms: {type: array, items: {$ref: "#/components/schemas/listed"}}
        more: {type: boolean, description: "The update continues in the next packet."}
        total: {type: integer, minimum: 0, description: "The number of rooms in the list, in the last packet of an update."}
        next: {type: string, description: "The sync token, in the last packet of an update."}
    listed:
      oneOf:
        - description: "The room as in the result of the call rooms.list."
          type: object
          required: [room, kind, name, role, members, head, n, read, unread]
          properties:
            room: {$ref: "#/components/schemas/room"}
            kind: {type: string, enum: [public, private, direct]}
            name: {type: string}
            role: {$ref: "#/components/schemas/role"}
            members: {$ref: "#/components/schemas/number"}
            head: {$ref: "#/components/schemas/number"}
            n: {$ref: "#/components/schemas/number"}
            read: {$ref: "#/components/schemas/number"}
            unread: {$ref: "#/components/schemas/number"}
            attributes: {type: object}
            visible_from: {$ref: "#/components/schemas/number"}
            managed: {type: boolean}
            frozen: {type: boolean}
            max_length: {$ref: "#/components/schemas/number"}
            no_files: {type: boolean}
            hold: {type: boolean}
            parent: {$ref: "#/components/schemas/room"}
            mention_all: {type: string, const: operators}
            mentions: {$ref: "#/components/schemas/number"}
            muted: {type: boolean}
            muted_until: {$ref: "#/components/schemas/number"}
            notify: {type: string, enum: [mentions, none]}
            notify_own: {type: string, enum: [all, mentions, none]}
            notify_until: {$ref: "#/components/schemas/number"}
            pinned_at: {$ref: "#/components/schemas/number"}
            archived: {type: boolean}
            hidden: {type: boolean}
            marked_unread: {type: boolean}
            peer:
              description: "The other user of a one-to-one room."
              type: object
              required: [user]
              properties:
                user: {$ref: "#/components/schemas/user"}
                name: {type: string}
                avatar: {type: string}
                level: {type: integer}
            last:
              description: "The newest message. Absent if no message is stored."
              type: object
              required: [seq, ts, type]
              properties:
                seq: {$ref: "#/components/schemas/number"}
                ts: {$ref: "#/components/schemas/number"}
                file: {type: string}
                expires_at: {$ref: "#/components/schemas/number"}
                type: {type: string}
                from: {$ref: "#/components/schemas/from"}
                text: {type: string}
        - description: "The room has gone from the list."
          type: object
          required: [room, removed]
          additionalProperties: false
          properties:
            room: {$ref: "#/components/schemas/room"}
            removed: {const: true}
    signal:
      type: object
      required: [from, ts, data]
      additionalProperties: false
      properties:
        from: {$ref: "#/components/schemas/from"}
        ts: {$ref: "#/components/schemas/number"}
        data: true
    settings:
      oneOf:
        - description: "All settings. They replace those that the client has."
          type: object
          required: [ver, settings]
          additionalProperties: false
          properties:
            ver: {$ref: "#/components/schemas/number"}
            settings: {type: object}
        - description: "The settings that have changed. A removed one is null."
          type: object
          required: [ver, changed]
          additionalProperties: false
          properties:
            ver: {$ref: "#/components/schemas/number"}
            changed: {type: object, minProperties: 1}
    roomPresence:
      oneOf:
        - type: object
          required: [mode, v, online]
          additionalProperties: false
          properties:
            mode: {const: full}
            v: {$ref: "#/components/schemas/number"}
            online:
              type: array
              items:
                type: object
                required: [user, devices]
                additionalProperties: false
                properties:
                  user: {$ref: "#/components/schemas/user"}
                  name: {type: string}
                  avatar: {type: string, description: "The attribute avatar, if it is a string of at most 1024 bytes."}
                  level: {type: integer}
                  devices: {type: integer, minimum: 1}
        - type: object
          required: [mode]
          additionalProperties: false
          properties: {mode: {const: count}}
        - type: object
          required: [v, event, user]
          additionalProperties: false
          properties:
            v: {$ref: "#/components/schemas/number"}
            event: {description: "update: the user has another number of devices, or another name, avatar or level.", type: string, enum: [join, leave, update]}
            user: {$ref: "#/components/schemas/user"}
            name: {type: string}
            avatar: {type: string, description: "The attribute avatar, if it is a string of at most 1024 bytes."}
            level: {type: integer}
            devices: {description: "Number of devices, with update.", type: integer, minimum: 1}
    occupancy:
      type: object
      required: [users, connections]
      additionalProperties: false
      properties:
        users: {$ref: "#/components/schemas/number"}
        connections: {$ref: "#/components/schemas/number"}
    userPresence:
      type: object
      required: [status, devices]
      additionalProperties: false
      properties:
        name: {type: string}
        avatar: {type: string, description: "The attribute avatar, if it is a string of at most 1024 bytes."}
        level: {type: integer}
        status: {type: string, enum: [online, offline]}
        devices: {$ref: "#/components/schemas/number"}
        last_active_at: {$ref: "#/components/schemas/number"}
        keys_ver: {description: "changes when a device of the user publishes, changes or loses its keys", $ref: "#/components/schemas/number"}
    posted:
      anyOf:
        - type: object
          required: [data]
          additionalProperties: false
          properties:
            data: true
            files: {description: "ids of your uploads to the room", type: array, minItems: 1, maxItems: 10, items: {type: string, pattern: "^[a-z2-7]{26}$"}}
            cid: {$ref: "#/components/schemas/cid"}
            target: {$ref: "#/components/schemas/number"}
            reply_to: {$ref: "#/components/schemas/number"}
            thread: {$ref: "#/components/schemas/number"}
            mentions: {type: array, maxItems: 50, items: {$ref: "#/components/schemas/mention"}}
            ttl: {$ref: "#/components/schemas/number"}
            collapse_key: {type: string}
            silent: {description: "needs a cid", type: boolean}
            if_ver: {$ref: "#/components/schemas/number"}
            meta: true
        - {description: "an envelope with files may omit data", type: object, required: [files]}
        - true
    set:
      anyOf:
        - type: object
          required: [data]
          additionalProperties: false
          properties:
            data: true
            cid: {$ref: "#/components/schemas/cid"}
            if_ver: {$ref: "#/components/schemas/number"}
            meta: true
        - true
    from:
      type: object
      required: [user]
      additionalProperties: false
      properties:
        user: {$ref: "#/components/schemas/user"}
        name: {type: string}
        role: {$ref: "#/components/schemas/role"}
        level: {type: integer}
        device: {type: string}
        avatar: {description: "The writer's picture, in a message of a public managed room.", type: string}
        deleted: {description: "the user was deleted, and user is deleted~", type: boolean, const: true}
    Message: &message
      description: "An entry of a room's log: a message, or a change of one (edit, delete, reaction), or an event of the room (system)."
      type: object
      required: [room, seq, n, ts, type, from, data]
      additionalProperties: false
      properties:
        room: {$ref: "#/components/schemas/room"}
        seq: {description: "number of the entry in the room", $ref: "#/components/schemas/number"}
        n: {description: "number of the message among the messages of the room; other entries have that of the message before them", $ref: "#/components/schemas/number"}
        ts: {description: "when the broker stored it, in ms since the epoch", $ref: "#/components/schemas/number"}
        type: {description: "text, edit, delete, reaction, system, or a type of your app", type: string}
        from: {description: "the writer", $ref: "#/components/schemas/from"}
        cid: {description: "the writer's id of the message; a message that is sent again with it is stored once", $ref: "#/components/schemas/cid"}
        target: {description: "seq of the message that this entry changes", $ref: "#/components/schemas/number"}
        reply_to: {description: "seq of the message to which this one replies", $ref: "#/components/schemas/number"}
        thread: {description: "seq of the message that began the thread", $ref: "#/components/schemas/number"}
        mentions: {description: "users that the message names; all~ is the whole room", type: array, maxItems: 50, items: {$ref: "#/components/schemas/mention"}}
        ttl: {description: "seconds after which the message expires", $ref: "#/components/schemas/number"}
        collapse_key: {description: "of one writer's messages with the same key, only the newest counts", type: string}
        if_ver: {description: "as the writer sent it; it has no effect on a message", $ref: "#/components/schemas/number"}
        meta: {description: "JSON object of the app"}
        silent: {description: "the message is not unread, and has no preview and no push", type: boolean}
        open: {description: "the message is a stream, whose text follows in an edit", type: boolean}
        end: {description: "how a stream has ended", type: string, enum: [done, stopped, interrupted]}
        files:
          description: "the files of the message, as their uploads returned them"
          type: array
          maxItems: 10
          items:
            type: object
            required: [id, name, type, size, sha256]
            additionalProperties: false
            properties:
              id: {description: "id of the file in its room", type: string}
              name: {description: "name that the uploader gave", type: string}
              type: {description: "media type, found from the content", type: string}
              size: {description: "number of bytes", $ref: "#/components/schemas/number"}
              sha256: {description: "hash of the bytes, in hexadecimal digits", type: string}
              width: {description: "width in pixels", $ref: "#/components/schemas/number"}
              height: {description: "height in pixels", $ref: "#/components/schemas/number"}
              duration: {description: "playing time in seconds", type: number}
              blurhash: {description: "blurred placeholder of the picture", type: string}
              thumb: {description: "the file has a thumbnail", type: boolean, const: true}
        encoding: {description: "data has bytes that are not UTF-8, in base64", type: string, const: base64}
        deleted: {description: "the message was deleted; data is empty", type: boolean, const: true}
        data: {description: "the content: any JSON; messages of type text have an object with text"}
        edited:
          description: "the newest edit, whose content data has; only in pages and searches"
          type: object
          required: [seq, ts]
          additionalProperties: false
          properties:
            seq: {description: "seq of the edit", $ref: "#/components/schemas/number"}
            ts: {description: "when it was edited, in ms since the epoch", $ref: "#/components/schemas/number"}
        reactions: {description: "how many users chose each emoji; only in pages and searches", type: object, additionalProperties: {$ref: "#/components/schemas/number"}}
        mine: {description: "emoji that you chose; only in pages and searches", type: array, items: {type: string}}
        annotations: {description: "what your backend has attached; only in pages and searches", type: object}
        replies: {description: "number of replies; only in pages and searches", $ref: "#/components/schemas/number"}
        answers:
          description: "the replies in the thread of this message; only in the views chat and timeline, and in the list of threads"
          type: object
          required: [count, last]
          additionalProperties: false
          properties:
            count: {description: "number of replies", $ref: "#/components/schemas/number"}
            last:
              description: "the newest reply"
              type: object
              required: [seq, ts, from]
              additionalProperties: false
              properties:
                seq: {description: "seq of the reply", $ref: "#/components/schemas/number"}
                ts: {description: "when the broker stored it, in ms since the epoch", $ref: "#/components/schemas/number"}
                from: {description: "the writer", $ref: "#/components/schemas/from"}
            unread: {description: "replies of others after read, among the newest 100; for members", $ref: "#/components/schemas/number"}
            read: {description: "you have read the replies up to this seq; for members", $ref: "#/components/schemas/number"}
    entry: *message # the name in earlier documents
    broadcast:
      type: object
      required: [seq, n, ts, type, from, data]
      additionalProperties: false
      properties:
        seq: {$ref: "#/components/schemas/number"}
        n: {$ref: "#/components/schemas/number"}
        ts: {$ref: "#/components/schemas/number"}
        type: {type: string}
        from: {$ref: "#/components/schemas/from"}
        cid: {$ref: "#/components/schemas/cid"}
        target: {$ref: "#/components/schemas/number"}
        reply_to: {$ref: "#/components/schemas/number"}
        thread: {$ref: "#/components/schemas/number"}
        mentions: {type: array, maxItems: 50, items: {$ref: "#/components/schemas/mention"}}
        ttl: {$ref: "#/components/schemas/number"}
        collapse_key: {type: string}
        if_ver: {$ref: "#/components/schemas/number"}
        meta: true
        encoding: {type: string, const: base64}
        data: true
    told:
      type: object
      required: [user, seq, n, ts, type, data]
      additionalProperties: false
      properties:
        user: {$ref: "#/components/schemas/user"}
        seq: {$ref: "#/components/schemas/number"}
        n: {$ref: "#/components/schemas/number"}
        ts: {$ref: "#/components/schemas/number"}
        type: {type: string, enum: [invited, invitation, removed, role, mentioned, contact, system]}
        data:
          type: object
          properties:
            room: {$ref: "#/components/schemas/room"}
            by: {$ref: "#/components/schemas/from"}
            at: {$ref: "#/components/schemas/number"}
            role: {$ref: "#/components/schemas/role"}
            user: {$ref: "#/components/schemas/user"}
            name: {type: string}
            event: {type: string, enum: [removed, banned, deleted, added, requested, accepted, withdrawn, blocked, unblocked, restored]}
            status: {type: string, enum: [none, pending, requested, mutual, blocked]}
            reason: {type: string}
            until: {$ref: "#/components/schemas/number"}
            from: {description: "with restored: the first seq that was skipped", $ref: "#/components/schemas/number"}
            to: {description: "with restored: the last seq that was skipped", $ref: "#/components/schemas/number"}
    state:
      type: object
      required: [room, key, ver, seq, ts, from]
      additionalProperties: false
      properties:
        room: {$ref: "#/components/schemas/room"}
        key: {type: string}
        ver: {$ref: "#/components/schemas/number"}
        seq: {$ref: "#/components/schemas/number"}
        ts: {$ref: "#/components/schemas/number"}
        from: {$ref: "#/components/schemas/from"}
        encoding: {type: string, const: base64}
        deleted: {type: boolean, const: true}
        data: true
    mark:
      type: object
      minProperties: 1
      additionalProperties: false
      properties:
        seq: {$ref: "#/components/schemas/number"}
        delivered: {$ref: "#/components/schemas/number"}
    meta:
      type: object
      required: [room, kind, frozen, slow_mode, guest, limits, pinned]
      properties:
        room: {$ref: "#/components/schemas/room"}
        name: {type: string}
        kind: {type: string, enum: [public, private, direct]}
        frozen: {type: boolean}
        slow_mode: {$ref: "#/components/schemas/number"}
        guest: {type: string, enum: [none, read, write]}
        history: {type: string, const: joined}
        state: {type: string, enum: [members, operators]}
        managed: {type: boolean}
        max_length: {$ref: "#/components/schemas/number"}
        no_files: {type: boolean}
        hold: {type: boolean}
        parent: {$ref: "#/components/schemas/room"}
        mention_all: {type: string, const: operators}
        min_level: {$ref: "#/components/schemas/number"}
        no_repeats: {type: boolean}
        cleared:
          description: "The newest mod.clear. It deletes the viewers' messages from the time since up to the entry seq."
          type: object
          required: [seq, since]
          properties:
            seq: {$ref: "#/components/schemas/number"}
            since: {type: integer}
        rewrites:
          description: "Grows when the deletion of a user changes stored messages. Load the history again."
          type: integer
        limits: {type: object}
        pinned: {type: array, items: {$ref: "#/components/schemas/number"}}
        attributes: {type: object}
    head:
      type: object
      required: [seq, n, ts]
      additionalProperties: false
      properties:
        seq: {$ref: "#/components/schemas/number"}
        n: {$ref: "#/components/schemas/number"}
        ts: {$ref: "#/components/schemas/number"}
        type: {type: string}
        from: {$ref: "#/components/schemas/from"}
        text: {type: string, maxLength: 80}
        file: {description: "media type of the message's first file", type: string}
        expires_at: {description: "when the message expires, if it has a ttl", $ref: "#/components/schemas/number"}
        silent: {description: "number of silent messages after the message, which n includes", $ref: "#/components/schemas/number"}
    receipt:
      type: object
      required: [user, seq, delivered]
      additionalProperties: false
      properties:
        user: {$ref: "#/components/schemas/user"}
        name: {type: string}
        avatar: {type: string, description: "The attribute avatar, if it is a string of at most 1024 bytes."}
        level: {type: integer}
        seq: {$ref: "#/components/schemas/number"}
        delivered: {$ref: "#/components/schemas/number"}
    tally:
      type: object
      minProperties: 1
      additionalProperties: false
      properties:
        cheer: {type: object, additionalProperties: {$ref: "#/components/schemas/number"}}
        reactions: {type: object, additionalProperties: {type: object, additionalProperties: {$ref: "#/components/schemas/number"}}}
        annotations:
          description: "By the seq of their message. ver is the seq of its newest edit, or else its own. Without value they were removed."
          type: object
          additionalProperties:
            type: object
            required: [ver]
            additionalProperties: false
            properties: {ver: {$ref: "#/components/schemas/number"}, value: {type: object}}
    callID:
      description: "Chosen by the client. The answer has the same id."
      oneOf: [{type: string, maxLength: 126}, {type: number}]
    call:
      type: object
      additionalProperties: false
      properties:
        id: {$ref: "#/components/schemas/callID"}
        params: {type: object}
    problem:
      type: object
      required: [type, title, status, code]
      properties:
        type: {type: string}
        title: {type: string}
        status: {type: integer, minimum: 400, maximum: 599}
        code: {type: string}
        detail: {type: string}
        retry_after: {$ref: "#/components/schemas/number"}
    reply:
      type: object
      required: [ok]
      additionalProperties: false
      properties:
        id: {$ref: "#/components/schemas/callID"}
        ok: {type: boolean}
        result: true
        error: {$ref: "#/components/schemas/problem"}
      oneOf:
        - {properties: {ok: {const: true}}, required: [result]}
        - {properties: {ok: {const: false}}, required: [error]}
    ack:
      type: object
      required: [room, seq, ts]
      additionalProperties: false
      properties:
        cid: {$ref: "#/components/schemas/cid"}
        mid: {type: integer, minimum: 1, maximum: 65535}
        room: {$ref: "#/components/schemas/room"}
        seq: {$ref: "#/components/schemas/number"}
        ts: {$ref: "#/components/schemas/number"}
        duplicate: {const: true}
    error:
      type: object
      required: [op, status, code, title]
      additionalProperties: false
      properties:
        op: {type: string, enum: [publish, subscribe, will, session]}
        topic: {type: string}
        cid: {$ref: "#/components/schemas/cid"}
        mid: {type: integer, minimum: 1, maximum: 65535}
        status: {type: integer, minimum: 400, maximum: 599}
        code: {type: string}
        title: {type: string}
        retry_after: {$ref: "#/components/schemas/number"}
    sync:
      type: object
      required: [room, from, to, skipped, gap, first, live]
      additionalProperties: false
      properties:
        room: {$ref: "#/components/schemas/room"}
        from: {$ref: "#/components/schemas/number"}
        to: {$ref: "#/components/schemas/number"}
        skipped:
          type: object
          required: [expired, collapsed]
          properties:
            expired: {$ref: "#/components/schemas/number"}
            collapsed: {$ref: "#/components/schemas/number"}
        gap: {type: boolean}
        first: {$ref: "#/components/schemas/number"}
        live: {type: boolean}
    nodeState:
      type: object
      required: [behind]
      additionalProperties: false
      properties:
        behind: {type: boolean, description: "The node may lack new messages, and writes wait. Prefer another node."}
    threadMark:
      type: object
      required: [room, thread, read, unread]
      additionalProperties: false
      properties:
        room: {$ref: "#/components/schemas/room"}
        thread: {$ref: "#/components/schemas/number"}
        read: {$ref: "#/components/schemas/number"}
        unread: {$ref: "#/components/schemas/number"}
    read:
      type: object
      required: [room, seq, delivered, unread]
      additionalProperties: false
      properties:
        room: {$ref: "#/components/schemas/room"}
        seq: {$ref: "#/components/schemas/number"}
        delivered: {$ref: "#/components/schemas/number"}
        unread: {$ref: "#/components/schemas/number"}
