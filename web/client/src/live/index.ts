// The entry @madang/chat/live: the newest messages of a busy room, for a chat beside a stream.
import { ChatError } from '../problem.js'
import { ChatRoom } from '../room/room.js'
import type { Room } from '../types/index.js'
import { PolledRoom } from './cdn/room.js'
import type { CdnOptions, CdnRoom, LiveFeed } from './types.js'
import { LiveView } from './view.js'

export type { Ban, CdnOptions, CdnRoom, LiveFeed } from './types.js'

/**
 * openLive follows a room until close. After a guest's login, pass the guest's feed of that room as `last`. The new
 * feed then shows the same messages until it has loaded.
 */
export function openLive(room: Room, last?: LiveFeed): LiveFeed {
  if (!(room instanceof ChatRoom)) throw new ChatError('bad_payload', 'openLive needs the result of chat.room(id).')
  return new LiveView(room, last instanceof LiveView ? last : undefined)
}

/** openCdn polls a public room through a CDN until close. It holds no connection, and reads nothing from a node. */
export function openCdn(options: CdnOptions): CdnRoom {
  return new PolledRoom(options)
}
