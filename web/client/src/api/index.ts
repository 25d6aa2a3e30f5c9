// The entry @madang/chat/api: parts for clients that make the broker's calls themselves, such as the console.

export { Emitter } from '../events.js'
export { asError, ChatError, endsLogin, hasCode } from '../problem.js'
export { errorOfAnswer } from '../request.js'
export { isMessage } from '../room/row.js'
export { requestOf, send, type CallRequest } from '../server/request.js'
export type { Entry, Page, Synced, SyncedRoom } from '../wire.js'
export type { Input } from './call.js'
export { createMessageReader } from './reader.js'
export type {
  Accounts,
  ActiveMonth,
  Audited,
  ClusterNode,
  ClusterStatus,
  DeadInfo,
  Device,
  HttpCalls,
  ListedMember,
  Message,
  NamespaceState,
  Problem,
  Profile,
  Report,
  RoomInfo,
  RoomUser,
  TenantUsage,
  WebhookInfo,
} from './types.js'
